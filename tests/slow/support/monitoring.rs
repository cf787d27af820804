//! Prepared responses of Prometheus and Alertmanager, and what a report says about them.

use serde_json::{Value, json};

use super::mock_server::Response;

/// Responds as both servers do if they have no series and the alert `DiskFailing` is firing.
/// Prometheus also has the pending alert `NotYet`.
pub fn one_alert(request: &str) -> Response {
    let labels = |name: &str| json!({"alertname": name, "severity": "warning"});
    let annotations = json!({"summary": "cannot write to postgres://app:madeup@db"});
    let since = "2026-01-02T03:04:05.678Z";
    let body = if request.contains("/api/v2/alerts") {
        let status = json!({"state": "active", "silencedBy": [], "inhibitedBy": []});
        json!([{"labels": labels("DiskFailing"), "annotations": annotations, "startsAt": since, "status": status}])
    } else if request.contains("/api/v1/alerts") {
        let alert = |name, state| json!({"labels": labels(name), "annotations": annotations, "activeAt": since, "state": state});
        json!({"status": "success", "data": {"alerts": [alert("DiskFailing", "firing"), alert("NotYet", "pending")]}})
    } else {
        json!({"status": "success", "data": {"resultType": "vector", "result": []}})
    };
    Response::Status(200, body.to_string())
}

/// Returns `STATE: DETAIL` of a source in a JSON report, or an empty text if it is not listed.
pub fn source(report: &Value, name: &str) -> String {
    let mut sources = report["sources"].as_array().unwrap().iter();
    let found = sources.find(|source| source["name"] == name);
    found.map_or_else(String::new, |source| {
        let [state, detail] = ["state", "detail"].map(|field| source[field].as_str().unwrap());
        format!("{state}: {detail}")
    })
}

/// Returns the names in a JSON list of alerts.
pub fn names(alerts: &Value) -> Vec<&str> {
    let alerts = alerts.as_array().into_iter().flatten();
    alerts
        .map(|alert| alert["name"].as_str().unwrap())
        .collect()
}

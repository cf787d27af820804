//! Alerts from a server that monitors several clusters.

use serde_json::{Value, json};

use super::{Files, running_pod};

/// Returns the report of the cluster `home`, with an alert about its PVC from each of these clusters.
fn report(clusters: &[(&str, &str)]) -> Value {
    let alerts = clusters.iter().map(|(cluster, severity)| {
        let labels = json!({"alertname": "Full", "severity": severity, "cluster": cluster, "namespace": "shop", "persistentvolumeclaim": "data"});
        json!({"labels": labels, "annotations": {}, "suppressed": false})
    });
    let identity = json!({"context": "admin", "cluster": "home", "kubernetes": "", "openshift": "", "user": "", "groups": [],
        "admin": true, "namespace": "", "server": ""});
    let capture = json!({"redbutton_capture": 1, "at": "2026-01-10T00:00:00Z", "identity": identity,
        "alerts": {"alerts": alerts.collect::<Value>(), "silences_checked": true}});
    let files = Files::with_pod(&running_pod("orders-db-1"));
    files.write("redbutton.json", &capture.to_string());
    serde_json::from_str(&files.run(&["report", "-o", "json"]).stdout).unwrap()
}

/// Returns the title and the severity of the alerts' incident, and the name of the first alert's object.
fn incident(report: &Value) -> [&str; 3] {
    let mut all = report["troubles"].as_array().unwrap().iter();
    let found = all.find(|incident| incident["id"] == "alert:Full").unwrap();
    let object = &report["alerts"]["firing"][0]["object"]["name"];
    let severity = if found["critical"] == true {
        "critical"
    } else {
        "warning"
    };
    [
        found["what"].as_str().unwrap(),
        severity,
        object.as_str().unwrap_or_default(),
    ]
}

#[test]
fn the_alerts_of_other_clusters_are_left_out_and_named() {
    let found = report(&[("home", "warning"), ("work", "critical")]);
    assert_eq!(incident(&found), ["alert Full", "warning", "data"]);
    assert!(
        found
            .to_string()
            .contains("label cluster of work are left out"),
        "{found:#}"
    );
}

#[test]
fn an_alert_that_may_be_from_another_cluster_has_no_object() {
    let found = report(&[("east", "warning"), ("west", "critical")]);
    assert_eq!(
        incident(&found),
        ["alert Full ×2 in cluster east, west", "critical", ""]
    );
    assert!(
        found
            .to_string()
            .contains("their label cluster is east, west"),
        "{found:#}"
    );
}

#[test]
fn one_cluster_and_the_cluster_of_a_database_are_no_doubt() {
    let found = report(&[("east", "warning"), ("orders-db", "warning")]);
    assert_eq!(incident(&found), ["alert Full ×2", "warning", "data"]);
    assert!(!found.to_string().contains("label cluster"), "{found:#}");
}

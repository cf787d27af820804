//! The simulated Prometheus and Alertmanager, behind a proxy that requires a bearer token.

mod alerts;
mod history;
mod query;

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex},
};

use axum::{
    Router,
    body::Body,
    extract::{Query, State},
    http::{HeaderMap, Uri, header},
    response::Response,
};
use jiff::Timestamp;
use serde_json::{Value, json};

use super::{
    argocd::response::{plain, with_type},
    outage::{Outage, close_if_cert_replaced},
    state::Lab,
};

/// The parameters of a request.
type Parameters = BTreeMap<String, String>;

/// Returns the token that both servers accept.
pub(super) fn token(lab: &Lab) -> String {
    format!("monitoring-{}", lab.secret)
}

/// Returns the service of Prometheus.
pub(super) fn prometheus(lab: &Arc<Lab>) -> Router {
    service(lab, |lab| &lab.prometheus_outage, prometheus_api)
}

/// Returns the service of Alertmanager.
pub(super) fn alertmanager(lab: &Arc<Lab>) -> Router {
    service(lab, |lab| &lab.alertmanager_outage, alertmanager_api)
}

fn service(
    lab: &Arc<Lab>,
    outage: fn(&Lab) -> &Mutex<Outage>,
    api: fn(&Lab, &str, &Parameters) -> Response,
) -> Router {
    let handle = move |State(lab): State<Arc<Lab>>,
                       Query(parameters): Query<Parameters>,
                       uri: Uri,
                       headers: HeaderMap| async move {
        let expected = format!("Bearer {}", token(&lab));
        let sent = headers.get(header::AUTHORIZATION);
        let response = match outage_response(outage(&lab)).await {
            Some(response) => response,
            None if sent.is_none_or(|sent| *sent != expected) => plain(401, "Unauthorized\n"),
            None => api(&lab, uri.path(), &parameters),
        };
        close_if_cert_replaced(outage(&lab), response)
    };
    Router::new().fallback(handle).with_state(lab.clone())
}

async fn outage_response(slot: &Mutex<Outage>) -> Option<Response> {
    let outage = Outage::active(slot)?;
    Some(match outage.kind.as_str() {
        "lost" | "certificate" => return None,
        "401" => plain(401, "Unauthorized\n"),
        "403" => plain(
            403,
            "Forbidden (user=redbutton, verb=get, resource=prometheuses, subresource=api)\n",
        ),
        "429" => plain(429, "Too Many Requests\n"),
        "half" => with_type(200, Body::from(r#"{"status":"succ"#), "application/json"),
        "hang" => {
            tokio::time::sleep(outage.remaining()).await;
            plain(503, "Service Unavailable\n")
        }
        _ => plain(500, "Internal Server Error\n"),
    })
}

fn json_response(status: u16, value: &Value) -> Response {
    with_type(status, Body::from(value.to_string()), "application/json")
}

fn prometheus_api(lab: &Lab, path: &str, parameters: &Parameters) -> Response {
    let data = match path {
        "/api/v1/alerts" => {
            let firing = alerts::firing(&lab.world);
            let alerts: Vec<Value> = firing.iter().map(alerts::Alert::of_prometheus).collect();
            Ok(json!({"alerts": alerts}))
        }
        "/api/v1/query" => query::instant(lab, parameters),
        "/api/v1/query_range" => query::range(lab, parameters),
        _ => return plain(404, "404 page not found\n"),
    };
    match data {
        Ok(data) => json_response(200, &json!({"status": "success", "data": data})),
        Err(err) => json_response(
            400,
            &json!({"status": "error", "errorType": "bad_data", "error": err.to_string()}),
        ),
    }
}

fn alertmanager_api(lab: &Lab, path: &str, _: &Parameters) -> Response {
    if path != "/api/v2/alerts" {
        let message = format!("path {path} was not found");
        return json_response(404, &json!({"code": 404, "message": message}));
    }
    let (firing, now) = (alerts::firing(&lab.world), Timestamp::now());
    let alerts = firing.iter().map(|alert| alert.of_alertmanager(now));
    json_response(200, &alerts.collect())
}

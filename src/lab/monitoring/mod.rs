//! The simulated Prometheus and Alertmanager, behind a proxy that requires a bearer token.

mod alerts;
mod history;
mod query;
mod review;
mod silences;

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError},
};

use axum::{
    Router,
    body::{Body, Bytes},
    extract::{Query, State},
    http::{HeaderMap, Method, Uri, header},
    response::Response,
};
use jiff::Timestamp;
use serde_json::{Value, json};

use super::{
    argocd::response::{plain, with_type},
    outage::{Outage, close_if_cert_replaced},
    state::Lab,
};
pub(super) use silences::Silences;

/// The parameters of a request.
type Parameters = BTreeMap<String, String>;

/// An authenticated request.
struct Request<'a> {
    method: &'a Method,
    path: &'a str,
    parameters: &'a Parameters,
    body: &'a [u8],
}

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
    api: fn(&Lab, &Request<'_>) -> Response,
) -> Router {
    let handle = move |State(lab): State<Arc<Lab>>,
                       Query(parameters): Query<Parameters>,
                       uri: Uri,
                       method: Method,
                       headers: HeaderMap,
                       body: Bytes| async move {
        let expected = format!("Bearer {}", token(&lab));
        let sent = headers.get(header::AUTHORIZATION);
        let response = match outage_response(outage(&lab)).await {
            Some(response) => response,
            None if sent.is_none_or(|sent| *sent != expected) => plain(401, "Unauthorized\n"),
            None => {
                let request = Request {
                    method: &method,
                    path: uri.path(),
                    parameters: &parameters,
                    body: &body,
                };
                api(&lab, &request)
            }
        };
        close_if_cert_replaced(outage(&lab), response)
    };
    Router::new().fallback(handle).with_state(lab.clone())
}

async fn outage_response(slot: &Mutex<Outage>) -> Option<Response> {
    let outage = Outage::active(slot)?;
    Some(match outage.kind.as_str() {
        "deny" | "lost" | "certificate" => return None,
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

fn prometheus_api(lab: &Lab, request: &Request<'_>) -> Response {
    let parameters = request.parameters;
    let data = match request.path {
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

fn alertmanager_api(lab: &Lab, request: &Request<'_>) -> Response {
    let silences = || lab.silences.lock().unwrap_or_else(PoisonError::into_inner);
    let outage = Outage::active(&lab.alertmanager_outage).unwrap_or_default();
    let path = request.path;
    let now = Timestamp::now();
    match (request.method.as_str(), path) {
        ("GET", "/api/v2/alerts") => {
            let firing = alerts::firing(&lab.world);
            let silences = silences();
            let alerts = firing.iter();
            let alerts = alerts.map(|alert| alert.of_alertmanager(&silences, now));
            json_response(200, &alerts.collect())
        }
        ("GET", "/api/v2/silences") => json_response(200, &silences().list(now)),
        ("POST", "/api/v2/silences") if outage.kind == "deny" => plain(
            403,
            "Forbidden (user=redbutton, verb=create, resource=alertmanagers, subresource=api)\n",
        ),
        ("POST", "/api/v2/silences") => {
            let (status, body) = silences().create(request.body, now);
            if outage.kind == "lost" {
                let reset = std::io::Error::from(std::io::ErrorKind::ConnectionReset);
                let broken = futures::stream::iter([Err::<Bytes, _>(reset)]);
                return Response::new(Body::from_stream(broken));
            }
            json_response(status, &body)
        }
        _ => {
            let message = format!("path {path} was not found");
            json_response(404, &json!({"code": 404, "message": message}))
        }
    }
}

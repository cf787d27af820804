//! The lab's control endpoints, which let tests and users turn faults, outages and the like on and
//! off.
//!
//! `POST /lab/outage/KIND?seconds=N&server=NAME` starts an outage of the API server, or of `argocd`,
//! `proxmox`, `prometheus` or `alertmanager`. `DELETE /lab/outage` ends it. The kind `openshift-apiserver`
//! takes down only Routes and Projects. `GET /lab/proxmox/requests` counts what Proxmox VE was asked.
//!
//! | kind | server | effect |
//! |---|---|---|
//! | `500`, `401` | any | it responds with that status |
//! | `429` | all but Proxmox VE | it throttles requests |
//! | `hang`, `half` | any | it does not respond, or cuts the response off |
//! | `lost` | any | it applies a write and loses the response |
//! | `deny` | Kubernetes, Alertmanager | it denies writes |
//! | `certificate` | all but Kubernetes | it presents another certificate |
//! | `403` | Proxmox VE, Prometheus, Alertmanager | permissions are missing |
//! | `mute` | Argo CD | streams stay open but report nothing |
//! | `proxy` | Argo CD | a proxy buffers streams and then times out |
//! | `595`, `596` | Proxmox VE | a host behind the API does not respond |
//!
//! The faults of the other servers are listed in `argocd/control.rs`, `sim/kubevirt/faults.rs`, and
//! `fault.rs`, `condition.rs` and `quirk.rs` in `pve`.

use std::{collections::BTreeMap, time::Duration};

use axum::{
    body::{Body, Bytes},
    http::{HeaderMap, Method, StatusCode, header},
    response::Response,
};
use jiff::Timestamp;
use serde_json::{Value, json};

use super::{
    argocd,
    kube::response,
    pve,
    scenario::faults::{FAULTS, set},
    sim::kubevirt,
    state::Lab,
};

/// Handles `/lab/faults`, `/lab/fault/NAME`, `/lab/outage/KIND?seconds=N&server=NAME`,
/// `/lab/argocd/…`, `/lab/guest/ID`, `/lab/proxmox/…`, `/lab/kubevirt/…`, `/lab/watches` and
/// `/lab/compact`. Requires the admin token.
pub(super) fn admin(
    lab: &Lab,
    method: &Method,
    path: &[&str],
    headers: &HeaderMap,
    query: &BTreeMap<String, String>,
) -> Response {
    let token = format!("Bearer admin-{}", lab.secret);
    if headers
        .get(header::AUTHORIZATION)
        .is_none_or(|sent| sent.as_bytes() != token.as_bytes())
    {
        return response::unauthorized();
    }
    let done = || {
        let mut response = Response::new(Body::from(Bytes::from_static(b"done\n")));
        *response.status_mut() = StatusCode::OK;
        response
    };
    let server = query.get("server").map(String::as_str);
    match (method.as_str(), path) {
        ("GET", ["watches"]) => response::json_response(StatusCode::OK, &lab.watches.to_json()),
        ("GET", ["faults"]) => response::json_response(StatusCode::OK, &list_faults(lab)),
        ("POST" | "DELETE", ["fault", name])
            if set(&lab.world, name, method == Method::POST, Timestamp::now()) =>
        {
            done()
        }
        ("POST", ["outage", kind]) => {
            let seconds = query.get("seconds").and_then(|text| text.parse().ok());
            lab.begin_outage(server, kind, Duration::from_secs(seconds.unwrap_or(10)));
            done()
        }
        ("GET", ["proxmox", "requests"]) => {
            response::json_response(StatusCode::OK, &json!(super::pve::lock(lab).traffic.counts))
        }
        ("DELETE", ["outage"]) => {
            lab.end_outage(server);
            done()
        }
        (method, ["argocd", path @ ..])
            if argocd::control::control(
                &lab.world,
                method,
                path,
                query.get("manual").is_some_and(|value| value == "true"),
            ) =>
        {
            done()
        }
        ("POST", ["guest", id]) if pve::lock(lab).reconfigure(id) => done(),
        ("DELETE", ["guest", id]) if pve::lock(lab).destroy(id) => done(),
        ("POST", ["proxmox", fault @ ..]) if pve::lock(lab).inject(fault) => done(),
        ("POST" | "DELETE", ["kubevirt", fault @ ..])
            if kubevirt::faults::set(&lab.world, fault, method == Method::POST) =>
        {
            done()
        }
        ("POST", ["compact"]) => {
            lab.world.compact();
            done()
        }
        _ => response::no_path(),
    }
}

/// Lists all faults and whether each is active.
fn list_faults(lab: &Lab) -> Value {
    let list: Vec<Value> = FAULTS
        .iter()
        .map(|fault| {
            let object = lab.world.find(fault.kind, fault.namespace, fault.object);
            let on = object
                .is_some_and(|object| lab.world.fault(&object).as_deref() == Some(fault.name));
            json!({"name": fault.name, "on": on})
        })
        .collect();
    json!(list)
}

//! Outages of the lab's servers. For some seconds a server fails in one of the ways that real ones
//! do.

use std::{sync::Mutex, time::Duration};

use axum::{
    body::{Body, Bytes},
    http::{HeaderValue, header},
    response::Response,
};
use jiff::Timestamp;
use serde_json::json;

use super::{Lab, kube::response};

/// Outages that affect only writes: admission denies the write, or it is applied and the response
/// is lost.
const WRITE_OUTAGES: [&str; 2] = ["deny", "lost"];

/// An outage of the server.
#[derive(Clone, Debug, Default)]
pub struct Outage {
    kind: String,
    until: Option<Timestamp>,
}

impl Outage {
    /// Replaces the current outage. The default value ends it.
    fn set(slot: &Mutex<Self>, outage: Self) {
        *slot
            .lock()
            .unwrap_or_else(std::sync::PoisonError::into_inner) = outage;
    }

    /// Returns the outage while it lasts.
    fn active(slot: &Mutex<Self>) -> Option<Self> {
        let outage = slot
            .lock()
            .unwrap_or_else(std::sync::PoisonError::into_inner)
            .clone();
        outage
            .until
            .is_some_and(|until| until >= Timestamp::now())
            .then_some(outage)
    }

    /// Returns the remaining time.
    fn remaining(&self) -> Duration {
        let seconds = self.until.map_or(0, |until| {
            until.duration_since(Timestamp::now()).as_secs().max(0)
        });
        Duration::from_secs(seconds.unsigned_abs())
    }
}

/// Starts an outage of the API server or of another server (`argocd`, `proxmox`). An API server
/// outage closes open watches unless it affects only writes.
pub fn begin(lab: &Lab, server: Option<&str>, kind: &str, lasts: Duration) {
    begin_at(slot_of(lab, server), kind, lasts);
    if server.is_none() && !WRITE_OUTAGES.contains(&kind) {
        // Wake open watches so that they notice the outage and close.
        lab.world.wake();
    }
}

/// Starts an outage of one server.
pub fn begin_at(slot: &Mutex<Outage>, kind: &str, lasts: Duration) {
    let until = Timestamp::now().checked_add(lasts).ok();
    let outage = Outage {
        kind: kind.into(),
        until,
    };
    Outage::set(slot, outage);
}

/// Ends an outage early.
pub fn end(lab: &Lab, server: Option<&str>) {
    Outage::set(slot_of(lab, server), Outage::default());
}

/// Returns the outage slot of a server.
fn slot_of<'l>(lab: &'l Lab, server: Option<&str>) -> &'l Mutex<Outage> {
    match server {
        Some("argocd") => &lab.argo_outage,
        Some("proxmox") => &lab.pve_outage,
        _ => &lab.outage,
    }
}

/// Returns whether a server currently presents a different certificate.
pub fn is_cert_replaced(slot: &Mutex<Outage>) -> bool {
    Outage::active(slot).is_some_and(|outage| outage.kind == "certificate")
}

/// Returns whether open watches must close.
pub fn closes_watches(lab: &Lab) -> bool {
    api_outage(lab).is_some_and(|outage| !WRITE_OUTAGES.contains(&outage.kind.as_str()))
}

/// Returns the active outage of the API server.
fn api_outage(lab: &Lab) -> Option<Outage> {
    Outage::active(&lab.outage)
}

/// Returns the kind and remaining time of the active Argo CD outage.
pub fn of_argocd(lab: &Lab) -> Option<(String, Duration)> {
    let outage = Outage::active(&lab.argo_outage)?;
    let left = outage.remaining();
    Some((outage.kind, left))
}

/// Returns the kind and remaining time of the active Proxmox VE outage.
pub fn of_pve(lab: &Lab) -> Option<(String, Duration)> {
    let outage = Outage::active(&lab.pve_outage)?;
    let left = outage.remaining();
    Some((outage.kind, left))
}

/// Returns the admission webhook's response to any write during a `deny` outage.
pub fn denied(lab: &Lab) -> Option<Response> {
    let outage = api_outage(lab).filter(|outage| outage.kind == "deny")?;
    let message = format!(
        "admission webhook \"policy.lab\" denied the request: no changes while `{}` is on",
        outage.kind
    );
    Some(response::failure(403, "Forbidden", &message, json!({})))
}

/// Passes the response to a write through. During a `lost` outage, the connection breaks instead,
/// after the write was applied.
pub fn drop_if_lost(lab: &Lab, response: Response) -> Response {
    if api_outage(lab).is_none_or(|outage| outage.kind != "lost") {
        return response;
    }
    let broken = futures::stream::once(async {
        Err::<Bytes, _>(std::io::Error::from(std::io::ErrorKind::ConnectionReset))
    });
    Response::new(Body::from_stream(broken))
}

/// Returns the response to send during an outage.
pub async fn outage(lab: &Lab) -> Option<Response> {
    // Skip the outages that affect only writes.
    let outage = api_outage(lab).filter(|outage| !WRITE_OUTAGES.contains(&outage.kind.as_str()))?;
    Some(match outage.kind.as_str() {
        "429" => {
            let mut response = response::failure(
                429,
                "TooManyRequests",
                "too many requests, please try again later",
                json!({}),
            );
            response
                .headers_mut()
                .insert(header::RETRY_AFTER, HeaderValue::from_static("1"));
            response
        }
        "401" => response::unauthorized(),
        "half" => {
            let mut response = Response::new(Body::from(
                "{\"kind\":\"PodList\",\"apiVersion\":\"v1\",\"items\":[{\"metadata\":{\"na",
            ));
            response.headers_mut().insert(
                header::CONTENT_TYPE,
                HeaderValue::from_static("application/json"),
            );
            response
        }
        "hang" => {
            tokio::time::sleep(outage.remaining()).await;
            response::failure(
                504,
                "Timeout",
                "the server was unable to return a response in the time allotted",
                json!({}),
            )
        }
        _ => response::failure(
            500,
            "InternalError",
            "Internal error occurred: etcdserver: request timed out",
            json!({}),
        ),
    })
}

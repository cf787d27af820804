//! Outages of the whole Argo CD server, started with `POST /lab/outage/KIND?server=argocd`.

use std::time::Duration;

use axum::{
    body::Body,
    http::{HeaderMap, Uri, header},
    response::Response,
};

use super::{
    response::{ArgoError, with_type},
    stream::{self, MUTE},
};
use crate::lab::state::Lab;

/// A proxy buffers streams and then times out.
const PROXY: &str = "proxy";
/// The proxy's timeout. Real proxies use 30 or 60 s.
const PROXY_TIMEOUT: Duration = Duration::from_secs(6);

/// Returns the response to send if an outage affects the request.
pub(super) async fn outage_response(lab: &Lab, uri: &Uri, headers: &HeaderMap) -> Option<Response> {
    let (kind, left) = lab.argocd_outage()?;
    let accept = headers
        .get(header::ACCEPT)
        .and_then(|value| value.to_str().ok())
        .unwrap_or_default();
    let streams = uri.path().contains("/stream/");
    let failing = |status: u16, code: u16, message: &str, reason: &str| {
        if streams {
            stream::failure(accept, status, code, message, reason)
        } else {
            ArgoError::new(status, code, message).into_response()
        }
    };
    Some(match kind.as_str() {
        PROXY if streams => {
            tokio::time::sleep(PROXY_TIMEOUT.min(left)).await;
            let page = "<html><body><h1>504 Gateway Time-out</h1>\nThe server didn't respond in time.\n</body></html>\n";
            with_type(504, Body::from(page), "text/html")
        }
        "lost" | PROXY | "certificate" | MUTE => return None,
        "401" => failing(
            401,
            16,
            "invalid session: token has invalid claims: token is expired",
            "Unauthorized",
        ),
        "429" => failing(429, 8, "too many requests", "Too Many Requests"),
        "half" => with_type(
            200,
            Body::from("{\"metadata\":{\"resourceVersion\":\"1\"},\"items\":[{\"meta"),
            "application/json",
        ),
        "hang" => {
            tokio::time::sleep(left).await;
            failing(
                503,
                14,
                "connection error: desc = \"transport: Error while dialing: context deadline exceeded\"",
                "Service Unavailable",
            )
        }
        _ => failing(
            500,
            2,
            "rpc error: code = Unknown desc = etcdserver: request timed out",
            "Internal Server Error",
        ),
    })
}

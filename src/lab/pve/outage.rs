//! Outages of the whole Proxmox VE API, started with `POST /lab/outage/KIND?server=proxmox`.

use std::time::Duration;

use axum::response::Response;

use super::{
    account::AUTH_FAILURE_DELAY,
    release::Release,
    response::{self, PveError},
};

/// Time that a call waits for an unresponsive daemon. The real timeout is 30 s.
const DAEMON_TIMEOUT: Duration = Duration::from_secs(2);

/// Returns the response during an outage, or `None` if the outage does not affect this call.
pub(super) async fn outage_response(
    kind: &str,
    left: Duration,
    release: Release,
    path: &[&str],
) -> Option<Response> {
    let fail = |code: u16, message: &str| Some(PveError::new(code, message).to_response(release));
    match kind {
        "401" => {
            tokio::time::sleep(AUTH_FAILURE_DELAY).await;
            Some(response::bare(401, "invalid token value!"))
        }
        "500" => fail(500, "cluster not ready - no quorum?"),
        "595" if is_proxied(path) => fail(595, "Connection refused"),
        "596" if is_proxied(path) => {
            tokio::time::sleep(DAEMON_TIMEOUT).await;
            fail(596, "Connection timed out")
        }
        "hang" => {
            tokio::time::sleep(left).await;
            fail(596, "Connection timed out")
        }
        "half" => Some(response::truncated()),
        _ => None,
    }
}

/// Returns whether a call is proxied to the daemon that runs as root. Other calls are served from
/// memory and keep working when that daemon is down.
fn is_proxied(path: &[&str]) -> bool {
    match path {
        ["cluster", "status"] | ["access", "ticket"] => true,
        ["nodes", _, "status"] | ["nodes", _, "tasks"] => false,
        ["nodes", _, "lxc" | "qemu", _, "config" | "pending"] => false,
        ["nodes", _, _, ..] => true,
        _ => false,
    }
}

/// Returns what a client sees if a worker of the daemon, or of the proxy, drops its request.
pub(super) fn dropped(path: &[&str]) -> Response {
    if is_proxied(path) {
        return response::bare(596, "Broken pipe");
    }
    let reset = Err::<Vec<u8>, _>(std::io::Error::from(std::io::ErrorKind::ConnectionReset));
    Response::new(axum::body::Body::from_stream(futures::stream::iter([
        reset,
    ])))
}

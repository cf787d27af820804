//! Clusters where watches do not work: a user who may only list, and a proxy that closes every
//! stream.

use std::sync::{
    Arc,
    atomic::{AtomicUsize, Ordering},
};

use axum::{
    body::Body,
    extract::Request,
    http::{StatusCode, header},
    middleware::{Next, from_fn},
    response::{IntoResponse, Response},
};
use redbutton::{
    domain::{Freshness, Kind},
    inventory::SourceId,
    sources::kube::{KubeSettings, follow},
};

use super::{KubeconfigFixture, console::Console, tls_proxy};

/// Upper limit on pod requests over a few lists and retries. More would be a request storm.
const REQUEST_LIMIT: usize = 20;

/// A console connected to the lab through a proxy that answers every watch request itself.
struct NoWatchFixture {
    console: Console,
    /// Number of requests for pods in all namespaces.
    pod_requests: Arc<AtomicUsize>,
    fixture: KubeconfigFixture,
}

impl NoWatchFixture {
    async fn open(watch: fn() -> Response) -> Self {
        let fixture = KubeconfigFixture::start().await;
        let authority = tls_proxy::Authority::new("servers");
        let pod_requests = Arc::new(AtomicUsize::new(0));
        let counter = pod_requests.clone();
        let (address, pem) = fixture.server_and_ca();
        let proxy = tls_proxy::auth_proxy(address, &pem, fixture.token.clone(), None);
        let proxy = proxy.layer(from_fn(move |request: Request, next: Next| {
            if request.uri().path() == "/api/v1/pods" {
                counter.fetch_add(1, Ordering::Relaxed);
            }
            let query = request.uri().query().unwrap_or_default();
            let is_watch = query.contains("watch=1");
            async move {
                if is_watch {
                    return watch();
                }
                next.run(request).await
            }
        }));
        let port = tls_proxy::serve(&authority, None, proxy).await;
        let settings = KubeSettings {
            kubeconfig: Some(fixture.for_port(port, &authority, "token: any")),
            ..KubeSettings::default()
        };
        let console = Console::spawn(SourceId::Kube, |tx| {
            let source = follow(settings, tx).unwrap();
            async move {
                let _source = source;
                std::future::pending().await
            }
        });
        Self {
            console,
            pod_requests,
            fixture,
        }
    }

    async fn until(&mut self, description: &str, condition: impl Fn(&Console) -> bool) {
        self.console.wait_until(description, condition).await;
    }

    /// Waits for three status updates that report the server as live.
    async fn wait_for_heartbeats(&mut self) {
        for _ in 0..3 {
            let before = self.console.status().cloned();
            let again =
                |now: &Console| now.status_text() == "live" && now.status() != before.as_ref();
            self.until("alive", again).await;
        }
    }

    fn pod_requests(&self) -> usize {
        self.pod_requests.load(Ordering::Relaxed)
    }
}

fn is_listed(console: &Console) -> bool {
    let inventory = &console.inventory;
    matches!(inventory.freshness(Kind::Pod), Freshness::Live(_)) && !inventory.pods.is_empty()
}

fn is_stale(console: &Console) -> bool {
    let pods = console.inventory.freshness(Kind::Pod);
    matches!(pods, Freshness::Stale { .. })
}

#[tokio::test(flavor = "multi_thread")]
async fn user_with_list_but_not_watch_permission_sees_rows() {
    let denied = || {
        let message = "pods is forbidden: User \"me\" cannot watch resource \"pods\" in API group \"\" at the cluster scope";
        let status = serde_json::json!({"kind": "Status", "apiVersion": "v1", "status": "Failure", "message": message, "reason": "Forbidden", "code": 403});
        (StatusCode::FORBIDDEN, axum::Json(status)).into_response()
    };
    let mut lab = NoWatchFixture::open(denied).await;
    lab.until("listed", is_listed).await;
    lab.wait_for_heartbeats().await;
    assert!(is_listed(&lab.console));
    assert!(
        lab.pod_requests() < REQUEST_LIMIT,
        "{} requests",
        lab.pod_requests()
    );
    // A server failure is also detected between two lists.
    lab.fixture.running.fail("500", 3);
    lab.until("stale", is_stale).await;
    lab.until("listed again", is_listed).await;
    assert!(
        lab.pod_requests() < REQUEST_LIMIT,
        "{} requests",
        lab.pod_requests()
    );
}

/// Asserts that polling replaces short-lived watches, and that the number of requests stays
/// bounded.
async fn assert_falls_back_to_polling(lab: &mut NoWatchFixture) {
    lab.until("listed", is_listed).await;
    lab.wait_for_heartbeats().await;
    assert!(is_listed(&lab.console));
    assert!(
        lab.pod_requests() < REQUEST_LIMIT,
        "{} requests",
        lab.pod_requests()
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn watches_that_close_immediately_fall_back_to_polling() {
    let ended = || ([(header::CONTENT_TYPE, "application/json")], "").into_response();
    let mut lab = NoWatchFixture::open(ended).await;
    lab.until("listed", is_listed).await;
    lab.until("stale", is_stale).await;
    assert_falls_back_to_polling(&mut lab).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn watches_that_are_reset_fall_back_to_polling() {
    let broken = || {
        let reset = std::io::Error::from(std::io::ErrorKind::ConnectionReset);
        let stream = futures::stream::iter([Ok("\n"), Err(reset)]);
        let body = Body::from_stream(stream);
        ([(header::CONTENT_TYPE, "application/json")], body).into_response()
    };
    // The retries finish before the first list, so the data is never stale.
    assert_falls_back_to_polling(&mut NoWatchFixture::open(broken).await).await;
}

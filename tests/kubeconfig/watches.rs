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

use super::{Bench, console::Console, front};

/// Upper limit on pod requests over a few lists and retries. More would be a request storm.
const FEW: usize = 20;

/// A console connected to the lab through a proxy that answers every watch request itself.
struct Unwatched {
    console: Console,
    /// Number of requests for pods in all namespaces.
    asked: Arc<AtomicUsize>,
    bench: Bench,
}

impl Unwatched {
    async fn open(watch: fn() -> Response) -> Self {
        let bench = Bench::start().await;
        let authority = front::Authority::new("servers");
        let asked = Arc::new(AtomicUsize::new(0));
        let counted = asked.clone();
        let (address, pem) = bench.lab();
        let door = front::door(address, &pem, bench.token.clone(), None);
        let door = door.layer(from_fn(move |request: Request, next: Next| {
            if request.uri().path() == "/api/v1/pods" {
                counted.fetch_add(1, Ordering::Relaxed);
            }
            let query = request.uri().query().unwrap_or_default();
            let watches = query.contains("watch=1");
            async move {
                if watches {
                    return watch();
                }
                next.run(request).await
            }
        }));
        let port = front::serve(&authority, None, door).await;
        let settings = KubeSettings {
            kubeconfig: Some(bench.for_port(port, &authority, "token: any")),
            ..KubeSettings::default()
        };
        let console = Console::on(SourceId::Kube, |tx| {
            let source = follow(settings, tx).unwrap();
            async move {
                let _source = source;
                std::future::pending().await
            }
        });
        Self {
            console,
            asked,
            bench,
        }
    }

    async fn until(&mut self, what: &str, is: impl Fn(&Console) -> bool) {
        self.console.until(what, is).await;
    }

    /// Waits for three status updates that report the server as live.
    async fn a_while(&mut self) {
        for _ in 0..3 {
            let before = self.console.status().cloned();
            let again = |now: &Console| now.said() == "live" && now.status() != before.as_ref();
            self.until("alive", again).await;
        }
    }

    fn asked(&self) -> usize {
        self.asked.load(Ordering::Relaxed)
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
async fn who_may_list_and_not_watch_sees_the_rows() {
    let denied = || {
        let why = "pods is forbidden: User \"me\" cannot watch resource \"pods\" in API group \"\" at the cluster scope";
        let status = serde_json::json!({"kind": "Status", "apiVersion": "v1", "status": "Failure", "message": why, "reason": "Forbidden", "code": 403});
        (StatusCode::FORBIDDEN, axum::Json(status)).into_response()
    };
    let mut lab = Unwatched::open(denied).await;
    lab.until("listed", is_listed).await;
    lab.a_while().await;
    assert!(is_listed(&lab.console));
    assert!(lab.asked() < FEW, "{} requests", lab.asked());
    // A server failure is also detected between two lists.
    lab.bench.running.fail("500", 3);
    lab.until("stale", is_stale).await;
    lab.until("listed again", is_listed).await;
    assert!(lab.asked() < FEW, "{} requests", lab.asked());
}

/// Asserts that polling replaces short-lived watches, and that the number of requests stays
/// bounded.
async fn is_listed_for_good(lab: &mut Unwatched) {
    lab.until("listed", is_listed).await;
    lab.a_while().await;
    assert!(is_listed(&lab.console));
    assert!(lab.asked() < FEW, "{} requests", lab.asked());
}

#[tokio::test(flavor = "multi_thread")]
async fn watches_that_end_at_once_are_not_opened_without_end() {
    let ended = || ([(header::CONTENT_TYPE, "application/json")], "").into_response();
    let mut lab = Unwatched::open(ended).await;
    lab.until("listed", is_listed).await;
    lab.until("stale", is_stale).await;
    is_listed_for_good(&mut lab).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn nor_are_those_that_break() {
    let broken = || {
        let cut = std::io::Error::from(std::io::ErrorKind::ConnectionReset);
        let stream = futures::stream::iter([Ok("\n"), Err(cut)]);
        let body = Body::from_stream(stream);
        ([(header::CONTENT_TYPE, "application/json")], body).into_response()
    };
    // The retries finish before the first list, so the data is never stale.
    is_listed_for_good(&mut Unwatched::open(broken).await).await;
}

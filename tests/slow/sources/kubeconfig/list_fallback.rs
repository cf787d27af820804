//! Clusters where watches do not work: a user who may only list, a proxy that closes every stream,
//! and resource versions that keep expiring.

use std::{
    path::PathBuf,
    sync::{Arc, Mutex},
};

use axum::{
    body::Body,
    extract::Request,
    http::{StatusCode, header},
    middleware::{Next, from_fn},
    response::{IntoResponse, Response},
};
use redbutton::internal::{
    domain::{Freshness, Kind},
    inventory::SourceId,
    sources::kube::KubeSettings,
};

use super::{KubeconfigFixture, console::Console, tls_proxy};
use crate::support::watch::watch_cluster;

/// Upper limit on pod requests over a few lists and retries. More would be a request storm.
const REQUEST_LIMIT: usize = 20;

/// A console connected to the lab through a proxy that answers every watch request itself.
struct NoWatchFixture {
    console: Console,
    /// The queries of the requests for pods in all namespaces.
    pod_queries: Arc<Mutex<Vec<String>>>,
    kubeconfig: PathBuf,
    fixture: KubeconfigFixture,
}

/// Starts that proxy. Returns its kubeconfig, and the queries that it records.
async fn start_proxy(
    fixture: &KubeconfigFixture,
    watch: fn() -> Response,
) -> (PathBuf, Arc<Mutex<Vec<String>>>) {
    let authority = tls_proxy::Authority::new("servers");
    let pod_queries = Arc::<Mutex<Vec<String>>>::default();
    let recorded = pod_queries.clone();
    let (address, pem) = fixture.server_and_ca();
    let proxy = tls_proxy::auth_proxy(address, &pem, fixture.token.clone(), None);
    let proxy = proxy.layer(from_fn(move |request: Request, next: Next| {
        let query = request.uri().query().unwrap_or_default();
        if request.uri().path() == "/api/v1/pods" {
            recorded.lock().unwrap().push(query.into());
        }
        let is_watch = query.contains("watch=1");
        async move {
            if is_watch {
                return watch();
            }
            next.run(request).await
        }
    }));
    let port = tls_proxy::serve(&authority, None, proxy).await;
    let kubeconfig = fixture.for_port(port, &authority, "token: any");
    (kubeconfig, pod_queries)
}

impl NoWatchFixture {
    async fn open(watch: fn() -> Response) -> Self {
        let fixture = KubeconfigFixture::start().await;
        let (kubeconfig, pod_queries) = start_proxy(&fixture, watch).await;
        let settings = KubeSettings {
            kubeconfig: Some(kubeconfig.clone()),
            ..KubeSettings::default()
        };
        let console = Console::spawn(SourceId::Kube, |tx| {
            let source = watch_cluster(settings, tx);
            async move {
                let _source = source;
                std::future::pending().await
            }
        });
        Self {
            console,
            pod_queries,
            kubeconfig,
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
        self.pod_queries.lock().unwrap().len()
    }

    /// Returns, for each list of the pods so far, whether it asked for the watch cache.
    fn take_lists(&self) -> Vec<bool> {
        let queries = std::mem::take(&mut *self.pod_queries.lock().unwrap());
        let lists = queries.iter().filter(|query| query.starts_with("limit="));
        lists
            .map(|query| query.ends_with("&resourceVersion=0"))
            .collect()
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
    lab.fixture.running.fail("500", 600);
    lab.until("stale", is_stale).await;
    lab.fixture.running.fail("500", 0);
    lab.until("listed again", is_listed).await;
    assert!(
        lab.pod_requests() < REQUEST_LIMIT,
        "{} requests",
        lab.pod_requests()
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn only_the_first_list_of_a_reader_comes_from_the_watch_cache() {
    let mut lab = NoWatchFixture::open(|| StatusCode::FORBIDDEN.into_response()).await;
    lab.until("listed", is_listed).await;
    assert_eq!(lab.take_lists(), [true]);
    lab.fixture.running.fail("500", 600);
    lab.until("stale", is_stale).await;
    lab.fixture.running.fail("500", 0);
    lab.until("listed again", is_listed).await;
    let later = lab.take_lists();
    assert!(!later.is_empty() && !later.contains(&true), "{later:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_check_before_a_deletion_reads_consistently() {
    let mut lab = NoWatchFixture::open(|| StatusCode::FORBIDDEN.into_response()).await;
    lab.until("listed", is_listed).await;
    lab.take_lists();
    let mut command = tokio::process::Command::new(env!("CARGO_BIN_EXE_redbutton"));
    command
        .args([
            "run",
            "--explain",
            "--impact",
            "--",
            "oc",
            "delete",
            "pvc",
            "data",
        ])
        .env_clear()
        .env("HOME", lab.fixture.folder.path())
        .env("KUBECONFIG", &lab.kubeconfig);
    let output = command.output().await.unwrap();
    let lists = lab.take_lists();
    assert!(!lists.is_empty() && !lists.contains(&true), "{output:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_command_lists_once_and_opens_no_watch() {
    let fixture = KubeconfigFixture::start().await;
    let (kubeconfig, queries) =
        start_proxy(&fixture, || StatusCode::FORBIDDEN.into_response()).await;
    let mut command = tokio::process::Command::new(env!("CARGO_BIN_EXE_redbutton"));
    command
        .args(["report", "--request-timeout", "120"])
        .env_clear()
        .env("HOME", fixture.folder.path())
        .env("KUBECONFIG", kubeconfig);
    let output = command.output().await.unwrap();
    assert_eq!(
        *queries.lock().unwrap(),
        ["limit=1000&resourceVersion=0"],
        "{output:?}"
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

#[tokio::test(flavor = "multi_thread")]
async fn versions_that_keep_expiring_are_retried_with_a_backoff() {
    let mut lab = NoWatchFixture::open(|| StatusCode::GONE.into_response()).await;
    let waits = |console: &Console| match console.inventory.freshness(Kind::Pod) {
        Freshness::Unreachable { why, retry } => why.contains("too old") && retry.is_some(),
        _ => false,
    };
    lab.until("waiting to retry", waits).await;
    let requests = lab.pod_requests();
    assert!(requests < REQUEST_LIMIT, "{requests} requests");
}

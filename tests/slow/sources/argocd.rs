//! Tests the Argo CD API source against a mock server that serves recorded applications, delayed
//! headers, the exact bytes of real streams, and failures.

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use axum::{
    Router,
    body::{Body, Bytes},
    extract::State,
    http::{HeaderMap, StatusCode, Uri},
    response::{IntoResponse, Response},
};
use futures::StreamExt;
use redbutton::internal::{
    domain::{AppVia, Health, Key},
    inventory::{Inventory, SourceId, SourceState, Update},
    sources::argocd::{self, ArgoSettings, Credentials, Session},
};
use serde_json::{Value, json};
use tokio::sync::{broadcast, mpsc, watch};

const TIMEOUT: Duration = Duration::from_secs(180);

/// The behavior of the mock server.
#[derive(Clone, Copy, Debug, PartialEq)]
enum ServerMode {
    Healthy,
    /// Responds to every request with 401.
    Unauthorized,
    /// Responds to every request with 500.
    InternalError,
    /// Sends half a document.
    Truncated,
}

struct Server {
    url: String,
    mode: watch::Sender<ServerMode>,
    /// The headers of a stream are sent only once this is true.
    send_headers: watch::Sender<bool>,
    events: broadcast::Sender<Bytes>,
    /// The `Authorization` header of each request.
    bearers: Arc<Mutex<Vec<String>>>,
}

#[derive(Clone)]
struct Shared {
    mode: watch::Receiver<ServerMode>,
    send_headers: watch::Receiver<bool>,
    events: broadcast::Sender<Bytes>,
    bearers: Arc<Mutex<Vec<String>>>,
}

fn recorded(name: &str) -> Value {
    let path = format!("tests/fixtures/recordings/argocd/{name}.json");
    serde_json::from_str(&std::fs::read_to_string(path).unwrap()).unwrap()
}

fn message(kind: &str, application: &Value) -> Bytes {
    // The same bytes as a real server: a space before the end of the line, and two empty lines.
    let text = json!({"result": {"type": kind, "application": application}});
    format!("data: {text} \n\n\n").into()
}

async fn serve() -> Server {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let mode = watch::Sender::new(ServerMode::Healthy);
    let send_headers = watch::Sender::new(true);
    let events = broadcast::Sender::new(64);
    let bearers = Arc::default();
    let shared = Shared {
        mode: mode.subscribe(),
        send_headers: send_headers.subscribe(),
        events: events.clone(),
        bearers: Arc::clone(&bearers),
    };
    let router = Router::new().fallback(handle).with_state(shared);
    tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });
    Server {
        url,
        mode,
        send_headers,
        events,
        bearers,
    }
}

async fn handle(State(mut shared): State<Shared>, uri: Uri, headers: HeaderMap) -> Response {
    let bearer = headers
        .get("authorization")
        .map(|value| value.to_str().unwrap().to_owned())
        .unwrap_or_default();
    shared.bearers.lock().unwrap().push(bearer);
    let mode = *shared.mode.borrow();
    match mode {
        ServerMode::Unauthorized => {
            let body = r#"{"error":"invalid session: token has invalid claims: token is expired","code":16,"message":"invalid session: token has invalid claims: token is expired"}"#;
            return (StatusCode::UNAUTHORIZED, body).into_response();
        }
        ServerMode::InternalError => {
            return (
                StatusCode::INTERNAL_SERVER_ERROR,
                r#"{"error":"boom","code":2,"message":"boom"}"#,
            )
                .into_response();
        }
        ServerMode::Truncated => return r#"{"Version":"v3."#.into_response(),
        ServerMode::Healthy => {}
    }
    match uri.path() {
        "/api/version" => r#"{"Version":"v3.6.0+37ee009"}"#.into_response(),
        "/api/v1/session/userinfo" => r#"{"loggedIn":true,"username":"console"}"#.into_response(),
        "/api/v1/session" => r#"{"token":"fresh"}"#.into_response(),
        "/api/v1/applications" => {
            let items = ["bad-path", "degraded"].map(recorded);
            let body = json!({"metadata": {"resourceVersion": "1"}, "items": items}).to_string();
            ([("grpc-metadata-renew-token", "renewed")], body).into_response()
        }
        "/api/v1/stream/applications" => {
            assert_eq!(headers["accept"], "text/event-stream");
            let feed = shared.events.subscribe();
            shared.send_headers.wait_for(|send| *send).await.unwrap();
            let replay = ["bad-path", "degraded"].map(|name| message("ADDED", &recorded(name)));
            let live_events = futures::stream::unfold(feed, |mut feed| async move {
                feed.recv().await.ok().map(|part| (part, feed))
            });
            let body = futures::stream::iter(replay)
                .chain(live_events)
                .map(Ok::<_, std::convert::Infallible>);
            Response::builder()
                .header("content-type", "text/event-stream")
                .body(Body::from_stream(body))
                .unwrap()
        }
        _ => (StatusCode::NOT_FOUND, "Not Found").into_response(),
    }
}

/// The updates of a running source, and the inventory built from them so far.
struct SourceHarness {
    inventory: Inventory,
    rx: mpsc::Receiver<Update>,
}

impl SourceHarness {
    fn follow(server: &Server, credentials: Credentials) -> Self {
        let (tx, rx) = mpsc::channel(64);
        let settings = ArgoSettings {
            name: "gitops".into(),
            url: server.url.clone(),
            credentials,
            session: Session::default(),
            timeout: Default::default(),
            ca_file: None,
            fingerprint: Some("A1".repeat(32)),
            relist: ArgoSettings::RELIST,
        };
        tokio::spawn(argocd::follow(settings, tx));
        Self {
            inventory: Inventory::new(),
            rx,
        }
    }

    /// Applies updates until `condition` holds.
    async fn wait_until(&mut self, description: &str, condition: impl Fn(&Inventory) -> bool) {
        let deadline = tokio::time::Instant::now() + TIMEOUT;
        while !condition(&self.inventory) {
            let update = tokio::time::timeout_at(deadline, self.rx.recv()).await;
            match update {
                Ok(Some(update)) => self.inventory.apply(update),
                other => panic!("{description}: {other:?}; {:?}", self.inventory.sources),
            }
        }
    }
}

fn state(inventory: &Inventory) -> Option<&SourceState> {
    let id = SourceId::Argo("gitops".into());
    inventory.sources.get(&id).map(|status| &status.state)
}

fn is_live(inventory: &Inventory) -> bool {
    matches!(state(inventory), Some(SourceState::Live(_)))
}

fn token() -> Credentials {
    Credentials::Token("first".to_owned().into())
}

fn key(name: &str) -> Key {
    Key::new("openshift-gitops", name)
}

#[tokio::test]
async fn applications_arrive_on_the_stream_and_late_headers_are_not_an_error() {
    let server = serve().await;
    server.send_headers.send_replace(false);
    let mut source = SourceHarness::follow(&server, token());
    source.wait_until("live from the list alone", is_live).await;
    assert!(source.inventory.apps.is_empty());
    server.send_headers.send_replace(true);
    source
        .wait_until("both applications", |inventory| inventory.apps.len() == 2)
        .await;
    let broken = source.inventory.apps.get(&key("bad-path")).unwrap();
    // The server reports it as healthy, but an application that could not be compared has unknown
    // health.
    assert_eq!(broken.health, Health::Healthy);
    assert_eq!(broken.true_health(), Health::Unknown);
    assert_eq!(broken.via, AppVia::Api);
    assert!(
        broken
            .error()
            .unwrap()
            .message
            .contains("app path does not exist")
    );
    let degraded = source.inventory.apps.get(&key("degraded")).unwrap();
    assert!(
        degraded
            .resources
            .iter()
            .any(|resource| resource.health == Some(Health::Degraded)),
        "the health of each resource is reported: {:?}",
        degraded.resources
    );
    server
        .events
        .send(message("DELETED", &recorded("degraded")))
        .unwrap();
    source
        .wait_until("one application deleted", |inventory| {
            inventory.apps.len() == 1
        })
        .await;
}

#[tokio::test]
async fn password_login_works_and_a_renewed_token_is_used() {
    let server = serve().await;
    let password = Credentials::Password {
        username: "admin".into(),
        password: "not shown".to_owned().into(),
    };
    let mut source = SourceHarness::follow(&server, password);
    source
        .wait_until("both applications", |inventory| inventory.apps.len() == 2)
        .await;
    let bearers = server.bearers.lock().unwrap().clone();
    assert_eq!(bearers[0], "", "the login has no token yet");
    assert_eq!(bearers[1], "Bearer fresh");
    assert_eq!(bearers.last().unwrap(), "Bearer renewed");
}

#[tokio::test]
async fn rejected_credentials_are_reported_with_a_hint_and_without_the_token() {
    let server = serve().await;
    server.mode.send_replace(ServerMode::Unauthorized);
    let mut source = SourceHarness::follow(&server, token());
    source
        .wait_until("refused", |inventory| {
            matches!(state(inventory), Some(SourceState::Refused { .. }))
        })
        .await;
    let status = format!("{:?}", source.inventory.sources);
    assert!(
        status.contains("token is expired") && status.contains("check the token"),
        "{status}"
    );
    assert!(!status.contains("first"), "{status}");
}

#[tokio::test]
async fn rows_are_kept_during_an_outage_and_the_source_recovers() {
    let server = serve().await;
    let mut source = SourceHarness::follow(&server, token());
    source
        .wait_until("both applications", |inventory| inventory.apps.len() == 2)
        .await;
    for mode in [ServerMode::InternalError, ServerMode::Truncated] {
        server.mode.send_replace(mode);
        source
            .wait_until("stale", |inventory| {
                matches!(state(inventory), Some(SourceState::Stale { .. }))
            })
            .await;
        assert_eq!(source.inventory.apps.len(), 2, "rows are kept");
        server.mode.send_replace(ServerMode::Healthy);
        source.wait_until("live again", is_live).await;
    }
}

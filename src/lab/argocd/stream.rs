//! Streaming responses. Nothing is sent before the first message, not even headers.

use std::{collections::BTreeMap, time::Duration};

use axum::{
    body::{Body, Bytes},
    response::Response,
};
use futures::StreamExt;
use serde_json::{Value, json};
use tokio::sync::mpsc;

use super::{
    application::{self, kind},
    representation,
    request::ArgoRequest,
    response::{ArgoError, with_type},
};
use crate::lab::state::Lab;

/// Interval of the comments that keep an event stream open, counted from its first message.
const KEEPALIVE: Duration = Duration::from_secs(15);
/// The outage in which streams stay open but report no changes, as when the server drops events
/// it cannot send in time.
pub(super) const MUTE: &str = "mute";

fn is_sse(accept: &str) -> bool {
    accept == "text/event-stream"
}

fn content(accept: &str) -> &'static str {
    if is_sse(accept) {
        "text/event-stream"
    } else {
        "application/json"
    }
}

fn framed(accept: &str, message: &Value) -> Bytes {
    if is_sse(accept) {
        format!("data: {message} \n\n\n").into()
    } else {
        format!("{message}\n").into()
    }
}

/// Returns an error that occurs before the first message: the real HTTP status, with a body in
/// stream format.
pub(super) fn failure(
    accept: &str,
    status: u16,
    code: u16,
    message: &str,
    status_text: &str,
) -> Response {
    let error = json!({"error": {"grpc_code": code, "http_code": status, "message": message, "http_status": status_text}});
    with_type(status, Body::from(framed(accept, &error)), content(accept))
}

/// Like `failure`, for an `ArgoError`.
pub(super) fn refused(accept: &str, err: &ArgoError) -> Response {
    let status_text = match err.status {
        400 => "Bad Request",
        403 => "Forbidden",
        _ => "Not Found",
    };
    failure(accept, err.status, err.code, &err.message, status_text)
}

/// Delays the response, including its headers, until there is something to send.
async fn deferred_response(accept: &str, mut rx: mpsc::Receiver<Bytes>) -> Response {
    let first = rx.recv().await;
    let rest = futures::stream::unfold(rx, |mut rx| async move { Some((rx.recv().await?, rx)) });
    let parts = futures::stream::iter(first)
        .chain(rest)
        .map(Ok::<_, std::convert::Infallible>);
    with_type(200, Body::from_stream(parts), content(accept))
}

/// Returns a stream that sends nothing: the real server sends a tree only when it changes, never
/// initially.
pub(super) async fn silent(request: &ArgoRequest) -> Response {
    request.lab.stopped().await;
    with_type(200, Body::empty(), content(&request.accept))
}

/// Streams changes to all applications.
pub(super) async fn applications(request: &ArgoRequest) -> Response {
    let (tx, rx) = mpsc::channel(256);
    let watcher = ApplicationWatcher {
        fields: request.param("fields").to_owned(),
        name: request.param("name").to_owned(),
        namespace: request.param("appNamespace").to_owned(),
        request: request.clone(),
        sent: BTreeMap::new(),
        tx,
    };
    let replays = request.param("resourceVersion").is_empty() || !watcher.name.is_empty();
    let lab = request.lab.clone();
    tokio::spawn(async move {
        tokio::select! {
            () = watcher.follow(&lab, replays) => {}
            () = lab.stopped() => {}
        }
    });
    deferred_response(&request.accept, rx).await
}

struct ApplicationWatcher {
    fields: String,
    name: String,
    /// Used only together with `name`. If empty, the server's own namespace is used.
    namespace: String,
    request: ArgoRequest,
    /// The last message sent for each name, so that identical messages are not repeated.
    sent: BTreeMap<String, Bytes>,
    tx: mpsc::Sender<Bytes>,
}

impl ApplicationWatcher {
    async fn follow(mut self, lab: &Lab, replays: bool) {
        let Some(kind) = kind() else { return };
        if replays {
            for app in lab.world.list(kind) {
                if !self.send(lab, "ADDED", &app).await {
                    return;
                }
            }
        }
        // Changes made during the replay are lost, as with the real server.
        let mut at = lab.world.version();
        let mut updates = lab.world.subscribe();
        let mut alive = tokio::time::interval(KEEPALIVE);
        alive.reset();
        loop {
            tokio::select! {
                changed = updates.changed() => if changed.is_err() { return },
                _ = alive.tick(), if is_sse(&self.request.accept) && !self.sent.is_empty() => {
                    if self.tx.send(Bytes::from_static(b":\n")).await.is_err() {
                        return;
                    }
                    continue;
                }
                () = self.tx.closed() => return,
            }
            let Some(changes) = lab.world.since(kind, at) else {
                at = lab.world.version();
                continue;
            };
            at = at.max(lab.world.version());
            if lab.argocd_outage().is_some_and(|(kind, _)| kind == MUTE) {
                continue;
            }
            for change in &changes {
                if !self
                    .send(lab, change.event_type.as_str(), &change.object)
                    .await
                {
                    return;
                }
            }
        }
    }

    fn matches_filters(&self, app: &Value) -> bool {
        let namespace = if self.namespace.is_empty() {
            crate::lab::argocd::application::NAMESPACE
        } else {
            &self.namespace
        };
        let named = self.name.is_empty()
            || (self.name == application::metadata_field(app, "name")
                && namespace == application::metadata_field(app, "namespace"));
        named
            && self.request.may_read(app)
            && self.request.in_projects(app)
            && crate::lab::kube::selector::labels(self.request.param("selector"), app)
    }

    /// Sends a message unless it repeats the last one. Returns whether the client is still
    /// connected.
    async fn send(&mut self, lab: &Lab, event_type: &str, app: &Value) -> bool {
        let name = application::metadata_field(app, "name");
        if !self.matches_filters(app) {
            return true;
        }
        let app = representation::with_health(&lab.world, app);
        let message = json!({"result": {"type": event_type, "application": app}});
        let part = framed(
            &self.request.accept,
            &representation::filter_stream_message(&message, &self.fields),
        );
        if self.sent.get(&name) == Some(&part) {
            return true;
        }
        self.sent.insert(name, part.clone());
        self.tx.send(part).await.is_ok()
    }
}

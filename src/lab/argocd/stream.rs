//! Streaming responses. Nothing is sent before the first message, not even headers.

use std::{collections::BTreeMap, time::Duration};

use axum::{
    body::{Body, Bytes},
    response::Response,
};
use futures::StreamExt;
use serde_json::{Value, json};
use tokio::sync::mpsc;

use super::{Asked, form, kind, outage, with_type};
use crate::lab::outage as outages;

/// Interval of the comments that keep an event stream open, counted from its first message.
const KEEPALIVE: Duration = Duration::from_secs(15);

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
pub fn failure(accept: &str, status: u16, code: u16, message: &str, word: &str) -> Response {
    let error = json!({"error": {"grpc_code": code, "http_code": status, "message": message, "http_status": word}});
    with_type(status, Body::from(framed(accept, &error)), content(accept))
}

/// Like `failure`, for an `ArgoError`.
pub fn refused(accept: &str, why: &super::Refusal) -> Response {
    let word = match why.status {
        400 => "Bad Request",
        403 => "Forbidden",
        _ => "Not Found",
    };
    failure(accept, why.status, why.code, &why.message, word)
}

/// Delays the response, including its headers, until there is something to send.
async fn late(accept: &str, mut rx: mpsc::Receiver<Bytes>) -> Response {
    let first = rx.recv().await;
    let rest = futures::stream::unfold(rx, |mut rx| async move { Some((rx.recv().await?, rx)) });
    let parts = futures::stream::iter(first)
        .chain(rest)
        .map(Ok::<_, std::convert::Infallible>);
    with_type(200, Body::from_stream(parts), content(accept))
}

/// Returns a stream that sends nothing: the real server sends a tree only when it changes, never
/// initially.
pub async fn silent(asked: &Asked) -> Response {
    asked.lab.stopped().await;
    with_type(200, Body::empty(), content(&asked.accept))
}

/// Streams changes to all applications.
pub async fn applications(asked: &Asked) -> Response {
    let (tx, rx) = mpsc::channel(256);
    let follower = Follower {
        fields: asked.param("fields").to_owned(),
        name: asked.param("name").to_owned(),
        namespace: asked.param("appNamespace").to_owned(),
        asked: asked.clone(),
        sent: BTreeMap::new(),
        tx,
    };
    let replays = asked.param("resourceVersion").is_empty() || !follower.name.is_empty();
    let lab = asked.lab.clone();
    tokio::spawn(async move {
        tokio::select! {
            () = follower.follow(&lab, replays) => {}
            () = lab.stopped() => {}
        }
    });
    late(&asked.accept, rx).await
}

struct Follower {
    fields: String,
    name: String,
    /// Used only together with `name`. If empty, the server's own namespace is used.
    namespace: String,
    asked: Asked,
    /// The last message sent for each name, so that identical messages are not repeated.
    sent: BTreeMap<String, Bytes>,
    tx: mpsc::Sender<Bytes>,
}

impl Follower {
    async fn follow(mut self, lab: &super::Lab, replays: bool) {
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
        let mut news = lab.world.news();
        let mut alive = tokio::time::interval(KEEPALIVE);
        alive.reset();
        loop {
            tokio::select! {
                changed = news.changed() => if changed.is_err() { return },
                _ = alive.tick(), if is_sse(&self.asked.accept) && !self.sent.is_empty() => {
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
            if outages::of_argocd(lab).is_some_and(|(kind, _)| kind == outage::MUTE) {
                continue;
            }
            for change in &changes {
                if !self
                    .send(lab, change.happened.as_str(), &change.object)
                    .await
                {
                    return;
                }
            }
        }
    }

    fn is_asked_for(&self, app: &Value) -> bool {
        let namespace = if self.namespace.is_empty() {
            super::NAMESPACE
        } else {
            &self.namespace
        };
        let named = self.name.is_empty()
            || (self.name == form::text(app, "name") && namespace == form::text(app, "namespace"));
        named
            && self.asked.may_read(app)
            && self.asked.in_projects(app)
            && crate::lab::kube::selector::labels(self.asked.param("selector"), app)
    }

    /// Sends a message unless it repeats the last one. Returns whether the client is still
    /// connected.
    async fn send(&mut self, lab: &super::Lab, happened: &str, app: &Value) -> bool {
        let name = form::text(app, "name");
        if !self.is_asked_for(app) {
            return true;
        }
        let app = form::with_health(&lab.world, app);
        let message = json!({"result": {"type": happened, "application": app}});
        let part = framed(&self.asked.accept, &form::streamed(&message, &self.fields));
        if self.sent.get(&name) == Some(&part) {
            return true;
        }
        self.sent.insert(name, part.clone());
        self.tx.send(part).await.is_ok()
    }
}

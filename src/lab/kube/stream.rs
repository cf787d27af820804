//! Streaming responses: watches and logs.

use std::sync::Arc;

use axum::{
    body::{Body, Bytes},
    http::{HeaderValue, StatusCode, header},
    response::Response,
};
use serde_json::{Value, json};
use tokio::sync::mpsc;

use super::{
    api::Asked,
    protobuf::{self, Form},
    response,
};
use crate::lab::{
    Lab,
    world::{Change, Happened, Place, place},
};

/// Interval between bookmarks.
const BOOKMARK: std::time::Duration = std::time::Duration::from_secs(20);

/// Existing objects are sent in chunks of about this many bytes.
const PART: usize = 64 * 1024;

/// Number of objects read at a time. All other requests wait while a page is read.
const PAGE: usize = 5000;

type Sender = mpsc::Sender<Result<Bytes, std::convert::Infallible>>;

fn streamed(content: &'static str) -> (Sender, Response) {
    let (tx, rx) = mpsc::channel(64);
    let stream = futures::stream::unfold(rx, |mut rx| async move { Some((rx.recv().await?, rx)) });
    let mut response = Response::new(Body::from_stream(stream));
    response
        .headers_mut()
        .insert(header::CONTENT_TYPE, HeaderValue::from_static(content));
    (tx, response)
}

/// Encodes one watch event.
fn event(asked: &Asked, happened: &str, object: &Value) -> Vec<u8> {
    if asked.form == Some(Form::Protobuf) {
        protobuf::frame(happened, &protobuf::object(asked.kind, object))
    } else {
        format!("{}\n", json!({"type": happened, "object": object})).into_bytes()
    }
}

async fn send(tx: &Sender, asked: &Asked, happened: &str, object: &Value) -> bool {
    let event = event(asked, happened, object);
    tx.send(Ok(Bytes::from(event))).await.is_ok()
}

/// Returns the next page of existing objects as chunks of events, and the key to resume after.
fn page(lab: &Lab, asked: &Asked, after: Option<&Place>) -> (Vec<Bytes>, Option<Place>) {
    let namespace = &asked.namespace;
    lab.world.look_in(asked.kind, namespace, after, |all| {
        let (mut parts, mut part) = (Vec::new(), Vec::new());
        let mut last = None;
        for held in (&mut *all).take(PAGE) {
            let object = held.value();
            if asked.wants(&object) {
                part.extend(event(asked, "ADDED", &asked.formed(&object)));
            }
            if part.len() >= PART {
                parts.push(Bytes::from(std::mem::take(&mut part)));
            }
            last = Some(held);
        }
        parts.push(Bytes::from(part));
        let more = all.next().and(last);
        (parts, more.map(|last| place(asked.kind, &last.value())))
    })
}

/// Sends all existing objects. Returns whether the client is still connected.
async fn initial(lab: &Lab, asked: &Asked, tx: &Sender) -> bool {
    let mut after = None;
    loop {
        let (parts, more) = page(lab, asked, after.as_ref());
        for part in parts {
            if tx.send(Ok(part)).await.is_err() {
                return false;
            }
        }
        if more.is_none() {
            return true;
        }
        after = more;
    }
}

/// Handles a watch request.
pub fn watch(lab: &Arc<Lab>, asked: &Asked, form: Form) -> Response {
    let initial = asked.flag("sendInitialEvents");
    let wanted = asked.param("resourceVersion");
    let from: Option<u64> = match wanted {
        "" | "0" => None,
        text => match text.parse() {
            Ok(version) => Some(version),
            Err(_) => {
                return response::failure(
                    400,
                    "BadRequest",
                    &format!("invalid resource version {text:?}"),
                    json!({}),
                );
            }
        },
    };
    if initial && asked.param("resourceVersionMatch") != "NotOlderThan" {
        return response::failure(
            422,
            "Invalid",
            "ListOptions.meta.k8s.io \"\" is invalid: resourceVersionMatch: Forbidden: sendInitialEvents requires setting resourceVersionMatch to NotOlderThan",
            json!({}),
        );
    }
    let (tx, response) = streamed(match form {
        Form::Json => "application/json",
        Form::Protobuf => "application/vnd.kubernetes.protobuf;stream=watch",
    });
    let lab = lab.clone();
    let asked = Asked {
        role: asked.role,
        kind: asked.kind,
        namespace: asked.namespace.clone(),
        name: asked.name.clone(),
        sub: asked.sub.clone(),
        query: asked.query.clone(),
        accept: asked.accept.clone(),
        form: asked.form,
    };
    let seconds: u64 = asked.param("timeoutSeconds").parse().unwrap_or(1800);
    tokio::spawn(async move {
        let end = tokio::time::sleep(std::time::Duration::from_secs(seconds));
        tokio::select! {
            () = follow(&lab, &asked, &tx, from, initial) => {}
            () = end => {}
            () = lab.stopped() => {}
        }
    });
    response
}

async fn follow(lab: &Lab, asked: &Asked, tx: &Sender, from: Option<u64>, initial: bool) {
    let mut news = lab.world.news();
    let mut at = match from {
        Some(version) if !initial => version,
        _ => {
            let version = lab.world.version();
            if !self::initial(lab, asked, tx).await {
                return;
            }
            if initial && !bookmark(tx, asked, version, true).await {
                return;
            }
            version
        }
    };
    loop {
        let Some(changes) = lab.world.since(asked.kind, at) else {
            // A client that receives this error lists again.
            send(
                tx,
                asked,
                "ERROR",
                &response::expired(at, lab.world.oldest()),
            )
            .await;
            return;
        };
        for change in &changes {
            at = at.max(change.version);
            if !tell(tx, asked, change).await {
                return;
            }
        }
        tokio::select! {
            changed = news.changed() => if changed.is_err() { return },
            () = tokio::time::sleep(BOOKMARK) => {
                at = at.max(lab.world.version());
                if asked.flag("allowWatchBookmarks") && !bookmark(tx, asked, at, false).await {
                    return;
                }
            }
        }
        if lab.is_cut() {
            return;
        }
    }
}

async fn bookmark(tx: &Sender, asked: &Asked, version: u64, end: bool) -> bool {
    let mut object = json!({"kind": asked.kind.kind, "apiVersion": asked.kind.api_version(), "metadata": {"resourceVersion": version.to_string(), "creationTimestamp": null}});
    if end {
        object["metadata"]["annotations"] = json!({"k8s.io/initial-events-end": "true"});
    }
    send(tx, asked, "BOOKMARK", &object).await
}

async fn tell(tx: &Sender, asked: &Asked, change: &Change) -> bool {
    if !asked.wants(&change.object) {
        // An object that no longer matches the selector is reported as deleted.
        let narrowed =
            !asked.param("labelSelector").is_empty() || !asked.param("fieldSelector").is_empty();
        let mine = asked.namespace.is_empty()
            || change.object["metadata"]["namespace"] == asked.namespace.as_str();
        if narrowed && mine && change.happened == Happened::Modified {
            return send(tx, asked, "DELETED", &asked.formed(&change.object)).await;
        }
        return true;
    }
    send(
        tx,
        asked,
        change.happened.as_str(),
        &asked.formed(&change.object),
    )
    .await
}

/// Handles a request for a container's log.
pub fn log(lab: &Arc<Lab>, asked: &Asked) -> Response {
    let Some(pod) = lab.world.get(asked.kind, &asked.namespace, &asked.name) else {
        return response::not_found(asked.kind, &asked.name);
    };
    let refused = |message: &str| response::failure(400, "BadRequest", message, json!({}));
    let wanted = match container(&pod, asked) {
        Ok(container) => container,
        Err(message) => return refused(&message),
    };
    let source = Source {
        lab: lab.clone(),
        namespace: asked.namespace.clone(),
        pod: asked.name.clone(),
        container: wanted,
        previous: asked.flag("previous"),
        stamps: asked.flag("timestamps"),
    };
    let Some(text) = source.read() else {
        return refused(&source.missing(&pod));
    };
    let (tx, mut response) = streamed("text/plain");
    *response.status_mut() = StatusCode::OK;
    let tail: Option<usize> = asked.param("tailLines").parse().ok();
    let follow = asked.flag("follow");
    tokio::spawn(async move {
        let lines: Vec<&str> = text.lines().collect();
        let skip = tail.map_or(0, |tail| lines.len().saturating_sub(tail));
        if source.tell(&tx, lines.into_iter().skip(skip)).await && follow {
            source.follow(&tx, text.len()).await;
        }
    });
    response
}

/// Returns the container whose log is requested, or the error message.
fn container(pod: &Value, asked: &Asked) -> Result<String, String> {
    let names = |list: &str| -> Vec<&str> {
        let all = pod["spec"][list].as_array().into_iter().flatten();
        all.filter_map(|one| one["name"].as_str()).collect()
    };
    let choice = names("containers");
    let wanted = match (asked.param("container"), choice.as_slice()) {
        ("", [first]) => *first,
        ("", _) => {
            return Err(format!(
                "a container name must be specified for pod {}, choose one of: [{}]",
                asked.name,
                choice.join(" ")
            ));
        }
        (name, _) => name,
    };
    if choice.contains(&wanted) || names("initContainers").contains(&wanted) {
        Ok(wanted.to_owned())
    } else {
        let pod = &asked.name;
        Err(format!("container {wanted} is not valid for pod {pod}"))
    }
}

/// The source of a log and its output options.
struct Source {
    lab: Arc<Lab>,
    namespace: String,
    pod: String,
    container: String,
    previous: bool,
    stamps: bool,
}

impl Source {
    fn read(&self) -> Option<String> {
        let world = &self.lab.world;
        world.log(&self.namespace, &self.pod, &self.container, self.previous)
    }

    /// Returns the kubelet's message for a log that does not exist.
    fn missing(&self, pod: &Value) -> String {
        let (container, name) = (&self.container, &self.pod);
        if self.previous {
            return format!(
                "previous terminated container \"{container}\" in pod \"{name}\" not found"
            );
        }
        let statuses = pod["status"]["containerStatuses"].as_array();
        let status = statuses
            .into_iter()
            .flatten()
            .find(|one| one["name"] == container.as_str());
        let reason = status.and_then(|one| one["state"]["waiting"]["reason"].as_str());
        let why = match reason {
            Some("ErrImagePull") => "image can't be pulled",
            Some("ImagePullBackOff") => "trying and failing to pull image",
            reason => reason.unwrap_or("ContainerCreating"),
        };
        format!("container \"{container}\" in pod \"{name}\" is waiting to start: {why}")
    }

    /// Sends lines. Returns whether the client is still connected.
    async fn tell<'l>(&self, tx: &Sender, lines: impl Iterator<Item = &'l str>) -> bool {
        for line in lines {
            let line = if self.stamps {
                // If a line starts with a timestamp, that is the time it was written.
                let told = line.split(' ').next().and_then(|word| word.parse().ok());
                let at: jiff::Timestamp = told.unwrap_or_else(jiff::Timestamp::now);
                format!("{at} {line}\n")
            } else {
                format!("{line}\n")
            };
            if tx.send(Ok(Bytes::from(line))).await.is_err() {
                return false;
            }
        }
        true
    }

    /// Sends what is appended after the first `length` bytes, until the client disconnects or the
    /// lab stops.
    async fn follow(&self, tx: &Sender, mut length: usize) {
        let mut news = self.lab.world.news();
        while !tx.is_closed() {
            tokio::select! {
                changed = news.changed() => if changed.is_err() { return },
                () = tx.closed() => return,
                () = self.lab.stopped() => return,
            }
            let now = self.read().unwrap_or_default();
            let added = now.get(length..).unwrap_or_default();
            if !self.tell(tx, added.lines()).await {
                return;
            }
            length = now.len();
        }
    }
}

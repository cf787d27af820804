//! Streaming responses: watches and logs.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError},
};

use axum::{
    body::{Body, Bytes},
    http::{HeaderValue, StatusCode, header},
    response::Response,
};
use jiff::Timestamp;
use serde_json::{Value, json};
use tokio::{sync::mpsc, time::Instant};

use super::{
    kinds::ServedKind,
    protobuf::{self, Encoding},
    request::KubeRequest,
    response,
};
use crate::lab::{
    state::Lab,
    world::{ObjectEvent, ObjectKey, WatchEventType, object_key, timed_line},
};

/// Interval between bookmarks.
const BOOKMARK: std::time::Duration = std::time::Duration::from_secs(20);

/// Existing objects are sent in chunks of about this many bytes.
const CHUNK_BYTES: usize = 64 * 1024;

/// Number of objects read at a time. All other requests wait while a page is read.
const PAGE: usize = 5000;

type Sender = mpsc::Sender<Result<Bytes, std::convert::Infallible>>;

/// The number of open watches of each resource.
#[derive(Debug, Default)]
pub(in crate::lab) struct OpenWatches(Mutex<BTreeMap<&'static str, i64>>);

impl OpenWatches {
    fn add(&self, plural: &'static str, change: i64) {
        let mut counts = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        *counts.entry(plural).or_default() += change;
    }

    pub(in crate::lab) fn to_json(&self) -> Value {
        json!(*self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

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
fn event(request: &KubeRequest, event_type: &str, object: &Value) -> Vec<u8> {
    if request.form == Some(Encoding::Protobuf) {
        protobuf::frame(event_type, &protobuf::object(request.kind, object))
    } else {
        format!("{}\n", json!({"type": event_type, "object": object})).into_bytes()
    }
}

async fn send(tx: &Sender, request: &KubeRequest, event_type: &str, object: &Value) -> bool {
    let event = event(request, event_type, object);
    tx.send(Ok(Bytes::from(event))).await.is_ok()
}

/// Returns the next page of existing objects as chunks of events, and the key to resume after.
fn page(
    lab: &Lab,
    request: &KubeRequest,
    after: Option<&ObjectKey>,
) -> (Vec<Bytes>, Option<ObjectKey>) {
    let namespace = &request.namespace;
    lab.world.scan_in(request.kind, namespace, after, |all| {
        let mut parts = Vec::new();
        let mut part = Vec::new();
        let mut last = None;
        for stored in (&mut *all).take(PAGE) {
            let object = stored.value();
            if request.matches_object(&object) {
                part.extend(event(request, "ADDED", &request.represent(&object)));
            }
            if part.len() >= CHUNK_BYTES {
                parts.push(Bytes::from(std::mem::take(&mut part)));
            }
            last = Some(stored);
        }
        parts.push(Bytes::from(part));
        let more = all.next().and(last);
        (
            parts,
            more.map(|last| object_key(request.kind, &last.value())),
        )
    })
}

/// Sends all existing objects. Returns whether the client is still connected.
async fn send_initial_events(lab: &Lab, request: &KubeRequest, tx: &Sender) -> bool {
    let mut after = None;
    loop {
        let (parts, more) = page(lab, request, after.as_ref());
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
pub(super) fn watch(lab: &Arc<Lab>, request: &KubeRequest, form: Encoding) -> Response {
    let initial = request.flag("sendInitialEvents");
    let wanted = request.param("resourceVersion");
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
    if initial && request.param("resourceVersionMatch") != "NotOlderThan" {
        return response::failure(
            422,
            "Invalid",
            "ListOptions.meta.k8s.io \"\" is invalid: resourceVersionMatch: Forbidden: sendInitialEvents requires setting resourceVersionMatch to NotOlderThan",
            json!({}),
        );
    }
    let (tx, response) = streamed(match form {
        Encoding::Json => "application/json",
        Encoding::Protobuf => "application/vnd.kubernetes.protobuf;stream=watch",
    });
    let lab = lab.clone();
    let request = KubeRequest {
        role: request.role,
        kind: request.kind,
        namespace: request.namespace.clone(),
        name: request.name.clone(),
        sub: request.sub.clone(),
        query: request.query.clone(),
        accept: request.accept.clone(),
        form: request.form,
    };
    let seconds: u64 = request.param("timeoutSeconds").parse().unwrap_or(1800);
    tokio::spawn(async move {
        let end = tokio::time::sleep(std::time::Duration::from_secs(seconds));
        lab.watches.add(request.kind.plural, 1);
        tokio::select! {
            () = follow(&lab, &request, &tx, from, initial) => {}
            () = end => {}
            () = tx.closed() => {}
            () = lab.stopped() => {}
        }
        lab.watches.add(request.kind.plural, -1);
    });
    response
}

async fn follow(lab: &Lab, request: &KubeRequest, tx: &Sender, from: Option<u64>, initial: bool) {
    let mut updates = lab.world.subscribe();
    let mut at = match from {
        Some(version) if !initial => version,
        _ => {
            let version = lab.world.version();
            if !self::send_initial_events(lab, request, tx).await {
                return;
            }
            if initial && !bookmark(tx, request, version, true).await {
                return;
            }
            version
        }
    };
    let mut next_bookmark = Instant::now() + BOOKMARK;
    loop {
        let seen = lab.world.version();
        let Some(changes) = lab.world.since(request.kind, at) else {
            // A client that receives this error lists again.
            send(
                tx,
                request,
                "ERROR",
                &response::expired(at, lab.world.oldest()),
            )
            .await;
            return;
        };
        for change in &changes {
            at = at.max(change.version);
            if !send_change(tx, request, change).await {
                return;
            }
        }
        at = at.max(seen);
        tokio::select! {
            changed = updates.changed() => if changed.is_err() { return },
            () = tokio::time::sleep_until(next_bookmark) => {
                next_bookmark = Instant::now() + BOOKMARK;
                if request.flag("allowWatchBookmarks") && !bookmark(tx, request, at, false).await {
                    return;
                }
            }
        }
        if lab.should_close_watches() {
            return;
        }
    }
}

async fn bookmark(tx: &Sender, request: &KubeRequest, version: u64, end: bool) -> bool {
    let mut object = json!({"kind": request.kind.kind, "apiVersion": request.kind.api_version(), "metadata": {"resourceVersion": version.to_string(), "creationTimestamp": null}});
    if end {
        object["metadata"]["annotations"] = json!({"k8s.io/initial-events-end": "true"});
    }
    send(tx, request, "BOOKMARK", &object).await
}

async fn send_change(tx: &Sender, request: &KubeRequest, change: &ObjectEvent) -> bool {
    if !request.matches_object(&change.object) {
        // An object that no longer matches the selector is reported as deleted.
        let narrowed = !request.param("labelSelector").is_empty()
            || !request.param("fieldSelector").is_empty();
        let in_namespace = request.namespace.is_empty()
            || change.object["metadata"]["namespace"] == request.namespace.as_str();
        if narrowed && in_namespace && change.event_type == WatchEventType::Modified {
            return send(tx, request, "DELETED", &request.represent(&change.object)).await;
        }
        return true;
    }
    send(
        tx,
        request,
        change.event_type.as_str(),
        &request.represent(&change.object),
    )
    .await
}

/// Handles a request for a container's log.
pub(super) fn log(lab: &Arc<Lab>, request: &KubeRequest) -> Response {
    let Some(pod) = lab
        .world
        .get(request.kind, &request.namespace, &request.name)
    else {
        return response::not_found(request.kind, &request.name);
    };
    let refused = |message: &str| response::failure(400, "BadRequest", message, json!({}));
    let wanted = match container(&pod, request) {
        Ok(container) => container,
        Err(err) => return refused(&err.to_string()),
    };
    let source = LogSource {
        lab: lab.clone(),
        kind: request.kind,
        uid: pod["metadata"]["uid"].clone(),
        since: request.param("sinceTime").parse().ok(),
        namespace: request.namespace.clone(),
        pod: request.name.clone(),
        container: wanted,
        previous: request.flag("previous"),
        timestamps: request.flag("timestamps"),
    };
    let Some(text) = source.read() else {
        return refused(&source.missing(&pod));
    };
    let (tx, mut response) = streamed("text/plain");
    *response.status_mut() = StatusCode::OK;
    let tail: Option<usize> = request.param("tailLines").parse().ok();
    let follow = request.flag("follow") && !source.previous;
    let started = source.started(&pod);
    tokio::spawn(async move {
        let lines: Vec<&str> = text.lines().collect();
        let skip = tail.map_or(0, |tail| lines.len().saturating_sub(tail));
        if source
            .send_lines(&tx, lines.into_iter().skip(skip), started)
            .await
            && follow
        {
            source.follow(&tx, text.len()).await;
        }
    });
    response
}

/// A log request that does not name a container of its pod.
#[derive(Debug, thiserror::Error)]
enum ContainerError {
    #[error("a container name must be specified for pod {pod}, choose one of: [{choices}]")]
    Ambiguous { pod: String, choices: String },
    #[error("container {container} is not valid for pod {pod}")]
    Unknown { pod: String, container: String },
}

/// Returns the container whose log is requested.
fn container(pod: &Value, request: &KubeRequest) -> Result<String, ContainerError> {
    let names = |list: &str| -> Vec<&str> {
        let all = pod["spec"][list].as_array().into_iter().flatten();
        all.filter_map(|container| container["name"].as_str())
            .collect()
    };
    let choice = names("containers");
    let wanted = match (request.param("container"), choice.as_slice()) {
        ("", [first]) => *first,
        ("", _) => {
            return Err(ContainerError::Ambiguous {
                pod: request.name.clone(),
                choices: choice.join(" "),
            });
        }
        (name, _) => name,
    };
    if choice.contains(&wanted) || names("initContainers").contains(&wanted) {
        Ok(wanted.to_owned())
    } else {
        Err(ContainerError::Unknown {
            pod: request.name.clone(),
            container: wanted.into(),
        })
    }
}

/// The source of a log and its output options.
struct LogSource {
    lab: Arc<Lab>,
    kind: &'static ServedKind,
    uid: Value,
    since: Option<Timestamp>,
    namespace: String,
    pod: String,
    container: String,
    previous: bool,
    timestamps: bool,
}

impl LogSource {
    fn read(&self) -> Option<String> {
        let world = &self.lab.world;
        world.log(&self.namespace, &self.pod, &self.container, self.previous)
    }

    /// Returns the kubelet's message for a log that does not exist.
    fn missing(&self, pod: &Value) -> String {
        let container = &self.container;
        let name = &self.pod;
        if self.previous {
            return format!(
                "previous terminated container \"{container}\" in pod \"{name}\" not found"
            );
        }
        let status = self.status(pod);
        let reason = status.and_then(|status| status["state"]["waiting"]["reason"].as_str());
        let cause = match reason {
            Some("ErrImagePull") => "image can't be pulled",
            Some("ImagePullBackOff") => "trying and failing to pull image",
            reason => reason.unwrap_or("ContainerCreating"),
        };
        format!("container \"{container}\" in pod \"{name}\" is waiting to start: {cause}")
    }

    fn status<'p>(&self, pod: &'p Value) -> Option<&'p Value> {
        let lists = ["containerStatuses", "initContainerStatuses"].into_iter();
        let mut statuses = lists
            .filter_map(|list| pod["status"][list].as_array())
            .flatten();
        statuses.find(|status| status["name"] == self.container.as_str())
    }

    /// Returns when the instance of the container that wrote the log started.
    fn started(&self, pod: &Value) -> Timestamp {
        let states = [
            "/state/running",
            "/state/terminated",
            "/lastState/terminated",
        ];
        let mut states = states.into_iter().skip(if self.previous { 2 } else { 0 });
        let started = states.find_map(|state| {
            let at = &self.status(pod)?.pointer(state)?["startedAt"];
            at.as_str()?.parse().ok()
        });
        started.unwrap_or_else(Timestamp::now)
    }

    fn is_running(&self) -> bool {
        let pod = self.lab.world.get(self.kind, &self.namespace, &self.pod);
        pod.is_some_and(|pod| {
            let status = self.status(&pod);
            pod["metadata"]["uid"] == self.uid
                && status.is_some_and(|status| status["state"]["running"].is_object())
        })
    }

    /// Sends lines. Each was written at the time that it starts with, or else with the line before
    /// it or at `at`. Returns whether the client is still connected.
    async fn send_lines<'l>(
        &self,
        tx: &Sender,
        lines: impl Iterator<Item = &'l str>,
        mut at: Timestamp,
    ) -> bool {
        for line in lines {
            let (written_at, line) = timed_line(line);
            at = written_at.unwrap_or(at);
            if Some(at) < self.since {
                continue;
            }
            let line = if self.timestamps {
                format!("{at:.9} {line}\n")
            } else {
                format!("{line}\n")
            };
            if tx.send(Ok(Bytes::from(line))).await.is_err() {
                return false;
            }
        }
        true
    }

    /// Sends what is appended after the first `length` bytes, until the container ends, the client
    /// disconnects or the lab stops.
    async fn follow(&self, tx: &Sender, mut length: usize) {
        let mut updates = self.lab.world.subscribe();
        while self.is_running() {
            tokio::select! {
                changed = updates.changed() => if changed.is_err() { return },
                () = tx.closed() => return,
                () = self.lab.stopped() => return,
            }
            let now = match self.read() {
                Some(now) if self.is_running() => now,
                _ => String::new(),
            };
            let added = now.get(length..).unwrap_or_default();
            if !self.send_lines(tx, added.lines(), Timestamp::now()).await {
                return;
            }
            length = now.len();
        }
    }
}

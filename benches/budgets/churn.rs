//! The console's memory while short-lived pods come and go, each with a new name, owner and event.
//! A server that only streams them stands in for a cluster, which would take hours.

use std::{convert::Infallible, time::Duration};

use axum::{
    Json, Router,
    body::Body,
    extract::Request,
    http::StatusCode,
    response::{IntoResponse, Response},
};
use futures::{StreamExt, stream};
use serde_json::{Value, json};
use tokio::{net::TcpListener, runtime::Runtime, sync::watch};

use crate::{console::Console, results::ResultTable};

/// Number of pods that exist at a time. One in 25 crashes.
const ALIVE: usize = 300;
const PODS_PER_STEP: usize = 100;
const STEP: Duration = Duration::from_millis(100);

pub fn measure(table: &mut ResultTable) {
    let runtime = Runtime::new().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let listener = runtime.block_on(TcpListener::bind("127.0.0.1:0")).unwrap();
    let kubeconfig = json!({
        "current-context": "c",
        "clusters": [{"name": "c", "cluster": {"server": format!("http://{}", listener.local_addr().unwrap())}}],
        "contexts": [{"name": "c", "context": {"cluster": "c"}}],
    });
    std::fs::write(folder.path().join("kubeconfig"), kubeconfig.to_string()).unwrap();
    let (created, count) = watch::channel(0);
    let server = Router::new()
        .fallback(move |request: Request| std::future::ready(respond(&request, count.clone())));
    runtime.spawn(axum::serve(listener, server).into_future());

    let mut console = Console::open(folder.path());
    let [early, late] = [20_000, 100_000].map(|end| {
        while *created.borrow() < end {
            created.send_modify(|count| *count += PODS_PER_STEP);
            console.watch(STEP);
        }
        console.wait_until(|screen| screen.contains(&format!("job-{}", (end - 1) / 1000)));
        console.watch(STEP * 50);
        let memory = console.memory("VmRSS");
        table.number(
            format!("resident memory after {end} short-lived pods"),
            memory,
            "MiB",
            None,
        );
        memory
    });
    table.number("the second, × the first", late / early, "×", Some(1.1));
}

fn respond(request: &Request, count: watch::Receiver<usize>) -> Response {
    let is_watch = request
        .uri()
        .query()
        .is_some_and(|query| query.starts_with("watch"));
    let body = match request.uri().path() {
        "/version" => json!({"gitVersion": "v1.34.0"}),
        "/apis" => json!({"kind": "APIGroupList", "groups": []}),
        "/api/v1" => json!({"resources": []}),
        "/api/v1/pods" if is_watch => return follow(count, pod),
        "/api/v1/events" if is_watch => return follow(count, event),
        "/api/v1/nodes" if is_watch => return follow(watch::channel(1).1, node),
        _ if is_watch => return follow(watch::channel(0).1, pod),
        path if path.ends_with("/log") => {
            return format!("FATAL write {path}: no space left on device\n").into_response();
        }
        path if path.contains("/namespaces/") || path.contains("/nodes/") => {
            return StatusCode::NOT_FOUND.into_response();
        }
        _ => json!({"metadata": {"resourceVersion": "1"}, "items": []}),
    };
    Json(body).into_response()
}

/// Streams an empty list, and then an object for each pod as `count` grows.
fn follow(count: watch::Receiver<usize>, object: fn(usize) -> Value) -> Response {
    let frame =
        |kind: &str, object: Value| format!("{}\n", json!({"type": kind, "object": object}));
    let end = json!({"metadata": {"resourceVersion": "1", "annotations": {"k8s.io/initial-events-end": "true"}}});
    let changes = stream::unfold((count, 0), move |(mut count, sent)| async move {
        let now = *count.wait_for(|now| *now > sent).await.ok()?;
        let mut text = String::new();
        for number in sent..now {
            text += &frame("ADDED", object(number));
            text.extend(
                number
                    .checked_sub(ALIVE)
                    .map(|old| frame("DELETED", object(old))),
            );
        }
        Some((text, (count, now)))
    });
    let frames = stream::iter([frame("BOOKMARK", end)])
        .chain(changes)
        .chain(stream::pending());
    Body::from_stream(frames.map(Ok::<_, Infallible>)).into_response()
}

fn metadata(number: usize) -> Value {
    let job = format!("job-{number}");
    json!({
        "namespace": "batch", "name": format!("{job}-x"), "uid": format!("pod-{number}"),
        "resourceVersion": number.to_string(), "creationTimestamp": "2026-01-01T00:00:00Z",
        "labels": {"job-name": job},
        "ownerReferences": [{"apiVersion": "batch/v1", "kind": "Job", "name": job, "uid": job, "controller": true}],
    })
}

fn pod(number: usize) -> Value {
    let status = match number % 25 {
        0 => json!({
            "name": "app", "restartCount": 3, "state": {"waiting": {"reason": "CrashLoopBackOff"}},
            "lastState": {"terminated": {"reason": "Error", "exitCode": 1}},
        }),
        _ => json!({"name": "app", "ready": true, "state": {"running": {}}}),
    };
    let ready = if status["ready"] == true {
        "True"
    } else {
        "False"
    };
    json!({
        "metadata": metadata(number),
        "spec": {"nodeName": "node1", "containers": [{"name": "app", "image": "app:1", "args": [format!("--run={number}")]}]},
        "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": ready}], "containerStatuses": [status]},
    })
}

fn event(number: usize) -> Value {
    json!({
        "metadata": metadata(number), "type": "Normal", "reason": "Scheduled",
        "involvedObject": {"kind": "Pod", "namespace": "batch", "name": format!("job-{number}-x")},
        "message": format!("Successfully assigned batch/job-{number}-x to node1"),
    })
}

fn node(_: usize) -> Value {
    let room = json!({"cpu": "64", "memory": "256Gi", "pods": "1000"});
    json!({
        "metadata": {"name": "node1", "uid": "node1", "resourceVersion": "1"},
        "status": {"capacity": room, "allocatable": room, "conditions": [{"type": "Ready", "status": "True"}]},
    })
}

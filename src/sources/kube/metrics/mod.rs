//! Polls resource usage from metrics.k8s.io and the kubelet stats.

pub(super) mod kubelet_summary;
mod metrics_api;

use std::{borrow::Cow, time::Duration};

use futures::{StreamExt, stream};
use serde::Deserialize;
use tokio::sync::{mpsc, watch};

use super::{
    client::{
        health::{Health, pause, wait_for_outage},
        http::{Getter, JSON, ReadError},
    },
    wire::null,
};
use crate::{
    domain::{Interner, Key, NodeUsage, PodUsage, Quantity, Text, Time},
    inventory::{SourceId, SourceState, SourceStatus, Update},
    sources::{state_log::StateLog, timeout::mark_timeout},
};
use kubelet_summary::summary_update;
use metrics_api::{MetricsItem, MetricsParser, Usage};

const MIN_METRICS_INTERVAL: Duration = Duration::from_secs(15);
/// The poll interval grows by this much per pod, once that exceeds the minimum. Metrics for 10,000
/// pods take much of 0.1 s of CPU time and change little.
const INTERVAL_PER_POD: Duration = Duration::from_millis(6);
/// Upper limit of the poll interval, regardless of the number of pods.
const MAX_METRICS_INTERVAL: Duration = Duration::from_secs(60);
const KUBELET_INTERVAL: Duration = Duration::from_secs(60);
/// Number of kubelets that are asked at once, so that a slow one does not delay the others.
const CONCURRENT_KUBELETS: usize = 8;
/// Delay after a failed poll.
const RETRY_DELAY: Duration = Duration::from_secs(5);
/// Requests metadata only: a full node with its image list is about 20 kB.
const ACCEPT_METADATA: &str =
    "application/json;as=PartialObjectMetadataList;g=meta.k8s.io;v=v1,application/json";
pub(super) const PATH: &str = "/apis/metrics.k8s.io/v1beta1";

/// Polls node and pod usage until the receiver is dropped.
pub(super) async fn metrics(
    getter: Getter,
    tx: mpsc::Sender<Update>,
    mut health: watch::Receiver<Health>,
) {
    let mut last_live = None;
    let mut log = StateLog::new(&SourceId::Metrics);
    let mut names = Interner::new();
    let mut interval = MIN_METRICS_INTERVAL;
    loop {
        let polled = tokio::select! {
            reason = wait_for_outage(&mut health) => Err(ReadError::Transport(reason)),
            polled = poll(&getter, &tx, &mut names) => polled,
        };
        let polled = polled.map(|pods| {
            let pods = u32::try_from(pods).unwrap_or(u32::MAX);
            interval = INTERVAL_PER_POD
                .saturating_mul(pods)
                .clamp(MIN_METRICS_INTERVAL, MAX_METRICS_INTERVAL);
        });
        let advice = "request `get` and `list` permission on pods and nodes of metrics.k8s.io";
        let (state, delay) = state_after_poll(&polled, &mut last_live, interval, advice);
        log_state(&mut log, &polled, &state);
        if let Err(err @ ReadError::TimedOut(_)) = &polled {
            mark_timeout(&tx, &err.to_string()).await;
        }
        if !send_state(&tx, SourceId::Metrics, state).await {
            return;
        }
        pause(&mut health, delay).await;
    }
}

/// Reports why no usage data will arrive.
pub(super) async fn report_unavailable(tx: &mpsc::Sender<Update>, reason: &str) {
    tracing::debug!(reason, "usage metrics are unavailable");
    let state = SourceState::Unreachable {
        why: reason.into(),
        retry: None,
    };
    // A dropped receiver is not an error.
    send_state(tx, SourceId::Metrics, state).await;
}

/// Returns the state of a metrics source after a poll, and the delay until the next poll.
fn state_after_poll(
    polled: &Result<(), ReadError>,
    last_live: &mut Option<Time>,
    interval: Duration,
    advice: &str,
) -> (SourceState, Duration) {
    let now = Time::now();
    let Err(err) = polled else {
        *last_live = Some(now);
        return (SourceState::Live(now), interval);
    };
    let text: Text = err.to_string().into();
    if let ReadError::Forbidden(..) = err {
        let advice = advice.into();
        return (SourceState::Refused { why: text, advice }, interval);
    }
    let delay = match err {
        ReadError::Busy(seconds) => Duration::from_secs(*seconds).clamp(RETRY_DELAY, interval),
        _ => RETRY_DELAY,
    };
    let retry = now.checked_add(delay).ok();
    let state = match *last_live {
        Some(since) => SourceState::Stale {
            since,
            why: text,
            retry,
        },
        None => SourceState::Unreachable { why: text, retry },
    };
    (state, delay)
}

fn log_state(log: &mut StateLog, polled: &Result<(), ReadError>, state: &SourceState) {
    match polled {
        Err(ReadError::NotLoggedIn(_)) => log.record_logged_out(),
        _ => log.record(state),
    }
}

/// Sends the state of a source. Returns whether the receiver still exists.
async fn send_state(tx: &mpsc::Sender<Update>, source: SourceId, state: SourceState) -> bool {
    let status = SourceStatus {
        state,
        ..SourceStatus::default()
    };
    tx.send(Update::Source(source, status)).await.is_ok()
}

/// Polls once and returns the number of pods with metrics.
async fn poll(
    getter: &Getter,
    tx: &mpsc::Sender<Update>,
    names: &mut Interner,
) -> Result<usize, ReadError> {
    let mut nodes = Vec::new();
    stream_metrics(getter, "nodes", |item| nodes.push(node_usage(item, names))).await?;
    let mut pods = Vec::new();
    stream_metrics(getter, "pods", |item| pods.extend(pod_usage(item, names))).await?;
    sort_by_pod(&mut pods);
    names.sweep();
    let closed = |_| ReadError::Transport("the update channel is closed".into());
    tx.send(Update::NodeUsage(nodes)).await.map_err(closed)?;
    let count = pods.len();
    tx.send(Update::PodUsage(pods)).await.map_err(closed)?;
    Ok(count)
}

/// Streams the metrics of nodes or pods and calls `visit` for each item.
async fn stream_metrics(
    getter: &Getter,
    resource: &str,
    mut visit: impl FnMut(MetricsItem<'_>),
) -> Result<(), ReadError> {
    let unreadable = |err: serde_json::Error| ReadError::Unreadable(err.to_string().into());
    let mut list = MetricsParser::default();
    getter
        .get_chunks(&format!("{PATH}/{resource}"), JSON, |part| {
            list.feed(part, &mut visit).map_err(unreadable)
        })
        .await?;
    list.end().map_err(unreadable)
}

fn read<'a, T: Deserialize<'a>>(body: &'a [u8]) -> Result<T, ReadError> {
    serde_json::from_slice(body).map_err(|err| ReadError::Unreadable(err.to_string().into()))
}

fn node_usage(node: MetricsItem<'_>, names: &mut Interner) -> NodeUsage {
    let usage = node.usage.unwrap_or_default();
    NodeUsage {
        node: names.text(&node.metadata.name),
        cpu: amount(&usage.cpu),
        memory: amount(&usage.memory),
        at: node.timestamp.parse().ok(),
    }
}

/// Returns `None` if no container was measured, which is not a usage of zero.
fn pod_usage(pod: MetricsItem<'_>, names: &mut Interner) -> Option<PodUsage> {
    let key = Key {
        namespace: names.text(&pod.metadata.namespace),
        name: Text::from(&*pod.metadata.name),
    };
    let measured = pod.containers.iter().filter_map(|container| {
        let Usage { cpu, memory } = &container.usage;
        let is_measured = !cpu.is_empty() || !memory.is_empty();
        is_measured.then(|| (names.text(&container.name), amount(cpu), amount(memory)))
    });
    PodUsage::of_containers(key, measured)
}

/// Sorts into the order of the store, so that comparing and merging take a single pass.
fn sort_by_pod(pods: &mut [PodUsage]) {
    pods.sort_unstable_by(|a, b| a.pod.cmp(&b.pod));
}

/// An error in a metrics list from a file.
#[derive(Debug, thiserror::Error)]
pub(crate) enum MetricsListError {
    #[error(transparent)]
    Kind(#[from] ReadError),
    #[error(transparent)]
    Items(#[from] serde_json::Error),
}

/// Converts a metrics list to an update.
///
/// # Errors
/// Fails if the list is invalid. The message includes the line and column.
pub(crate) fn usage_updates(body: &[u8]) -> Result<Option<Update>, MetricsListError> {
    #[derive(Deserialize)]
    struct Head<'a> {
        #[serde(borrow)]
        kind: Cow<'a, str>,
    }
    let head: Head<'_> = read(body)?;
    let mut names = Interner::new();
    Ok(match &*head.kind {
        "NodeMetricsList" => {
            let rows = parse_all(body, |item| node_usage(item, &mut names))?;
            Some(Update::NodeUsage(rows))
        }
        "PodMetricsList" => {
            let rows = parse_all(body, |item| pod_usage(item, &mut names))?;
            let mut rows: Vec<PodUsage> = rows.into_iter().flatten().collect();
            sort_by_pod(&mut rows);
            Some(Update::PodUsage(rows))
        }
        _ => None,
    })
}

fn parse_all<T>(
    body: &[u8],
    mut row: impl FnMut(MetricsItem<'_>) -> T,
) -> serde_json::Result<Vec<T>> {
    let mut rows = Vec::new();
    let mut list = MetricsParser::default();
    list.feed(body, &mut |item| rows.push(row(item)))?;
    list.end()?;
    Ok(rows)
}

fn amount(text: &str) -> Quantity {
    text.parse().unwrap_or_default()
}

/// Polls volume usage from every kubelet through the API server until the receiver is dropped.
pub(super) async fn kubelets(
    getter: Getter,
    tx: mpsc::Sender<Update>,
    mut health: watch::Receiver<Health>,
) {
    let mut last_live = None;
    let mut log = StateLog::new(&SourceId::Kubelets);
    loop {
        let polled = tokio::select! {
            reason = wait_for_outage(&mut health) => Err(ReadError::Transport(reason)),
            polled = poll_kubelets(&getter, &tx) => polled,
        };
        let advice = "request `get` permission on nodes/proxy to see volume usage";
        let (state, delay) = state_after_poll(&polled, &mut last_live, KUBELET_INTERVAL, advice);
        log_state(&mut log, &polled, &state);
        if let Err(err @ ReadError::TimedOut(_)) = &polled {
            mark_timeout(&tx, &err.to_string()).await;
        }
        if !send_state(&tx, SourceId::Kubelets, state).await {
            return;
        }
        pause(&mut health, delay).await;
    }
}

/// A list of which only the object names are decoded.
#[derive(Deserialize)]
struct NameList {
    #[serde(default, deserialize_with = "null")]
    items: Vec<NameListItem>,
}

#[derive(Deserialize)]
struct NameListItem {
    metadata: NameOnlyMeta,
}

#[derive(Deserialize)]
struct NameOnlyMeta {
    name: String,
}

async fn poll_kubelets(getter: &Getter, tx: &mpsc::Sender<Update>) -> Result<(), ReadError> {
    let (_, body) = getter.get("/api/v1/nodes", ACCEPT_METADATA).await?;
    let nodes: NameList = read(&body)?;
    drop(body);
    let mut responses = stream::iter(nodes.items)
        .map(|node| async move {
            let path = format!("/api/v1/nodes/{}/proxy/stats/summary", node.metadata.name);
            getter.get(&path, JSON).await
        })
        .buffer_unordered(CONCURRENT_KUBELETS);
    while let Some(response) = responses.next().await {
        let body = match response {
            Ok((_, body)) => body,
            Err(err) if err.needs_login() || matches!(err, ReadError::Forbidden(..)) => {
                return Err(err);
            }
            // One unresponsive kubelet must not hide the others.
            Err(_) => continue,
        };
        let Some(update) = std::str::from_utf8(&body).ok().and_then(summary_update) else {
            continue;
        };
        tx.send(update)
            .await
            .map_err(|_| ReadError::Transport("the update channel is closed".into()))?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn usage_of_nodes_and_pods_is_read() {
        let mut names = Interner::new();
        let nodes = br#"{"kind":"NodeMetricsList","items":[{"metadata":{"name":"a","creationTimestamp":null},"timestamp":"2025-01-01T00:00:00Z","window":"10s","usage":{"cpu":"1500m","memory":"2Gi"}}]}"#;
        let found = parse_all(nodes, |item| node_usage(item, &mut names)).unwrap();
        assert_eq!(found[0].cpu.milli(), 1500);
        let pods = br#"{"items":[{"metadata":{"name":"p\u002d0","namespace":"media"},"timestamp":null,"containers":[{"name":"app","usage":{"cpu":"4m","memory":"1Mi"}},{"name":"side","usage":{}}]},{"metadata":{"name":"q","namespace":"media"},"containers":null}]}"#;
        let found = parse_all(pods, |item| pod_usage(item, &mut names)).unwrap();
        let usage = found[0].as_ref().unwrap();
        assert_eq!(usage.pod, Key::new("media", "p-0"));
        assert_eq!((usage.cpu().milli(), usage.memory().value()), (4, 1 << 20));
        assert_eq!(usage.of_container("side"), None);
        assert_eq!(found[1], None);
    }
}

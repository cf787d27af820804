//! Reads container logs for the UI, from the cluster or a dump: whole lines, bounded and masked.

use std::{sync::Arc, time::Duration};

use futures::{Stream, StreamExt};
use tokio::time::{Instant, timeout_at};

use super::lines::Lines;
use crate::{
    domain::{LogBook, LogKey, Time},
    sources::kube::{KubeReader, LogQuery},
    tui::{Event, EventSender, LogFailure},
};

/// Lines are sent to the UI once they have this size or have waited for [`BATCH_DELAY`].
const BATCH_BYTES: usize = 8 * 1024;
const BATCH_DELAY: Duration = Duration::from_millis(30);

/// Where the logs of a session are read from.
pub(super) enum LogSource {
    Cluster(KubeReader),
    Dump(Arc<LogBook>),
}

/// Sends a log to the UI under `id`, from the time `since` if there is one.
pub(super) async fn read(
    source: LogSource,
    id: u64,
    query: LogQuery,
    since: Option<Time>,
    ui: EventSender,
) {
    let error = match source {
        LogSource::Cluster(reader) => match reader.log_bytes(&query, since).await {
            Ok(chunks) => forward(chunks, id, &ui).await.map(LogFailure::new),
            Err(err) => Some(LogFailure {
                reason: err.to_string(),
                is_forbidden: err.is_forbidden(),
            }),
        },
        LogSource::Dump(logs) => {
            match tokio::task::spawn_blocking(move || stored(&logs, &query)).await {
                // in one part, so that logs without times are not interleaved
                Ok(Ok(text)) => ui.send(Event::LogPart(id, text)).await.ok().and(None),
                Ok(Err(reason)) => Some(LogFailure::new(reason)),
                Err(err) => Some(LogFailure::new(err.to_string())),
            }
        }
    };
    ui.send(Event::LogEnd(id, error)).await.ok();
}

/// Returns a log of a dump, with the kubelet's timestamps if it had them, or why there is none.
fn stored(logs: &LogBook, query: &LogQuery) -> Result<String, String> {
    let key = LogKey {
        namespace: query.namespace.as_str().into(),
        pod: query.pod.as_str().into(),
        container: query.container.as_str().into(),
        previous: query.previous,
    };
    let text = logs.at(&key).ok_or("this log is not in the dump")??;
    let mut times = logs.times(&key).iter().filter_map(|at| at.time());
    let mut lines = Lines::default();
    for line in text.lines() {
        let stamp = times.next().map(|time| format!("{time:.9} "));
        lines.push(format!("{}{line}\n", stamp.unwrap_or_default()).as_bytes());
    }
    Ok(lines.ready)
}

/// Sends the lines of a response in batches. Returns the error that ended it, if any.
async fn forward(
    mut chunks: impl Stream<Item = Result<impl AsRef<[u8]>, String>> + Unpin,
    id: u64,
    ui: &EventSender,
) -> Option<String> {
    let mut lines = Lines::default();
    // the first part is empty: it reports that the log is open
    let mut due = Some(Instant::now());
    loop {
        if due.is_some_and(|due| due <= Instant::now()) || lines.ready.len() >= BATCH_BYTES {
            let part = std::mem::take(&mut lines.ready);
            ui.send(Event::LogPart(id, part)).await.ok()?;
            due = None;
        }
        let next = match due {
            Some(due) => timeout_at(due, chunks.next()).await,
            None => Ok(chunks.next().await),
        };
        let error = match next {
            Err(_elapsed) => continue,
            Ok(Some(Ok(chunk))) => {
                for piece in chunk.as_ref().chunks(BATCH_BYTES) {
                    if lines.ready.len() >= BATCH_BYTES {
                        let part = std::mem::take(&mut lines.ready);
                        ui.send(Event::LogPart(id, part)).await.ok()?;
                    }
                    lines.push(piece);
                    // masking is slow enough to delay the watches
                    tokio::task::yield_now().await;
                }
                let first_line = || Some(Instant::now() + BATCH_DELAY);
                due = if lines.ready.is_empty() {
                    None
                } else {
                    due.or_else(first_line)
                };
                continue;
            }
            Ok(Some(Err(err))) => Some(err),
            Ok(None) => None,
        };
        // a line that a lost connection cut is left to the next connection
        if error.is_none() {
            lines.finish();
        }
        ui.send(Event::LogPart(id, lines.ready)).await.ok();
        return error;
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::console::lines::MAX_LINE_BYTES;
    use crate::tui::queues;

    async fn forwarded(chunks: Vec<Result<Vec<u8>, String>>) -> (String, Option<String>) {
        let (mut link, ui, _jobs) = queues();
        let error = forward(futures::stream::iter(chunks), 1, &ui).await;
        let mut text = String::new();
        while let Some(Event::LogPart(1, part)) = link.try_recv() {
            text.push_str(&part);
        }
        (text, error)
    }

    #[tokio::test]
    async fn characters_and_secrets_survive_the_borders_of_chunks() {
        let log = "2026-01-02T15:04:05Z naïve password=Zx81kqPw\r\nlast";
        let (text, error) = forwarded(log.bytes().map(|byte| Ok(vec![byte])).collect()).await;
        assert_eq!(text, "2026-01-02T15:04:05Z naïve password=***\nlast\n");
        assert_eq!(error, None);
    }

    #[tokio::test]
    async fn a_huge_line_is_cut_and_an_interrupted_one_is_dropped() {
        let huge = ". ".repeat(MAX_LINE_BYTES).into_bytes();
        let chunks = vec![Ok(huge), Ok(b"\nhal".to_vec()), Err("reset".into())];
        let (text, error) = forwarded(chunks).await;
        assert_eq!(&text[MAX_LINE_BYTES..], " … 32768 more bytes\n");
        assert_eq!(error.as_deref(), Some("reset"));
    }
}

//! Reads the application stream and splits it into messages, regardless of chunk boundaries.

use std::{sync::Arc, time::Duration};

use serde_json::Value;
use tokio::sync::mpsc;

use super::client::{ArgoError, Client};

/// Once a stream has started, the server sends a keepalive comment every 15 s. After two missed
/// comments the stream is considered dead.
const IDLE_TIMEOUT: Duration = Duration::from_secs(35);
/// Field prefixes requested from the stream. Managed fields, which are a third of the data, are
/// left out.
const STREAM_FIELDS: &str = "result.type,result.application.metadata.name,result.application.metadata.namespace,result.application.metadata.uid,result.application.metadata.resourceVersion,result.application.metadata.creationTimestamp,result.application.metadata.deletionTimestamp,result.application.metadata.finalizers,result.application.metadata.labels,result.application.metadata.annotations.argocd.argoproj.io/tracking-id,result.application.metadata.ownerReferences,result.application.spec,result.application.operation,result.application.status";

/// Maximum length of a line. An application with 5,000 resources is far below it.
const MAX_LINE_BYTES: usize = 16 << 20;

/// Reads the application stream to its end and sends its messages to the channel.
pub(super) async fn read(client: Arc<Client>, events: mpsc::Sender<Result<Vec<Value>, ArgoError>>) {
    if let Err(err) = forward_messages(&client, &events).await {
        let err = match err {
            // A proxy also returns these when it times out waiting for the headers, which only
            // arrive with the first message.
            ArgoError::Transport(_) | ArgoError::TimedOut | ArgoError::Status(502..=504, _) => {
                ArgoError::StreamClosed(err.to_string())
            }
            other => other,
        };
        // The receiver is dropped once the session has ended.
        events.send(Err(err)).await.ok();
    }
}

async fn forward_messages(
    client: &Client,
    events: &mpsc::Sender<Result<Vec<Value>, ArgoError>>,
) -> Result<(), ArgoError> {
    let mut response = client
        .open("/v1/stream/applications", &[("fields", STREAM_FIELDS)])
        .await?;
    let mut feed = Feed::default();
    loop {
        let part = tokio::time::timeout(IDLE_TIMEOUT, client.chunk(&mut response))
            .await
            .map_err(|_| ArgoError::Transport("the stream timed out".into()))??;
        let Some(part) = part else { return Ok(()) };
        let messages = feed.push_chunk(&part)?;
        if !messages.is_empty() && events.send(Ok(messages)).await.is_err() {
            return Ok(());
        }
    }
}

/// Buffers an incomplete line between chunks.
#[derive(Debug, Default)]
struct Feed {
    rest: Vec<u8>,
}

impl Feed {
    /// Adds a chunk and returns the `result` value of each message that it completes.
    ///
    /// # Errors
    /// When a message is an error, is not JSON, or exceeds the maximum length.
    fn push_chunk(&mut self, part: &[u8]) -> Result<Vec<Value>, ArgoError> {
        self.rest.extend_from_slice(part);
        let mut messages = Vec::new();
        let Some(last) = self.rest.iter().rposition(|byte| *byte == b'\n') else {
            return if self.rest.len() > MAX_LINE_BYTES {
                Err(ArgoError::Transport("a stream message is too long".into()))
            } else {
                Ok(messages)
            };
        };
        let complete: Vec<u8> = self.rest.drain(..=last).collect();
        for line in complete.split(|byte| *byte == b'\n') {
            // Skip keepalive comments and the empty lines that end an event.
            let Some(text) = line.strip_prefix(b"data:") else {
                continue;
            };
            let mut message: Value = serde_json::from_slice(text.trim_ascii()).map_err(|err| {
                ArgoError::Transport(format!("a stream message is not valid JSON: {err}"))
            })?;
            if let Some(error) = message.get("error") {
                return Err(ArgoError::in_stream(error));
            }
            messages.push(message["result"].take());
        }
        Ok(messages)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The format that a server sends: a space before the newline, two empty lines, and comments
    /// between events.
    const STREAM: &[u8] = b"data: {\"result\":{\"type\":\"ADDED\",\"n\":1}} \n\n\n:\ndata: {\"result\":{\"type\":\"MODIFIED\",\"n\":2}} \n\n\n:\n";

    #[test]
    fn messages_are_whole_wherever_the_chunks_are_cut() {
        for size in 1..STREAM.len() {
            let mut feed = Feed::default();
            let mut seen = Vec::new();
            for part in STREAM.chunks(size) {
                seen.extend(feed.push_chunk(part).unwrap());
            }
            let numbers: Vec<i64> = seen
                .iter()
                .filter_map(|message| message["n"].as_i64())
                .collect();
            assert_eq!(numbers, [1, 2], "chunks of {size}");
        }
    }

    #[test]
    fn stream_errors_are_returned_and_partial_messages_buffered() {
        let mut feed = Feed::default();
        assert!(feed.push_chunk(b"data: {\"result\":{").unwrap().is_empty());
        assert!(feed.push_chunk(b"}} broken\n").is_err());
        let mut feed = Feed::default();
        let err = feed
            .push_chunk(
                b"data: {\"error\":{\"grpc_code\":14,\"http_code\":503,\"message\":\"gone\"}} \n",
            )
            .unwrap_err();
        assert_eq!(err.to_string(), "503 gone");
    }
}

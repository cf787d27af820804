//! Reads the log of a task on demand.

use std::time::Duration;

use serde_json::Value;

use super::{client::Client, settings::ProxmoxSettings};
use crate::{
    domain::{PveTask, Text},
    mask::Masked,
    sources::timeout::RequestTimeout,
};

/// Number of lines per request.
const PAGE_SIZE: usize = 500;
/// Interval between polls of a running task.
const POLL_INTERVAL: Duration = Duration::from_secs(1);

/// Reads the log of a task from the beginning, and follows it while the task runs. Passes each
/// chunk to `part`, which returns whether to continue.
///
/// # Errors
/// Returns the server's error message if the log cannot be read to the end.
pub async fn task_log<F>(
    settings: &ProxmoxSettings,
    timeout: RequestTimeout,
    upid: &str,
    mut part: impl FnMut(String) -> F,
) -> Result<(), String>
where
    F: Future<Output = bool>,
{
    let client = Client::new(settings).map_err(|err| err.to_string())?;
    let client = client.with_timeout(timeout);
    // The UPID contains the node that runs the task.
    let node = upid.split(':').nth(1).unwrap_or_default();
    let base = format!("/nodes/{node}/tasks/{upid}");
    let mut read = 0;
    loop {
        // Read the status before the log: a task that has finished by now has written its last
        // line.
        let state = client
            .get(&format!("{base}/status"))
            .await
            .map_err(|err| err.to_string())?;
        loop {
            let rows = client
                .get(&format!("{base}/log?start={read}&limit={PAGE_SIZE}"))
                .await
                .map_err(|err| err.to_string())?;
            let lines = lines(&rows);
            read += lines.len();
            let full = lines.len() == PAGE_SIZE;
            if !lines.is_empty() && !part(lines.join("\n") + "\n").await {
                return Ok(());
            }
            if !full {
                break;
            }
        }
        if state["status"] == "stopped" {
            return Ok(());
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

/// Finds the error in the log of a failed task of this type. Empty if there is none.
pub(super) fn error_in(kind: &Text, rows: &Value) -> Text {
    let task = PveTask {
        kind: kind.clone(),
        ..PveTask::default()
    };
    let error = task.error_in_log(&lines(rows));
    Text::from(&*Masked::log_entry(&error))
}

/// Returns the lines of a page. Drops the placeholder line that the server returns for an empty
/// log.
fn lines(rows: &Value) -> Vec<&str> {
    let all: Vec<&str> = rows
        .as_array()
        .into_iter()
        .flatten()
        .filter_map(|row| row["t"].as_str())
        .collect();
    if all == ["no content"] {
        return Vec::new();
    }
    all
}

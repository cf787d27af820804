//! The Proxmox VE data source: polls nodes, guests, storages and tasks with read-only credentials.

mod answer;
mod assemble;
mod backup_tasks;
mod backups;
mod client;
mod credentials;
mod fields;
mod follow;
mod hardware;
mod installation;
mod part;
mod plan;
mod poll;
mod privileges;
mod reporter;
mod response;
mod schedule;
mod settings;
mod task_log;
mod translate;

use std::time::Duration;

use crate::sources::timeout::{self, RequestTimeout};
use client::Client;
pub(crate) use client::PveError;
pub use credentials::Credentials;
pub(crate) use credentials::{Login, TicketError};
pub(crate) use fields::{archive_path, describe_state, run_state, truthy};
pub use follow::follow;
pub(crate) use response::{MAX_REPEATS, PveResponseError, data, is_dropped};
pub use settings::{HostReads, ProxmoxSettings};
pub use task_log::task_log;

/// Returns the current state of the guest at an API path: `running`, `stopped, locked (backup)`, …
pub(crate) async fn guest_state(
    settings: &ProxmoxSettings,
    timeout: RequestTimeout,
    path: &str,
) -> Result<String, PveError> {
    let client = Client::new(settings)?.with_timeout(timeout);
    let current = client.get(&format!("{path}/status/current")).await?;
    Ok(describe_state(&current))
}

/// Measures a request for the version, on a new connection and with its login. Returns `None` if
/// it fails.
pub(crate) async fn latency(
    settings: &ProxmoxSettings,
    timeout: RequestTimeout,
) -> Option<Duration> {
    let client = Client::new(settings).ok()?.with_timeout(timeout);
    timeout::latency(client.get("/version")).await
}

/// Returns the address that a host has in `/cluster/status`, as the server wrote it.
pub(crate) async fn node_address(
    settings: &ProxmoxSettings,
    timeout: RequestTimeout,
    node: &str,
) -> Result<Option<String>, PveError> {
    let client = Client::new(settings)?.with_timeout(timeout);
    let rows = client.get("/cluster/status").await?;
    let mut rows = rows.as_array().into_iter().flatten();
    let row = rows.find(|row| row["type"] == "node" && row["name"] == node);
    Ok(row.and_then(|row| row["ip"].as_str()).map(str::to_owned))
}

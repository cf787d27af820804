//! The released API of `sources::proxmox` that the program does not use.

use tokio::sync::{mpsc, watch};

use crate::{
    inventory::Update,
    sources::{
        proxmox::{FirstState, HostReads, ProxmoxSettings, follow_within, task_log_within},
        timeout::RequestTimeout,
    },
};

/// Polls an installation until the receiver is dropped. The first state is sent when each of its
/// details has been read or has failed.
///
/// A signal on `changed` means that a guest was modified. It starts a new poll immediately and
/// cancels a running one, whose data about that guest would be out of date.
pub async fn follow(
    settings: ProxmoxSettings,
    changed: watch::Receiver<()>,
    tx: mpsc::Sender<Update>,
) {
    let timeout = RequestTimeout::default();
    follow_within(
        settings,
        timeout,
        HostReads::default(),
        FirstState::WhenComplete,
        changed,
        tx,
    )
    .await;
}

/// Reads the log of a task from the beginning, and follows it while the task runs. Passes each
/// chunk to `part`, which returns whether to continue.
///
/// # Errors
/// Returns the server's error message if the log cannot be read to the end.
pub async fn task_log<F>(
    settings: &ProxmoxSettings,
    upid: &str,
    part: impl FnMut(String) -> F,
) -> Result<(), String>
where
    F: Future<Output = bool>,
{
    task_log_within(settings, RequestTimeout::default(), upid, part).await
}

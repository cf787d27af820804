//! The Proxmox VE data source: polls nodes, guests, storages and tasks with read-only credentials.

mod answer;
mod backup_tasks;
mod backups;
mod client;
mod credentials;
mod log;
mod look;
mod rights;
mod translate;

use std::{path::PathBuf, sync::Arc, time::Duration};

use serde_json::Value;
use tokio::sync::{mpsc, watch};

use crate::{
    domain::{Guest, PveState, Text, Time},
    inventory::{SourceId, SourceState, SourceStatus, Update},
};
pub(crate) use answer::{Said, data};
use client::{Client, PveError};
pub use credentials::Credentials;
pub(crate) use credentials::Login;
pub use log::task_log;
use look::Keep;

/// Maximum poll interval while a task is running.
const BUSY: Duration = Duration::from_secs(3);
/// Half of the first delay after a failure. The delay doubles with each failure.
const RETRY: Duration = Duration::from_secs(1);
/// Delay after the credentials were rejected. A tool that monitors the host's log may ban clients
/// that retry too often.
const REFUSED: Duration = Duration::from_secs(15);
/// Maximum delay after failures.
const LONGEST: Duration = Duration::from_secs(30);

/// One Proxmox VE host or cluster.
#[derive(Clone, Debug)]
pub struct ProxmoxSettings {
    /// Display name.
    pub name: String,
    /// URL without a trailing slash.
    pub url: String,
    /// Credentials to log in with.
    pub credentials: Credentials,
    /// PEM file of a certificate authority.
    pub ca_file: Option<PathBuf>,
    /// SHA-256 fingerprint of the server's certificate.
    pub fingerprint: Option<String>,
    /// Poll interval for data that changes quickly.
    pub every: Duration,
}

impl ProxmoxSettings {
    /// The default poll interval. The API's own data is 10 s old.
    pub const EVERY: Duration = Duration::from_secs(8);
}

/// Polls an installation until the receiver is dropped. A signal on `changed` means that a guest
/// was modified. It starts a new poll immediately and cancels a running one, whose data about that
/// guest would be out of date.
pub async fn follow(
    settings: ProxmoxSettings,
    mut changed: watch::Receiver<()>,
    tx: mpsc::Sender<Update>,
) {
    let mut teller = Teller {
        name: Text::from(settings.name.as_str()),
        address: Text::from(settings.url.as_str()),
        version: Text::default(),
        heard: None,
        tx,
    };
    let client = match Client::new(&settings) {
        Ok(client) => client,
        Err(why) => {
            teller.tell(failed(&why, None, None)).await;
            return;
        }
    };
    let mut keep = Keep::default();
    let mut failures = 0_u32;
    loop {
        let read = tokio::select! {
            read = look::look(&client, &mut keep) => read,
            () = news(&mut changed) => continue,
        };
        let pause;
        let sent = match read {
            Ok(state) => {
                let busy = state.tasks.iter().any(|task| task.ended.is_none());
                pause = if busy {
                    BUSY.min(settings.every)
                } else {
                    settings.every
                };
                failures = 0;
                teller.heard(state).await
            }
            Err(why) => {
                failures = failures.saturating_add(1);
                // Add up to 10% of jitter so that several hosts are not polled at the same moment.
                let calm = if matches!(why, PveError::Refused(_)) {
                    REFUSED
                } else {
                    RETRY.saturating_mul(1 << failures.min(5)).min(LONGEST)
                };
                pause = calm.mul_f64(1.0 + fastrand::f64() / 10.0);
                teller.tell(failed(&why, teller.heard, Some(pause))).await
            }
        };
        if !sent {
            return;
        }
        tokio::select! {
            () = tokio::time::sleep(pause) => {}
            () = news(&mut changed) => {}
            () = teller.tx.closed() => return,
        }
    }
}

/// Waits for a change signal. Never returns once all senders are dropped.
async fn news(changed: &mut watch::Receiver<()>) {
    if changed.changed().await.is_err() {
        std::future::pending::<()>().await;
    }
}

/// Sends the status and data of an installation to the inventory.
struct Teller {
    name: Text,
    address: Text,
    version: Text,
    heard: Option<Time>,
    tx: mpsc::Sender<Update>,
}

impl Teller {
    /// Sends the result of a successful poll. Returns whether the receiver still exists.
    async fn heard(&mut self, state: PveState) -> bool {
        let now = Time::now();
        self.heard = Some(now);
        self.version = state.version.clone();
        let told = self.tell(standing_of(&state, now)).await;
        let update = Update::Proxmox(self.name.clone(), Arc::new(state));
        told && self.tx.send(update).await.is_ok()
    }

    async fn tell(&self, state: SourceState) -> bool {
        let status = SourceStatus {
            state,
            version: self.version.clone(),
            address: self.address.clone(),
            heard: self.heard,
        };
        let id = SourceId::Proxmox(self.name.clone());
        self.tx.send(Update::Source(id, status)).await.is_ok()
    }
}

/// Returns `Live`, or `Limited` with the data that is missing and the reason.
fn standing_of(state: &PveState, now: Time) -> SourceState {
    let mut short: Vec<String> = state
        .missing
        .iter()
        .map(|one| format!("no {} on {}: {}", one.privilege, one.path, one.hides))
        .collect();
    short.extend(state.gaps.iter().map(ToString::to_string));
    if short.is_empty() {
        return SourceState::Live(now);
    }
    SourceState::Limited {
        at: now,
        why: short.join("; ").into(),
    }
}

/// Returns the current state of the guest at an API path: `running`, `stopped, locked (backup)`, …
///
/// # Errors
/// Returns the server's error message.
pub async fn standing(settings: &ProxmoxSettings, path: &str) -> Result<String, String> {
    let client = Client::new(settings).map_err(|why| why.to_string())?;
    let now = client
        .get(&format!("{path}/status/current"))
        .await
        .map_err(|why| why.to_string())?;
    Ok(words(&now))
}

/// Describes the state and lock of a guest, given its `status/current`.
pub(crate) fn words(current: &Value) -> String {
    let lock = current["lock"].as_str().unwrap_or_default();
    Guest::standing(run_state(current), lock)
}

/// The status in `status/current` as `/cluster/resources` reports it. There `status` is `running`
/// for any VM with a process, and `qmpstatus` has its real state.
pub(crate) fn run_state(current: &Value) -> &str {
    let status = current["qmpstatus"].as_str();
    status.or(current["status"].as_str()).unwrap_or_default()
}

fn failed(why: &PveError, heard: Option<Time>, pause: Option<Duration>) -> SourceState {
    if let Some(advice) = why.advice() {
        return SourceState::Refused {
            why: why.to_string().into(),
            advice: advice.into(),
        };
    }
    let retry = pause.and_then(|pause| {
        let pause = jiff::SignedDuration::try_from(pause).ok()?;
        Time::now().checked_add(pause).ok()
    });
    let why = Text::from(why.with_hint());
    match heard {
        Some(since) => SourceState::Stale { since, why, retry },
        None => SourceState::Unreachable { why, retry },
    }
}

fn own_path(guest: &Guest) -> String {
    format!("/nodes/{}/{}/{}", guest.node, guest.kind.as_str(), guest.id)
}

/// Parses an API boolean, which is a number or sometimes a string.
pub(crate) fn truthy(value: &Value) -> bool {
    match value {
        Value::Bool(yes) => *yes,
        Value::Number(number) => number.as_i64() == Some(1),
        Value::String(text) => text == "1",
        _ => false,
    }
}

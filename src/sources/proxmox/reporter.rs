//! Sends the status and data of an installation to the inventory.

use std::{sync::Arc, time::Duration};

use tokio::sync::mpsc;

use super::{client::PveError, installation::InstallationState, settings::ProxmoxSettings};
use crate::{
    domain::{PveState, Text, Time},
    inventory::{SourceId, SourceState, SourceStatus, Update},
    sources::{state_log::StateLog, timeout::mark_timeout},
};

/// Each method that sends returns whether the receiver still exists.
pub(super) struct Reporter {
    log: StateLog,
    name: Text,
    address: Text,
    version: Text,
    last_success: Option<Time>,
    tx: mpsc::Sender<Update>,
}

impl Reporter {
    pub(super) fn new(settings: &ProxmoxSettings, tx: mpsc::Sender<Update>) -> Self {
        let log = StateLog::new(&SourceId::Proxmox(settings.name.as_str().into()));
        log.connecting(&settings.url, settings.credentials.method());
        Self {
            log,
            name: Text::from(settings.name.as_str()),
            address: Text::from(settings.url.as_str()),
            version: Text::default(),
            last_success: None,
            tx,
        }
    }

    /// Sends the state last, so that whoever waits for it also has the rest.
    pub(super) async fn send_state(&mut self, current: InstallationState) -> bool {
        let InstallationState { state, timeouts } = current;
        for gap in &timeouts {
            mark_timeout(&self.tx, gap).await;
        }
        let now = Time::now();
        self.last_success = Some(now);
        self.version = state.version.clone();
        let sent = self.send_status(source_state(&state, now)).await;
        let update = Update::Proxmox(self.name.clone(), Arc::new(state));
        sent && self.tx.send(update).await.is_ok()
    }

    /// Reports a failed poll, and the time until the next one.
    pub(super) async fn send_failure(&mut self, err: &PveError, pause: Option<Duration>) -> bool {
        if err.is_timeout() {
            mark_timeout(&self.tx, &err.with_hint()).await;
        }
        let state = failure_state(err, self.last_success, pause);
        self.send_status(state).await
    }

    async fn send_status(&mut self, state: SourceState) -> bool {
        self.log.record(&state);
        let status = SourceStatus {
            state,
            version: self.version.clone(),
            address: self.address.clone(),
            heard: self.last_success,
        };
        let id = SourceId::Proxmox(self.name.clone());
        self.tx.send(Update::Source(id, status)).await.is_ok()
    }
}

/// Returns `Live`, or `Limited` with the data that is missing and the reason.
fn source_state(state: &PveState, now: Time) -> SourceState {
    let mut limitations: Vec<String> = state
        .missing
        .iter()
        .map(|missing| {
            format!(
                "no {} on {}: {}",
                missing.privilege, missing.path, missing.hides
            )
        })
        .collect();
    limitations.extend(state.gaps.iter().map(ToString::to_string));
    if limitations.is_empty() {
        return SourceState::Live(now);
    }
    SourceState::Limited {
        at: now,
        why: limitations.join("; ").into(),
    }
}

fn failure_state(
    err: &PveError,
    last_success: Option<Time>,
    pause: Option<Duration>,
) -> SourceState {
    if let Some(advice) = err.advice() {
        return SourceState::Refused {
            why: err.to_string().into(),
            advice: advice.into(),
        };
    }
    let retry = pause.and_then(|pause| {
        let pause = jiff::SignedDuration::try_from(pause).ok()?;
        Time::now().checked_add(pause).ok()
    });
    let reason = Text::from(err.with_hint());
    match last_success {
        Some(since) => SourceState::Stale {
            since,
            why: reason,
            retry,
        },
        None => SourceState::Unreachable { why: reason, retry },
    }
}

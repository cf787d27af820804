//! Logs the connection state of a source when it changes.

use crate::{
    domain::{Time, redacted},
    inventory::{SourceId, SourceState},
};

/// The state that was last logged for one source. Sources report their state at every poll, so only
/// a change is logged above `debug`.
pub(super) struct StateLog {
    /// The source's label, followed by the instance name if it has one.
    source: String,
    /// The name of the state, and its reason.
    last: (&'static str, String),
}

impl StateLog {
    pub(super) fn new(id: &SourceId) -> Self {
        Self::named(match id {
            SourceId::Argo(name) | SourceId::Proxmox(name) => format!("{}/{name}", id.word()),
            _ => id.word().to_owned(),
        })
    }

    /// Creates the log of a source that has no [`SourceId`].
    pub(super) const fn named(source: String) -> Self {
        Self {
            source,
            last: ("connecting", String::new()),
        }
    }

    /// Logs the first attempt to connect. `auth` names the authentication method.
    pub(super) fn connecting(&self, url: &str, auth: &'static str) {
        tracing::info!(source = self.source, url = ?redacted(url), auth, "connecting");
    }

    /// Logs a state that the source is about to report.
    pub(super) fn record(&mut self, state: &SourceState) {
        match state {
            SourceState::Connecting => {}
            SourceState::Live(_) => self.live(),
            SourceState::Limited { why, .. } => self.failed("limited", why, None),
            SourceState::Stale { why, retry, .. } => self.failed("stale", why, *retry),
            SourceState::Unreachable { why, retry } => self.failed("unreachable", why, *retry),
            SourceState::Refused { why, .. } => self.failed("refused", why, None),
        }
    }

    /// Logs that the source has no credentials, in place of a state whose reason may quote the output
    /// of a credential plugin.
    pub(super) fn record_logged_out(&mut self) {
        self.failed("refused", "not logged in", None);
    }

    fn live(&mut self) {
        let (previous, _) = std::mem::replace(&mut self.last, ("live", String::new()));
        if previous != "live" {
            tracing::info!(source = self.source, previous, "source is live");
        }
    }

    fn failed(&mut self, state: &'static str, reason: &str, retry: Option<Time>) {
        let source = self.source.as_str();
        let reason = redacted(reason);
        let retry_ms = retry.map(|at| at.duration_since(Time::now()).as_millis().max(0));
        let (previous, previous_reason) = &self.last;
        if *previous != state || *previous_reason != reason {
            tracing::warn!(
                source,
                state,
                previous,
                ?reason,
                retry_ms,
                "source is not live"
            );
            self.last = (state, reason);
        } else if retry_ms.is_some() {
            tracing::debug!(source, state, retry_ms, "source is still not live");
        }
    }
}

//! Logs the failures and retries of one watcher.
//!
//! Dozens of watchers fail together in an outage, which the health check logs once for all of them.
//! A watcher therefore warns only about a failure of its own, and only once until a watch has ended
//! normally again.

use std::time::Duration;

use super::step::ReadRequest;
use crate::{
    domain::Text,
    sources::kube::client::{health::Health, http::ReadError},
};

/// Number of failures after which a lost connection concerns this watcher alone: the health check
/// would have detected an outage by then.
const TOLERATED_FAILURES: u32 = 4;

/// The last line that was logged above `debug`.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Logged {
    Nothing,
    Failure,
    Recovery,
}

pub(super) struct RetryLog {
    kind: Text,
    namespace: Option<Text>,
    failures: u32,
    logged: Logged,
}

impl RetryLog {
    pub(super) fn new(kind: Text, namespace: Option<Text>) -> Self {
        Self {
            kind,
            namespace,
            failures: 0,
            logged: Logged::Nothing,
        }
    }

    pub(super) fn start(&self, request: ReadRequest) {
        tracing::debug!(
            kind = &*self.kind,
            namespace = self.namespace.as_deref(),
            ?request,
            "starting a request"
        );
    }

    /// Logs a restart that needs no delay.
    pub(super) fn restart(&self, reason: &'static str) {
        tracing::debug!(
            kind = &*self.kind,
            namespace = self.namespace.as_deref(),
            reason,
            "watch restarts"
        );
    }

    /// Logs the normal end of a watch, after which a failure is worth a warning again.
    pub(super) fn resume(&mut self) {
        (self.failures, self.logged) = (0, Logged::Nothing);
        self.restart("it ended normally");
    }

    /// Logs a failure and the delay until the next attempt.
    pub(super) fn failure(&mut self, err: &ReadError, delay: Duration, health: &Health) {
        self.failures = if *health == Health::Up {
            self.failures.saturating_add(1)
        } else {
            0
        };
        let is_own = match err {
            err if err.needs_login() => false,
            ReadError::Forbidden(..) | ReadError::NotFound(_) => false,
            ReadError::Unreadable(_) | ReadError::Refused(..) => true,
            _ => self.failures > TOLERATED_FAILURES,
        };
        let kind = &*self.kind;
        let namespace = self.namespace.as_deref();
        let retry_ms = delay.as_millis();
        if is_own && self.logged == Logged::Nothing {
            self.logged = Logged::Failure;
            tracing::warn!(kind, namespace, error = ?err.for_log(), retry_ms, "watch failed");
        } else {
            tracing::debug!(kind, namespace, error = ?err.for_log(), retry_ms, "watch failed");
        }
    }

    /// Logs that the watch is live, if its failure was a warning.
    pub(super) fn live(&mut self) {
        if self.logged == Logged::Failure {
            self.logged = Logged::Recovery;
            tracing::info!(
                kind = &*self.kind,
                namespace = self.namespace.as_deref(),
                "watch recovered"
            );
        }
    }
}

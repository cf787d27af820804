//! Logs the requests of the writers.

use std::fmt::Display;

use crate::domain::{redacted, without_query};

/// The parts of a request that may be logged. Reads are routine, because a writer polls for the
/// result of a change.
pub(super) struct RequestLog<'a> {
    method: &'a str,
    path: &'a str,
    dry_run: bool,
}

impl<'a> RequestLog<'a> {
    pub(super) fn new(method: &'a str, path: &'a str, dry_run: bool) -> Self {
        Self {
            method,
            path: without_query(path),
            dry_run,
        }
    }

    /// Logs that the server accepted the request.
    pub(super) fn accepted(&self) {
        let Self {
            method,
            path,
            dry_run,
        } = *self;
        if method != "GET" {
            tracing::info!(method, path, dry_run, "write accepted");
        }
    }

    /// Logs a failure, with the status of the response if there was one.
    pub(super) fn failed(&self, status: Option<u16>, err: impl Display, may_have_applied: bool) {
        let Self {
            method,
            path,
            dry_run,
        } = *self;
        if method == "GET" {
            tracing::debug!(path, status, error = ?redacted(&err), "request failed");
        } else {
            tracing::warn!(method, path, dry_run, status, may_have_applied, error = ?redacted(&err), "write failed");
        }
    }
}

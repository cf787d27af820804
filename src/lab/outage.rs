//! Outages of the lab's servers. For some seconds a server fails in one of the ways that real ones
//! do.

use std::{sync::Mutex, time::Duration};

use axum::{
    http::{HeaderValue, header},
    response::Response,
};
use jiff::Timestamp;

/// Outages that affect only writes: admission denies the write, or it is applied and the response
/// is lost.
pub(super) const WRITE_OUTAGES: [&str; 2] = ["deny", "lost"];

/// An outage of the server.
#[derive(Clone, Debug, Default)]
pub(super) struct Outage {
    pub kind: String,
    until: Option<Timestamp>,
}

impl Outage {
    /// Replaces the current outage. The default value ends it.
    fn set(slot: &Mutex<Self>, outage: Self) {
        *slot
            .lock()
            .unwrap_or_else(std::sync::PoisonError::into_inner) = outage;
    }

    /// Returns the outage while it lasts.
    pub(super) fn active(slot: &Mutex<Self>) -> Option<Self> {
        let outage = slot
            .lock()
            .unwrap_or_else(std::sync::PoisonError::into_inner)
            .clone();
        outage
            .until
            .is_some_and(|until| until >= Timestamp::now())
            .then_some(outage)
    }

    /// Whether reads and watches still work.
    pub(super) fn affects_only_writes(&self) -> bool {
        WRITE_OUTAGES.contains(&self.kind.as_str())
    }

    /// Returns the remaining time.
    pub(super) fn remaining(&self) -> Duration {
        let seconds = self.until.map_or(0, |until| {
            until.duration_since(Timestamp::now()).as_secs().max(0)
        });
        Duration::from_secs(seconds.unsigned_abs())
    }
}

/// Starts an outage of one server.
pub(super) fn begin_at(slot: &Mutex<Outage>, kind: &str, lasts: Duration) {
    let until = Timestamp::now().checked_add(lasts).ok();
    let outage = Outage {
        kind: kind.into(),
        until,
    };
    Outage::set(slot, outage);
}

/// Ends the outage of one server early.
pub(super) fn end_at(slot: &Mutex<Outage>) {
    Outage::set(slot, Outage::default());
}

/// Returns whether a server currently presents a different certificate.
pub(super) fn is_cert_replaced(slot: &Mutex<Outage>) -> bool {
    Outage::active(slot).is_some_and(|outage| outage.kind == "certificate")
}

/// Closes the connection while the certificate is replaced, because that simulates a server
/// restart.
pub(super) fn close_if_cert_replaced(outage: &Mutex<Outage>, mut response: Response) -> Response {
    if is_cert_replaced(outage) {
        let close = HeaderValue::from_static("close");
        response.headers_mut().insert(header::CONNECTION, close);
    }
    response
}

//! Checks the expiry and renewal dates of a cert-manager Certificate.

use crate::domain::{Custom, Time};

/// Seconds after the scheduled renewal time at which a renewal counts as blocked.
const OVERDUE: i64 = 3600;

/// A problem with a certificate's dates, and when it began.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::insight) enum Lapse {
    /// The certificate has expired.
    Expired(Time),
    /// The certificate should have been renewed by now.
    Overdue(Time),
}

/// Returns whether a certificate has expired or is overdue for renewal.
pub(in crate::insight) fn lapse(certificate: &Custom, now: Time) -> Option<Lapse> {
    let past = |path: &str, seconds: i64| -> Option<Time> {
        let at: Time = certificate.text(path)?.parse().ok()?;
        (now.duration_since(at).as_secs() > seconds).then_some(at)
    };
    let expired = past("status.notAfter", 0).map(Lapse::Expired);
    expired.or_else(|| past("status.renewalTime", OVERDUE).map(Lapse::Overdue))
}

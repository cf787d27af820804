//! The time that a server has for a request.

use std::time::Duration;

use tokio::sync::mpsc;

use crate::inventory::Update;

/// The time to resolve a name, connect and shake hands. kubectl allows 30 s and 10 s more for TLS.
pub(crate) const CONNECT_TIMEOUT: Duration = Duration::from_secs(40);
/// Interval of TCP keepalive probes. They keep a NAT entry alive, and end a connection without a peer.
pub(super) const KEEPALIVE: Duration = Duration::from_secs(15);
/// The API server's own limit.
const DEFAULT: Duration = Duration::from_secs(60);
/// Stands for no limit, and can still be multiplied and added to an instant.
const UNLIMITED: Duration = Duration::from_secs(30 * 24 * 3600);
/// The shortest silence that counts as an outage.
const MIN_SILENCE: Duration = Duration::from_secs(10);

/// The limit of `--request-timeout`, which all clients share.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RequestTimeout(Duration);

impl Default for RequestTimeout {
    fn default() -> Self {
        Self(DEFAULT)
    }
}

impl RequestTimeout {
    /// Zero means no limit.
    pub(crate) fn new(limit: Duration) -> Self {
        Self(if limit.is_zero() {
            UNLIMITED
        } else {
            limit.min(UNLIMITED)
        })
    }

    pub(crate) const fn get(self) -> Duration {
        self.0
    }

    /// Returns the silence that counts as an outage, for a cheap request that last took `latency`.
    /// It is shorter than the limit, so that the console does not show old rows as live for long.
    pub(super) fn after_contact(self, latency: Duration) -> Duration {
        let expected = Duration::from_secs(latency.saturating_mul(4).as_secs());
        expected.max(MIN_SILENCE).min(self.0)
    }
}

/// A request that was given up after this time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("no response within {} s", .0.as_millis() as f64 / 1000.0)]
pub(crate) struct NoResponse(pub Duration);

/// Tells the inventory that a reason, which is reported next, is a time-out.
pub(super) async fn mark_timeout(tx: &mpsc::Sender<Update>, reason: &str) {
    // That report finds out if the receiver was dropped.
    tx.send(Update::Timeout(reason.into())).await.ok();
}

/// Returns the time that a request takes, if it succeeds.
pub(super) async fn latency<T, E>(request: impl Future<Output = Result<T, E>>) -> Option<Duration> {
    let started = tokio::time::Instant::now();
    request.await.ok().map(|_| started.elapsed())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_silence_of_an_outage_follows_the_latency_up_to_the_limit() {
        let silence = |limit, latency| {
            let timeout = RequestTimeout::new(Duration::from_secs(limit));
            let latency = Duration::from_secs(latency);
            timeout.after_contact(latency).as_secs()
        };
        assert_eq!(
            [silence(60, 0), silence(60, 3), silence(60, 25)],
            [10, 12, 60]
        );
        assert_eq!([silence(2, 0), silence(0, 0), silence(0, 25)], [2, 10, 100]);
    }

    #[test]
    fn a_time_out_names_its_limit() {
        let ours = NoResponse(Duration::from_millis(1500)).to_string();
        assert_eq!(ours, "no response within 1.5 s");
    }
}

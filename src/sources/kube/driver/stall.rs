//! Detects stalled requests. Uses the health check to decide whether to keep waiting or to retry. A
//! server that is unresponsive for a few seconds may just be busy, for example with a long list,
//! and repeating the request would only slow it down.

use tokio::sync::watch;

use super::step::Interruption;
use crate::{
    domain::Text,
    sources::kube::client::{health::Health, http::ReadError},
};

/// The effect of a change in the server's health on an open request.
#[derive(Debug, PartialEq)]
pub(super) enum StallEvent {
    /// The server is down, so no response will arrive.
    Lost(ReadError),
    /// The server responds to no request, but this one may still complete.
    Silent(Text),
    /// The server responds again and the request is cheap to repeat, so retry it.
    Recovered,
    /// The program is exiting.
    Shutdown,
}

impl StallEvent {
    /// Returns the reason for a silence. Any other event ends the request.
    pub(super) fn into_silence(self) -> Result<Text, Interruption> {
        match self {
            Self::Silent(reason) => Ok(reason),
            Self::Lost(err) => Err(Interruption::Failed(err)),
            Self::Recovered => Err(Interruption::InDoubt),
            Self::Shutdown => Err(Interruption::Cancelled),
        }
    }
}

/// Tracks whether one open request has stalled.
#[derive(Default)]
pub(super) struct StallDetector {
    silent: bool,
}

impl StallDetector {
    /// Records that data arrived. Returns whether the server was considered unresponsive.
    pub(super) const fn reset(&mut self) -> bool {
        std::mem::replace(&mut self.silent, false)
    }

    /// Waits for the next stall event. May be dropped and called again. A request that `is_list`
    /// is too expensive to repeat when the server recovers, and ends only at its time-out.
    pub(super) async fn next_event(
        &mut self,
        health: &mut watch::Receiver<Health>,
        is_list: bool,
    ) -> StallEvent {
        while health.changed().await.is_ok() {
            match &*health.borrow_and_update() {
                Health::Down(reason, _) => {
                    return StallEvent::Lost(ReadError::Transport(reason.clone()));
                }
                Health::Unresponsive(reason, _) if !self.silent => {
                    self.silent = true;
                    return StallEvent::Silent(reason.clone());
                }
                Health::Up | Health::Busy if self.silent && !is_list => {
                    self.silent = false;
                    return StallEvent::Recovered;
                }
                Health::Unknown | Health::Up | Health::Busy | Health::Unresponsive(..) => {}
            }
        }
        StallEvent::Shutdown
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn silent() -> Health {
        Health::Unresponsive("quiet".into(), None)
    }

    #[tokio::test]
    async fn a_silent_server_is_waited_for_and_one_that_refuses_is_not() {
        let (tx, mut rx) = watch::channel(Health::Up);
        let mut detector = StallDetector::default();
        tx.send_replace(silent());
        assert_eq!(
            detector.next_event(&mut rx, false).await,
            StallEvent::Silent("quiet".into())
        );
        tx.send_replace(Health::Up);
        assert_eq!(
            detector.next_event(&mut rx, false).await,
            StallEvent::Recovered
        );
        tx.send_replace(Health::Down("refused".into(), None));
        assert!(matches!(
            detector.next_event(&mut rx, false).await,
            StallEvent::Lost(_)
        ));
        drop(tx);
        assert_eq!(
            detector.next_event(&mut rx, false).await,
            StallEvent::Shutdown
        );
    }

    #[tokio::test]
    async fn a_list_is_not_repeated_after_recovery() {
        let (tx, mut rx) = watch::channel(Health::Up);
        let mut detector = StallDetector::default();
        tx.send_replace(silent());
        assert_eq!(
            detector.next_event(&mut rx, true).await,
            StallEvent::Silent("quiet".into())
        );
        tx.send_replace(Health::Up);
        drop(tx);
        assert_eq!(
            detector.next_event(&mut rx, true).await,
            StallEvent::Shutdown
        );
        assert!(detector.reset(), "the server was considered unresponsive");
    }
}

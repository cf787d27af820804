//! Detects stalled requests. Uses the health check to decide whether to keep waiting or to retry. A
//! server that is unresponsive for a few seconds may just be busy, for example with a long list,
//! and repeating the request would only slow it down.

use std::time::Duration;

use tokio::sync::watch;

use crate::{
    domain::Text,
    sources::kube::client::{health::Health, http::ReadError},
};

/// The effect of a change in the server's health on an open request.
#[derive(Debug, PartialEq)]
pub(in crate::sources::kube) enum StallEvent {
    /// The server is down, so no response will arrive.
    Lost(ReadError),
    /// The server responds to no request, but this one may still complete.
    Silent(Text),
    /// The server responds again and the request is cheap to repeat, so retry it.
    Recovered,
    /// The server has been responding again for a while, but not to this request.
    Unanswered,
    /// The program is exiting.
    Shutdown,
}

/// Tracks whether one open request has stalled.
pub(super) struct StallDetector {
    /// Time to wait for the response after the server recovers. `None` if the request is cheap to
    /// repeat.
    timeout: Option<Duration>,
    silent: bool,
    recovered: bool,
}

impl StallDetector {
    pub(in crate::sources::kube) const fn new(timeout: Option<Duration>) -> Self {
        Self {
            timeout,
            silent: false,
            recovered: false,
        }
    }

    /// Records that data arrived. Returns whether the server was considered unresponsive.
    pub(super) const fn reset(&mut self) -> bool {
        self.recovered = false;
        std::mem::replace(&mut self.silent, false)
    }

    /// Waits for the next stall event. May be dropped and called again.
    pub(super) async fn next_event(&mut self, health: &mut watch::Receiver<Health>) -> StallEvent {
        loop {
            let changed = match self.timeout.filter(|_| self.recovered) {
                Some(timeout) => tokio::time::timeout(timeout, health.changed()).await,
                None => Ok(health.changed().await),
            };
            match changed {
                Ok(Ok(())) => {}
                Ok(Err(_)) => return StallEvent::Shutdown,
                Err(_) => return StallEvent::Unanswered,
            }
            match &*health.borrow_and_update() {
                Health::Down(reason, _) => {
                    return StallEvent::Lost(ReadError::Transport(reason.clone()));
                }
                Health::Unresponsive(reason, _) => {
                    self.recovered = false;
                    if !std::mem::replace(&mut self.silent, true) {
                        return StallEvent::Silent(reason.clone());
                    }
                }
                Health::Up | Health::Busy if self.silent => {
                    self.silent = false;
                    self.recovered = true;
                    if self.timeout.is_none() {
                        return StallEvent::Recovered;
                    }
                }
                Health::Unknown | Health::Up | Health::Busy => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SOON: Duration = Duration::from_millis(20);

    fn silent() -> Health {
        Health::Unresponsive("quiet".into(), None)
    }

    #[tokio::test]
    async fn a_silent_server_is_waited_for_and_one_that_refuses_is_not() {
        let (tx, mut rx) = watch::channel(Health::Up);
        let mut detector = StallDetector::new(None);
        tx.send_replace(silent());
        assert_eq!(
            detector.next_event(&mut rx).await,
            StallEvent::Silent("quiet".into())
        );
        tx.send_replace(Health::Up);
        assert_eq!(detector.next_event(&mut rx).await, StallEvent::Recovered);
        tx.send_replace(Health::Down("refused".into(), None));
        assert!(matches!(
            detector.next_event(&mut rx).await,
            StallEvent::Lost(_)
        ));
        drop(tx);
        assert_eq!(detector.next_event(&mut rx).await, StallEvent::Shutdown);
    }

    #[tokio::test]
    async fn expensive_request_gets_a_timeout_after_recovery() {
        let (tx, mut rx) = watch::channel(Health::Up);
        let mut detector = StallDetector::new(Some(SOON));
        tx.send_replace(silent());
        assert_eq!(
            detector.next_event(&mut rx).await,
            StallEvent::Silent("quiet".into())
        );
        assert!(detector.reset(), "the server was considered unresponsive");
        tx.send_replace(silent());
        assert_eq!(
            detector.next_event(&mut rx).await,
            StallEvent::Silent("quiet".into())
        );
        tx.send_replace(Health::Up);
        assert_eq!(detector.next_event(&mut rx).await, StallEvent::Unanswered);
    }
}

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
    Back,
    /// The server has been responding again for a while, but not to this request.
    Unanswered,
    /// The program is exiting.
    Over,
}

/// Tracks whether one open request has stalled.
pub(super) struct StallDetector {
    /// Time to wait for the response after the server recovers. `None` if the request is cheap to
    /// repeat.
    patience: Option<Duration>,
    silent: bool,
    is_back: bool,
}

impl StallDetector {
    pub(in crate::sources::kube) const fn new(patience: Option<Duration>) -> Self {
        Self {
            patience,
            silent: false,
            is_back: false,
        }
    }

    /// Records that data arrived. Returns whether the server was considered unresponsive.
    pub(super) const fn reset(&mut self) -> bool {
        self.is_back = false;
        std::mem::replace(&mut self.silent, false)
    }

    /// Waits for the next stall event. May be dropped and called again.
    pub(super) async fn next_event(&mut self, health: &mut watch::Receiver<Health>) -> StallEvent {
        loop {
            let changed = match self.patience.filter(|_| self.is_back) {
                Some(patience) => tokio::time::timeout(patience, health.changed()).await,
                None => Ok(health.changed().await),
            };
            match changed {
                Ok(Ok(())) => {}
                Ok(Err(_)) => return StallEvent::Over,
                Err(_) => return StallEvent::Unanswered,
            }
            match &*health.borrow_and_update() {
                Health::Down(why, _) => return StallEvent::Lost(ReadError::Transport(why.clone())),
                Health::Silent(why, _) => {
                    self.is_back = false;
                    if !std::mem::replace(&mut self.silent, true) {
                        return StallEvent::Silent(why.clone());
                    }
                }
                Health::Up | Health::Busy if self.silent => {
                    self.silent = false;
                    self.is_back = true;
                    if self.patience.is_none() {
                        return StallEvent::Back;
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
        Health::Silent("quiet".into(), None)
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
        assert_eq!(detector.next_event(&mut rx).await, StallEvent::Back);
        tx.send_replace(Health::Down("refused".into(), None));
        assert!(matches!(
            detector.next_event(&mut rx).await,
            StallEvent::Lost(_)
        ));
        drop(tx);
        assert_eq!(detector.next_event(&mut rx).await, StallEvent::Over);
    }

    #[tokio::test]
    async fn what_costs_much_is_given_time_after_the_silence() {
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

//! Doubts about a request that is open: what else is heard of the server says whether it is still worth
//! waiting for. A server that says nothing for some seconds may have much to do, a long list for one; to ask
//! it all over again would only keep it from that.

use std::time::Duration;

use tokio::sync::watch;

use crate::{
    domain::Text,
    sources::kube::client::{health::Health, http::ReadError},
};

/// What a change of the server's health means for an open request.
#[derive(Debug, PartialEq)]
pub(in crate::sources::kube) enum StallEvent {
    /// Nobody will answer it any more.
    Lost(ReadError),
    /// The server says nothing to anybody; the request may be answered yet.
    Silent(Text),
    /// The server speaks again, and a request from before has nothing to lose: ask anew.
    Back,
    /// The server has spoken for a while again, and did not answer this.
    Unanswered,
    /// The program ends.
    Over,
}

/// Doubts about one open request.
pub(super) struct StallDetector {
    /// So long it is waited for once the server speaks again; `None` where asking anew costs little.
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

    /// It was heard of: says whether that had been in doubt.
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
        assert!(detector.reset(), "it was in doubt");
        tx.send_replace(silent());
        assert_eq!(
            detector.next_event(&mut rx).await,
            StallEvent::Silent("quiet".into())
        );
        tx.send_replace(Health::Up);
        assert_eq!(detector.next_event(&mut rx).await, StallEvent::Unanswered);
    }
}

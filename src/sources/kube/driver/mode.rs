//! Whether resources are watched, or only listed once.

use std::{sync::Arc, time::Duration};

use tokio::sync::{OwnedSemaphorePermit, Semaphore};

use super::endpoint::ListSource;

/// Number of lists that a command sends at once. Each further one would cost a TLS handshake.
const CONCURRENT_LISTS: usize = 6;
/// Maximum time that a list waits for its turn, so that lists which hang do not block the others.
const MAX_WAIT: Duration = Duration::from_secs(1);

/// How the resources of one cluster are read.
#[derive(Clone)]
#[expect(private_interfaces, reason = "tests name only `Watch`")]
pub enum ReadMode {
    /// They are kept up to date. Each watch holds a connection.
    Watch,
    /// Each is listed until that succeeds. The lists take turns on a few connections.
    ListOnce {
        /// Where the lists come from.
        source: ListSource,
        /// One permit for each list that may be in flight.
        turns: Arc<Semaphore>,
    },
}

impl ReadMode {
    pub(crate) fn list_once(source: ListSource) -> Self {
        let turns = Arc::new(Semaphore::new(CONCURRENT_LISTS));
        Self::ListOnce { source, turns }
    }

    pub(super) const fn watches(&self) -> bool {
        matches!(self, Self::Watch)
    }

    /// Returns where the first paged list of a built-in kind comes from.
    pub(super) const fn first_list(&self) -> ListSource {
        match self {
            Self::Watch => ListSource::WatchCache,
            Self::ListOnce { source, .. } => *source,
        }
    }

    /// Waits until a list may be sent. Its turn lasts until the result is dropped.
    pub(super) async fn turn(&self, request_timeout: Duration) -> Option<OwnedSemaphorePermit> {
        let Self::ListOnce { turns, .. } = self else {
            return None;
        };
        let limit = MAX_WAIT.min(request_timeout / 10);
        let turn = tokio::time::timeout(limit, turns.clone().acquire_owned());
        turn.await.ok()?.ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_list_goes_without_a_turn_while_the_others_hang() {
        let mode = ReadMode::list_once(ListSource::Storage);
        let timeout = Duration::ZERO;
        let mut hanging = Vec::new();
        for _ in 0..CONCURRENT_LISTS {
            hanging.push(mode.turn(timeout).await.unwrap());
        }
        assert!(mode.turn(timeout).await.is_none());
        drop(hanging);
        assert!(mode.turn(timeout).await.is_some());
    }
}

//! A console that watches one source of the lab while the lab changes.

use std::time::Duration;

use redbutton::internal::inventory::{Inventory, SourceId, SourceState, SourceStatus, Update};
use tokio::sync::mpsc;

/// Longer than the console's longest retry delay plus the lab's slowest response.
pub const TIMEOUT: Duration = Duration::from_secs(180);

/// The console's inventory and the channel that updates it.
pub struct Console {
    pub inventory: Inventory,
    id: SourceId,
    rx: mpsc::Receiver<Update>,
}

impl Console {
    /// Spawns `follow` to watch the source `id`.
    pub fn spawn<F>(id: SourceId, follow: impl FnOnce(mpsc::Sender<Update>) -> F) -> Self
    where
        F: Future<Output = ()> + Send + 'static,
    {
        let (tx, rx) = mpsc::channel(64);
        tokio::spawn(follow(tx));
        Self {
            inventory: Inventory::new(),
            id,
            rx,
        }
    }

    /// Applies updates until `condition` holds.
    pub async fn wait_until(&mut self, description: &str, condition: impl Fn(&Self) -> bool) {
        let deadline = tokio::time::Instant::now() + TIMEOUT;
        while !condition(self) {
            match tokio::time::timeout_at(deadline, self.rx.recv()).await {
                Ok(Some(update)) => self.inventory.apply(update),
                other => panic!("{description}: {other:?}; {:?}", self.inventory.sources),
            }
        }
    }

    pub fn status(&self) -> Option<&SourceStatus> {
        self.inventory.sources.get(&self.id)
    }

    /// Returns the state of the source as one line of text.
    pub fn status_text(&self) -> String {
        match self.status().map(|status| &status.state) {
            Some(SourceState::Live(_)) => "live".into(),
            Some(SourceState::Limited { why: reason, .. }) => format!("limited: {reason}"),
            Some(SourceState::Stale { why: reason, .. }) => format!("stale: {reason}"),
            Some(SourceState::Unreachable { why: reason, .. }) => format!("unreachable: {reason}"),
            Some(SourceState::Refused {
                why: reason,
                advice,
            }) => format!("refused: {reason}: {advice}"),
            other => format!("{other:?}"),
        }
    }
}

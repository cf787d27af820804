//! A console that watches one source of the lab while the lab changes.

use std::time::Duration;

use redbutton::inventory::{Inventory, SourceId, SourceState, SourceStatus, Update};
use tokio::sync::mpsc;

/// Longer than the console's longest retry delay plus the lab's slowest response.
pub const PATIENCE: Duration = Duration::from_secs(180);

/// The console's inventory and the channel that updates it.
pub struct Console {
    pub inventory: Inventory,
    id: SourceId,
    rx: mpsc::Receiver<Update>,
}

impl Console {
    /// Spawns `follow` to watch the source `id`.
    pub fn on<F>(id: SourceId, follow: impl FnOnce(mpsc::Sender<Update>) -> F) -> Self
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
    pub async fn until(&mut self, what: &str, is: impl Fn(&Self) -> bool) {
        let deadline = tokio::time::Instant::now() + PATIENCE;
        while !is(self) {
            match tokio::time::timeout_at(deadline, self.rx.recv()).await {
                Ok(Some(update)) => self.inventory.apply(update),
                other => panic!("{what}: {other:?}; {:?}", self.inventory.sources),
            }
        }
    }

    pub fn status(&self) -> Option<&SourceStatus> {
        self.inventory.sources.get(&self.id)
    }

    /// Returns the state of the source as one line of text.
    pub fn said(&self) -> String {
        match self.status().map(|status| &status.state) {
            Some(SourceState::Live(_)) => "live".into(),
            Some(SourceState::Limited { why, .. }) => format!("limited: {why}"),
            Some(SourceState::Stale { why, .. }) => format!("stale: {why}"),
            Some(SourceState::Unreachable { why, .. }) => format!("unreachable: {why}"),
            Some(SourceState::Refused { why, advice }) => format!("refused: {why}: {advice}"),
            other => format!("{other:?}"),
        }
    }
}

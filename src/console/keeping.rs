//! Tells the UI whether the volumes of the cluster are kept, and which ones the journal has.

use std::sync::Arc;

use tokio::sync::Mutex;

use crate::{
    runtime::keeping::{self, KeepingWatch},
    tui::{Event, EventSender},
};

/// The stored choice as the UI last received it. The lock is held from a read until it is sent, so an
/// older choice never follows a newer one.
#[derive(Clone, Default)]
pub(super) struct ShownChoice(Arc<Mutex<KeepingWatch>>);

impl ShownChoice {
    /// Sends the first choice, and then each one that this or another process stores.
    pub(super) async fn follow(self, first: KeepingWatch, ui: EventSender) {
        let mut shown = self.0.lock().await;
        *shown = first;
        ui.send(Event::Keeping(shown.current.clone().into()))
            .await
            .ok();
        if !shown.is_live() {
            return;
        }
        drop(shown);
        loop {
            tokio::time::sleep(keeping::POLL_INTERVAL).await;
            self.refresh(&ui).await;
        }
    }

    /// Sends the choice if it has changed. A change can alter it, so call this before sending an
    /// outcome: otherwise the next dialog could still promise that the data stays.
    pub(super) async fn refresh(&self, ui: &EventSender) {
        let mut shown = self.0.lock().await;
        if shown.refresh() {
            ui.send(Event::Keeping(shown.current.clone().into()))
                .await
                .ok();
        }
    }
}

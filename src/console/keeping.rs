//! Tells the UI whether the volumes of the cluster are kept, and which ones the journal has. Keeps the
//! new ones that it sees.

use std::sync::Arc;

use tokio::sync::Mutex;

use crate::{
    changes::writer::keep_new_volumes,
    context::Ctx,
    gate::keep::choice,
    stores::keeping::{self, KeepingWatch},
    tui::{Event, EventSender},
};

/// The stored choice as the UI last received it. The lock is held from a read until it is sent, so an
/// older choice never follows a newer one.
#[derive(Clone, Default)]
pub(super) struct ShownChoice {
    watch: Arc<Mutex<KeepingWatch>>,
    /// Held while new volumes are kept, so that none is written to twice.
    turn: Arc<Mutex<()>>,
}

impl ShownChoice {
    /// Sends the first choice, and then each one that this or another process stores.
    pub(super) async fn follow(self, first: KeepingWatch, ui: EventSender) {
        let mut shown = self.watch.lock().await;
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

    pub(super) async fn keep_new(self, ctx: Ctx, context: String, ui: EventSender) {
        let _turn = self.turn.lock().await;
        // a failure is stored with the choice, and reaches the UI that way
        keep_new_volumes(&ctx, &context).await.ok();
        self.refresh(&ui).await;
    }

    pub(super) async fn remember_guard(&self, holds: bool) {
        if let Some(file) = &self.watch.lock().await.current.file {
            choice::remember_guard(file, holds);
        }
    }

    /// Sends the choice if it has changed. A change can alter it, so call this before sending an
    /// outcome: otherwise the next dialog could still promise that the data stays.
    pub(super) async fn refresh(&self, ui: &EventSender) {
        let mut shown = self.watch.lock().await;
        if shown.refresh() {
            ui.send(Event::Keeping(shown.current.clone().into()))
                .await
                .ok();
        }
    }
}

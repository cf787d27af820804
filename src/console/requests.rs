//! Opens the socket on which other programs request changes.

use tokio::sync::mpsc;

use crate::{
    redbutton::requests::Listener,
    runtime::{context::Ctx, requests::socket_directory},
    tui::{Incoming, Reply},
};

/// Passes requests to the UI. The console also works without the socket, and a dump needs none.
pub(super) async fn listen(ctx: &Ctx, ui: mpsc::Sender<Incoming>) -> Option<Listener> {
    if ctx.globals.dump.is_some() {
        return None;
    }
    let wrap = |arrival| Incoming::Reply(Reply::ChangeRequested(Box::new(arrival)));
    let opened = Listener::open(&socket_directory(ctx), ui, wrap).await;
    opened
        .inspect_err(|err| tracing::warn!(%err, "changes cannot be requested"))
        .ok()
}

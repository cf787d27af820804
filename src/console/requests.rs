//! Opens the socket on which other programs request changes.

use crate::{
    changes::requests::socket_directory,
    context::Ctx,
    gate::requests::Listener,
    tui::{Event, EventSender, Generation, Stamped},
};

/// Passes requests to the UI. The console also works without the socket, and a dump needs none.
pub(super) async fn listen(ctx: &Ctx, ui: &EventSender) -> Option<Listener> {
    if ctx.globals.dump.is_some() {
        return None;
    }
    // a request names its context, so it is delivered in any generation
    let wrap = |arrival| Stamped {
        generation: Generation::default(),
        item: Event::ChangeRequested(Box::new(arrival)),
    };
    let opened = Listener::open(&socket_directory(ctx), ui.queue(), wrap).await;
    opened
        .inspect_err(|err| tracing::warn!(%err, "changes cannot be requested"))
        .ok()
}

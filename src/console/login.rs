//! Lends the console's terminal to credential plugins, and follows the logins that the user types.

use tokio::sync::mpsc;

use crate::{
    context::{Ctx, subprocess},
    gate::command::ClearedCommand,
    sources::kube::{Logins, TerminalRequest},
    text::clean,
    tui::{Event, EventSender, Handover, InteractiveReply, Pause},
};

/// Passes each later request of a plugin for the terminal to the UI.
pub(super) fn lend_terminal(logins: &Logins, ui: EventSender) {
    let (console, mut requests) = mpsc::channel::<TerminalRequest>(1);
    logins.use_console(console);
    tokio::spawn(async move {
        while let Some(request) = requests.recv().await {
            let heading = format!(
                "redbutton: logging in with the credential plugin {} (Ctrl-C cancels)",
                request.name
            );
            let handover = Box::new(Handover {
                command: request.command,
                heading: Some(clean(&heading).into_owned()),
                pause: Pause::OnFailure,
                done: request.done,
            });
            // if the UI has ended, the handover is dropped and the login fails
            ui.send(Event::Handover(handover)).await.ok();
        }
    });
}

/// Tidies up after a command, and has the console follow what it did to the kubeconfig.
pub(super) async fn follow(cleared: &ClearedCommand, succeeded: bool, ctx: &Ctx, ui: &EventSender) {
    subprocess::remove_credentials(ctx);
    if succeeded && let Some(context) = subprocess::context_after(cleared, ctx) {
        ui.send(Event::Interactive(InteractiveReply::Reconnect(context)))
            .await
            .ok();
    }
}

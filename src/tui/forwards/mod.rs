//! Port-forwards that run in the background: starting them, following their state, and their list.

pub(super) mod list;
pub(super) mod port_dialog;
mod ports;
pub(super) mod protocol;
pub(super) mod state;
#[cfg(test)]
mod tests;

use ratatui::style::Style;

use super::{
    app::{App, StartMode},
    channel::Job,
    modal::state::Modal,
};
use crate::{
    domain::{ObjectRef, counted},
    gate::command::{Classification, PortForward, runs_freely},
};
use protocol::{ForwardEvent, ForwardRequest};
use state::{Forward, State};

/// Why nothing can be forwarded without a cluster.
const NOT_LIVE: &str = "port-forwards need a live cluster, not a dump";

/// Whether a port of this object can be forwarded.
pub(super) fn is_possible(app: &App, object: &ObjectRef) -> bool {
    app.opening == StartMode::Live && PortForward::to_object(object).is_ok()
}

/// Starts a typed command in the background if it is a plain port-forward. Returns whether it is
/// one.
pub(super) fn start_typed(app: &mut App, classification: &Classification) -> bool {
    if classification.shell {
        return false;
    }
    match PortForward::from_line(&classification.line) {
        None => return false,
        Some(Ok(_)) if !runs_freely(classification) => return false,
        Some(_) if app.opening != StartMode::Live => app.notify(NOT_LIVE),
        Some(Ok(command)) => {
            let command = command.or_in_namespace(app.namespace.as_deref());
            start(app, command);
        }
        Some(Err(err)) => app.notify(err.to_string()),
    }
    true
}

/// Starts a forward in the current context.
fn start(app: &mut App, command: PortForward) {
    let id = app.next_id();
    let context = app.inventory.identity.context.to_string();
    let request = ForwardRequest::Start(id, context.clone(), Box::new(command.clone()));
    app.outbox.push(Job::Forward(request));
    app.notify(format!("starting a port-forward to {command}"));
    app.forwards.push(Forward {
        id,
        context,
        command,
        started: app.now,
        state: State::Starting,
        addresses: Vec::new(),
        error: None,
    });
}

/// Applies a change of the forward with this ID.
pub(super) fn on_event(app: &mut App, id: u64, event: ForwardEvent) {
    let Some(at) = app.forwards.iter().position(|forward| forward.id == id) else {
        return;
    };
    let forward = &mut app.forwards[at];
    let target = forward.command.to_string();
    let notice = match event {
        ForwardEvent::Error(error) => {
            let notice = format!("the port-forward to {target} reports: {error}");
            forward.error = Some(error);
            notice
        }
        ForwardEvent::Listening(address) if forward.addresses.contains(&address) => return,
        ForwardEvent::Listening(address) => {
            forward.state = State::Active;
            forward.addresses.push(address);
            let addresses = forward.addresses.join(", ");
            format!("forwarding {addresses} to {target}; :forwards lists the port-forwards")
        }
        ForwardEvent::Failed(reason) => {
            forward.state = State::Failed;
            forward.addresses.clear();
            let failure = format!("the port-forward to {target} failed: {reason}");
            forward.error = Some(reason);
            app.notice = None;
            // the list shows the reason itself
            if !matches!(app.modal, Some(Modal::Forwards(_))) {
                app.tray
                    .add_failure(id, failure, ":forwards lists it".into(), app.now);
            }
            return;
        }
        ForwardEvent::Stopped => {
            app.forwards.remove(at);
            format!("stopped the port-forward to {target}")
        }
        ForwardEvent::NotStopped(reason) => reason,
    };
    app.notify(notice);
}

/// Returns the counts for the header: the active forwards, and the failed ones.
pub(super) fn counts(app: &App) -> Vec<(String, Style)> {
    let states = [
        (State::Active, "forward", app.theme.accent()),
        (State::Failed, "failed forward", app.theme.warning()),
    ];
    let count = |(state, noun, style)| {
        let forwards = app.forwards.iter();
        let count = forwards.filter(|forward| forward.state == state).count();
        (count > 0).then(|| (counted(count, noun), style))
    };
    states.into_iter().filter_map(count).collect()
}

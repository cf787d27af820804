//! The shell key on a Proxmox VE guest. The console builds the `ssh` command, because that needs the
//! configuration and may need the address of the host.

use super::{commands, keys::find_tool, protocol::InteractiveRequest};
use crate::{
    domain::{Guest, GuestState, ObjectRef},
    tui::{app::App, channel::Job, keymap::action::Act, selection::current},
};

/// Asks for the command, unless the guest is not running.
pub(super) fn open(app: &mut App, guest: Guest) {
    let title = guest.title();
    match guest.state() {
        GuestState::Running => {}
        GuestState::Unknown => {
            let node = &guest.node;
            return app.notify(format!(
                "no shell: the state of {title} on host {node} is not known"
            ));
        }
        _ if guest.template => return app.notify(format!("no shell: {title} is a template")),
        _ => {
            let status = guest.status_label();
            let key = app.keys.key(Act::Change);
            return app.notify(format!(
                "no shell: {title} is not running ({status}); press {key} for its actions"
            ));
        }
    }
    let installation = app.inventory.proxmox.get(&guest.host);
    let is_only_host = installation.is_some_and(|state| state.nodes.len() == 1);
    app.notify(format!("looking up the address for {title} …"));
    app.interactive.awaited_guest = Some(guest.reference());
    let request = InteractiveRequest::GuestCommand {
        guest: Box::new(guest),
        is_only_host,
    };
    app.outbox.push(Job::Interactive(request));
}

/// Passes the command on to the gate, unless the user has turned to something else.
pub(super) fn on_command(app: &mut App, guest: &ObjectRef, command: Result<Vec<String>, String>) {
    let awaited = app
        .interactive
        .awaited_guest
        .take_if(|awaited| *awaited == *guest);
    if awaited.is_none() {
        return;
    }
    let has_left = app.has_overlay() || app.input.is_some() || current(app) != awaited;
    match command {
        Err(reason) => app.notify(reason),
        Ok(_) if has_left => app.notify("no shell was opened: the guest is no longer selected"),
        Ok(arguments) => {
            app.notice = None;
            find_tool(app, commands::ssh(&arguments));
        }
    }
}

//! Handles the replies of the console, and reports how an interactive command ended.

use std::{process::ExitStatus, time::Duration};

use super::{guest, inside::on_inspected, playbook, protocol::InteractiveReply};
use crate::{
    text::seconds,
    tui::{app::App, channel::Job, keymap::action::Act},
};

/// A shell that fails within this time may never have started. The exit code cannot tell: it depends
/// on the container runtime.
const FAILS_AT_ONCE: Duration = Duration::from_secs(10);

pub(crate) fn on_reply(app: &mut App, reply: InteractiveReply) {
    match reply {
        InteractiveReply::NotRun(reason) => app.notify(reason),
        InteractiveReply::Ended { status, took } => on_ended(app, status, took),
        InteractiveReply::GuestCommand(object, command) => guest::on_command(app, &object, command),
        InteractiveReply::Playbooks(id, found) => playbook::on_found(app, id, found),
        InteractiveReply::Reconnect(context) => app.outbox.push(Job::SwitchContext(context)),
        InteractiveReply::Inspected(subject, inspection, outcome) => {
            on_inspected(app, &subject, &inspection, outcome);
        }
    }
}

fn on_ended(app: &mut App, status: ExitStatus, took: Duration) {
    let Some(launch) = app.interactive.running.take() else {
        return;
    };
    let program = launch.program();
    let duration = seconds(took.as_secs());
    let mut notice = vec![if status.success() {
        format!("{program} ended after {duration}")
    } else {
        format!("{program} failed after {duration} ({status})")
    }];
    if launch.container.is_some() {
        let failed_at_once = status.code().is_some_and(|code| code != 0) && took < FAILS_AT_ONCE;
        app.interactive.without_shell = if failed_at_once {
            launch.container
        } else {
            None
        };
        if failed_at_once {
            let key = app.keys.key(Act::Debug);
            notice.push(format!(
                "if the image has no shell, press {key} to debug it"
            ));
        }
    }
    notice.extend(launch.leftover);
    app.notify(notice.join("; "));
}

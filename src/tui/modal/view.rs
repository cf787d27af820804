//! Draws the modal dialogs.

use ratatui::{Frame, layout::Rect, text::Line, widgets::Paragraph};

use super::{
    action_menu, argocd_forms, backdrop, break_glass,
    confirm::{self, command::ASKING_GIT, dialog::dialog_width},
    interrupted, operation, progress_note, rollback,
    state::Modal,
    what_if,
};
use crate::{
    domain::{ObjectRef, join_truncated},
    text::{clean, fit},
    tui::{
        app::App,
        edit, fix, forwards,
        incidents::snooze,
        requests, reveal,
        widgets::{centred, panel},
    },
};

/// Maximum width of a dialog.
const MAX_WIDTH: u16 = 96;

/// Draws the modal over the screen. Only its scroll offset is modified.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, modal: &mut Modal) {
    backdrop::dim(frame, area, &app.theme);
    let width = dialog_width(area, MAX_WIDTH);
    let room = usize::from(width.saturating_sub(2));
    let height = usize::from(area.height.saturating_sub(2));
    let (title, lines) = match modal {
        Modal::Menu(menu) => action_menu::lines(app, menu, height),
        Modal::Reason(reason) => break_glass::lines(app, reason, room),
        Modal::Glass => (
            "the glass is open".into(),
            break_glass::glass_lines(app, room),
        ),
        Modal::Sync(form) => argocd_forms::sync_lines(app, form, room, height),
        Modal::Rollback(list) => rollback::lines(app, list, room, height),
        Modal::Waiting(wait) if wait.plan.operation.is_guided() => {
            waiting(app, &format!("dry run of {}", wait.plan.title()), room)
        }
        Modal::Waiting(wait) => {
            let first = wait.plan.commands.first().map_or("", String::as_str);
            waiting(app, &format!("dry run of {first}"), room)
        }
        Modal::Reading(reading) => {
            let objects: Vec<String> = reading.objects.iter().map(ObjectRef::short).collect();
            waiting(
                app,
                &format!("reading {}", join_truncated(&objects, 1)),
                room,
            )
        }
        Modal::Operation(dialog) => operation::view::lines(app, dialog, room, height),
        Modal::Edit(dialog) => edit::view::lines(app, dialog, room),
        Modal::Replanning(_) => waiting(app, confirm::replan::READING, room),
        Modal::PlanningPush(..) => waiting(app, ASKING_GIT, room),
        Modal::Confirm(dialog) => return confirm::view::draw(frame, area, app, dialog),
        Modal::Value(dialog) => (
            "change the value".into(),
            fix::value::lines(app, dialog, room),
        ),
        Modal::Checkout(dialog) => ("checkout".into(), fix::checkout::lines(app, dialog, room)),
        Modal::Snooze(dialog) => ("snooze".into(), snooze::lines(app, dialog, room)),
        Modal::Reveal(dialog) => reveal::view::lines(app, dialog, room, height),
        Modal::Port(dialog) => forwards::port_dialog::lines(app, dialog, room, height),
        Modal::Forwards(cursor) => forwards::list::lines(app, *cursor, room, height),
        Modal::Requests(dialog) => requests::view::lines(app, dialog, room, height),
        Modal::Interrupted(list) => (
            "outcome unknown".into(),
            interrupted::lines(app, list, room, height),
        ),
        Modal::Note(note) => ("PROGRESS.md".into(), progress_note::lines(app, note, room)),
        Modal::WhatIf(form) => ("what if".into(), what_if::lines(app, form, room, height)),
    };
    let outer_height = u16::try_from(lines.len() + 2).unwrap_or(u16::MAX);
    let rect = centred(area, width, outer_height);
    backdrop::clear(frame, area, rect);
    let inner = panel(frame, rect, &app.theme, &title, "", true);
    frame.render_widget(Paragraph::new(lines), inner);
}

/// Returns the title and the lines of a dialog that waits for the server.
fn waiting(app: &App, work: &str, room: usize) -> (String, Vec<Line<'static>>) {
    let text = fit(&format!("  ◌ {}", clean(work)), room);
    let lines = vec![
        Line::raw(""),
        Line::styled(text, app.theme.text()),
        Line::raw(""),
    ];
    ("waiting for server".into(), lines)
}

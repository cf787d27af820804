//! Draws the dialogs of a guided operation.

use ratatui::{style::Style, text::Line};

use super::{
    silence,
    state::{Awaited, Choice, OperationDialog, Stage},
};
use crate::{
    gate::operation::ManagingApp,
    mask::Masked,
    text::{clean, fit, wrap},
    tui::app::App,
};

/// Returns the title and the lines of a stage.
pub(in crate::tui::modal) fn lines(
    app: &App,
    dialog: &OperationDialog,
    room: usize,
    height: usize,
) -> (String, Vec<Line<'static>>) {
    let detour = dialog.detour.as_ref();
    let (waiting, failed, returns) = match detour.map(|detour| &detour.awaited) {
        Some(Awaited::Pause(_)) => (
            "pausing auto-sync",
            "auto-sync was not paused",
            "Once auto-sync is paused, the change is planned again for you to confirm.",
        ),
        Some(Awaited::Unpaused(_)) => (
            "unpausing the guest",
            "the guest does not run",
            "Once the guest runs, the change is planned again for you to confirm.",
        ),
        Some(Awaited::Kept(_)) => (
            "keeping the volumes",
            "the volumes were not kept",
            "Once the volumes are kept, the change goes on.",
        ),
        Some(Awaited::Backups(_)) | None => (
            "waiting for the backup",
            "the backup did not succeed",
            "Once the backup is proven, the change is planned again for you to confirm.",
        ),
    };
    let theme = &app.theme;
    let (title, state, style, note) = match &dialog.stage {
        Stage::Choosing(choice) => return (choice.operation.label(), ways(app, choice, room)),
        Stage::Drafting(form) => return silence::lines(app, form, room, height),

        Stage::Running(id) => {
            let progress = app.tray.progress_of(*id).filter(|text| !text.is_empty());
            let state = format!("◌ {}", progress.unwrap_or("requested"));
            (waiting, state, theme.text(), returns)
        }
        Stage::Proving(_, reason) => {
            let state = format!("◌ it has ended, and is not proven yet: {reason}");
            (waiting, state, theme.text(), returns)
        }
        Stage::Failed(reason) => {
            let title = failed;
            let note = "Nothing was deleted.";
            (title, format!("✖ {reason}"), theme.broken(), note)
        }
    };
    let mut lines = paragraph(&state, style, room);
    lines.push(Line::raw(""));
    lines.extend(paragraph(note, theme.dim(), room));
    (title.into(), lines)
}

fn ways(app: &App, choice: &Choice, room: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let offers = &choice.offers;
    let mut lines = Vec::new();
    for (at, entry) in choice.entries().enumerate() {
        let (mark, style) = if at == choice.cursor {
            ("▶", theme.selected())
        } else {
            (" ", theme.text())
        };
        let text = format!(" {mark} {}  ", app.localize(&clean(&entry.label())));
        lines.push(Line::styled(fit(&text, room), style));
    }
    if let Some(rollback) = choice.selected().and_then(|entry| entry.plan.rollback()) {
        lines.push(Line::raw(""));
        let text = format!("Revision {}: {}", rollback.undo.number, rollback.summary);
        lines.extend(paragraph(&text, theme.text(), room));
        if let Some(ManagingApp { name, sources, .. }) = &rollback.app {
            let text = format!("Argo CD app {name} deploys it from {sources}");
            lines.extend(paragraph(&text, theme.dim(), room));
        }
    }
    if offers.plans.is_empty() {
        lines.extend(paragraph("This is not possible:", theme.warning(), room));
    }
    for obstacle in &offers.obstacles {
        lines.extend(paragraph(
            &app.localize(&format!("⊘ {obstacle}")),
            theme.dim(),
            room,
        ));
    }
    lines
}

fn paragraph(text: &str, style: Style, room: usize) -> Vec<Line<'static>> {
    let masked = Masked::message(text);
    let lines = wrap(&clean(&masked), room.saturating_sub(2)).into_iter();
    lines
        .map(|line| Line::styled(format!(" {line}"), style))
        .collect()
}

/// Returns the key hints of the current stage.
pub(in crate::tui::modal) fn hints(dialog: &OperationDialog) -> Vec<(&'static str, &'static str)> {
    let escape = match dialog.detour {
        Some(_) => ("esc", "back"),
        None => ("esc", "cancel"),
    };
    match &dialog.stage {
        Stage::Choosing(choice) if choice.offers.plans.is_empty() => vec![escape],
        Stage::Choosing(_) => vec![("enter", "review"), ("↑↓", "choose"), escape],
        Stage::Drafting(_) => silence::HINTS.to_vec(),

        Stage::Running(_) | Stage::Proving(..) => vec![("esc", "stop waiting")],
        Stage::Failed(_) => vec![("r", "review the change again"), ("esc", "close")],
    }
}

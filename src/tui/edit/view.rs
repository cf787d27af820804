//! Draws the edit dialog.

use ratatui::{
    style::{Modifier, Style},
    text::Line,
};

use crate::{
    text::{clean, wrap},
    tui::{app::App, keymap::action::Act, modal::state::EditDialog, widgets::key_hint::Key},
};

/// Returns the title and the lines.
pub(crate) fn lines(app: &App, dialog: &EditDialog, room: usize) -> (String, Vec<Line<'static>>) {
    let theme = &app.theme;
    let bold = theme.text().add_modifier(Modifier::BOLD);
    let paragraphs = dialog.paragraphs.iter();
    let mut parts: Vec<(&str, Style)> = paragraphs.map(|text| (&**text, theme.text())).collect();
    if let Some(line) = &dialog.second_choice {
        let is_managed = dialog.file.as_ref().is_some_and(|file| file.app.is_some());
        let heading = if is_managed {
            "Second choice, which Argo CD can revert:"
        } else {
            "Second choice, which leaves no record in Git:"
        };
        parts.extend([(heading, theme.warning()), (line.as_str(), bold)]);
    }

    let lines = parts.into_iter().flat_map(|(text, style)| {
        let rows = wrap(&clean(text), room.saturating_sub(2)).into_iter();
        rows.map(move |row| Line::styled(format!(" {row}"), style))
    });
    (
        format!("edit {}", clean(&dialog.object.short())),
        lines.collect(),
    )
}

/// Returns the key hints.
pub(crate) fn hints<'a>(app: &'a App, dialog: &EditDialog) -> Vec<Key<'a>> {
    let mut hints = Vec::new();
    if dialog.second_choice.is_some() {
        hints.push(("enter", "review the second choice".into()));
        hints.push((app.keys.key(Act::Copy), "copy the command".into()));
    }
    hints.push(("esc", "close".into()));
    hints
}

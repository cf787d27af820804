//! The guided view's list of objects that the incident blocks.

use ratatui::text::{Line, Span};

use crate::{
    domain::ObjectRef,
    insight::incidents::Survey,
    tui::{
        app::{App, Screen},
        keymap::Act,
        table::kinds::state_at,
        text::{fit, fit_middle, width as cells},
        widgets::rule,
    },
};

/// Maximum number of lines in the list.
const HELD: usize = 8;

/// The objects that the guided view's incident blocks.
pub(crate) fn held_up(app: &App) -> Vec<&ObjectRef> {
    let (Some(Screen::Guide(guide)), Some(survey)) = (app.stack.last(), &app.surveys.found) else {
        return Vec::new();
    };
    held_by(survey, &guide.subject)
}

fn held_by<'a>(survey: &'a Survey, subject: &ObjectRef) -> Vec<&'a ObjectRef> {
    let incident = survey.incident_of(subject);
    incident.map_or_else(Vec::new, |one| one.held_up().collect())
}

/// Renders the blocked objects by name. A long list is truncated.
pub(crate) fn held(app: &App, subject: &ObjectRef, width: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let survey = app.surveys.found.as_ref();
    let held = survey.map_or_else(Vec::new, |survey| held_by(survey, subject));
    if held.is_empty() {
        return Vec::new();
    }
    let title = format!("Blocks · {}", held.len());
    let mut lines = vec![Line::raw(""), rule(theme, &title, width)];
    let shown = if held.len() > HELD { HELD - 1 } else { HELD };
    lines.extend(held.iter().take(shown).map(|object| {
        let (state, level) = state_at(&app.inventory, object).unwrap_or_default();
        let (symbol, style) = theme.symbol(level);
        let room = width.saturating_sub(4);
        let name = fit_middle(&object.short(), room);
        let state = fit(&state, room.saturating_sub(cells(&name) + 2));
        Line::from(vec![
            Span::styled(format!(" {symbol} "), style),
            Span::styled(name, theme.text()),
            Span::styled(format!("  {state}"), theme.dim()),
        ])
    }));
    let more = held.len().saturating_sub(shown);
    if more > 0 {
        let words = format!("   and {more} more: {}", app.keys.key(Act::Order));
        lines.push(Line::styled(words, theme.dim()));
    }
    lines
}

//! The diagnosis screen's list of objects that the incident blocks.

use ratatui::text::{Line, Span};

use crate::{
    domain::ObjectRef,
    insight::incidents::Scan,
    text::{fit, fit_name, width as cells},
    tui::{
        app::{App, Screen},
        keymap::action::Act,
        kinds::state_at,
        widgets::rule,
    },
};

/// Maximum number of entries in the list.
const MAX_ENTRIES: usize = 8;

/// The objects that the diagnosis screen's incident blocks.
pub(crate) fn blocked_objects(app: &App) -> Vec<&ObjectRef> {
    let (Some(Screen::Guide(guide)), Some(survey)) = (app.stack.last(), &app.scans.found) else {
        return Vec::new();
    };
    blocked_by(survey, &guide.subject)
}

fn blocked_by<'a>(survey: &'a Scan, subject: &ObjectRef) -> Vec<&'a ObjectRef> {
    let incident = survey.incident_of(subject);
    incident.map_or_else(Vec::new, |incident| incident.held_up().collect())
}

/// Renders the blocked objects by name. A long list is truncated.
pub(crate) fn blocked_lines(app: &App, subject: &ObjectRef, width: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let survey = app.scans.found.as_ref();
    let blocked = survey.map_or_else(Vec::new, |survey| blocked_by(survey, subject));
    if blocked.is_empty() {
        return Vec::new();
    }
    let title = format!("Blocks · {}", blocked.len());
    let mut lines = vec![Line::raw(""), rule(theme, &title, width)];
    let shown = if blocked.len() > MAX_ENTRIES {
        MAX_ENTRIES - 1
    } else {
        MAX_ENTRIES
    };
    for object in blocked.iter().take(shown) {
        let (state, level) = state_at(&app.inventory, object).unwrap_or_default();
        let (symbol, style) = theme.symbol(level);
        let room = width.saturating_sub(4);
        let name = fit_name(&object.short(), room);
        let fits_inline = state.is_empty() || cells(&name) + 2 + cells(&state) <= room;
        let mut line = Line::from(vec![
            Span::styled(format!(" {symbol} "), style),
            Span::styled(name, theme.text()),
        ]);
        let state = fit(&state, room.saturating_sub(2));
        if fits_inline {
            line.push_span(Span::styled(format!("  {state}"), theme.dim()));
            lines.push(line);
        } else {
            lines.extend([line, Line::styled(format!("     {state}"), theme.dim())]);
        }
    }
    let more = blocked.len().saturating_sub(shown);
    if more > 0 {
        let hint = format!("   and {more} more: {}", app.keys.key(Act::Order));
        lines.push(Line::styled(hint, theme.dim()));
    }
    lines
}

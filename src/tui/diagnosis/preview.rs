//! The summary of the selected incident next to their table: its cause, the evidence and the first
//! step of the fix.

use ratatui::{Frame, layout::Rect, text::Line, widgets::Paragraph};

use super::evidence::{deciding, paragraph, quoted};
use crate::{
    insight::{diagnosis::Cause, incidents::Incident},
    tui::{
        alerts,
        app::App,
        keymap::action::Act,
        kinds::incident_level,
        widgets::{more_lines, on_border, panel, rule},
    },
};

/// Maximum number of lines for a quote.
const QUOTE_LINES: usize = 3;

pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App, incident: &Incident) {
    let theme = &app.theme;
    let (title, id) = match incident.known_cause() {
        _ if incident.is_alert() => ("Alert".to_owned(), ""),
        Some(id) => (format!("Cause · {}", incident.certainty()), id),
        None => ("Cause unknown".to_owned(), ""),
    };
    let inner = panel(frame, area, theme, &title, id, false);
    let width = usize::from(inner.width);
    let height = usize::from(inner.height);
    let lines = if incident.is_alert() {
        alerts::view::stand_alone(app, &incident.subject, width)
    } else {
        summary(app, incident, width, height)
    };
    if lines.len() > height {
        let hint = more_lines(lines.len() - height, app.keys.key(Act::Open));
        on_border(frame, inner, &hint, theme.dim());
    }
    frame.render_widget(Paragraph::new(lines), inner);
}

fn cause_of<'a>(app: &'a App, incident: &Incident) -> Option<&'a Cause> {
    let scan = app.scans.found.as_ref()?;
    scan.diagnoses.get(&incident.subject)?.first()
}

/// Renders the cause and its fix, with as much evidence between them as fits.
fn summary(app: &App, incident: &Incident, width: usize, height: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let style = theme.title(incident_level(incident));
    let mut lines = paragraph(&incident.title, style, width);
    let Some(cause) = cause_of(app, incident) else {
        lines.extend(paragraph(&incident.evidence, theme.dim(), width));
        return lines;
    };
    let mut fix = paragraph(&cause.fix.summary, theme.text(), width);
    if !fix.is_empty() {
        fix.insert(0, rule(theme, "First step", width));
    }
    let room = width.saturating_sub(3);
    for (nth, evidence) in deciding(cause).into_iter().enumerate() {
        let quote = quoted(theme, evidence, &incident.subject, room, QUOTE_LINES);
        if nth == 0 {
            lines.push(rule(theme, "Evidence", width));
        } else if lines.len() + quote.len() + fix.len() > height {
            break;
        }
        lines.extend(quote);
    }
    lines.extend(fix);
    lines
}

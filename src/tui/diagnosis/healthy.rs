//! The guided view of an object that has no fault or is not known.

use ratatui::{Frame, layout::Rect, text::Line, widgets::Paragraph};

use super::{
    guide::Guide,
    guide_view::{beside, called, side},
    scan::stays_away,
};
use crate::{
    insight::{
        diagnosis::{CheckResult, Diagnosis},
        incidents::Incident,
    },
    tui::{
        app::App,
        table::kinds::incident_level,
        text::{clean, wrap},
        theme::Theme,
        widgets::panel,
    },
};

/// Draws the view for an object that is unknown or not yet diagnosed.
pub(crate) fn unknown(frame: &mut Frame<'_>, area: Rect, theme: &Theme, guide: &Guide) {
    let inner = panel(frame, area, theme, &called(&guide.subject), "", true);
    let words = match (guide.unknown, &guide.answer) {
        (false, _) => "◌ Diagnosing.",
        (true, Some(_)) => "● This object no longer exists.",
        (true, None) => "? Not checked: the object does not exist, or its kind is not read.",
    };
    let lines = wrap(words, usize::from(inner.width).saturating_sub(2));
    let lines = lines
        .into_iter()
        .map(|text| Line::styled(format!(" {text}"), theme.dim()));
    frame.render_widget(Paragraph::new(lines.collect::<Vec<_>>()), inner);
}

/// Returns the incident whose subject or root is this object.
fn own_incident<'a>(app: &'a App, guide: &Guide) -> Option<&'a Incident> {
    let incident = app.surveys.found.as_ref()?.incident_of(&guide.subject)?;
    (incident.subject == guide.subject || incident.root == guide.subject).then_some(incident)
}

/// Draws the view for an object without a fault. Returns the number of lines that do not fit.
pub(crate) fn well(
    frame: &mut Frame<'_>,
    area: Rect,
    app: &App,
    (guide, answer): (&Guide, &Diagnosis),
    offset: &mut usize,
) -> usize {
    let theme = &app.theme;
    let title = format!("{} · {}", called(&guide.subject), clean(&answer.state));
    let title = title.trim_end_matches(" · ");
    let width = usize::from(area.width.saturating_sub(2));
    let mut lines = vec![Line::raw("")];
    let mut say = |text: &str, style| {
        for text in wrap(&clean(text), width.saturating_sub(4)) {
            lines.push(Line::styled(format!(" {text}"), style));
        }
    };
    if answer.on_its_way {
        let words = "◌ Its pods are starting: no fault so far, but not all are ready yet.";
        say(words, theme.text());
    } else if let Some(since) = guide.well_since {
        if stays_away(since, app.now) {
            let words = "● Resolved: the fault is gone.";
            say(words, theme.good());
        } else {
            let words = "◌ The fault has just cleared; waiting to see whether it returns.";
            say(words, theme.text());
        }
    } else if let Some(incident) = own_incident(app, guide) {
        let (symbol, style) = theme.symbol(incident_level(incident));
        say(&format!("{symbol} {}", incident.title), style);
        say(&incident.evidence, theme.text());
        say(&incident.cause_label(), theme.dim());
    } else if let Some(verdict) = answer.verdict() {
        if answer.has_check(CheckResult::Pass) {
            say(&format!("● {verdict}"), theme.good());
        } else {
            say(&format!("? {verdict}"), theme.warning());
        }
    }
    for cause in &answer.causes {
        say(&format!("Note: {}", cause.title), theme.text());
        say(&format!("  {}", cause.why), theme.text());
    }
    lines.extend(beside(app, answer, width));
    side(frame, area, app, title, lines, Some(offset))
}

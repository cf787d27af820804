//! The diagnosis screen of an object that has no fault or is not known.

use ratatui::{Frame, layout::Rect, style::Style, text::Line, widgets::Paragraph};

use super::{
    checks::Disclosure,
    parts::{check_sections, display_name, draw_pane},
    state::Guide,
};
use crate::{
    domain::Time,
    insight::{
        diagnosis::{CheckResult, Diagnosis},
        incidents::{
            Incident,
            life::{Episode, LineKind, is_settled, lasting},
        },
    },
    text::{capitalized, clean, wrap},
    tui::{app::App, keymap::action::Act, kinds::incident_level, theme::Theme, widgets::panel},
};

/// Draws the view for an object that is unknown or not yet diagnosed.
pub(crate) fn unknown(frame: &mut Frame<'_>, area: Rect, theme: &Theme, guide: &Guide) {
    let inner = panel(frame, area, theme, &display_name(&guide.subject), "", true);
    let message = match (guide.unknown, &guide.diagnosis) {
        (false, _) => "◌ Diagnosing.",
        (true, Some(_)) => "● This object no longer exists.",
        (true, None) => "? Not checked: the object does not exist, or its kind is not read.",
    };
    let lines = wrap(message, usize::from(inner.width).saturating_sub(2));
    let lines = lines
        .into_iter()
        .map(|text| Line::styled(format!(" {text}"), theme.dim()));
    frame.render_widget(Paragraph::new(lines.collect::<Vec<_>>()), inner);
}

/// Returns the incident whose subject or root is this object.
fn own_incident<'a>(app: &'a App, guide: &Guide) -> Option<&'a Incident> {
    let incident = app.scans.found.as_ref()?.incident_of(&guide.subject)?;
    (incident.subject == guide.subject || incident.root == guide.subject).then_some(incident)
}

/// Says how far an object has come whose fault cleared while it was on the screen.
fn progress(app: &App, guide: &Guide, since: Time) -> (String, Style) {
    let object = lasting(&app.inventory, &guide.subject);
    let mut episodes = app.incidents.log.episodes.iter().rev();
    let latest = episodes.find(|episode| episode.is_about(&object) && !episode.merged);
    let theme = &app.theme;
    match latest {
        Some(episode) if episode.ended.is_some() && is_settled(since, app.now) => {
            let kind = episode.line_kind();
            let style = if kind == LineKind::Recovered {
                theme.good()
            } else {
                theme.text()
            };
            let outcome = capitalized(episode.outcome());
            (
                format!("{} {outcome}: {}.", kind.symbol(), episode.evidence),
                style,
            )
        }
        Some(Episode { tracking, .. }) if tracking.awaited.is_some() => {
            let awaited = tracking.awaited.as_deref().unwrap_or_default();
            (
                format!("◌ The fault has cleared, but may return ({awaited})."),
                theme.text(),
            )
        }
        None if is_settled(since, app.now) => {
            ("○ The fault is no longer found.".into(), theme.text())
        }
        _ => (
            "◌ The fault has just cleared; waiting to see whether it returns.".into(),
            theme.text(),
        ),
    }
}

/// Draws the view for an object without a fault. Returns the number of lines that do not fit.
pub(crate) fn draw_healthy(
    frame: &mut Frame<'_>,
    area: Rect,
    app: &App,
    (guide, diagnosis): (&Guide, &Diagnosis),
    offset: &mut usize,
) -> usize {
    let theme = &app.theme;
    let title = format!(
        "{} · {}",
        display_name(&guide.subject),
        clean(&diagnosis.state)
    );
    let title = title.trim_end_matches(" · ");
    let width = usize::from(area.width.saturating_sub(2));
    let mut lines = vec![Line::raw("")];
    let mut push_text = |text: &str, style| {
        for text in wrap(&clean(text), width.saturating_sub(4)) {
            lines.push(Line::styled(format!(" {text}"), style));
        }
    };
    if diagnosis.has_unknown_age(&app.inventory) {
        let verdict = diagnosis.verdict(&app.inventory).unwrap_or_default();
        push_text(&format!("? {verdict}"), theme.warning());
    } else if diagnosis.on_its_way {
        let message = "◌ Its pods are starting: no fault so far, but not all are ready yet.";
        push_text(message, theme.text());
    } else if let Some(since) = guide.healthy_since {
        let (message, style) = progress(app, guide, since);
        push_text(&message, style);
    } else if let Some(incident) = own_incident(app, guide) {
        let (symbol, style) = theme.symbol(incident_level(incident));
        push_text(&format!("{symbol} {}", incident.title), style);
        push_text(&incident.evidence, theme.text());
        push_text(&incident.cause_label(), theme.dim());
    } else if let Some(verdict) = diagnosis.verdict(&app.inventory) {
        if diagnosis.has_check(CheckResult::Fail) {
            push_text(&format!("▲ {verdict}"), theme.warning());
        } else if diagnosis.has_check(CheckResult::Pass)
            && app.inventory.read_record().is_complete()
        {
            push_text(&format!("● {verdict}"), theme.good());
        } else {
            push_text(&format!("? {verdict}"), theme.warning());
        }
    }
    for cause in &diagnosis.causes {
        push_text(&format!("Note: {}", cause.title), theme.text());
        push_text(&format!("  {}", cause.why), theme.text());
    }
    lines.extend(check_sections(app, diagnosis, Disclosure::All, width));
    draw_pane(frame, area, app, title, lines, Some(offset), Act::Down)
}

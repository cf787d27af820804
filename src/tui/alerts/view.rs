//! Alerts in the diagnosis screen: as evidence beside a diagnosis, and as an incident of their own.

use ratatui::text::{Line, Span};

use super::keys::{alerts_of, object_of};
use crate::{
    domain::ObjectRef,
    insight::alerts::{LinkedAlert, gap},
    text::{age, clean},
    tui::{
        app::App, diagnosis::evidence::paragraph, keymap::action::Act, overview::spread,
        widgets::rule,
    },
};

/// Maximum number of alerts beside a diagnosis.
const MAX_BESIDE_DIAGNOSIS: usize = 4;
/// Maximum number of alerts in the view of their own incident.
const MAX_ALONE: usize = 50;

/// Renders the alerts of the subject's incident, then the other alerts about the subject. The
/// text of the former restates the cause, and is shown only `in_full`.
pub(crate) fn sections(
    app: &App,
    subject: &ObjectRef,
    in_full: bool,
    width: usize,
) -> Vec<Line<'static>> {
    let Some(alerts) = &app.derived.alerts else {
        return Vec::new();
    };
    let scan = app.scans.found.as_ref();
    let incident = scan.and_then(|scan| scan.incident_of(subject));
    let incident = incident.filter(|incident| !incident.is_alert());
    let joined: Vec<_> = incident.map_or_else(Vec::new, |incident| alerts.of(incident).collect());
    let mut others = alerts.about(&app.inventory, subject);
    others.retain(|linked| !joined.contains(linked));
    let mut lines = Vec::new();
    for (title, alerts, has_text) in [
        ("Alerts", joined, in_full),
        ("Other alerts about it", others, true),
    ] {
        if !alerts.is_empty() {
            lines.extend(section(
                app,
                title,
                &alerts,
                MAX_BESIDE_DIAGNOSIS,
                has_text,
                width,
            ));
        }
    }
    lines
}

/// Renders the incident of alerts that no diagnosis explains.
pub(crate) fn stand_alone(app: &App, subject: &ObjectRef, width: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let alerts = alerts_of(app, subject);
    let mut lines = vec![Line::raw("")];
    let Some(first) = alerts.first() else {
        let message = "● This alert has stopped firing, or was silenced.";
        lines.extend(paragraph(message, theme.good(), width));
        return lines;
    };
    let summary = first.alert.summary().unwrap_or(first.alert.name());
    lines.extend(paragraph(
        summary,
        theme.title(first.severity.level()),
        width,
    ));
    let key = app.keys.key(Act::Diagnose);
    let advice = match object_of(app, subject) {
        Some(object) => format!("Press {key} to diagnose {}.", object.short()),
        None => "Its labels name no object that was read.".into(),
    };
    let verdict = format!("Cause unknown: an alert is only a symptom. {advice}");
    lines.extend(paragraph(&verdict, theme.dim(), width));
    lines.extend(section(app, "Firing", &alerts, MAX_ALONE, true, width));
    lines
}

fn section(
    app: &App,
    title: &str,
    alerts: &[&LinkedAlert],
    limit: usize,
    has_text: bool,
    width: usize,
) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let title = format!("{title} · {}", alerts.len());
    let mut lines = vec![Line::raw(""), rule(theme, &title, width)];
    if let Some((what, reason)) = gap(&app.inventory) {
        let text = format!("? {what} not checked: {reason}");
        lines.extend(paragraph(&text, theme.warning(), width));
    }
    let mut runbooks = Vec::new();
    for linked in alerts.iter().take(limit) {
        lines.push(headline(app, linked, width));
        if !has_text {
            continue;
        }
        let alert = &linked.alert;
        let runbook = alert.runbook_url().filter(|url| !runbooks.contains(url));
        runbooks.extend(runbook);
        for text in alert.description().into_iter().chain(runbook) {
            for mut line in paragraph(text, theme.dim(), width.saturating_sub(2)) {
                line.spans.insert(0, Span::raw("  "));
                lines.push(line);
            }
        }
    }
    if alerts.len() > limit {
        let more = format!("   and {} more: :alerts", alerts.len() - limit);
        lines.push(Line::styled(more, theme.dim()));
    }
    lines
}

/// Renders the name, object and age of an alert.
fn headline(app: &App, linked: &LinkedAlert, width: usize) -> Line<'static> {
    let theme = &app.theme;
    let (symbol, style) = theme.symbol(linked.severity.level());
    let object = linked.object.as_ref().map(ObjectRef::short);
    let name = clean(linked.alert.name()).into_owned();
    let left = vec![
        Span::styled(format!(" {symbol} "), style),
        Span::styled(name, theme.text()),
        Span::styled(
            format!("  {}", clean(&object.unwrap_or_default())),
            theme.dim(),
        ),
    ];
    let since = Span::styled(age(linked.alert.since, app.now), theme.dim());
    spread(left, vec![since], width.saturating_sub(1))
}

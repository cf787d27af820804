//! The key that snoozes an incident, wakes it, or acknowledges a loss.

use crossterm::event::{KeyCode, KeyEvent};
use jiff::SignedDuration;
use ratatui::text::Line;

use super::tracker;
use crate::{
    domain::Key,
    insight::{
        diagnosis::causes,
        incidents::{Incident, life::is_data_at_risk},
    },
    tui::{
        app::{App, Screen},
        diagnosis::evidence::paragraph,
        modal::{state::Modal, submits},
        selection::current,
        widgets::text_area::Draft,
    },
};

/// Each with its hours.
const DURATIONS: [(&str, Option<i64>); 5] = [
    ("for a day", Some(24)),
    ("for a week", Some(168)),
    ("for 30 days", Some(720)),
    ("without a time limit", None),
    ("for an hour", Some(1)),
];

pub(crate) struct SnoozeDialog {
    id: String,
    title: String,
    duration: usize,
    pub reason: Draft,
}

/// Returns the incident on the screen or under the cursor.
fn selected(app: &App) -> Option<&Incident> {
    let object = match app.stack.last() {
        Some(Screen::Guide(guide)) => Some(guide.subject.clone()),
        _ => current(app),
    };
    app.scans.found.as_ref()?.incident_of(&object?)
}

/// Whether the key would acknowledge a loss.
pub(crate) fn is_at_loss(app: &App) -> bool {
    !app.inventory.lost_volumes().is_empty()
        && selected(app).is_some_and(|incident| incident.cause == causes::DATA_LOST)
}

fn acknowledge(app: &mut App, pvc: &Key) {
    app.incidents.log.acknowledge(pvc, app.now);
    tracker::update_losses(app);
    tracker::store(app);
    app.scans.expire();
    app.notify(format!(
        "the loss of {pvc} is acknowledged, and stays in the history"
    ));
}

pub(crate) fn toggle(app: &mut App) {
    let Some(incident) = selected(app).cloned() else {
        return app.notify("select an open incident to snooze it");
    };
    if incident.cause == causes::DATA_LOST {
        return acknowledge(app, &incident.root.key);
    }
    if incident.is_maintenance() {
        return app.notify("a maintenance does not ring, so it needs no snooze");
    }
    tracker::on_opened(app, &incident.subject);
    let Some(episode) = app.incidents.episode(&incident).cloned() else {
        return app.notify("the incident is still being diagnosed");
    };
    if episode.snoozed(app.now).is_some() {
        return set(app, &episode.id, "", Some(0));
    }
    if is_data_at_risk(&incident.cause) {
        return app.notify("this incident puts data at risk, so it cannot be snoozed");
    }
    app.modal = Some(Modal::Snooze(
        SnoozeDialog {
            id: episode.id,
            title: incident.title,
            duration: 0,
            reason: Draft::default(),
        }
        .into(),
    ));
}

fn set(app: &mut App, id: &str, reason: &str, hours: Option<i64>) {
    let Some(episode) = app
        .incidents
        .log
        .episodes
        .iter_mut()
        .find(|episode| episode.ended.is_none() && episode.id == id)
    else {
        return app.notify("the incident has changed, and was not snoozed");
    };
    episode.set_snooze(
        reason,
        hours.map(|hours| app.now + SignedDuration::from_hours(hours)),
        app.now,
    );
    app.scans.expire();
    tracker::store(app);
}

pub(crate) fn key(app: &mut App, key: KeyEvent, mut dialog: Box<SnoozeDialog>) {
    match key.code {
        KeyCode::Esc => return,
        KeyCode::Tab => dialog.duration = (dialog.duration + 1) % DURATIONS.len(),
        code if code == KeyCode::Enter || submits(app, &mut dialog.reason, key) => {
            let (_, duration) = DURATIONS[dialog.duration];
            match dialog.reason.line().trim() {
                "" => app.notify("type a reason"),
                reason => return set(app, &dialog.id, reason, duration),
            }
        }
        _ => {}
    }
    app.modal = Some(Modal::Snooze(dialog));
}

pub(crate) fn lines(app: &App, dialog: &SnoozeDialog, room: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let (how_long, _) = DURATIONS[dialog.duration];
    let question = format!("Snooze it {how_long}, or until it gets worse. Reason?");
    [
        paragraph(&dialog.title, theme.text(), room),
        vec![Line::default()],
        paragraph(&question, theme.accent(), room),
        dialog.reason.lines(theme, room),
    ]
    .concat()
}

//! Schedules diagnosis scans and applies their results.

use std::time::Duration;

use super::guide::Guide;
use crate::{
    domain::{Freshness, Kind, Object, ObjectRef, Text, Time},
    insight::{
        diagnosis::Diagnosis,
        incidents::{Incident, Survey},
        timeline::{TimedChange, suspect, timeline},
    },
    inventory::Inventory,
    tui::{
        app::{App, Opening, PANES, Screen},
        msg::Effect,
        navigation::current,
        table::{kinds::View, screen::TableScreen},
    },
};

/// Seconds after which a change in resource usage alone triggers a scan. On a large cluster, a scan
/// takes much of 100 ms of CPU time.
const AMOUNTS_AFTER: i64 = 60;
/// Seconds after which a scan runs even if nothing changed: an object that stays in progress for
/// too long becomes a problem.
const TIME_AFTER: i64 = 30;
/// Pause after a scan, as a multiple of its duration. On a cluster that changes constantly, scans
/// then use 0.5% of a core.
const REST: u32 = 200;
/// Maximum pause between scans.
const LONGEST_REST: Duration = Duration::from_secs(3);
/// Maximum delay of the first scan after the first pods arrive, in seconds.
const FIRST_WITHIN: i64 = 30;
/// Seconds for which a resolved incident is still shown.
const SAID_FOR: i64 = 600;
/// Seconds for which a problem must be absent before it counts as resolved. An object that is being
/// changed often looks healthy for a moment.
const AWAY_FOR: i64 = 15;

/// Results of the scans, and the state that decides when the next one is due.
#[derive(Default)]
pub(crate) struct Surveys {
    /// Result of the last scan; `None` before the first one.
    pub found: Option<Survey>,
    /// Recently resolved incidents, newest first.
    pub closed: Vec<Closed>,
    /// Incidents that recent scans no longer found, but that are not yet resolved.
    away: Vec<Away>,
    /// Input of the last or the running scan.
    last: Option<Surveyed>,
    under_way: bool,
    /// When the first pods arrived and the first scan started to wait for the other kinds.
    loading: Option<Time>,
    /// Duration of the last scan.
    took: Duration,
}

/// Version of the inventory that a scan used.
#[derive(Clone, Copy)]
struct Surveyed {
    version: u64,
    facts: u64,
    at: Time,
}

/// A resolved incident.
pub(crate) struct Closed {
    pub id: Text,
    pub title: String,
    pub at: Time,
}

/// An incident that scans no longer find, and the time it disappeared.
struct Away {
    incident: Incident,
    since: Time,
}

/// Whether a problem that has been absent since `since` counts as resolved.
pub(super) fn stays_away(since: Time, now: Time) -> bool {
    now.duration_since(since).as_secs() >= AWAY_FOR
}

/// Whether the last scan is out of date.
fn is_due(app: &App) -> bool {
    let Some(last) = app.surveys.last else {
        return true;
    };
    let age = app.now.duration_since(last.at).as_secs();
    let rest = (app.surveys.took * REST).min(LONGEST_REST).as_secs();
    (last.facts != app.inventory.facts() && age.unsigned_abs() >= rest)
        || (last.version != app.inventory.substance() && age >= AMOUNTS_AFTER)
        || (age >= TIME_AFTER && app.opening == Opening::Live)
}

/// Whether the first scan must wait. Objects that are not loaded yet would appear to be missing.
fn is_loading(app: &mut App) -> bool {
    // a dump is always fully loaded
    if app.opening == Opening::Dump {
        return false;
    }
    let inventory = &app.inventory;
    let is_unheard = |kind: &Kind| {
        let freshness = inventory.freshness(*kind);
        matches!(freshness, Freshness::Waiting | Freshness::Loading(..))
    };
    // without permission to read pods, none will ever arrive
    if inventory.pods.is_empty() && is_unheard(&Kind::Pod) {
        app.surveys.loading = None;
        return true;
    }
    let since = *app.surveys.loading.get_or_insert(app.now);
    app.now.duration_since(since).as_secs() < FIRST_WITHIN && Kind::ALL.iter().any(is_unheard)
}

/// Requests a scan if the last one is out of date.
pub(crate) fn survey(app: &mut App) -> Vec<Effect> {
    close(app);
    let unanswered = app.stack.iter().any(
        |screen| matches!(screen, Screen::Guide(guide) if guide.answer.is_none() && !guide.unknown),
    );
    if app.surveys.under_way || !(is_due(app) || unanswered) || is_loading(app) {
        return Vec::new();
    }
    app.surveys.under_way = true;
    app.surveys.last = Some(Surveyed {
        version: app.inventory.substance(),
        facts: app.inventory.facts(),
        at: app.now,
    });
    let also = app
        .stack
        .iter()
        .filter_map(|screen| match screen {
            Screen::Guide(guide) => Some(guide.subject.clone()),
            _ => None,
        })
        .collect();
    vec![Effect::Survey {
        inventory: Box::new(app.inventory.clone()),
        also,
        now: app.now,
    }]
}

/// Applies the result of a scan that took `took`, and tracks the incidents that have disappeared.
pub(crate) fn surveyed(app: &mut App, found: Survey, took: Duration) {
    app.surveys.under_way = false;
    app.surveys.took = took;
    miss(app, &found);
    for screen in &mut app.stack {
        if let Screen::Guide(guide) = screen {
            match found.diagnoses.get(&guide.subject) {
                Some(answer) => take(guide, answer, &app.inventory, &app.deeds, app.now),
                // deleted, or not diagnosable: another scan would give the same result
                None if found.unknown.contains(&guide.subject) => guide.unknown = true,
                None if guide.answer.is_none() => app.surveys.last = None,
                None => {}
            }
        }
    }
    app.take_survey(found);
}

/// Updates a guided view with a diagnosis and the change that came just before the first symptom.
fn take(
    guide: &mut Guide,
    answer: &Diagnosis,
    inventory: &Inventory,
    deeds: &[TimedChange],
    now: Time,
) {
    guide.take(answer.clone(), now);
    guide.suspect = suspect(&timeline(inventory, Some(&guide.subject), deeds));
}

/// Returns the objects for a timeline: the selected object and, for an incident, its cause.
fn story(app: &App) -> Vec<ObjectRef> {
    let (subject, is_incident) = match app.stack.last() {
        Some(Screen::Guide(guide)) => (Some(guide.subject.clone()), true),
        Some(Screen::Table(table)) => (current(app), table.view == View::Incidents),
        None => (current(app), PANES[app.pane] == View::Incidents),
        _ => (current(app), false),
    };
    let found = app.surveys.found.as_ref().filter(|_| is_incident);
    let cause = found
        .zip(subject.as_ref())
        .and_then(|(found, subject)| found.diagnoses.get(subject)?.first())
        .map(|cause| cause.object.clone())
        .filter(|object| subject.as_ref() != Some(object));
    subject.into_iter().chain(cause).collect()
}

/// Opens the timeline of the selected object, or of all objects.
pub(crate) fn timeline_of(app: &mut App) -> Vec<Effect> {
    let scope = story(app);
    let table = TableScreen::timeline(scope);
    app.stack.push(Screen::Table(Box::new(table)));
    vec![Effect::ReadDeeds]
}

/// Records the incidents that the scan no longer found. An incident that returns counts as never
/// resolved.
fn miss(app: &mut App, found: &Survey) {
    let is_open = |id: &str| found.incidents.iter().any(|one| &*one.id == id);
    let is_gone = |old: &Incident| !is_open(&old.id) && !is_told_otherwise(found, old);
    let surveys = &mut app.surveys;
    surveys.closed.retain(|one| !is_open(&one.id));
    surveys.away.retain(|one| is_gone(&one.incident));
    let before = surveys.found.iter().flat_map(|one| &one.incidents);
    let gone = before.filter(|old| is_gone(old)).map(|old| Away {
        incident: old.clone(),
        since: app.now,
    });
    surveys.away.extend(gone);
}

/// Resolves and announces the incidents that have been absent long enough.
fn close(app: &mut App) {
    let now = app.now;
    let is_busy =
        |one: &Away| is_being_changed(app, &one.incident) || waits_for_pods(app, &one.incident);
    let is_over = |one: &Away| stays_away(one.since, now) && !is_busy(one);
    let over: Vec<bool> = app.surveys.away.iter().map(is_over).collect();
    let surveys = &mut app.surveys;
    let recent = |one: &Closed| now.duration_since(one.at).as_secs() < SAID_FOR;
    surveys.closed.retain(recent);
    let away = std::mem::take(&mut surveys.away).into_iter().zip(over);
    let (over, away): (Vec<_>, Vec<_>) = away.partition(|(_, over)| *over);
    surveys.away = away.into_iter().map(|(one, _)| one).collect();
    let over: Vec<Closed> = over
        .into_iter()
        .map(|(one, _)| Closed {
            id: one.incident.id,
            title: one.incident.title,
            at: now,
        })
        .collect();
    let Some(first) = over.first() else { return };
    let more = match over.len() - 1 {
        0 => String::new(),
        more => format!(" (and {more} more)"),
    };
    let words = format!("● resolved: {}{more}", first.title);
    surveys.closed.splice(0..0, over);
    app.say(words);
}

/// Whether Argo CD is running an operation on an application of the incident, or has only just
/// finished one.
fn is_being_changed(app: &App, incident: &Incident) -> bool {
    let objects = [&incident.subject, &incident.root].into_iter();
    let mut apps = objects.filter_map(|object| match app.inventory.object(object)? {
        Object::App(one) => one.operation.clone(),
        _ => None,
    });
    apps.any(|one| one.finished.is_none_or(|at| !stays_away(at, app.now)))
}

/// Whether a workload of the incident has new pods that are not ready yet. They may fail like their
/// predecessors.
fn waits_for_pods(app: &App, incident: &Incident) -> bool {
    let Some(found) = &app.surveys.found else {
        return false;
    };
    let own = [&incident.subject, &incident.root].into_iter();
    own.chain(incident.held_up())
        .filter_map(|object| found.diagnoses.get(object))
        .any(|one| one.on_its_way)
}

/// Whether the problem persists but is now reported as another incident. Reading a log can move a
/// problem to its root cause, and a failed pod is replaced by a new one.
fn is_told_otherwise(found: &Survey, old: &Incident) -> bool {
    let is_ill = |object: &ObjectRef| found.diagnoses.get(object).is_some_and(|one| one.fault);
    let words = |one: &Incident| one.title.replace(|c: char| c.is_ascii_digit(), "");
    let names_it = |new: &Incident| {
        new.root == old.root || new.subject == old.subject || words(new) == words(old)
    };
    is_ill(&old.subject) || found.incidents.iter().any(names_it)
}

/// Opens the guided view of an object.
pub(crate) fn diagnose(app: &mut App) -> Vec<Effect> {
    let Some(object) = current(app) else {
        return Vec::new();
    };
    let mut guide = Guide::new(object.clone());
    if let Some(answer) = app
        .surveys
        .found
        .as_ref()
        .and_then(|survey| survey.diagnoses.get(&object))
    {
        take(&mut guide, answer, &app.inventory, &app.deeds, app.now);
    }
    app.stack.push(Screen::Guide(Box::new(guide)));
    // the next survey adds what was seen before to the diagnosis that is on the screen
    app.surveys.last = None;
    let mut effects = survey(app);
    effects.push(Effect::ReadDeeds);
    effects
}

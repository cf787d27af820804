//! Schedules diagnosis scans and applies their results.

use std::{hash::BuildHasher, time::Duration};

use rustc_hash::FxBuildHasher;

use super::{scan_state::ScanInput, state::Guide};
use crate::{
    domain::{Freshness, Kind, ObjectRef, Time},
    insight::{
        diagnosis::{Conclusion, is_large},
        incidents::Scan,
        timeline::{TimedChange, suspect, timeline},
    },
    inventory::Inventory,
    tui::{
        app::{App, PANES, Screen, StartMode},
        channel::Job,
        incidents::{history, tracker},
        overview,
        selection::current,
        table::{id::TableId, state::TableScreen},
    },
};

/// Seconds after which a change in resource usage alone triggers a scan. On a large cluster, a scan
/// takes much of 100 ms of CPU time.
const USAGE_RESCAN_SECS: i64 = 60;
/// Seconds after which a scan runs even if nothing changed: an object that stays in progress for
/// too long becomes a problem.
const IDLE_RESCAN_SECS: i64 = 30;
/// In a large cluster, changes that bring or end no symptom are scanned at most this often, in seconds.
const QUIET_RESCAN_SECS: i64 = 20;
/// Number of the first incidents in a namespace that the overview may show with their advice.
const ADVISED_INCIDENTS: usize = 12;
/// Maximum delay of the first scan after the first pods arrive, in seconds.
const FIRST_SCAN_TIMEOUT_SECS: i64 = 30;

fn symptoms_hash(app: &App) -> u64 {
    let all = app.derived.totals.symptoms.iter();
    let hashes = all.map(|symptom| FxBuildHasher.hash_one((&symptom.object, &symptom.what)));
    hashes.fold(0, u64::wrapping_add)
}

/// Whether the last scan is out of date.
fn is_due(app: &App) -> bool {
    let Some(last) = app.scans.last else {
        return true;
    };
    let age = app.now.duration_since(last.at).as_secs();
    if age.unsigned_abs() < app.scans.pause.as_secs() {
        return false;
    }
    let is_urgent = age >= QUIET_RESCAN_SECS
        || !is_large(&app.inventory)
        || last.symptoms != symptoms_hash(app)
        || matches!(app.stack.last(), Some(Screen::Guide(_)));
    let is_changed = (last.facts != app.inventory.facts() && is_urgent)
        || app.scans.alerts != app.inventory.monitoring().alerts
        || app.scans.found.as_ref().is_some_and(|scan| {
            scan.is_behind
                || scan
                    .next_read
                    .is_some_and(|due| age.unsigned_abs() > due.as_secs())
        });
    is_changed
        || (last.version != app.inventory.version_without_repeats() && age >= USAGE_RESCAN_SECS)
        || (age >= IDLE_RESCAN_SECS && app.opening == StartMode::Live)
}

/// Whether the first scan must wait. Objects that are not loaded yet would appear to be missing.
fn is_loading(app: &mut App) -> bool {
    // a dump is always fully loaded
    if app.opening == StartMode::Dump {
        return false;
    }
    let inventory = &app.inventory;
    let is_pending = |kind: &Kind| {
        let freshness = inventory.freshness(*kind);
        matches!(freshness, Freshness::Waiting | Freshness::Loading(..))
    };
    // without permission to read pods, none will ever arrive
    if inventory.pods.is_empty() && is_pending(&Kind::Pod) {
        app.scans.loading = None;
        return true;
    }
    let since = *app.scans.loading.get_or_insert(app.now);
    app.now.duration_since(since).as_secs() < FIRST_SCAN_TIMEOUT_SECS
        && Kind::ALL.iter().any(is_pending)
}

/// Returns the subjects of the incidents whose first step may be on the screen.
fn shown_incidents(app: &App) -> Vec<ObjectRef> {
    match (app.stack.last(), &app.scans.found) {
        (Some(Screen::Table(table)), _) => {
            Vec::from_iter(table.incident().map(|incident| incident.subject.clone()))
        }
        (None, Some(scan)) => overview::listed_incidents(app, scan)
            .take(ADVISED_INCIDENTS)
            .map(|incident| incident.subject.clone())
            .collect(),
        _ => Vec::new(),
    }
}

/// Requests a scan if the last one is out of date.
pub(crate) fn scan_if_due(app: &mut App) {
    let awaits_diagnosis = app.stack.iter().any(
        |screen| matches!(screen, Screen::Guide(guide) if guide.diagnosis.is_none() && !guide.unknown),
    );
    let shown = shown_incidents(app);
    let is_brief = |object| {
        let scan = app.scans.found.as_ref();
        scan.and_then(|scan| scan.diagnoses.get(object))
            .is_some_and(|found| found.is_brief)
    };
    let awaits_words = shown != app.scans.shown && shown.iter().any(is_brief);
    if app.scans.running || !(is_due(app) || awaits_diagnosis || awaits_words) || is_loading(app) {
        return;
    }
    app.scans.running = true;
    tracker::before_scan(app);
    app.scans.shown.clone_from(&shown);
    app.scans.alerts = app.inventory.monitoring().alerts.clone();
    app.scans.last = Some(ScanInput {
        version: app.inventory.version_without_repeats(),
        facts: app.inventory.facts(),
        symptoms: symptoms_hash(app),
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
    app.outbox.push(Job::Scan {
        inventory: Box::new(app.inventory.clone()),
        also,
        shown,
        now: app.now,
    });
}

/// Applies the result of a scan.
pub(crate) fn apply_scan(app: &mut App, mut scan: Scan, pause: Duration) {
    app.scans.running = false;
    app.scans.pause = pause;
    tracker::on_scan(app, &mut scan);
    for screen in &mut app.stack {
        if let Screen::Guide(guide) = screen {
            match scan.own_diagnosis(&guide.subject) {
                Some(diagnosis) => {
                    update_guide(guide, diagnosis, &app.inventory, &app.actions, app.now)
                }
                // deleted, or not diagnosable: another scan would give the same result
                None if scan.unknown.contains(&guide.subject) => guide.unknown = true,
                None if guide.diagnosis.is_none() => app.scans.last = None,
                None => {}
            }
        }
    }
    app.set_scan(scan);
}

/// Updates a diagnosis screen with a diagnosis and the change that came just before the first symptom.
fn update_guide(
    guide: &mut Guide,
    diagnosis: &Conclusion,
    inventory: &Inventory,
    actions: &[TimedChange],
    now: Time,
) {
    guide.expire_inspected(diagnosis, inventory);
    guide.set_diagnosis(diagnosis.clone(), now);
    let has_commit = diagnosis
        .trace
        .as_ref()
        .is_some_and(|trace| trace.commit.is_some());
    guide.suspect = if has_commit {
        None
    } else {
        suspect(&timeline(inventory, Some(&guide.subject), actions))
    };
}

/// Returns the objects for a timeline: the selected object and, for an incident, its cause.
fn timeline_scope(app: &App) -> Vec<ObjectRef> {
    let (subject, is_incident) = match app.stack.last() {
        Some(Screen::Guide(guide)) => (Some(guide.subject.clone()), true),
        Some(Screen::Table(table)) => (current(app), table.view == TableId::Incidents),
        None => (current(app), PANES[app.pane] == TableId::Incidents),
        _ => (current(app), false),
    };
    let found = if is_incident {
        app.scans.found.as_ref()
    } else {
        None
    };
    let cause = found
        .zip(subject.as_ref())
        .and_then(|(found, subject)| found.diagnoses.get(subject)?.first())
        .map(|cause| cause.object.clone())
        .filter(|object| subject.as_ref() != Some(object));
    subject.into_iter().chain(cause).collect()
}

/// Opens the timeline of the selected object, or of all objects.
pub(crate) fn open_timeline(app: &mut App) {
    let scope = timeline_scope(app);
    let table = TableScreen::timeline(scope);
    app.stack.push(Screen::Table(Box::new(table)));
    app.outbox.push(Job::ReadActions);
}

/// Opens the diagnosis screen of the selected object.
pub(crate) fn diagnose(app: &mut App) {
    if let Some(object) = current(app) {
        open_guide(app, object);
    }
}

/// Opens the diagnosis screen of an object.
pub(crate) fn open_guide(app: &mut App, object: ObjectRef) {
    if object == history::reference() {
        return history::open(app);
    }
    tracker::on_opened(app, &object);
    let mut guide = Guide::new(object.clone());
    if let Some(diagnosis) = app
        .scans
        .found
        .as_ref()
        .and_then(|scan| scan.own_diagnosis(&object))
    {
        update_guide(&mut guide, diagnosis, &app.inventory, &app.actions, app.now);
    }
    app.stack.push(Screen::Guide(Box::new(guide)));
    // the next scan adds what was seen before to the diagnosis that is on the screen
    app.scans.last = None;
    scan_if_due(app);
    app.outbox.push(Job::ReadActions);
}

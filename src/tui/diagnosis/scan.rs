//! Asking for surveys, and what comes of them.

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

/// Seconds after which other amounts in use are reason enough for a survey: of a large cluster it takes
/// a good part of a tenth of a second of a core.
const AMOUNTS_AFTER: i64 = 60;
/// Seconds after which time alone is: what is on its way too long becomes a trouble.
const TIME_AFTER: i64 = 30;
/// After a survey there is a rest of so many times what it took: where something changes all the time,
/// surveys take half a hundredth of a core.
const REST: u32 = 200;
/// No rest is longer.
const LONGEST_REST: Duration = Duration::from_secs(3);
/// Seconds that the first survey waits at the most, after the first pods were seen.
const FIRST_WITHIN: i64 = 30;
/// Seconds for which an incident that is over is still said.
const SAID_FOR: i64 = 600;
/// Seconds that a trouble has to stay away before it is over: what is changed just then often looks well
/// for a moment.
const AWAY_FOR: i64 = 15;

/// What surveys found, and when the next one is due.
#[derive(Default)]
pub(crate) struct Surveys {
    /// What the last one found; `None` before the first one.
    pub found: Option<Survey>,
    /// Incidents that are over, the latest first: said for a while.
    pub closed: Vec<Closed>,
    /// Those that the last surveys did not find any more.
    away: Vec<Away>,
    /// What was surveyed last, or is being surveyed.
    last: Option<Surveyed>,
    under_way: bool,
    /// Since when there are pods, and the first one waits for what else is being read.
    loading: Option<Time>,
    /// How long the last one took.
    took: Duration,
}

/// The inventory that a survey was made of.
#[derive(Clone, Copy)]
struct Surveyed {
    version: u64,
    facts: u64,
    at: Time,
}

/// An incident that is over.
pub(crate) struct Closed {
    pub id: Text,
    pub title: String,
    pub at: Time,
}

/// An incident that is not found any more, and since when.
struct Away {
    incident: Incident,
    since: Time,
}

/// Whether a trouble that was not seen since a time is over.
pub(super) fn stays_away(since: Time, now: Time) -> bool {
    now.duration_since(since).as_secs() >= AWAY_FOR
}

/// Whether the last survey no longer holds.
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

/// Whether the first survey has to wait: what was not heard of yet would look as if it were missing.
fn is_loading(app: &mut App) -> bool {
    // all of a dump is there
    if app.opening == Opening::Dump {
        return false;
    }
    let inventory = &app.inventory;
    let is_unheard = |kind: &Kind| {
        let freshness = inventory.freshness(*kind);
        matches!(freshness, Freshness::Waiting | Freshness::Loading(..))
    };
    // where pods may not be read none will come
    if inventory.pods.is_empty() && is_unheard(&Kind::Pod) {
        app.surveys.loading = None;
        return true;
    }
    let since = *app.surveys.loading.get_or_insert(app.now);
    app.now.duration_since(since).as_secs() < FIRST_WITHIN && Kind::ALL.iter().any(is_unheard)
}

/// Asks for a survey where the last one no longer holds.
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

/// Takes in a survey, which took so long; incidents that are gone are said to be over.
pub(crate) fn surveyed(app: &mut App, found: Survey, took: Duration) {
    app.surveys.under_way = false;
    app.surveys.took = took;
    miss(app, &found);
    for screen in &mut app.stack {
        if let Screen::Guide(guide) = screen {
            match found.diagnoses.get(&guide.subject) {
                Some(answer) => take(guide, answer, &app.inventory, &app.deeds, app.now),
                // gone, or nothing that can be looked into: asking again would bring nothing else
                None if found.unknown.contains(&guide.subject) => guide.unknown = true,
                None if guide.answer.is_none() => app.surveys.last = None,
                None => {}
            }
        }
    }
    app.take_survey(found);
}

/// Takes in an answer for a guided view, and what changed just before the trouble.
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

/// What a timeline has to tell of: what is under the cursor, and where that is in trouble its cause too.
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

/// Opens the timeline of what is under the cursor, or of everything.
pub(crate) fn timeline_of(app: &mut App) -> Vec<Effect> {
    let scope = story(app);
    let table = TableScreen::timeline(scope);
    app.stack.push(Screen::Table(Box::new(table)));
    vec![Effect::ReadDeeds]
}

/// Notes which incidents are not found any more; one that comes back was never over.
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

/// Says which incidents are over: those that stayed away.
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
    let words = format!("● over: {}{more}", first.title);
    surveys.closed.splice(0..0, over);
    app.say(words);
}

/// Whether Argo CD is at work on an application that an incident is about, or was until a moment ago.
fn is_being_changed(app: &App, incident: &Incident) -> bool {
    let objects = [&incident.subject, &incident.root].into_iter();
    let mut apps = objects.filter_map(|object| match app.inventory.object(object)? {
        Object::App(one) => one.operation.clone(),
        _ => None,
    });
    apps.any(|one| one.finished.is_none_or(|at| !stays_away(at, app.now)))
}

/// Whether a workload that an incident was about has new pods that are not ready yet: they may fail as
/// those before them did.
fn waits_for_pods(app: &App, incident: &Incident) -> bool {
    let Some(found) = &app.surveys.found else {
        return false;
    };
    let own = [&incident.subject, &incident.root].into_iter();
    own.chain(incident.held_up())
        .filter_map(|object| found.diagnoses.get(object))
        .any(|one| one.on_its_way)
}

/// Whether what an incident was about is still in trouble, told as another incident by now: a log that
/// was read moves a trouble to its root, and a pod that fails is followed by another one.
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

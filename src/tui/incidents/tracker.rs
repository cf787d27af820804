//! Follows the scans with the incidents' log, has it stored, and decides what is announced.

use crate::{
    domain::{Freshness, Kind, ObjectRef, Time},
    insight::incidents::{
        Incident, SharedScan,
        life::{Episode, IncidentLog},
    },
    tui::{app::App, channel::Job},
};

/// Seconds between two writes while nothing changes. They record the watching, and bring another console's snoozes.
const STORE_SECS: i64 = 60;
/// Incidents that follow each other within this many seconds are one storm.
const STORM_SECS: i64 = 60;

#[derive(Default)]
pub(crate) struct Tracker {
    pub log: IncidentLog,
    /// The text for the terminal's notification, until it is sent.
    pub announcement: Option<String>,
    /// Whether all sources have had their first scan. What that finds is not announced.
    has_begun: bool,
    /// Whether every live source had answered or failed when the last scan began.
    is_loaded: bool,
    last_critical: Option<Time>,
    /// When the log was last sent to its file; `None` if it has changed since.
    stored: Option<Time>,
    has_failed: bool,
}

impl Tracker {
    pub(crate) fn episode(&self, incident: &Incident) -> Option<&Episode> {
        self.log.open().find(|it| it.id == *incident.id)
    }

    pub(crate) fn snoozed(&self, now: Time) -> impl Iterator<Item = &Episode> {
        self.log
            .open()
            .filter(move |it| it.absent.is_none() && it.snoozed(now).is_some())
    }

    /// Returns the incident of an object that the scans no longer find.
    pub(crate) fn recovering(&self, object: &ObjectRef) -> Option<&Episode> {
        self.log
            .open()
            .find(|it| it.absent.is_some() && it.objects().contains(object))
    }
}

fn and_more(titles: &[String]) -> Option<String> {
    let (first, others) = titles.split_first()?;
    Some(if others.is_empty() {
        first.clone()
    } else {
        format!("{first} (and {} more)", others.len())
    })
}

pub(crate) fn before_scan(app: &mut App) {
    app.incidents.is_loaded = app.is_live()
        && !app
            .inventory
            .read_record()
            .unanswered
            .iter()
            .any(|it| it.is_pending());
}

pub(crate) fn on_scan(app: &mut App, scan: &mut SharedScan) {
    let (tracker, now) = (&mut app.incidents, app.now);
    if !scan.is_early {
        let count = tracker.log.episodes.len();
        let critical = tracker.log.follow(scan, &app.inventory, &app.profile, now);
        if tracker.has_begun
            && !critical.is_empty()
            && tracker
                .last_critical
                .replace(now)
                .is_none_or(|last| now.duration_since(last).as_secs() > STORM_SECS)
        {
            tracker.announcement = and_more(&critical);
        }
        tracker.has_begun |= scan.undiagnosed == 0 && tracker.is_loaded;
        tracker
            .stored
            .take_if(|_| tracker.log.episodes.len() != count);
    }
    tracker
        .log
        .mark_snoozed(&mut scan.incidents, &app.inventory, now);
}

pub(crate) fn on_tick(app: &mut App) {
    let (tracker, inventory, now) = (&mut app.incidents, &app.inventory, app.now);
    if tracker.has_begun
        && (!inventory.has_cluster()
            || matches!(
                inventory.freshness(Kind::Pod),
                Freshness::Live(_) | Freshness::Partial(..)
            ))
    {
        tracker.log.watch([now; 2]);
    }
    let scan = app.scans.found.as_ref();
    let ended = scan.map_or_else(Vec::new, |scan| {
        tracker.log.resolve(scan, inventory, &app.actions, now)
    });
    if !ended.is_empty()
        || tracker
            .stored
            .is_none_or(|at| now.duration_since(at).as_secs() >= STORE_SECS)
    {
        store(app);
    }
    let losses: Vec<String> = ended.iter().filter_map(Episode::loss).collect();
    let titles: Vec<String> = ended.into_iter().map(|episode| episode.title).collect();
    if let Some(losses) = and_more(&losses) {
        app.notify(format!("✖ {losses}"));
    } else if let Some(titles) = and_more(&titles) {
        app.notify(format!("● resolved: {titles}"));
    }
}

pub(crate) fn store(app: &mut App) {
    let server = app.inventory.identity.server.clone();
    if app.memory.is_some()
        && (!server.is_empty() || !app.inventory.proxmox.is_empty() && !app.inventory.has_cluster())
    {
        app.incidents.stored = Some(app.now);
        app.outbox.push(Job::StoreIncidents(
            server,
            app.incidents.log.clone().into(),
        ));
    }
}

pub(crate) fn on_stored(app: &mut App, log: IncidentLog, failure: Option<String>) {
    app.incidents.log.merge(log);
    let had_failed = std::mem::replace(&mut app.incidents.has_failed, failure.is_some());
    if let Some(failure) = failure.filter(|_| !had_failed) {
        app.notify(format!("the incidents' history is not saved: {failure}"));
    }
}

/// Notes that the user is there. Until the first scan, the stored log may not have been read.
pub(crate) fn on_key(app: &mut App) {
    if app.incidents.has_begun {
        app.incidents.log.look(app.now);
    }
}

/// Notes that the user has opened the diagnosis of an object.
pub(crate) fn on_opened(app: &mut App, object: &ObjectRef) {
    let object = app.inventory.workload_of(object);
    for episode in app
        .incidents
        .log
        .episodes
        .iter_mut()
        .filter(|it| it.new && it.objects().contains(&object))
    {
        (episode.new, app.incidents.stored) = (false, None);
    }
}

/// Returns whether an incident is resolved, if that is known. It may have continued under another ID.
pub(crate) fn is_resolved(incident: Option<&Incident>, app: &App) -> Option<bool> {
    let wanted = Episode::of(incident?, &app.inventory, app.now);
    let all = app.incidents.log.episodes.iter().rev();
    let own = all
        .clone()
        .find(|it| it.id == wanted.id)
        .or_else(|| all.clone().find(|it| it.is_related(&wanted)))?;
    Some(own.ended.is_some() && !own.merged)
}

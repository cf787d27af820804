//! Follows the scans and the clock with the incidents' log, has it stored, and passes on its notices.

use crate::{
    domain::{Freshness, Kind, ObjectRef, Text, Time, seconds_between},
    insight::{
        diagnosis::is_large,
        incidents::{
            Incident, Scan,
            life::{Bell, Ending, Episode, IncidentLog, MorningLine, lasting, morning},
        },
        maintenance::Maintenance,
        repair::FixCommit,
    },
    tui::{app::App, channel::Job},
};

/// Seconds between two writes while nothing changes. They record the watching, and bring another console's snoozes.
const STORE_SECS: i64 = 60;
/// The fewest seconds between two writes in a large cluster, where incidents come and go all the time.
const LARGE_STORE_PAUSE_SECS: i64 = 10;
/// Seconds between two reviews of a cluster that has not changed, or is large.
const REVIEW_SECS: i64 = 30;
/// A longer pause between two ticks means that the console or its machine was suspended.
const SUSPEND_SECS: i64 = 90;
/// Seconds that the watches get after that, to notice that what they hold is old.
const RESUME_SECS: i64 = 10;

#[derive(Default)]
pub(crate) struct Tracker {
    pub log: IncidentLog,
    /// What has happened since the user last looked.
    pub morning: Vec<MorningLine>,
    /// The texts for the terminal's notifications, until they are sent.
    pub announcements: Vec<String>,
    bell: Bell,
    /// Whether all sources have had their first scan. What that finds is not announced.
    has_begun: bool,
    /// Whether every live source had answered or failed when the last scan began.
    is_loaded: bool,
    /// Whether the stored log has been read.
    is_recalled: bool,
    ticked: Option<Time>,
    resumed: Option<Time>,
    /// `None` if the log has changed since.
    reviewed: Option<Review>,
    /// When the log was last sent to its file.
    stored: Option<Time>,
    /// Whether it has changed since.
    has_changed: bool,
    has_failed: bool,
}

/// When the cluster was last compared and the morning was told, and for what.
struct Review {
    at: Time,
    facts: u64,
    namespace: Option<Text>,
}

impl Tracker {
    pub(crate) fn episode(&self, incident: &Incident) -> Option<&Episode> {
        self.log.open().find(|episode| episode.id == *incident.id)
    }

    pub(crate) fn snoozed(&self, now: Time) -> impl Iterator<Item = &Episode> {
        let present = self
            .log
            .open()
            .filter(|episode| episode.tracking.absent.is_none());
        present.filter(move |episode| episode.snoozed(now).is_some())
    }

    /// Returns the incident of an object that the scans no longer find.
    pub(crate) fn recovering(&self, object: &ObjectRef) -> Option<&Episode> {
        let mut open = self.log.open();
        open.find(|episode| episode.tracking.absent.is_some() && episode.is_about(object))
    }

    fn is_write_due(&self, is_large: bool, now: Time) -> bool {
        let pause = match (self.has_changed, is_large) {
            (true, false) => 0,
            (true, true) => LARGE_STORE_PAUSE_SECS,
            (false, _) => STORE_SECS,
        };
        // The clock may have been set back.
        self.stored
            .is_none_or(|at| seconds_between(at, now).abs() >= pause)
    }

    /// Changes whenever an episode begins or ends.
    fn stamp(&self) -> (usize, usize) {
        (self.log.episodes.len(), self.log.open().count())
    }
}

impl App {
    /// Returns the API server and the log to store for it, with the cluster as it is now. Dropping the rest
    /// tells those who wait for the console that it has ended.
    pub(crate) fn into_incidents(mut self, now: Time) -> Option<(Text, IncidentLog)> {
        if self
            .incidents
            .ticked
            .is_some_and(|at| seconds_between(at, now) <= SUSPEND_SECS)
        {
            self.now = now;
            compare(&mut self);
        }
        Some((server(&self)?, self.incidents.log))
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
    let record = app.inventory.read_record();
    app.incidents.is_loaded =
        app.is_live() && !record.unanswered.iter().any(|part| part.is_pending());
}

pub(crate) fn on_scan(app: &mut App, scan: &mut Scan) {
    let tracker = &mut app.incidents;
    let now = app.now;
    if !scan.is_early {
        let stamp = tracker.stamp();
        tracker.log.follow(
            scan,
            (&app.inventory, &app.profile),
            !tracker.has_begun,
            now,
        );
        if !tracker.has_begun && scan.undiagnosed == 0 && tracker.is_loaded {
            tracker.has_begun = true;
            tracker.reviewed = None;
        }
        if tracker.stamp() != stamp {
            tracker.has_changed = true;
        }
        ring(app);
    }
    app.incidents
        .log
        .mark_snoozed(&mut scan.incidents, &app.inventory, now);
}

fn ring(app: &mut App) {
    let tracker = &mut app.incidents;
    let titles = tracker.bell.ring(&mut tracker.log, app.now);
    tracker.announcements.extend(and_more(&titles));
}

fn is_reading(app: &App) -> bool {
    let pods = app.inventory.freshness(Kind::Pod);
    !app.inventory.has_cluster() || matches!(pods, Freshness::Live(_) | Freshness::Partial(..))
}

/// Whether the only API server runs on a node that is in maintenance.
fn expects_outage(app: &App) -> bool {
    Maintenance::all(&app.inventory).any(|own| own.has_only_api_server(&app.inventory))
}

pub(crate) fn on_tick(app: &mut App) {
    let is_reading = is_reading(app);
    let now = app.now;
    let pods = app.inventory.freshness(Kind::Pod);
    let is_cut_off = matches!(
        pods,
        Freshness::Stale { .. } | Freshness::Unreachable { .. }
    );
    let is_cut_off = is_cut_off && !expects_outage(app);
    let is_live = app.is_live();
    let tracker = &mut app.incidents;
    let last_tick = tracker.ticked.replace(now);
    if is_live && last_tick.is_some_and(|at| seconds_between(at, now) > SUSPEND_SECS) {
        tracker.resumed = Some(now);
        tracker.bell.hear(true, now);
    }
    tracker
        .resumed
        .take_if(|at| seconds_between(*at, now) >= RESUME_SECS);
    if tracker.has_begun {
        tracker.bell.hear(!is_cut_off, now);
        if is_reading {
            tracker.log.watch([now; 2]);
        }
    }
    let stamp = tracker.stamp();
    if tracker.resumed.is_none() {
        if tracker.log.begin_lasting(now) {
            app.scans.expire();
        }
        review(app);
        ring(app);
    }
    let tracker = &mut app.incidents;
    tracker.has_changed |= tracker.stamp() != stamp;
    if tracker.is_write_due(is_large(&app.inventory), now) {
        store(app);
    }
}

/// Compares the cluster with its summary, once both have been read.
fn compare(app: &mut App) {
    let can_compare = app.inventory.has_cluster() && is_reading(app);
    let tracker = &mut app.incidents;
    let now = app.now;
    let is_recalled = tracker.is_recalled || app.memory.is_none();
    if can_compare && is_recalled && tracker.has_begun && tracker.resumed.is_none() {
        if tracker.log.summary.is_none() {
            tracker.has_changed = true;
        }
        let since = tracker.log.last_look(now).unwrap_or(now);
        tracker.log.compare(&app.inventory, since, true, now);
    }
}

/// Records what no scan has seen, ends what is over, and tells the morning again.
fn review(app: &mut App) {
    let tracker = &app.incidents;
    let now = app.now;
    let is_small = !is_large(&app.inventory);
    let is_due = tracker.reviewed.as_ref().is_none_or(|last| {
        seconds_between(last.at, now).abs() >= REVIEW_SECS
            || is_small && last.facts != app.inventory.facts()
            || last.namespace.as_deref() != app.namespace.as_deref()
    });
    let is_due = is_due || tracker.log.awaits_comparison();
    if is_due {
        compare(app);
        update_losses(app);
    }
    let has_ended = (is_due || is_small) && conclude(app);
    if is_due || has_ended {
        let tracker = &mut app.incidents;
        let since = tracker.log.last_look(now).unwrap_or(now);
        tracker.morning = morning(
            &tracker.log,
            &app.inventory,
            app.namespace.as_deref(),
            [since, now],
        );
        tracker.reviewed = Some(Review {
            at: now,
            facts: app.inventory.facts(),
            namespace: app.namespace.as_deref().map(Text::from),
        });
    }
}

/// Returns whether an episode has ended.
fn conclude(app: &mut App) -> bool {
    let Some(scan) = &app.scans.found else {
        return false;
    };
    let ended = app
        .incidents
        .log
        .conclude(scan, (&app.inventory, &app.actions), true, app.now);
    let describe = |episode: &Episode| {
        format!(
            "{} {}: {}",
            episode.line_kind().symbol(),
            episode.outcome(),
            episode.headline()
        )
    };
    // What ended before this visit is told by the morning.
    let visit = app.incidents.log.watched.last().map(|[start, _]| *start);
    let news = ended.iter().filter(|episode| episode.ended >= visit);
    if let Some(notice) = and_more(&Vec::from_iter(news.map(describe))) {
        app.notify(notice);
    }
    // What has not started in time was left out of the last scan.
    if ended.iter().any(Episode::is_maintenance) {
        app.scans.expire();
    }
    !ended.is_empty()
}

/// Lets the scans know which losses are still to be acknowledged, and what else became of former volumes.
pub(crate) fn update_losses(app: &mut App) {
    let lost = app.incidents.log.lost_volumes();
    let new = lost
        .iter()
        .filter(|lost| !app.inventory.lost_volumes().contains(lost));
    let pvcs = Vec::from_iter(new.map(|lost| lost.pvc.to_string()));
    if let Some(pvcs) = and_more(&pvcs) {
        app.notify(format!("✖ data deleted: {pvcs}"));
        app.scans.expire();
    }
    app.inventory.set_lost_volumes(lost);
    let past = app.incidents.log.volume_past(&app.inventory);
    app.inventory.set_volume_past(past);
}

/// Returns the API server for which the log is stored, which is empty for Proxmox VE alone.
fn server(app: &App) -> Option<Text> {
    let inventory = &app.inventory;
    let server = &inventory.identity.server;
    let is_known = !server.is_empty() || !inventory.proxmox.is_empty() && !inventory.has_cluster();
    (app.memory.is_some() && is_known).then(|| server.clone())
}

pub(crate) fn store(app: &mut App) {
    if let Some(server) = server(app) {
        app.incidents.stored = Some(app.now);
        app.incidents.has_changed = false;
        app.outbox.push(Job::StoreIncidents(
            server,
            app.incidents.log.clone().into(),
        ));
    }
}

pub(crate) fn on_stored(app: &mut App, server: &str, log: IncidentLog, failure: Option<String>) {
    if app.inventory.identity.server != server {
        return;
    }
    let tracker = &mut app.incidents;
    tracker.log.merge(log, app.now);
    if !std::mem::replace(&mut tracker.is_recalled, true) {
        tracker.reviewed = None;
        // What was stored as open is absent only once a scan has missed it.
        app.scans.expire();
    }
    let had_failed = std::mem::replace(&mut app.incidents.has_failed, failure.is_some());
    if !had_failed && let Some(failure) = failure {
        app.notify(failure);
    }
}

/// Notes that the user is there. Until the first scan, the stored log may not have been read.
pub(crate) fn on_key(app: &mut App) {
    if app.incidents.has_begun {
        app.incidents.log.look(app.now);
    }
}

/// Notes that the user has taken up the incidents of an object.
pub(crate) fn on_opened(app: &mut App, object: &ObjectRef) {
    let tracker = &mut app.incidents;
    tracker.log.begin_about(object, &app.inventory, app.now);
    let object = lasting(&app.inventory, object);
    let episodes = tracker.log.episodes.iter_mut();
    for episode in episodes.filter(|episode| episode.new && episode.is_about(&object)) {
        episode.new = false;
        tracker.has_changed = true;
    }
}

/// Returns the position of an incident's episode. It may have continued under another ID.
fn position_of(incident: &Incident, app: &App) -> Option<usize> {
    let wanted = Episode::of(incident, &app.inventory, app.now);
    let all = || app.incidents.log.episodes.iter();
    all()
        .rposition(|episode| episode.id == wanted.id)
        .or_else(|| all().rposition(|episode| episode.is_related(&wanted)))
}

/// Returns what an incident has become in the last scan.
pub(crate) fn successor<'a>(incident: &Incident, app: &'a App) -> Option<&'a Incident> {
    let id = &app.incidents.log.episodes[position_of(incident, app)?].id;
    let mut current = app.scans.found.as_ref()?.incidents.iter();
    current.find(|other| *other.id == **id)
}

/// Says what an incident waits for to end, if the scans no longer find it.
pub(crate) fn absence<'a>(incident: &Incident, app: &'a App) -> Option<&'a str> {
    let tracking = &app.incidents.log.episodes[position_of(incident, app)?].tracking;
    tracking.absent?;
    Some(tracking.awaited.as_deref().unwrap_or("recovering"))
}

/// Notes the commit that is meant to end an incident. It may work before a scan has seen it.
pub(crate) fn on_fix(app: &mut App, incident: &Incident, commit: &FixCommit) {
    if let Some(at) = position_of(incident, app) {
        app.incidents.log.episodes[at].tracking.fix = Some(commit.clone());
    }
}

/// Returns whether an incident is over without a loss, if that is known.
pub(crate) fn is_resolved(incident: Option<&Incident>, app: &App) -> Option<bool> {
    let own = &app.incidents.log.episodes[position_of(incident?, app)?];
    Some(own.ended.is_some() && !own.merged && own.ending != Some(Ending::Lost))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_is_written_at_once_unless_the_cluster_is_large() {
        let is_due = |has_changed, is_large, seconds| {
            let tracker = Tracker {
                stored: Some(Time::UNIX_EPOCH),
                has_changed,
                ..Tracker::default()
            };
            tracker.is_write_due(is_large, Time::from_second(seconds).unwrap())
        };
        assert!(is_due(true, false, 0));
        assert!(!is_due(true, true, LARGE_STORE_PAUSE_SECS - 1));
        assert!(is_due(true, true, LARGE_STORE_PAUSE_SECS));
        assert!(!is_due(false, false, STORE_SECS - 1));
        assert!(is_due(false, true, STORE_SECS));
    }
}

//! The alerts that fired and ended in the night.

use std::collections::BTreeMap;

use super::{Episode, LineKind, MorningLine, Night};
use crate::{
    domain::{CompactSort, ObjectRef, Time, seconds_between},
    insight::{
        alerts::{AlertSeverity, Clusters, is_alert},
        incidents::life::episode::lasting,
    },
};

/// Seconds by which an alert may come before an episode, or outlast it.
const LAG_SECS: i64 = 900;
/// Seconds by which the times of an alert may be off.
const STEP_SECS: i64 = 60;
/// A shorter time without a record is the pause between two reads.
const MIN_GAP_SECS: i64 = 900;

/// One period in which an alert fired.
pub(super) struct Fired<'a> {
    pub name: &'a str,
    object: Option<ObjectRef>,
    /// Names its cluster, if that may be another one.
    cluster: String,
    is_critical: bool,
    period: [Time; 2],
}

impl Fired<'_> {
    fn has_subject_of(&self, other: &Self) -> bool {
        self.object == other.object && self.cluster == other.cluster
    }

    /// Whether a later series is the same alert with other labels, as after a restart of its exporter.
    fn goes_on_as(&self, later: &Self) -> bool {
        self.name == later.name
            && self.has_subject_of(later)
            && seconds_between(self.period[1], later.period[0]) <= STEP_SECS
    }

    /// Whether it fired during an episode, and is about its objects or came with the absence of a node.
    pub(super) fn belongs_to(&self, episode: &Episode) -> bool {
        let [from, to] = self.period;
        let end = episode.ended.unwrap_or(to);
        let is_during = seconds_between(to, episode.began).max(seconds_between(end, from))
            <= STEP_SECS
            && seconds_between(from, episode.began).max(seconds_between(end, to)) <= LAG_SECS;
        let is_own = |object: &ObjectRef| is_alert(object) && object.key.name == self.name;
        is_during
            && (!episode.nodes.is_empty()
                || episode.is_maintenance() && episode.count > 0
                || self
                    .object
                    .as_ref()
                    .is_some_and(|object| episode.involves(object))
                || episode.objects().iter().any(is_own))
    }
}

pub(super) fn fired(night: Night<'_>) -> Vec<Fired<'_>> {
    let inventory = night.inventory;
    let history = inventory.monitoring().history.iter();
    let ended = history
        .flat_map(|history| &history.past_alerts)
        .flat_map(|past| &past.ended);
    let clusters = Clusters::of(inventory);
    let mut own = Vec::from_iter(ended.filter(|(alert, [_, end])| {
        *end >= night.since
            && alert.severity() >= Some(AlertSeverity::Warning)
            && !clusters.is_foreign(alert)
    }));
    own.compact_sort_by_key(|(_, [start, _])| *start);
    let mut all: Vec<Fired<'_>> = Vec::new();
    for (alert, period) in own {
        let object = clusters.object_of(alert);
        if !night.shows(alert.namespace(object.as_ref())) {
            continue;
        }
        let next = Fired {
            name: alert.name(),
            object: object.map(|object| lasting(inventory, &object)),
            cluster: clusters.remark(std::iter::once(alert)),
            is_critical: alert.severity() == Some(AlertSeverity::Critical),
            period: *period,
        };
        match all.iter_mut().rfind(|earlier| earlier.goes_on_as(&next)) {
            Some(earlier) => {
                earlier.period[1] = earlier.period[1].max(next.period[1]);
                earlier.is_critical |= next.is_critical;
            }
            None => all.push(next),
        }
    }
    all
}

/// Returns a line for each name of an alert, and one for what is not known.
pub(super) fn lines<'a>(
    night: Night<'_>,
    fired: impl Iterator<Item = Fired<'a>>,
) -> Vec<MorningLine> {
    let mut by_name: BTreeMap<&str, Vec<Fired<'_>>> = BTreeMap::new();
    for alert in fired {
        by_name.entry(alert.name).or_default().push(alert);
    }
    let lines = by_name.into_iter().map(|(name, all)| {
        let mut text = format!("alert {name} fired");
        if all.len() > 1 {
            text += &format!(" {} times", all.len());
        }
        let is_shared = |first: &&Fired<'_>| all.iter().all(|other| other.has_subject_of(first));
        if let Some(first) = all.first().filter(is_shared) {
            text.extend(
                first
                    .object
                    .iter()
                    .map(|object| format!(" for {}", object.short())),
            );
            text += &first.cluster;
        }
        let from = all.iter().map(|alert| alert.period[0]).min();
        MorningLine {
            to: all.iter().map(|alert| alert.period[1]).max(),
            remark: "ended".into(),
            is_grave: all.iter().any(|alert| alert.is_critical),
            ..MorningLine::new(LineKind::Ended, from, text)
        }
    });
    lines.chain(unrecorded(night)).collect()
}

fn unrecorded(night: Night<'_>) -> Option<MorningLine> {
    let history = night.inventory.monitoring().history.as_ref();
    let Some(past) = history.and_then(|history| history.past_alerts.as_ref()) else {
        let text = "Prometheus was not read, so alerts that have ended are unknown";
        return Some(MorningLine::unknown(text.into()));
    };
    let ends = past.recorded.iter().map(|[_, end]| *end);
    let starts = past.recorded.iter().map(|[start, _]| *start);
    let gaps = [night.since]
        .into_iter()
        .chain(ends)
        .zip(starts.chain([night.now]));
    let gaps = gaps.map(|(from, to)| (from.max(night.since), to));
    let gaps = gaps.filter(|(from, to)| seconds_between(*from, *to) > MIN_GAP_SECS);
    let (from, to) = gaps.reduce(|(first, _), (_, last)| (first, last))?;
    Some(MorningLine {
        from: Some(from),
        to: Some(to),
        ..MorningLine::unknown("no whole record of the alerts was read from Prometheus".into())
    })
}

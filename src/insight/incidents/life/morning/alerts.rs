//! The alerts that fired and ended in the night.

use std::collections::BTreeMap;

use super::{Episode, LineKind, MorningLine, Night};
use crate::{
    domain::{ObjectRef, Time, seconds_between},
    insight::{
        alerts::{AlertSeverity, is_alert, object_of},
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
    is_critical: bool,
    period: [Time; 2],
}

impl Fired<'_> {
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
    let own = ended.filter(|(alert, [_, end])| {
        *end >= night.since
            && alert.severity() >= Some(AlertSeverity::Warning)
            && night.shows(alert.label("namespace").unwrap_or_default())
    });
    own.map(|(alert, period)| Fired {
        name: alert.name(),
        object: object_of(inventory, alert).map(|object| lasting(inventory, &object)),
        is_critical: alert.severity() == Some(AlertSeverity::Critical),
        period: *period,
    })
    .collect()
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
        let text = match all.as_slice() {
            [
                Fired {
                    object: Some(object),
                    ..
                },
            ] => format!("alert {name} fired for {}", object.short()),
            [_] => format!("alert {name} fired"),
            several => format!("alert {name} fired {} times", several.len()),
        };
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

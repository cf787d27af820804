//! The capacity review: what has changed, when thresholds are reached, and which workloads have the
//! wrong size.

mod past;
mod readings;
mod sizing;
#[cfg(test)]
mod tests;
mod trend;
mod workloads;

use crate::{
    domain::{
        CompactSort, Day, Measure, Profile, REVIEW_DAYS, RequestScope, Time, counted,
        join_truncated,
    },
    insight::{Level, trends::MIN_PACE_SAMPLES},
    inventory::Inventory,
};

pub(crate) use past::{Past, clock_error};
pub(crate) use readings::{Readings, TrendGroup};
pub(crate) use sizing::{Resize, with_headroom};
pub(crate) use trend::{PERIODS, Reach, Trend};
pub(crate) use workloads::{ReviewedWorkloads, pod_names};

/// The number of dates that the summary has. The others are only in the tables.
const SOONEST: usize = 4;
/// The number of names in a sentence.
const MAX_NAMES: usize = 3;

/// A sentence with its state.
pub(crate) type Remark = (Level, String);

/// The answers that the `capacity` subcommand and the capacity screen share.
pub(crate) struct CapacityReview {
    pub trends: Vec<Trend>,
    /// Those near a limit first, and then those that free the most.
    pub resizes: Vec<Resize>,
    /// Why trends are missing or short.
    pub trend_gaps: Vec<String>,
    /// Why workloads were not judged.
    pub sizing_gaps: Vec<String>,
    /// The number of earlier days that come from Prometheus.
    pub prometheus_days: usize,
    /// The number of those that come only from stored samples.
    pub stored_days: usize,
    /// The number of containers that were compared with a peak of enough days.
    judged: usize,
}

impl CapacityReview {
    pub(crate) fn of(inventory: &Inventory, profile: &Profile, past: &Past, now: Time) -> Self {
        let today = Day::of(now);
        let Readings { all, gaps } = Readings::of(inventory, profile, now);
        // The sums of a cluster with one node would only repeat that node's.
        let is_repeated = |measure: &Measure| {
            inventory.nodes.len() == 1
                && matches!(measure, Measure::Requested(RequestScope::Cluster, _))
        };
        let trends = all
            .into_iter()
            .filter(|reading| !is_repeated(&reading.measure));
        let trends = trends.map(|reading| Trend::of(reading, &past.days, today));
        let sizing = sizing::judge(inventory, past);
        let period = today.plus(-REVIEW_DAYS)..today;
        let prometheus_days = past.prometheus_days.range(period.clone()).count();
        Self {
            trends: trends.collect(),
            resizes: sizing.resizes,
            trend_gaps: [&past.gaps[..], &gaps[..]].concat(),
            sizing_gaps: sizing.gaps,
            prometheus_days,
            stored_days: past.days.range(period).count() - prometheus_days,
            judged: sizing.judged,
        }
    }

    /// Returns the trends with the nearest dates.
    pub(crate) fn soonest(&self) -> Vec<&Trend> {
        let mut dated = Vec::from_iter(self.trends.iter().filter(|one| one.date().is_some()));
        dated.compact_sort_by_key(|trend| trend.date());
        dated.truncate(SOONEST);
        dated
    }

    /// Returns the sentences that follow [`Self::soonest`].
    pub(crate) fn pace_remarks(&self) -> Vec<Remark> {
        let with = |reach: Reach| self.trends.iter().filter(move |one| one.reach == reach);
        let over = Vec::from_iter(with(Reach::Reached).map(|trend| &trend.reading.name));
        let dated = self.trends.iter().filter_map(Trend::date).count();
        let mut remarks = Vec::new();
        if !over.is_empty() {
            let names = join_truncated(&over, MAX_NAMES);
            remarks.push((Level::Warning, format!("already over: {names}")));
        }
        if dated > SOONEST {
            let later = counted(dated - SOONEST, "later date");
            remarks.push((Level::Off, format!("{later} in the tables below")));
        }
        let is_judged = |one: &&Trend| matches!(one.reach, Reach::NoTrend | Reach::After(_));
        let judged = self.trends.iter().filter(is_judged).count();
        if dated == 0 && judged > 0 {
            let figures = counted(judged, "figure");
            let text = format!("no date for {figures}: the growth is slow, unsteady or absent");
            remarks.push((Level::Ok, text));
        }
        let young = with(Reach::TooFewDays).count();
        let is_explained = self.describe_history().is_none() && !self.trend_gaps.is_empty();
        if dated == 0 && young > 0 && !is_explained {
            let figures = counted(young, "figure");
            let text = format!("no date yet for {figures}: that takes {MIN_PACE_SAMPLES} days");
            remarks.push((Level::Off, text));
        }
        remarks.extend(self.trend_gaps.iter().map(|gap| (Level::Off, gap.clone())));
        remarks
    }

    /// Returns the sentences that follow the resizes.
    pub(crate) fn sizing_remarks(&self) -> Vec<Remark> {
        let mut remarks = Vec::new();
        if self.resizes.is_empty() && self.judged > 0 {
            let containers = counted(self.judged, "container");
            let text = format!("{containers} judged: none is oversized or near a limit");
            remarks.push((Level::Ok, text));
        }
        remarks.extend(self.sizing_gaps.iter().map(|gap| (Level::Off, gap.clone())));
        remarks
    }

    /// Returns the trends of a group that are worth a row, and a sentence that counts the others.
    pub(crate) fn table(&self, group: TrendGroup) -> (Vec<&Trend>, Option<Remark>) {
        let all = self.trends.iter();
        let all = all.filter(|trend| trend.reading.group() == group);
        let (shown, others): (Vec<_>, Vec<_>) = all.partition(|trend| trend.is_notable());
        let level = others.iter().filter(|trend| trend.has_period()).count();
        let counts = [
            (level, "without a change"),
            (others.len() - level, "with too few days"),
        ];
        let counts = counts.into_iter().filter(|(count, _)| *count > 0);
        let counts = counts.map(|(count, state)| format!("{} {state}", counted(count, "figure")));
        let counts = Vec::from_iter(counts).join(", ");
        if counts.is_empty() || self.describe_history().is_none() {
            return (shown, None);
        }
        let text = format!("{}: {counts}", group.as_str());
        (shown, Some((Level::Off, text)))
    }

    /// Says where the days come from, if there are any.
    pub(crate) fn describe_history(&self) -> Option<String> {
        (self.prometheus_days + self.stored_days > 0).then(|| {
            format!(
                "History: {} from Prometheus, {} from stored samples",
                counted(self.prometheus_days, "day"),
                counted(self.stored_days, "day")
            )
        })
    }
}

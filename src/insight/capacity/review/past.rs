//! What the review knows of earlier days, from Prometheus and from the stored samples.

use std::collections::{BTreeMap, BTreeSet};

use super::{Readings, ReviewedWorkloads, readings::Reading};
use crate::{
    domain::{
        Compute, DailySamples, DailySeries, Day, Measure, ObjectRef, PeakUse, PodPeaks,
        RequestScope, Store, Text, Time, join_truncated, seconds_between,
    },
    inventory::{Inventory, SourceId, SourceState},
};

/// The share by which today's value in Prometheus may differ from the cluster's.
const TOLERANCE: f64 = 0.1;
/// Seconds by which this computer's clock may differ from the cluster's.
const MAX_CLOCK_ERROR: i64 = 3600;

/// The input of the review besides the inventory.
#[derive(Clone, Debug, Default)]
pub(crate) struct Past {
    pub(super) days: DailySamples,
    pub(super) prometheus_days: BTreeSet<Day>,
    /// By workload, container and resource.
    pub(super) peaks: BTreeMap<(ObjectRef, Text, Compute), PeakUse>,
    /// Why days are missing.
    pub gaps: Vec<String>,
    /// Why there are no peaks.
    pub without_peaks: Option<String>,
    /// Whether a query has failed.
    pub has_failed: bool,
}

impl Past {
    /// Returns a past that is unknown, for this reason.
    pub(crate) fn unknown(reason: &str) -> Self {
        Self {
            gaps: vec![format!("no history: {reason}")],
            without_peaks: Some(reason.into()),
            ..Self::default()
        }
    }

    /// Returns a past without Prometheus, which has failed for this reason.
    pub(crate) fn without_prometheus(reason: &str) -> Self {
        Self {
            gaps: vec![format!("only stored samples count: {reason}")],
            has_failed: true,
            ..Self::unknown(reason)
        }
    }

    pub(crate) const fn days(&self) -> &DailySamples {
        &self.days
    }

    /// Adds the series whose value of today is that of the cluster. Any other may be of another
    /// cluster or count other things, and would make up a change.
    pub(crate) fn add_series(&mut self, readings: &Readings, series: &DailySeries, today: Day) {
        let agrees = |reading: &&Reading| {
            let days = series.get(&in_prometheus(&reading.measure));
            let value = days.and_then(|days| days.get(&today));
            value.is_some_and(|value| (value - reading.value).abs() <= reading.value * TOLERANCE)
        };
        let agreeing = readings.all.iter().filter(agrees);
        let agreeing = BTreeSet::from_iter(agreeing.map(|reading| &reading.measure));
        let mut refused: Vec<&String> = Vec::new();
        for reading in &readings.all {
            let Some(days) = series.get(&in_prometheus(&reading.measure)) else {
                continue;
            };
            // A pod that has just moved changes the sum of its node, but not that of the cluster.
            let whole = match &reading.measure {
                Measure::Requested(_, resource) => {
                    Measure::Requested(RequestScope::Cluster, *resource)
                }
                other => other.clone(),
            };
            if !agreeing.contains(&whole) {
                refused.extend((whole == reading.measure).then_some(&reading.name));
                continue;
            }
            let mut days = days.clone();
            if let Measure::Requested(RequestScope::Namespace(_), _) = reading.measure {
                // On a day with the requests of others, it had none.
                for day in series.get(&whole).into_iter().flat_map(BTreeMap::keys) {
                    days.entry(*day).or_default();
                }
            }
            let name = reading.measure.to_string();
            for (day, value) in days.range(..today) {
                // Sums of fractions differ in their last digits.
                let value = (value * 1000.0).round() / 1000.0;
                self.days
                    .entry(*day)
                    .or_default()
                    .insert(name.clone(), value);
                self.prometheus_days.insert(*day);
            }
        }
        if !refused.is_empty() {
            let names = join_truncated(&refused, super::MAX_NAMES);
            self.gaps.push(format!(
                "Prometheus is not used for {names}: its present value is missing or differs"
            ));
        }
        if !series
            .keys()
            .any(|one| matches!(one, Measure::Requested(..)))
        {
            let gap = "Prometheus has no requests: they come from kube-state-metrics";
            self.gaps.push(gap.into());
        }
    }

    /// Adds the values that Prometheus has not given.
    pub(crate) fn add_stored(&mut self, stored: DailySamples) {
        for (day, mut values) in stored {
            let known = self.days.entry(day).or_default();
            values.append(known);
            *known = values;
        }
    }

    /// Adds up the peaks of each workload's present and former pods.
    pub(crate) fn add_peaks(
        &mut self,
        workloads: &ReviewedWorkloads<'_>,
        peaks: &[(Compute, PodPeaks)],
    ) {
        let patterns = workloads.patterns();
        for (resource, of_pods) in peaks {
            for (key, peak) in of_pods {
                let candidates = patterns.get(&key.pod.namespace).into_iter().flatten();
                for (workload, pattern) in candidates {
                    if pattern.is_match(&key.pod.name) {
                        let of_container = (workload.clone(), key.container.clone(), *resource);
                        let sum = self.peaks.entry(of_container).or_default();
                        sum.add(peak.value, peak.days.iter().copied());
                    }
                }
            }
        }
    }
}

/// Prometheus does not name the installation of a Proxmox VE storage.
fn in_prometheus(measure: &Measure) -> Measure {
    match measure {
        Measure::Used(Store::Pool(_, pool)) => {
            Measure::Used(Store::Pool(Text::new(), pool.clone()))
        }
        other => other.clone(),
    }
}

/// Says so if the cluster shows another time than `now`. Samples would then get the wrong day.
pub(crate) fn clock_error(inventory: &Inventory, now: Time) -> Option<&'static str> {
    let metrics = inventory.sources.get(&SourceId::Metrics);
    let is_live = metrics.is_some_and(|source| matches!(source.state, SourceState::Live(_)));
    let samples = inventory.node_usage.values();
    let sampled = samples.filter_map(|usage| usage.at).max();
    let pods = inventory.pods.iter();
    let created = pods.filter_map(|pod| pod.meta.created.time()).max();
    let is_behind = sampled
        .max(created)
        .is_some_and(|at| seconds_between(now, at) > MAX_CLOCK_ERROR);
    let is_ahead = is_live && sampled.is_some_and(|at| seconds_between(at, now) > MAX_CLOCK_ERROR);
    (is_behind || is_ahead).then_some("this computer's clock differs from the cluster's")
}

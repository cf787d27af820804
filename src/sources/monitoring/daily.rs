//! Reads the months that the capacity review covers. Nothing here is polled.

use std::time::Duration;

use super::{
    error::MonitoringError,
    history::{container_key, lvm_key, proxmox_key, volume_key},
    prometheus::{Prometheus, Series},
    queries::{self, Window},
};
use crate::domain::{
    Compute, DailySeries, Day, Measure, PodPeaks, REVIEW_DAYS, RequestScope, SECONDS_PER_DAY,
    Store, Text,
};

/// The days that one query for peaks covers. It reads every sample of them.
const PEAK_DAYS_AT_ONCE: i64 = 31;

impl Prometheus {
    /// Returns the value of each measure now, and at this time of each earlier day.
    pub(crate) async fn daily(&self) -> Result<DailySeries, MonitoringError> {
        let read = |query: String, measure: fn(&Series) -> Option<Measure>| async move {
            let all = self.by_day(&query, REVIEW_DAYS).await?;
            Ok::<_, MonitoringError>(by_measure(all, measure))
        };
        let parts = futures::future::try_join_all([
            read(queries::requests_by("node"), |series| {
                requested(RequestScope::Node(series.label("node")?), series)
            }),
            read(queries::requests_by("namespace"), |series| {
                requested(RequestScope::Namespace(series.label("namespace")?), series)
            }),
            read(queries::PROVISIONED.into(), |series| {
                series.label("storageclass").map(Measure::Provisioned)
            }),
            read(queries::VOLUME_USED.into(), |series| {
                Some(Measure::Used(Store::Claim(volume_key(series)?)))
            }),
            read(queries::LVM_USED.into(), |series| {
                Some(Measure::Used(Store::Pool(Text::new(), lvm_key(series)?)))
            }),
            read(queries::PROXMOX_USED.into(), |series| {
                Some(Measure::Used(Store::Pool(
                    Text::new(),
                    proxmox_key(series)?,
                )))
            }),
        ]);
        let mut all: DailySeries = parts.await?.into_iter().flatten().collect();
        add_cluster(&mut all);
        Ok(all)
    }

    /// Returns the peak of each container that has run in these namespaces. It goes back month by
    /// month, until there are no more samples.
    pub(crate) async fn peaks(
        &self,
        resource: Compute,
        namespaces: &[Text],
    ) -> Result<PodPeaks, MonitoringError> {
        let query = queries::daily_peaks(resource, namespaces);
        let mut peaks = PodPeaks::new();
        let mut newest: i64 = 0;
        while newest <= REVIEW_DAYS && !namespaces.is_empty() {
            let length = (REVIEW_DAYS - newest).min(PEAK_DAYS_AT_ONCE - 1);
            let earlier = self.earlier_by(newest * SECONDS_PER_DAY);
            let found = earlier.by_day(&query, length).await?;
            if found.is_empty() {
                break;
            }
            for series in found {
                let Some(container) = container_key(&series) else {
                    continue;
                };
                let peak = peaks.entry(container).or_default();
                for sample in series.samples {
                    peak.add(sample.value, [Day::of(sample.at)]);
                }
            }
            newest += PEAK_DAYS_AT_ONCE;
        }
        Ok(peaks)
    }

    /// Evaluates a query once a day. A partial response is an error: its sums and peaks are too low.
    async fn by_day(&self, query: &str, days: i64) -> Result<Vec<Series>, MonitoringError> {
        let seconds = |days: i64| Duration::from_secs((days * SECONDS_PER_DAY).unsigned_abs());
        let window = Window {
            length: seconds(days),
            step: seconds(1),
        };
        let found = self.query_range(query, window).await?;
        match found.gaps.into_iter().next() {
            Some(gap) => Err(MonitoringError::Partial(gap.why)),
            None => Ok(found.data),
        }
    }
}

fn requested(scope: RequestScope, series: &Series) -> Option<Measure> {
    let name = series.label("resource")?;
    let resource = Compute::ALL.into_iter().find(|one| name == one.as_str())?;
    Some(Measure::Requested(scope, resource))
}

fn by_measure(all: Vec<Series>, measure: fn(&Series) -> Option<Measure>) -> DailySeries {
    let days = |series: &Series| {
        let samples = series.samples.iter();
        let days = samples.map(|sample| (Day::of(sample.at), sample.value));
        Some((measure(series)?, days.collect()))
    };
    all.iter().filter_map(days).collect()
}

/// Adds the sums over all nodes, including those that are gone.
fn add_cluster(all: &mut DailySeries) {
    let mut sums = DailySeries::new();
    for (measure, days) in &*all {
        if let Measure::Requested(RequestScope::Node(_), resource) = measure {
            let cluster = Measure::Requested(RequestScope::Cluster, *resource);
            let sum = sums.entry(cluster).or_default();
            for (day, value) in days {
                *sum.entry(*day).or_default() += value;
            }
        }
    }
    all.extend(sums);
}

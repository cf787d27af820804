//! Reads the alerts that have ended from the series `ALERTS`. Alertmanager forgets them.

use std::cmp::Reverse;

use super::{
    alerts::labels,
    error::MonitoringError,
    prometheus::{Partial, Prometheus},
    queries::{ALERT_WINDOW, ENDED_ALERTS, RECORDED, RECORDED_WINDOW},
};
use crate::domain::{Alert, PastAlerts, Sample, Time, seconds_between};

/// The number of periods of firing that are kept.
const MAX_KEPT: usize = 500;
/// Samples that are at most this many seconds apart belong to one period.
const MAX_PAUSE_SECONDS: i64 = 300;

pub(super) async fn read(
    prometheus: &Prometheus,
) -> Result<Partial<Option<PastAlerts>>, MonitoringError> {
    let Partial { data, mut gaps } = prometheus.query_range(ENDED_ALERTS, ALERT_WINDOW).await?;
    let mut ended = Vec::new();
    for series in data {
        let alert = Alert {
            labels: labels(series.labels),
            ..Alert::default()
        };
        let periods = periods(&series.samples).into_iter();
        ended.extend(periods.map(|period| (alert.clone(), period)));
    }
    ended.sort_by_key(|(_, [_, end])| Reverse(*end));
    let forgotten = ended.get(MAX_KEPT).map(|(_, [_, end])| *end);
    ended.truncate(MAX_KEPT);

    let mut scrapes = prometheus.query_range(RECORDED, RECORDED_WINDOW).await?;
    gaps.append(&mut scrapes.gaps);
    let samples = scrapes.data.into_iter().flat_map(|series| series.samples);
    let samples = Vec::from_iter(samples.filter(|sample| Some(sample.at) > forgotten));
    let recorded = periods(&samples);
    Ok(Partial {
        data: Some(PastAlerts { ended, recorded }),
        gaps,
    })
}

fn periods(samples: &[Sample]) -> Vec<[Time; 2]> {
    samples
        .chunk_by(|one, next| seconds_between(one.at, next.at) <= MAX_PAUSE_SECONDS)
        .filter_map(|run| Some([run.first()?.at, run.last()?.at]))
        .collect()
}

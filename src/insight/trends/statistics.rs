//! Statistics of samples.

use crate::domain::{Sample, Time};

#[derive(Clone, Copy)]
pub(super) struct Point {
    /// A Unix time in seconds.
    pub at: f64,
    pub value: f64,
}

pub(super) fn points(samples: &[Sample]) -> impl Iterator<Item = (f64, f64)> {
    let samples = samples.iter();
    samples.map(|sample| (sample.at.as_second() as f64, sample.value))
}

/// Returns the points that are measurements, each later than the one before.
pub(super) fn valid(points: impl Iterator<Item = (f64, f64)>) -> Vec<Point> {
    let mut points: Vec<Point> = points
        .filter(|(_, value)| value.is_finite() && *value >= 0.0)
        .map(|(at, value)| Point { at, value })
        .collect();
    points.dedup_by(|next, kept| next.at <= kept.at);
    points
}

pub(super) fn slope(from: Point, to: Point) -> f64 {
    (to.value - from.value) / (to.at - from.at)
}

pub(super) fn time(second: f64) -> Time {
    Time::from_second(second as i64).unwrap_or(Time::MAX)
}

/// Returns the value that `share` of the values lie below, or 0 if there are none.
pub(super) fn quantile(values: impl Iterator<Item = f64>, share: f64) -> f64 {
    let mut values: Vec<f64> = values.collect();
    let Some(last) = values.len().checked_sub(1) else {
        return 0.0;
    };
    let rank = (last as f64 * share).round() as usize;
    let (_, value, _) = values.select_nth_unstable_by(rank, f64::total_cmp);
    *value
}

pub(super) fn mean(values: impl ExactSizeIterator<Item = f64>) -> f64 {
    let count = values.len();
    values.sum::<f64>() / count as f64
}

pub(super) fn median(values: impl Iterator<Item = f64>) -> f64 {
    quantile(values, 0.5)
}

/// Returns the usual number of seconds between two points.
pub(super) fn interval(points: &[Point]) -> f64 {
    median(points.windows(2).map(|pair| pair[1].at - pair[0].at))
}

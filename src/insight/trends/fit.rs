//! Decides whether samples grow steadily, and extrapolates them if they do.

use super::statistics::{Point, interval, mean, median, quantile, slope, time, valid};
use crate::domain::{Growth, Outlook};

const HOUR: f64 = 3600.0;
const DAY: f64 = 24.0 * HOUR;
/// Growth that takes longer than this to use the free space does not count as filling.
const YEAR: f64 = 365.0 * DAY;
const MIN_SAMPLES: usize = 6;
/// Seconds of history that a date needs.
const MIN_SPAN: f64 = 600.0;
/// Seconds of history that "not filling" needs.
const MIN_LEVEL_SPAN: f64 = HOUR;
/// The used share from which a volume is full. Writes fail before the last block is used.
const FULL: f64 = 0.999;
/// Steady growth is at least this many times the scatter around its line.
const MIN_GROWTH_TO_SCATTER: f64 = 4.0;
/// The share by which the rate in a part of the history may differ from that of the whole.
const RATE_TOLERANCE: f64 = 0.25;

const TOO_SHORT: Outlook = Outlook::Unknown("too few samples, or too short a span");
const TOO_FAR: Outlook = Outlook::Unknown("it grows, but the span is too short for a date");
const IRREGULAR: Outlook = Outlook::Unknown("it grows, but not steadily");

/// Returns the trend of the used bytes, or `None` without a sample or a capacity.
pub(super) fn growth(used: impl Iterator<Item = (f64, f64)>, capacity: u64) -> Option<Growth> {
    let points = valid(used);
    if capacity == 0 {
        return None;
    }
    let first = points.first()?;
    let last = points.last()?;
    let (outlook, since) = if last.value >= capacity as f64 * FULL {
        (Outlook::Full, first.at)
    } else {
        outlook(&without_jumps(without_spikes(&points)), capacity as f64)
    };
    Some(Growth {
        outlook,
        since: time(since),
        until: time(last.at),
        interval: interval(&points),
        used: last.value as u64,
        capacity,
    })
}

/// Returns the outlook and the time of the first sample that it rests on. The rate may have
/// changed, so it also tries the last half, quarter and eighth of the samples.
fn outlook(points: &[Point], capacity: f64) -> (Outlook, f64) {
    let mut outlook = TOO_SHORT;
    for parts in [1, 2, 4, 8] {
        let (earlier, recent) = points.split_at(points.len() - points.len() / parts);
        if recent.len() < MIN_SAMPLES || span(recent) < MIN_SPAN {
            break;
        }
        let since = recent[0].at;
        // Growth into space that was in use before may be one tooth of a saw-tooth.
        let is_new_space = highest(earlier) <= recent[0].value + range(recent) / 10.0;
        if is_new_space && let Some(line) = steady(recent) {
            return (extrapolate(recent, line, capacity), since);
        }
        if !is_level(recent, capacity) {
            outlook = IRREGULAR;
        } else if parts <= 4 && span(recent) >= MIN_LEVEL_SPAN {
            return (Outlook::NotFilling, since);
        }
    }
    (outlook, points.first().map_or(0.0, |first| first.at))
}

/// A line through the peaks of a series.
#[derive(Clone, Copy)]
struct TrendLine {
    /// Bytes per second.
    rate: f64,
    /// The time of the newest sample, and the value of the line there.
    end: Point,
}

fn extrapolate(points: &[Point], line: TrendLine, capacity: f64) -> Outlook {
    let span = span(points);
    let left = (capacity - line.end.value).max(0.0) / line.rate;
    // A few hours may lie within one cycle of compaction, or within one large copy.
    let horizon = span * if span < 3.0 * HOUR { 12.0 } else { 48.0 };
    if left > YEAR && span >= MIN_LEVEL_SPAN {
        Outlook::NotFilling
    } else if left > horizon {
        TOO_FAR
    } else {
        Outlook::Filling {
            full_at: time(line.end.at + left),
            bytes_per_day: line.rate * DAY,
        }
    }
}

/// Fits a line to points that rise at one rate from start to end. Its slope is the mean slope
/// between points half the series apart, winsorized at the quartiles so that outliers do not move it.
fn steady(points: &[Point]) -> Option<TrendLine> {
    let last = *points.last()?;
    let pairs = points.iter().zip(&points[points.len() / 2..]);
    let slopes = pairs.map(|(from, to)| slope(*from, *to));
    let [least, most] = [0.25, 0.75].map(|share| quantile(slopes.clone(), share));
    let rate = mean(slopes.map(|slope| slope.max(least).min(most)));
    let growth = rate * span(points);
    let at_end = || {
        points
            .iter()
            .map(|point| point.value + rate * (last.at - point.at))
    };
    let low = quantile(at_end(), 0.1);
    let high = quantile(at_end(), 0.9);
    let scatter = high - low;
    let margin = scatter.max(growth / 50.0);
    let quarter =
        |nth: usize| centre(&points[points.len() * nth / 4..points.len() * (nth + 1) / 4]);
    let keeps_rate =
        |nth: usize| (slope(quarter(nth), quarter(nth + 1)) - rate).abs() <= rate * RATE_TOLERANCE;
    let is_steady = growth > scatter * MIN_GROWTH_TO_SCATTER
        && (low - margin..=high + margin).contains(&last.value)
        && (0..3).all(keeps_rate);
    is_steady.then_some(TrendLine {
        rate,
        end: Point {
            value: high,
            ..last
        },
    })
}

/// Whether the peaks of the second half are hardly higher than those of the first.
fn is_level(points: &[Point], capacity: f64) -> bool {
    let (earlier, later) = points.split_at(points.len() / 2);
    let peaks = |half: &[Point]| quantile(half.iter().map(|point| point.value), 0.9);
    let last = later.last().map_or(0.0, |last| last.value);
    let rise = (peaks(later) - peaks(earlier)).max(last - highest(earlier));
    rise <= range(points) / 10.0 || rise / span(later) * YEAR < capacity - last
}

/// Replaces each value by the median of itself and its neighbours.
fn without_spikes(points: &[Point]) -> Vec<Point> {
    let mut smooth = points.to_vec();
    for (point, around) in smooth.iter_mut().skip(1).zip(points.windows(3)) {
        let before = around[0].value;
        let after = around[2].value;
        point.value = point.value.clamp(before.min(after), before.max(after));
    }
    smooth
}

/// Takes out one-off changes. The samples before a large cleanup are dropped, and those before any
/// other jump are moved by its size. Repeated jumps, as from nightly backups or log rotation, stay.
fn without_jumps(mut points: Vec<Point>) -> Vec<Point> {
    let rate = median(points.windows(2).map(|pair| slope(pair[0], pair[1])));
    let excess = |pair: &[Point]| pair[1].value - pair[0].value - rate * (pair[1].at - pair[0].at);
    let changes: Vec<f64> = points.windows(2).map(excess).collect();
    let sizes = || changes.iter().map(|change| change.abs());
    let range = range(&points);
    let least = (median(sizes()) * 8.0)
        .max(sizes().fold(0.0, f64::max) / 3.0)
        .max(range / 50.0);
    let mut jumps: Vec<(usize, f64)> = (1..).zip(changes.iter().copied()).collect();
    jumps.retain(|(_, change)| change.abs() > least);
    let drops = jumps.iter().filter(|(_, change)| *change < 0.0).count();
    if jumps.len() > 2 || drops > 1 {
        return points;
    }
    let mut start = 0;
    let gap = interval(&points) * 3.0;
    for (at, change) in jumps {
        if change < -range / 5.0 {
            start = at;
        } else if points[at].at - points[at - 1].at <= gap {
            points[..at]
                .iter_mut()
                .for_each(|point| point.value += change);
        }
    }
    points.split_off(start)
}

fn centre(points: &[Point]) -> Point {
    Point {
        at: mean(points.iter().map(|point| point.at)),
        value: mean(points.iter().map(|point| point.value)),
    }
}

fn span(points: &[Point]) -> f64 {
    match points {
        [first, .., last] => last.at - first.at,
        _ => 0.0,
    }
}

fn highest(points: &[Point]) -> f64 {
    points
        .iter()
        .map(|point| point.value)
        .fold(f64::MIN, f64::max)
}

fn range(points: &[Point]) -> f64 {
    highest(points)
        - points
            .iter()
            .map(|point| point.value)
            .fold(f64::MAX, f64::min)
}

#[cfg(test)]
mod tests {
    use super::*;

    const GIB: f64 = (1_u64 << 30) as f64;

    /// Hourly samples of the last `days`, of a function from days (0 is now) to GiB.
    fn hourly(days: f64, mut used: impl FnMut(f64) -> f64) -> Vec<(f64, f64)> {
        let hours = (0..=(days * 24.0) as u32).rev();
        let days = hours.map(|hour| -f64::from(hour) / 24.0);
        days.map(|day| (day * DAY, used(day) * GIB)).collect()
    }

    fn of(points: Vec<(f64, f64)>) -> Outlook {
        growth(points.into_iter(), 100 << 30).unwrap().outlook
    }

    fn days_left(outlook: Outlook) -> Option<f64> {
        match outlook {
            Outlook::Filling { full_at, .. } => Some(full_at.as_second() as f64 / DAY),
            _ => None,
        }
    }

    fn step(day: f64, at: f64, size: f64) -> f64 {
        if day < at { -size } else { 0.0 }
    }

    fn tooth(day: f64, period: f64) -> f64 {
        (day / period).rem_euclid(1.0)
    }

    type Shape = fn(f64) -> f64;

    #[test]
    fn steady_growth_gets_its_date() {
        let shapes: [(&str, Shape, f64); 10] = [
            ("line", |day| 70.0 + 5.0 * day, 6.0),
            (
                "big copy",
                |day| 70.0 + 2.0 * day + step(day, -3.0, 30.0),
                15.0,
            ),
            (
                "copy just now",
                |day| 70.0 + 2.0 * day + step(day, 0.0, 30.0),
                15.0,
            ),
            (
                "cleanup",
                |day| 40.0 + 5.0 * day - step(day, -2.0, 50.0),
                12.0,
            ),
            (
                "small cleanup",
                |day| 70.0 + 5.0 * day - step(day, -3.5, 3.0),
                6.0,
            ),
            ("compaction", |day| 69.0 + 5.0 * day + tooth(day, 0.13), 6.0),
            (
                "nightly backup",
                |day| 45.0 + 5.0 * (day + 0.5).floor(),
                10.5,
            ),
            ("began yesterday", |day| 70.0 + 10.0 * day.max(-1.0), 3.0),
            ("faster", |day| 70.0 + 2.0 * day + 4.0 * day.max(-2.0), 5.0),
            (
                "lost sample",
                |day| if day == -1.0 { 0.0 } else { 70.0 + 5.0 * day },
                6.0,
            ),
        ];
        for (name, shape, expected) in shapes {
            let outlook = of(hourly(7.0, shape));
            let is_right = |days: f64| (days / expected - 1.0).abs() < 0.05;
            assert!(
                days_left(outlook).is_some_and(is_right),
                "{name}: {outlook:?}"
            );
        }
    }

    #[test]
    fn level_or_shrinking_use_is_not_filling() {
        let shapes: [(&str, Shape); 8] = [
            ("flat", |_| 80.0),
            ("shrinking", |day| 50.0 - 3.0 * day),
            ("years to go", |day| 50.0 + 0.01 * day),
            ("big copy", |day| 90.0 + step(day, -3.5, 60.0)),
            ("log rotation", |day| 60.0 + 30.0 * tooth(day - 0.1, 1.0)),
            ("compaction", |day| 80.0 + 10.0 * tooth(day, 0.13)),
            ("retention reached", |day| 90.0 + 8.0 * (day + 2.0).min(0.0)),
            ("cleaned up for good", |day| {
                if day < -1.0 { 90.0 + day } else { 20.0 }
            }),
        ];
        for (name, shape) in shapes {
            assert_eq!(of(hourly(7.0, shape)), Outlook::NotFilling, "{name}");
        }
    }

    #[test]
    fn thin_evidence_gives_no_answer() {
        let line = |day| 50.0 + day;
        assert_eq!(of(hourly(0.1, line)), TOO_SHORT);
        assert_eq!(of(hourly(0.5, line)), TOO_FAR);
        let cleaned = |day| 20.0 + 5.0 * day - step(day, -0.1, 60.0);
        assert_eq!(of(hourly(7.0, cleaned)), TOO_SHORT);
        let stopped = |day: f64| 90.0 + 8.0 * (day + 0.6).min(0.0);
        assert_eq!(of(hourly(7.0, stopped)), IRREGULAR);
        assert_eq!(growth([(0.0, f64::NAN)].into_iter(), 1), None);
        assert_eq!(growth([(0.0, 1.0)].into_iter(), 0), None);
    }

    #[test]
    fn a_full_volume_needs_no_history() {
        assert_eq!(of(vec![(0.0, 100.0 * GIB)]), Outlook::Full);
    }

    #[test]
    fn noisy_lines_with_gaps_get_the_right_date() {
        for seed in 0..500 {
            let mut random = fastrand::Rng::with_seed(seed);
            let rate = 0.5 + random.f64() * 3.0;
            let days = 2.0 + random.f64() * 18.0;
            let noise = random.f64() * rate / 8.0;
            let line = |day: f64| 100.0 + rate * (day - days) + noise * (random.f64() - 0.5);
            let mut points = hourly(7.0, line);
            let gap = random.usize(..120);
            points.drain(gap..gap + random.usize(..40));
            let found = days_left(of(points));
            let is_right = |found: f64| (found / days - 1.0).abs() < 0.05;
            assert!(
                found.is_some_and(is_right),
                "seed {seed}: {found:?}, not {days}"
            );
        }
    }

    #[test]
    fn noise_and_repeated_teeth_never_get_a_date() {
        for seed in 0..2000 {
            let mut random = fastrand::Rng::with_seed(seed);
            let period = 0.05 + random.f64() * 3.0;
            let phase = random.f64() * 3.0;
            let height = random.f64() * 30.0;
            let noise = random.f64().powi(4) * 10.0;
            let used = |day: f64| 55.0 + height * tooth(day + phase, period) + noise * random.f64();
            assert_eq!(days_left(of(hourly(7.0, used))), None, "seed {seed}");
        }
    }
}

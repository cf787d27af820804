//! The pace of a figure that has one value a day.
//!
//! Requests grow in steps, so this asks less than [`super::fit`]: each quarter of the samples must
//! lie clearly above the one before. Noise, cycles and one or two steps do not.

use super::statistics::{Point, median, quantile, slope, valid};

/// The number of samples that a pace needs.
pub(crate) const MIN_PACE_SAMPLES: usize = 12;
/// Growth that began or sped up within this many days is judged by itself too.
const RECENT_DAYS: f64 = 30.0;
/// Growth has sped up if it is this many times as fast.
const MIN_SPEEDUP: f64 = 1.25;
/// The rise from one quarter to the next is at least this many times the noise between two days.
const MIN_RISE_TO_NOISE: f64 = 1.5;
/// The whole growth is at least this many times the spread within a quarter.
const MIN_GROWTH_TO_SPREAD: f64 = 3.0;

/// Steady growth.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Pace {
    pub per_day: f64,
    /// The number of days that it rests on, not counting today.
    pub days: usize,
}

impl Pace {
    /// Returns the pace of the longer period, unless that of the recent one is clearly faster.
    pub(crate) fn choose(long: Option<Self>, recent: Option<Self>) -> Option<Self> {
        match long.zip(recent) {
            Some((slow, fast)) if fast.per_day > slow.per_day * MIN_SPEEDUP => recent,
            _ => long.or(recent),
        }
    }
}

/// Returns the pace of all samples or of the recent ones, if they grow steadily.
/// A sample is a day, where 0 is today, and its value. The oldest comes first.
pub(crate) fn pace(samples: impl Iterator<Item = (f64, f64)>) -> Option<Pace> {
    let points = valid(samples);
    let old = points.partition_point(|point| point.at < -RECENT_DAYS);
    let (earlier, recent) = points.split_at(old);
    Pace::choose(steady(&[], &points), steady(earlier, recent))
}

fn steady(earlier: &[Point], points: &[Point]) -> Option<Pace> {
    let count = points.len();
    if count < MIN_PACE_SAMPLES {
        return None;
    }
    let quarters = [0, 1, 2, 3].map(|nth| &points[count * nth / 4..count * (nth + 1) / 4]);
    let middles = quarters.map(|quarter| Point {
        at: median(quarter.iter().map(|point| point.at)),
        value: median(quarter.iter().map(|point| point.value)),
    });
    // The median leaves out one large step, and the slope from end to end a pause.
    let slopes = middles.windows(2).map(|pair| slope(pair[0], pair[1]));
    let per_day = median(slopes).min(slope(middles[0], middles[3]));
    let detrended = |point: &Point| point.value - per_day * point.at;
    let pairs = points.windows(2);
    let changes = pairs.map(|pair| (detrended(&pair[1]) - detrended(&pair[0])).abs());
    let noise = quantile(changes, 0.75);
    let spread = median(quarters.iter().map(|quarter| {
        quantile(quarter.iter().map(detrended), 0.9) - quantile(quarter.iter().map(detrended), 0.1)
    }));
    let last = points.last()?;
    let growth = per_day * (last.at - points.first()?.at);
    let rises = |pair: &[Point]| pair[1].value - pair[0].value > noise * MIN_RISE_TO_NOISE;
    // Growth back to an earlier height may be one tooth of a saw-tooth.
    let earlier_height = quantile(earlier.iter().map(|point| point.value), 0.9);
    let is_steady = middles.windows(2).all(rises)
        && growth > spread * MIN_GROWTH_TO_SPREAD
        && last.value >= middles[3].value - noise
        && earlier_height <= middles[1].value;
    is_steady.then_some(Pace {
        per_day,
        days: count - 1,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(days: i32, mut value: impl FnMut(f64) -> f64) -> Option<Pace> {
        let days = (-days..=0).map(f64::from);
        pace(days.map(|day| (day, value(day))))
    }

    fn step(day: f64, at: f64) -> f64 {
        if day < at { 0.0 } else { 40.0 }
    }

    type Shape = fn(f64) -> f64;

    #[test]
    fn steady_growth_has_its_pace() {
        let shapes: [(&str, Shape, f64); 5] = [
            ("line", |day| 200.0 + day, 1.0),
            ("weekly", |day| 200.0 + 7.0 * (day / 7.0).floor(), 1.0),
            ("one large step", |day| 200.0 + day + step(day, -45.0), 1.0),
            ("began last month", |day| 200.0 + 2.0 * day.max(-30.0), 2.0),
            (
                "drained",
                |day| if day == -9.0 { 0.0 } else { 200.0 + day },
                1.0,
            ),
        ];
        for (name, shape, expected) in shapes {
            let found = of(90, shape);
            let is_right = |pace: Pace| (pace.per_day / expected - 1.0).abs() < 0.15;
            assert!(found.is_some_and(is_right), "{name}: {found:?}");
        }
    }

    #[test]
    fn gaps_count_as_time_but_not_as_evidence() {
        let days = (-90..=0).filter(|day| day % 3 == 0 && !(-60..-40).contains(day));
        let found = pace(days.map(f64::from).map(|day| (day, 200.0 + 2.0 * day)));
        assert_eq!(found.map(|pace| (pace.per_day, pace.days)), Some((2.0, 23)));
    }

    #[test]
    fn too_few_days_two_steps_and_a_cleanup_give_no_pace() {
        assert_eq!(of(10, |day| 200.0 + day), None);
        assert_eq!(of(90, |day| step(day, -70.0) + step(day, -20.0)), None);
        assert_eq!(of(90, |day| 200.0 + day - step(day, -1.0)), None);
        assert_eq!(of(90, |day| 200.0 - day), None);
    }

    #[test]
    fn noise_a_step_and_cycles_give_no_pace() {
        for seed in 0..1000 {
            let mut random = fastrand::Rng::with_seed(seed);
            let days = random.i32(14..=90);
            let at = -f64::from(days) * random.f64();
            let period = 2.0 + random.f64() * f64::from(days) / 2.5;
            let noise = random.f64().powi(3) * 20.0;
            let stepped = of(days, |day| step(day, at) + noise * random.f64());
            let cycles = of(days, |day| ((day + at) / period).rem_euclid(1.0));
            assert_eq!([stepped, cycles], [None, None], "seed {seed}");
        }
    }
}

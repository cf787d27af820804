//! A series of samples whose size is bounded.

use crate::domain::Time;

/// Maximum number of samples in a series.
const MAX_SAMPLES: usize = 64;
/// Seconds between the samples of a new series.
const FIRST_STEP: u32 = 10;

/// Evenly spaced samples, followed by the newest. When it is full it drops every second sample,
/// and once it covers its retention period, the oldest.
#[derive(Clone, Debug, Default)]
pub(crate) struct Series {
    /// Unix time and value, in eight bytes.
    samples: Vec<(u32, f32)>,
    /// Minimum number of seconds between samples, except before the newest.
    step: u32,
}

impl Series {
    /// Adds a sample. `retention` is the number of seconds to keep.
    pub(super) fn push(&mut self, at: Time, value: f64, retention: u32) {
        let Ok(second) = u32::try_from(at.as_second()) else {
            return;
        };
        self.step = self.step.max(FIRST_STEP);
        // Samples lie in the future if the clock was set back.
        let kept = second.saturating_sub(retention)..second;
        self.samples.retain(|(at, _)| kept.contains(at));
        if let [.., (before, _), (newest, _)] = self.samples[..]
            && newest - before < self.step
        {
            self.samples.pop();
        }
        if let [(oldest, _), .., (newest, _)] = self.samples[..]
            && self.samples.len() >= MAX_SAMPLES
        {
            let mut keep = false;
            self.samples.retain(|_| {
                keep = !keep;
                keep
            });
            let half = MAX_SAMPLES as u32 / 2;
            // A gap must not make the series coarser than its samples are.
            let times = self.samples.iter().map(|(at, _)| *at);
            let dense = times.clone().zip(times.skip(1)).map(|(at, next)| next - at);
            let step = dense.min().unwrap_or(self.step);
            self.step = step.max(self.step).min((newest - oldest) / half);
        }
        self.samples.push((second, value as f32));
    }

    /// Returns the Unix time and the value of each sample, oldest first.
    pub(crate) fn points(&self) -> impl Iterator<Item = (f64, f64)> {
        let samples = self.samples.iter();
        samples.map(|(at, value)| (f64::from(*at), f64::from(*value)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY: u32 = 86_400;

    fn sampled(seconds: impl Iterator<Item = i64>, retention: u32) -> Vec<f64> {
        let mut series = Series::default();
        for second in seconds {
            series.push(Time::from_second(second).unwrap(), 1.0, retention);
            assert!(series.samples.capacity() <= MAX_SAMPLES);
        }
        series.points().map(|(at, _)| at).collect()
    }

    #[test]
    fn old_samples_are_thinned_out_evenly_and_the_newest_is_kept() {
        let times = sampled((0..=36_000).step_by(15), DAY);
        assert_eq!((times[0], times[times.len() - 1]), (0.0, 36_000.0));
        let steps = times.windows(2).map(|pair| pair[1] - pair[0]);
        assert!(steps.fold(0.0, f64::max) <= 36_000.0 / 30.0, "{times:?}");
    }

    #[test]
    fn samples_beyond_the_retention_are_dropped() {
        let times = sampled((0..=30 * 86_400).step_by(60), DAY);
        assert!(times[0] >= f64::from(29 * DAY) && times.len() >= 30);
    }

    #[test]
    fn a_clock_that_is_set_back_keeps_the_order() {
        assert_eq!(sampled([0, 60, 120, 30].into_iter(), DAY), [0.0, 30.0]);
    }
}

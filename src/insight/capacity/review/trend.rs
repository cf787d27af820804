//! How one figure has changed, and when it reaches its threshold.

use super::readings::Reading;
use crate::{
    domain::{DailySamples, Day, Measure, REVIEW_DAYS, RequestScope, counted},
    insight::{
        Level,
        trends::{MIN_PACE_SAMPLES, Pace, pace},
    },
};

/// The periods of the changes, in days.
pub(crate) const PERIODS: [i64; 3] = [7, 30, REVIEW_DAYS];
/// A date is at most this many times as far away as the days that it rests on, and at most a year.
const HORIZON_FACTOR: i64 = 12;
const YEAR: i64 = 365;
/// A date within this many days is marked as a warning.
const WARNING_DAYS: i64 = 30;

/// The change over a period.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Difference {
    pub amount: f64,
    /// The age of the sample that it starts from. If the period's first day has none, it is a
    /// little older, but never younger.
    pub days: i64,
}

/// When the threshold is reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reach {
    /// There is no capacity, as for a namespace.
    NoThreshold,
    Reached,
    /// In this many days.
    In(i64),
    /// Not within this many days, beyond which the pace says nothing.
    After(i64),
    /// It does not grow steadily.
    NoTrend,
    TooFewDays,
}

/// A figure with its past.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Trend {
    pub reading: Reading,
    /// The value on each day of the review. The last is today's.
    pub values: Vec<Option<f64>>,
    /// One for each of [`PERIODS`]. It is `None` if the history does not cover the period.
    pub changes: [Option<Difference>; 3],
    pub pace: Option<Pace>,
    pub reach: Reach,
    today: Day,
}

impl Trend {
    pub(super) fn of(reading: Reading, past: &DailySamples, today: Day) -> Self {
        let name = reading.measure.to_string();
        let value = |age: i64| match age {
            0 => Some(reading.value),
            _ => past.get(&today.plus(-age))?.get(&name).copied(),
        };
        let changes = PERIODS.map(|period| {
            // A laptop is closed at weekends and in holidays.
            let slack = 1 + period / 7;
            (period..=period + slack).find_map(|days| {
                let amount = reading.value - value(days)?;
                Some(Difference { amount, days })
            })
        });
        let ages = (0..=REVIEW_DAYS).rev();
        let values = Vec::from_iter(ages.clone().map(value));
        let daily = pace(ages.filter_map(|age| Some((-age as f64, value(age)?))));
        let pace = Pace::choose(daily, reading.recent_pace);
        Self {
            reach: reach(&reading, pace, values.iter().flatten().count()),
            reading,
            values,
            changes,
            pace,
            today,
        }
    }

    /// Returns the number of earlier days that have a value.
    pub(crate) fn days(&self) -> usize {
        self.values.iter().flatten().count() - 1
    }

    pub(crate) const fn date(&self) -> Option<Day> {
        match self.reach {
            Reach::In(days) => Some(self.today.plus(days)),
            _ => None,
        }
    }

    /// Returns its state, or `None` if nothing is known about its threshold.
    pub(crate) const fn level(&self) -> Option<Level> {
        match self.reach {
            Reach::Reached | Reach::In(..=WARNING_DAYS) => Some(Level::Warning),
            Reach::In(_) | Reach::After(_) | Reach::NoTrend => Some(Level::Ok),
            Reach::NoThreshold | Reach::TooFewDays => None,
        }
    }

    /// Whether the history covers any period.
    pub(super) fn has_period(&self) -> bool {
        self.changes.iter().any(Option::is_some)
    }

    /// Whether it is worth a row. A node always is, once it has a history.
    pub(super) fn is_notable(&self) -> bool {
        let is_node = matches!(
            self.reading.measure,
            Measure::Requested(RequestScope::Cluster | RequestScope::Node(_), _)
        );
        let mut changes = self.changes.iter().flatten();
        changes.any(|change| is_node || change.amount != 0.0)
            || matches!(self.reach, Reach::Reached | Reach::In(_))
    }

    /// Formats the changes: `+2 Gi`, `0`, `?`, or `~+2 Gi` for one that starts a little earlier.
    pub(crate) fn describe_changes(&self) -> [String; 3] {
        std::array::from_fn(|nth| match self.changes[nth] {
            None => "?".into(),
            Some(Difference { amount, days }) => {
                let mark = if days == PERIODS[nth] { "" } else { "~" };
                format!("{mark}{}", self.signed(amount))
            }
        })
    }

    /// Formats the growth in a day, or nothing without a pace.
    pub(crate) fn describe_pace(&self) -> String {
        self.pace
            .map_or_else(String::new, |pace| self.signed(pace.per_day))
    }

    /// Returns a text such as `85% in 23 days`.
    pub(crate) fn describe_reach(&self) -> String {
        let threshold = format!("{:.0}%", self.reading.threshold * 100.0);
        match self.reach {
            Reach::NoThreshold => String::new(),
            Reach::Reached => format!("over {threshold}"),
            Reach::In(days) => format!("{threshold} in {}", counted(days, "day")),
            Reach::After(days) => format!("not in {days} days"),
            Reach::NoTrend => "no trend".into(),
            Reach::TooFewDays => "?".into(),
        }
    }

    fn signed(&self, amount: f64) -> String {
        if amount == 0.0 {
            return "0".into();
        }
        let sign = if amount < 0.0 { '-' } else { '+' };
        format!("{sign}{}", self.reading.format(amount))
    }
}

fn reach(reading: &Reading, pace: Option<Pace>, samples: usize) -> Reach {
    let Some(capacity) = reading.capacity else {
        return Reach::NoThreshold;
    };
    let left = capacity * reading.threshold - reading.taken;
    match pace {
        _ if left <= 0.0 => Reach::Reached,
        Some(pace) => {
            let days = (left / pace.per_day).round().max(1.0) as i64;
            let horizon = (pace.days as i64 * HORIZON_FACTOR).min(YEAR);
            if days <= horizon {
                Reach::In(days)
            } else {
                Reach::After(horizon)
            }
        }
        None if samples < MIN_PACE_SAMPLES => Reach::TooFewDays,
        None => Reach::NoTrend,
    }
}

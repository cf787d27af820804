//! The time range of a log.

use jiff::{ZonedDateTime, civil};

use crate::domain::Time;

/// The forms of a range.
pub(crate) const EXAMPLES: &str = "15m, 2h..1h or 14:00..14:05";

/// The reason why a text is not a time range.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum RangeError {
    #[error("`{0}` is not a time; expected {EXAMPLES}")]
    NotATime(String),
    #[error("the range ends before it starts")]
    Reversed,
    #[error("the range starts in the future")]
    Future,
}

/// A range of time with at least one bound. It includes its start and not its end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TimeRange {
    pub since: Option<Time>,
    pub until: Option<Time>,
}

impl TimeRange {
    /// Parses `START`, `START..END` or `..END`. Returns `None` if there is no bound. A time
    /// without an offset is in the zone of `now`.
    pub(crate) fn parse(text: &str, now: &ZonedDateTime) -> Result<Option<Self>, RangeError> {
        let (start, end) = text.split_once("..").unwrap_or((text, ""));
        let since = bound(start, now, |clock| last_at(clock, now))?;
        let until = bound(end, now, |clock| match since {
            Some(since) => first_after(clock, &since.to_zoned_datetime(now.time_zone().clone())),
            None => last_at(clock, now),
        })?;
        match (since, until) {
            (None, None) => Ok(None),
            (Some(since), _) if since > now.timestamp() => Err(RangeError::Future),
            (Some(since), Some(until)) if until <= since => Err(RangeError::Reversed),
            _ => Ok(Some(Self { since, until })),
        }
    }

    pub(crate) fn contains(self, time: Time) -> bool {
        self.since.is_none_or(|since| since <= time) && self.until.is_none_or(|until| time < until)
    }

    /// Returns the range as it can be typed.
    pub(crate) fn text(self, now: &ZonedDateTime) -> String {
        match self.bounds(now) {
            [since, None] => since.unwrap_or_default(),
            bounds => bounds.map(Option::unwrap_or_default).join(".."),
        }
    }

    /// Returns a label such as `from 14:00:00 to 14:05:00`.
    pub(crate) fn label(self, now: &ZonedDateTime) -> String {
        match self.bounds(now) {
            [Some(since), Some(until)] => format!("from {since} to {until}"),
            [Some(since), None] => format!("since {since}"),
            [None, until] => format!("until {}", until.unwrap_or_default()),
        }
    }

    /// Formats the bounds, with their dates unless both are today.
    fn bounds(self, now: &ZonedDateTime) -> [Option<String>; 2] {
        let local = |time: Time| now.time_zone().to_datetime(time);
        let bounds = [self.since, self.until].map(|time| time.map(local));
        let is_today = bounds
            .iter()
            .flatten()
            .all(|time| time.date() == now.date());
        let format = if is_today { "%T" } else { "%F %T" };
        bounds.map(|time| Some(time?.strftime(format).to_string()))
    }
}

/// Parses a duration before `now`, a date with an optional time and offset, or a time of day, which
/// `place` gives its date.
fn bound(
    text: &str,
    now: &ZonedDateTime,
    place: impl FnOnce(civil::Time) -> Option<Time>,
) -> Result<Option<Time>, RangeError> {
    let text = text.trim();
    if text.is_empty() {
        return Ok(None);
    }
    let time = if let Ok(duration) = humantime::parse_duration(text) {
        now.timestamp().checked_sub(duration).ok()
    } else if let Ok(time) = text.parse::<Time>() {
        Some(time)
    } else if let Ok(time) = text.parse::<civil::DateTime>() {
        now.time_zone().to_timestamp(time).ok()
    } else {
        // `15` is the start of `15m` as well as of `15:00`, and an offset would be ignored
        let is_clock = text.contains(':') && !text.contains(['+', '-']);
        if is_clock {
            text.parse().ok().and_then(place)
        } else {
            None
        }
    };
    time.map(Some)
        .ok_or_else(|| RangeError::NotATime(text.into()))
}

/// Returns the last time, not after `limit`, at which a clock in its zone showed `clock`.
fn last_at(clock: civil::Time, limit: &ZonedDateTime) -> Option<Time> {
    let same_day = on(limit.date(), clock, limit).filter(|time| *time <= limit.timestamp());
    same_day.or_else(|| on(limit.date().yesterday().ok()?, clock, limit))
}

/// Returns the first time after `start` at which a clock in its zone shows `clock`.
fn first_after(clock: civil::Time, start: &ZonedDateTime) -> Option<Time> {
    let same_day = on(start.date(), clock, start).filter(|time| *time > start.timestamp());
    same_day.or_else(|| on(start.date().tomorrow().ok()?, clock, start))
}

/// Returns a time of day on a date, in the zone of `near`.
fn on(date: civil::Date, clock: civil::Time, near: &ZonedDateTime) -> Option<Time> {
    near.time_zone().to_timestamp(date.to_datetime(clock)).ok()
}

#[cfg(test)]
mod tests {
    use jiff::tz::TimeZone;

    use super::*;

    #[test]
    fn times_of_day_are_local_across_a_change_of_the_offset() {
        let zone = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap();
        let at = |text: &str| text.parse::<Time>().unwrap();
        let now = at("2026-03-29T10:00:00Z").to_zoned_datetime(zone);
        let range = TimeRange::parse("23:00..04:00", &now).unwrap().unwrap();
        assert_eq!(range.since, Some(at("2026-03-28T22:00:00Z")));
        assert_eq!(range.until, Some(at("2026-03-29T02:00:00Z")));
    }

    #[test]
    fn ranges_are_parsed_and_can_be_typed_as_they_are_shown() {
        let now: Time = "2026-01-02T15:00:00Z".parse().unwrap();
        let now = &now.to_zoned_datetime(TimeZone::UTC);
        let parse = |text: &str| TimeRange::parse(text, now);
        for (typed, shown) in [
            ("15m", "14:45:00"),
            ("2h .. 1h30m", "13:00:00..13:30:00"),
            ("..14:05", "..14:05:00"),
            ("14:30..16:00", "14:30:00..16:00:00"),
            ("23:50..00:10", "2026-01-01 23:50:00..2026-01-02 00:10:00"),
            ("2026-01-01", "2026-01-01 00:00:00"),
            ("2026-01-02T15:00:00+01:00", "14:00:00"),
        ] {
            assert_eq!(parse(typed).unwrap().unwrap().text(now), shown);
            assert_eq!(parse(shown), parse(typed));
        }
        assert_eq!(parse(" .. "), Ok(None));
        assert_eq!(parse("1h..2h"), Err(RangeError::Reversed));
        assert_eq!(parse("2027-01-01"), Err(RangeError::Future));
        for text in ["15", "25:00", "soon", "99999y", "14:00+01:00"] {
            assert_eq!(parse(text), Err(RangeError::NotATime(text.into())));
        }
    }
}

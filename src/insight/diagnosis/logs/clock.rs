//! Reads the time at which a line was logged.

use std::sync::LazyLock;

use jiff::{civil::DateTime, tz::Offset};
use regex::{Captures, Regex};

use crate::domain::Time;

const MONTHS: [&str; 12] = [
    "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
];
const CLOCK: &str = r"(?P<h>\d\d):(?P<m>\d\d):(?P<s>\d\d)(?:[.,]\d+)?";
const ZONE: &str = r"(?: ?(?P<zone>Z|UTC|GMT|[+-]\d\d:?\d\d)\b)?";
/// A date further into a line than this is part of its message.
const MAX_OFFSET: usize = 60;

/// ISO 8601 and its variants, the date of access logs and Redis, and that of `date`.
static DATES: LazyLock<Vec<Regex>> = LazyLock::new(|| {
    let formats = [
        format!(r"(?P<y>\d{{4}})[-/](?P<mon>\d\d)[-/](?P<d>\d\d)[T ]{CLOCK}{ZONE}"),
        format!(r"(?P<d>\d\d)[/ ](?P<mon>[A-Z][a-z]{{2}})[/ ](?P<y>\d{{4}})[: ]{CLOCK}{ZONE}"),
        format!(r"(?P<mon>[A-Z][a-z]{{2}}) +(?P<d>\d\d?) {CLOCK}{ZONE} (?P<y>\d{{4}})"),
    ];
    let compile = |format: &String| crate::text::pattern(&format!("(?-u){format}"));
    formats.iter().filter_map(compile).collect()
});

/// The time of a line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Stamp {
    /// The time, read as UTC if the line names no zone.
    pub time: Time,
    /// Whether the zone is known, so that the time can be compared with the cluster's.
    pub has_zone: bool,
}

impl Stamp {
    /// Wraps a time whose zone is known.
    pub(crate) const fn exact(time: Time) -> Self {
        let has_zone = true;
        Self { time, has_zone }
    }

    /// Reads the timestamp that a program put in its line. It must have a year.
    pub(crate) fn in_line(line: &str) -> Option<Self> {
        let is_header = |found: &Captures<'_>| {
            line.starts_with('{') || found.get(0).is_some_and(|all| all.start() <= MAX_OFFSET)
        };
        let formats = if has_clock(line) { &DATES[..] } else { &[] };
        let mut dates = formats.iter().filter_map(|format| format.captures(line));
        unix_time(line).or_else(|| date(&dates.find(is_header)?))
    }

    /// Returns the seconds from an earlier stamp of the same log.
    pub(crate) fn since(self, earlier: Self) -> i64 {
        self.time.as_second() - earlier.time.as_second()
    }
}

/// Whether a line has the colons of a time of day. That rules out most lines without a date.
fn has_clock(line: &str) -> bool {
    let bytes = line.as_bytes();
    memchr::memchr_iter(b':', bytes).any(|at| bytes.get(at + 3) == Some(&b':'))
}

/// Reads seconds or milliseconds since 1970, at the start of a line or in a JSON field.
fn unix_time(line: &str) -> Option<Stamp> {
    let mut keys = ["\"ts\":", "\"time\":", "\"timestamp\":"].into_iter();
    let is_json = memchr::memchr(b'{', line.as_bytes()).is_some();
    let field = keys.find_map(|key| is_json.then(|| line.split_once(key))?);
    let text = field.map_or(line, |(_, value)| value.trim_start());
    let digits = text.bytes().take_while(u8::is_ascii_digit).count();
    if !matches!(digits, 10 | 13) || !text.starts_with(['1', '2']) {
        return None;
    }
    let time = Time::from_second(text[..10].parse().ok()?).ok()?;
    Some(Stamp::exact(time))
}

fn date(found: &Captures<'_>) -> Option<Stamp> {
    let number = |name: &str| found[name].parse::<i8>().ok();
    let mut months = (1..).zip(MONTHS);
    let named = months.find_map(|(nth, name)| (*name == found["mon"]).then_some(nth));
    let year = found["y"].parse().ok()?;
    let month = named.or_else(|| number("mon"))?;
    let hour = number("h")?;
    let minute = number("m")?;
    let second = number("s")?;
    let local = DateTime::new(year, month, number("d")?, hour, minute, second, 0).ok()?;
    let zone = found
        .name("zone")
        .map(|zone| zone.as_str().replace(':', ""));
    let hhmm: i32 = zone
        .as_ref()
        .and_then(|zone| zone.parse().ok())
        .unwrap_or(0);
    let offset = Offset::from_seconds(hhmm / 100 * 3600 + hhmm % 100 * 60).ok()?;
    Some(Stamp {
        time: offset.to_timestamp(local).ok()?,
        has_zone: zone.is_some(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn common_timestamps_are_read() {
        let time = "2026-03-01T10:00:00Z".parse().unwrap();
        for (line, has_zone) in [
            ("2026-03-01T11:30:00.5+01:30 up", true),
            ("2026-03-01 10:00:00.123 UTC [1] LOG:  up", true),
            ("2026-03-01 10:00:00,123 - INFO - up", false),
            ("2026/03/01 10:00:00 [error] 7#7: down", false),
            ("10.0.0.1 - - [01/Mar/2026:05:00:00 -0500] \"GET /\"", true),
            ("1:M 01 Mar 2026 10:00:00.123 * up", false),
            ("Sun Mar  1 10:00:00 UTC 2026 up", true),
            ("1772359200: up", true),
            (r#"{"level":30,"time":1772359200123}"#, true),
        ] {
            assert_eq!(
                Stamp::in_line(line),
                Some(Stamp { time, has_zone }),
                "{line}"
            );
        }
        assert_eq!(Stamp::in_line("2026-13-41 10:00:00 up"), None);
    }
}

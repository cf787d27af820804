//! Times of log lines, and the place at which an interrupted log continues.

use std::sync::LazyLock;

use jiff::{SignedDuration, tz::TimeZone};
use regex::Regex;

use crate::domain::Time;

/// Length of a timestamp in UTC with nanoseconds, as the kubelet writes it.
const STAMP_LENGTH: usize = 30;

/// The last line that was received from a container. The kubelet resumes a log only at a whole
/// second, so it sends some lines again.
#[derive(Default)]
pub(super) struct Cursor {
    last: Option<Time>,
    /// Number of consecutive lines that have the time `last`.
    ties: usize,
    /// Lines of stdout and stderr are stamped separately, so the last line may not be the newest.
    newest: Option<Time>,
    /// Number of lines with the time `last` that have yet to be sent again.
    repeats: usize,
}

impl Cursor {
    /// Prepares for a new connection, and returns the time to read from.
    pub(super) fn rewind(&mut self) -> Option<Time> {
        self.repeats = self.ties;
        self.last?.checked_sub(SignedDuration::from_secs(1)).ok()
    }

    /// Records a line. Returns whether it is new.
    pub(super) fn advance(&mut self, stamp: Option<Time>) -> bool {
        if self.repeats > 0 && stamp <= self.newest {
            self.repeats -= usize::from(stamp == self.last);
            return false;
        }
        self.repeats = 0;
        if stamp.is_some() {
            self.ties = if stamp == self.last { self.ties + 1 } else { 1 };
            (self.last, self.newest) = (stamp, self.newest.max(stamp));
        }
        true
    }
}

/// Splits the kubelet's timestamp from a line. A dump may lack it, so there a time with another
/// precision is left in the line.
pub(super) fn split_stamp(line: &str, is_dump: bool) -> (Option<Time>, &str) {
    let (word, rest) = line.split_once(' ').unwrap_or((line, ""));
    let may_be_stamp =
        word.starts_with(|c: char| c.is_ascii_digit()) && (!is_dump || word.len() == STAMP_LENGTH);
    match may_be_stamp.then(|| word.parse().ok()).flatten() {
        Some(stamp) => (Some(stamp), rest),
        None => (None, line),
    }
}

/// Returns the time that a program wrote into a line. A time without a zone counts as UTC, and one
/// without a year as that of `now`.
pub(super) fn written_time(line: &str, now: Time) -> Option<Time> {
    static TIME: LazyLock<Option<Regex>> = LazyLock::new(|| {
        let date = r#"(?:^.{0,24}?|(?:time|ts|timestamp|@t)"?[:=] ?"?)([0-9]{4})[-/]([0-9]{2})[-/]([0-9]{2})[T ]"#;
        let klog = "^[IWEF]([0-9]{2})([0-9]{2}) ";
        let clock = "([0-9:]{8}(?:[.,][0-9]{1,9})?)([+-][0-9]{2}:?[0-9]{2})?";
        let epoch = r#""(?:ts|time|timestamp)": ?([0-9]{10})\.?([0-9]{0,9})"#;
        crate::text::pattern(&format!("(?:{date}|{klog}){clock}|{epoch}"))
    });
    let found = TIME.as_ref()?.captures(line)?;
    let group = |index| found.get(index).map(|group| group.as_str());
    if let Some(seconds) = group(8)
        && let Some(fraction) = group(9)
    {
        let nanoseconds = format!("{fraction:0<9}").parse().ok()?;
        return Time::new(seconds.parse().ok()?, nanoseconds).ok();
    }
    let year = group(1).map_or_else(
        || now.to_zoned_datetime(TimeZone::UTC).year().to_string(),
        str::to_owned,
    );
    let month = group(2).or(group(4))?;
    let day = group(3).or(group(5))?;
    let clock = group(6)?;
    let zone = group(7).unwrap_or("Z");
    format!("{year}-{month}-{day}T{clock}{zone}").parse().ok()
}

#[cfg(test)]
mod tests {
    use proptest::{prelude::*, test_runner::RngSeed};

    use super::*;

    #[test]
    fn times_are_found_in_common_formats() {
        let time: Time = "2026-01-02T15:04:05.5Z".parse().unwrap();
        for line in [
            "2026-01-02T16:04:05.5+01:00 up",
            "[2026/01/02 15:04:05,500] up",
            "I0102 15:04:05.500000 1 a.go:1] up",
            r#"{"level":"info","msg":"a rather long message","time":"2026-01-02T15:04:05.5Z"}"#,
            r#"{"ts":1767366245.5}"#,
            r#"{"time":1767366245500}"#,
        ] {
            assert_eq!(written_time(line, time), Some(time), "{line}");
        }
        let expiry = "the certificate of the server expires 2031-01-01 00:00:00";
        assert_eq!(written_time(expiry, time), None);
        let own = "2026-01-02T15:04:05.5Z up";
        assert_eq!(split_stamp(own, false), (Some(time), "up"));
        assert_eq!(split_stamp(own, true), (None, own));
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(24), ..ProptestConfig::default() })]

        #[test]
        fn each_line_is_accepted_once_wherever_connections_break(
            steps in prop::collection::vec((0..3i64, any::<bool>()), 1..60),
            cuts in prop::collection::vec(0..60usize, 0..8),
        ) {
            // lines share a time, or are slightly older than the one before
            let mut clock = 1_000_000;
            let stamps = steps.iter().zip(1..).map(|((step, is_early), nth)| {
                clock += if *is_early { 400 } else { step * 400 };
                let at = clock - if *is_early { 400 + nth } else { 0 };
                Time::from_millisecond(at).unwrap()
            });
            let log: Vec<(usize, Time)> = stamps.enumerate().collect();
            let (mut cursor, mut accepted) = (Cursor::default(), Vec::new());
            for cut in cuts.into_iter().chain([usize::MAX]) {
                let since = cursor.rewind().map_or(0, Time::as_second);
                let sent = log.iter().filter(|(_, at)| at.as_second() >= since).take(cut);
                accepted.extend(sent.filter(|(_, at)| cursor.advance(Some(*at))).copied());
            }
            prop_assert_eq!(accepted, log);
        }
    }
}

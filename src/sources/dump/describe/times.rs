//! Dates and ages as `describe` prints them.

use jiff::SignedDuration;

use crate::domain::Time;

/// Parses a date such as `Sat, 26 Dec 2026 12:43:39 +0000`. Go's zero time stands for none.
pub(super) fn date(text: &str) -> Option<Time> {
    let parser = jiff::fmt::rfc2822::DateTimeParser::new();
    let time = parser.parse_timestamp(text.trim()).ok()?;
    (time > Time::UNIX_EPOCH).then_some(time)
}

/// Parses an age such as `3m42s` or `2y30d`.
pub(super) fn age(text: &str) -> Option<SignedDuration> {
    let mut seconds = None;
    for part in text.split_inclusive(char::is_alphabetic) {
        let (number, unit) = part.split_at_checked(part.len() - 1)?;
        let unit = match unit {
            "s" => 1,
            "m" => 60,
            "h" => 3600,
            "d" => 86_400,
            "y" => 365 * 86_400,
            _ => return None,
        };
        let part = i64::from(number.parse::<u16>().ok()?) * unit;
        seconds = Some(part.saturating_add(seconds.unwrap_or_default()));
    }
    seconds.map(SignedDuration::from_secs)
}

/// The time at which something of this age began.
pub(super) fn ago(now: Time, age: Option<SignedDuration>) -> Option<Time> {
    now.checked_sub(age?).ok()
}

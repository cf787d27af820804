//! Dates and ages as `describe` prints them.

use jiff::SignedDuration;

use crate::domain::Time;

/// Parses a date such as `Sat, 26 Dec 2026 12:43:39 +0000`, or one in RFC 3339. Go's zero time stands
/// for none.
pub(super) fn date(text: &str) -> Option<Time> {
    let parser = jiff::fmt::rfc2822::DateTimeParser::new();
    let time = parser.parse_timestamp(text.trim());
    let time = time.or_else(|_| text.trim().parse()).ok()?;
    (time > Time::UNIX_EPOCH).then_some(time)
}

/// The time at which something of this age began.
pub(super) fn ago(now: Time, age: Option<SignedDuration>) -> Option<Time> {
    now.checked_sub(age?).ok()
}

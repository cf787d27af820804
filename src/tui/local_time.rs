//! Shows times in the user's time zone. The header's clock names the zone for all of them.

use std::sync::LazyLock;

use jiff::{ZonedDateTime, civil::DateTime, tz::TimeZone};
use regex::{Captures, Regex};

use super::app::App;
use crate::{domain::Time, text::pattern};

/// A time as the lower layers write it into a sentence. They use UTC, because their sentences are
/// also journalled and printed as JSON.
static IN_UTC: LazyLock<Option<Regex>> =
    LazyLock::new(|| pattern("([0-9]{4}-[0-9]{2}-[0-9]{2} [0-9]{2}:[0-9]{2}(:[0-9]{2})?) UTC"));

impl App {
    /// Sets the time zone of the screens, which is UTC otherwise.
    pub(crate) fn with_zone(mut self, zone: TimeZone) -> Self {
        self.zone = zone;
        self
    }

    /// Returns a time in the zone of the screens.
    pub(super) fn local(&self, time: Time) -> ZonedDateTime {
        time.to_zoned_datetime(self.zone.clone())
    }

    /// Converts the times in one of the program's own sentences. It is not for a command or a
    /// quote, which must stay as they are.
    pub(super) fn localize(&self, sentence: &str) -> String {
        convert(sentence, &self.zone, "")
    }

    /// Converts the time at the start of each journal record. It keeps the name of its zone,
    /// because this text can be saved and copied.
    pub(super) fn localize_journal(&self, records: &str) -> String {
        let lines = records.split_inclusive('\n');
        lines
            .map(|line| {
                if line.starts_with(' ') {
                    line.to_owned()
                } else {
                    convert(line, &self.zone, " %Z")
                }
            })
            .collect()
    }
}

/// Converts each time that is marked as UTC, and appends the format `suffix` to it.
fn convert(text: &str, zone: &TimeZone, suffix: &str) -> String {
    if !text.contains(" UTC") {
        return text.to_owned();
    }
    let Some(in_utc) = &*IN_UTC else {
        return text.to_owned();
    };
    let converted = in_utc.replace_all(text, |found: &Captures<'_>| {
        let written = found[1].parse::<DateTime>();
        let Ok(time) = written.and_then(|time| time.to_zoned_datetime(TimeZone::UTC)) else {
            return found[0].to_owned();
        };
        let clock = if found.get(2).is_some() { "%T" } else { "%R" };
        let format = format!("%F {clock}{suffix}");
        time.with_time_zone(zone.clone())
            .strftime(&format)
            .to_string()
    });
    converted.into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_time_gets_the_offset_of_its_own_date() {
        let zone = TimeZone::posix("CET-1CEST,M3.5.0,M10.5.0/3").unwrap();
        let text = "from 2026-01-31 23:30 UTC to 2026-07-01 10:00:05 UTC.";
        assert_eq!(
            convert(text, &zone, ""),
            "from 2026-02-01 00:30 to 2026-07-01 12:00:05."
        );
        for other in ["2026-01-31 23:30", "2026-13-40 25:00 UTC", "TZ is UTC"] {
            assert_eq!(convert(other, &zone, ""), other);
        }
    }
}

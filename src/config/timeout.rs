//! The value of `--request-timeout` and of the setting `request-timeout`.

use std::{borrow::Cow, fmt, str::FromStr, time::Duration};

use serde::{Deserialize, Deserializer, de};

const EXPECTED: &str = "seconds or a duration such as 90s, 2m or 1m30s, or 0 for no limit";

/// A time limit: whole seconds, or a duration with units. Zero means none.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TimeLimit(pub Duration);

/// A text that is no [`TimeLimit`].
#[derive(Debug, thiserror::Error)]
#[error("expected {EXPECTED}")]
pub struct InvalidTimeLimit;

impl FromStr for TimeLimit {
    type Err = InvalidTimeLimit;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let seconds = text.parse().ok().map(Duration::from_secs);
        let limit = seconds.or_else(|| humantime::parse_duration(text).ok());
        limit.map(Self).ok_or(InvalidTimeLimit)
    }
}

struct TextOrSeconds;

impl de::Visitor<'_> for TextOrSeconds {
    type Value = TimeLimit;

    fn expecting(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(EXPECTED)
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<TimeLimit, E> {
        text.parse().map_err(E::custom)
    }

    fn visit_i64<E: de::Error>(self, seconds: i64) -> Result<TimeLimit, E> {
        seconds.to_string().parse().map_err(E::custom)
    }
}

impl<'de> Deserialize<'de> for TimeLimit {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(TextOrSeconds)
    }
}

impl schemars::JsonSchema for TimeLimit {
    fn schema_name() -> Cow<'static, str> {
        "TimeLimit".into()
    }

    fn json_schema(_: &mut schemars::SchemaGenerator) -> schemars::Schema {
        schemars::json_schema!({"type": ["string", "integer"], "examples": ["90s", "2m", 0]})
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_limit_is_seconds_or_a_duration() {
        let millis = |text: &str| Some(text.parse::<TimeLimit>().ok()?.0.as_millis());
        for (text, expected) in [
            ("0", 0),
            ("0s", 0),
            ("45", 45_000),
            ("1.5s", 1_500),
            ("1m30s", 90_000),
            ("250ms", 250),
            ("2h", 7_200_000),
            ("1d", 86_400_000),
            ("1 s", 1_000),
        ] {
            assert_eq!(millis(text), Some(expected), "{text}");
        }
        for text in ["", "s", "-1", "-1s", "1.5", "1m30", "1.2.3s"] {
            assert_eq!(millis(text), None, "{text}");
        }
    }
}

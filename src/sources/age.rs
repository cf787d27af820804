//! Ages as the API server and kubectl print them.

use jiff::SignedDuration;

/// Parses an age such as `45s`, `3h20m` or `2y10d`.
pub(super) fn age(text: &str) -> Option<SignedDuration> {
    humantime::parse_duration(text).ok()?.try_into().ok()
}

//! Human-readable formatting of sizes, counts, lists and times, shared by all output.

use super::Time;
/// Formats a byte count with a binary unit and at most three significant digits.
#[allow(clippy::cast_precision_loss)] // display only
pub(crate) fn bytes(bytes: u64) -> String {
    let mut value = bytes as f64;
    for unit in ["B", "Ki", "Mi", "Gi", "Ti", "Pi"] {
        // Values that would round to 1000 use the next unit.
        if value < 999.5 {
            return if value >= 10.0 || unit == "B" || (value - value.round()).abs() < 0.05 {
                format!("{value:.0} {unit}")
            } else {
                format!("{value:.1} {unit}")
            };
        }
        value /= 1024.0;
    }
    format!("{value:.0} Ei")
}

/// Formats a count with a singular or plural noun: `1 pod`, `2 pods`.
pub(crate) fn counted<N: std::fmt::Display + PartialEq + From<u8>>(count: N, noun: &str) -> String {
    let suffix = if count == N::from(1) { "" } else { "s" };
    format!("{count} {noun}{suffix}")
}

/// Joins the first `limit` names and counts the rest: `a, b and 3 more`.
pub(crate) fn join_truncated<S: AsRef<str>>(names: &[S], limit: usize) -> String {
    let first: Vec<&str> = names.iter().take(limit).map(AsRef::as_ref).collect();
    let first = first.join(", ");
    match names.len().saturating_sub(limit) {
        0 => first,
        more => format!("{first} and {more} more"),
    }
}

/// Formats a duration in one unit.
pub(crate) fn seconds(seconds: u64) -> String {
    match seconds {
        0..120 => format!("{seconds}s"),
        120..7200 => format!("{}m", seconds / 60),
        7200..172_800 => format!("{}h", seconds / 3600),
        _ => format!("{}d", seconds / 86_400),
    }
}

/// Returns the seconds from one time to another, which are negative if that is the earlier one.
pub(crate) fn seconds_between(from: Time, to: Time) -> i64 {
    to.duration_since(from).as_secs()
}

/// Formats the time elapsed since `at`, such as `5m ago`.
pub(crate) fn ago(at: Time, now: Time) -> String {
    format!("{} ago", elapsed(at, now))
}

/// Formats a period in whole minutes or more, so that a dialog does not change every second.
pub(crate) fn elapsed(from: Time, to: Time) -> String {
    match to.duration_since(from).as_mins().max(0).unsigned_abs() {
        minutes @ 0..2 => format!("{minutes}m"),
        minutes => seconds(minutes * 60),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_lists_are_truncated_with_a_count() {
        assert_eq!(
            join_truncated(&["a", "b", "c", "d"], 3),
            "a, b, c and 1 more"
        );
        assert_eq!(join_truncated(&["a", "b"], 3), "a, b");
    }

    #[test]
    fn ago_picks_a_suitable_unit() {
        let at = |second| Time::from_second(second).unwrap();
        assert_eq!(ago(at(0), at(3600)), "60m ago");
        assert_eq!(ago(at(0), at(86_400 * 3)), "3d ago");
    }
}

//! Ages as the API server and kubectl print them.

use jiff::SignedDuration;

/// Parses an age such as `45s`, `3h20m` or `2y10d`.
pub(super) fn age(text: &str) -> Option<SignedDuration> {
    let mut seconds = None;
    for part in text.split_inclusive(|c: char| !c.is_ascii_digit()) {
        let (number, unit) = part.split_at_checked(part.len() - 1)?;
        let unit: i64 = match unit {
            "s" => 1,
            "m" => 60,
            "h" => 3600,
            "d" => 86_400,
            "y" => 365 * 86_400,
            _ => return None,
        };
        let part = i64::from(number.parse::<u32>().ok()?) * unit;
        seconds = Some(part.saturating_add(seconds.unwrap_or(0)));
    }
    seconds.map(SignedDuration::from_secs)
}

//! Splits a log into lines. Lines that differ only in their numbers have the same shape, and only
//! the first line of each shape is classified.

use std::hash::Hasher;

use rustc_hash::{FxHashMap, FxHasher};

use crate::{
    domain::{Moment, Time},
    insight::diagnosis::logs::{
        clock::Stamp,
        line::{self, Role},
    },
};

/// A longer line is a payload and is truncated to this many bytes.
const MAX_LINE_BYTES: usize = 4096;
/// A line without a time has that of a line at most this far above it, as in a stack trace.
const MAX_UNTIMED_LINES: usize = 8;

/// One line that is not blank.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Line<'a> {
    /// The text, without the kubelet's timestamp.
    pub text: &'a str,
    pub role: Role,
    /// Its number in the log, from 1.
    pub number: usize,
    /// Number of lines above it, not counting stack frames.
    pub ordinal: usize,
    /// The index of its shape.
    pub shape: usize,
    /// The kubelet's timestamp; may be empty.
    stamp: &'a str,
}

/// The lines that differ only in their numbers.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Shape {
    pub role: Role,
    /// The HTTP status of its first line, if that is from an access log.
    pub status: Option<u16>,
    pub count: usize,
    /// The index of its first line.
    pub first: usize,
    /// The index of its last line.
    pub last: usize,
}

/// A log, split and classified.
#[derive(Debug, Default)]
pub(crate) struct Log<'a> {
    pub lines: Vec<Line<'a>>,
    /// In the order of their first lines.
    pub shapes: Vec<Shape>,
    /// Number of lines, not counting stack frames.
    pub length: usize,
    times: &'a [Moment],
}

impl<'a> Log<'a> {
    /// Splits a text without escape sequences. `times` is empty, or has the time of each of its lines.
    pub(crate) fn new(text: &'a str, times: &'a [Moment]) -> Self {
        let mut log = Self {
            times,
            ..Self::default()
        };
        let mut known: FxHashMap<(u64, bool), usize> = FxHashMap::default();
        let ends = memchr::memchr_iter(b'\n', text.as_bytes()).chain([text.len()]);
        let mut from = 0;
        for (number, end) in (1..).zip(ends) {
            let (stamp, text) = split_timestamp(&text[std::mem::replace(&mut from, end + 1)..end]);
            let text = truncated(text.trim_ascii_end());
            if text.is_empty() {
                continue;
            }
            // Python prints the source line below each frame.
            let is_frame = |above: &Line<'_>| above.text.trim_start().starts_with("File \"");
            let is_source = text.starts_with("    ") && log.lines.last().is_some_and(is_frame);
            let at = log.lines.len();
            let index = *known.entry((shape_of(text), is_source)).or_insert_with(|| {
                let (role, status) = if is_source {
                    (Role::Frame, None)
                } else {
                    line::role_and_status(text)
                };
                log.shapes.push(Shape {
                    role,
                    status,
                    count: 0,
                    first: at,
                    last: at,
                });
                log.shapes.len() - 1
            });
            let shape = &mut log.shapes[index];
            shape.count += 1;
            shape.last = at;
            log.lines.push(Line {
                text,
                role: shape.role,
                number,
                ordinal: log.length,
                shape: index,
                stamp,
            });
            log.length += usize::from(shape.role != Role::Frame);
        }
        log
    }

    /// Returns the time of a line, if it can be compared with the cluster's.
    pub(super) fn exact_time(&self, at: usize) -> Option<Time> {
        Some(self.time(at).filter(|stamp| stamp.has_zone)?.time)
    }

    /// Returns the time of a line: the kubelet's, or else the program's own.
    pub(crate) fn time(&self, at: usize) -> Option<Stamp> {
        let line = self.lines.get(at)?;
        let stored = self.times.get(line.number - 1).and_then(|time| time.time());
        let kubelet = stored.or_else(|| line.stamp.parse().ok());
        kubelet.map(Stamp::exact).or_else(|| {
            let above = self.lines[..=at].iter().rev();
            let above = above.filter(|line| line.role != Role::Frame);
            above
                .take(MAX_UNTIMED_LINES)
                .find_map(|line| Stamp::in_line(line.text))
        })
    }
}

fn truncated(text: &str) -> &str {
    let end = (0..=MAX_LINE_BYTES.min(text.len())).rfind(|at| text.is_char_boundary(*at));
    &text[..end.unwrap_or_default()]
}

/// Returns the position of the first digit. Every byte of a log passes here, so it tests eight at once.
fn first_digit(bytes: &[u8]) -> Option<usize> {
    const fn each(byte: u8) -> u64 {
        u64::from_le_bytes([byte; 8])
    }
    let (words, rest) = bytes.as_chunks::<8>();
    for (nth, word) in words.iter().enumerate() {
        // Digits become 0 to 9, the only values that borrow when 10 is subtracted.
        let values = u64::from_le_bytes(*word) ^ each(b'0');
        let digits = values.wrapping_sub(each(10)) & !values & each(0x80);
        if digits != 0 {
            return Some(8 * nth + digits.trailing_zeros() as usize / 8);
        }
    }
    Some(8 * words.len() + rest.iter().position(u8::is_ascii_digit)?)
}

/// Returns the hash of the shape that [`Log::new`] gives a line.
pub(super) fn shape_hash(line: &str) -> u64 {
    let (_, text) = split_timestamp(line);
    shape_of(truncated(text.trim_ascii_end()))
}

/// Hashes a line without its words that have digits, except for those that can change its meaning.
fn shape_of(text: &str) -> u64 {
    let bytes = text.as_bytes();
    let mut hasher = FxHasher::default();
    // klog's level is the first letter of a date.
    hasher.write_u8(bytes.first().map_or(0, |byte| match byte {
        b'0'..=b'9' => b'0',
        other => *other,
    }));
    let mut unhashed = 0;
    let mut at = 0;
    while let Some(skipped) = first_digit(&bytes[at..]) {
        at += skipped;
        let mut start = at;
        while start > unhashed && bytes[start - 1].is_ascii_alphanumeric() {
            start -= 1;
        }
        while at < bytes.len() && bytes[at].is_ascii_alphanumeric() {
            at += 1;
        }
        hasher.write(&bytes[unhashed..start]);
        unhashed = at;
        let before = &bytes[..start];
        match (before.last(), &bytes[start..at]) {
            // the class of an HTTP status, or a count of no errors
            (
                None | Some(b' ' | b'=' | b'"'),
                [class @ b'4'..=b'5', _, b'0'..=b'9'] | [class @ b'0'],
            ) => {
                hasher.write_u8(*class);
            }
            // the same in JSON, or a numeric level
            (Some(b':'), [class, ..]) if before.ends_with(b"\":") && at - start <= 3 => {
                let is_level = before.ends_with(b"level\":");
                if is_level || *class == b'0' || at - start == 3 && matches!(class, b'4' | b'5') {
                    hasher.write_u8(*class);
                }
            }
            _ => {}
        }
        if before.last() == Some(&b' ') && ends_with_dial(before) {
            hasher.write(
                text[start..]
                    .split(' ')
                    .next()
                    .unwrap_or_default()
                    .as_bytes(),
            );
        }
    }
    hasher.write(&bytes[unhashed..]);
    hasher.finish()
}

/// The words before the address that a connection failed to reach.
const DIALS: [&str; 2] = ["dial tcp ", "ECONNREFUSED "];

fn ends_with_dial(before: &[u8]) -> bool {
    DIALS.iter().any(|dial| before.ends_with(dial.as_bytes()))
}

/// Returns the address that a line failed to reach. Another address is another failure.
pub(super) fn dialed(text: &str) -> Option<&str> {
    let (_, rest) = text.split_once(DIALS.iter().find(|dial| text.contains(**dial))?)?;
    rest.split(' ').next()
}

/// Splits off the kubelet's timestamp, and drops that of the s6 supervisor. Both have nine decimals.
fn split_timestamp(line: &str) -> (&str, &str) {
    let bytes = line.as_bytes();
    let has_decimals = bytes.get(19) == Some(&b'.')
        && bytes
            .get(20..29)
            .is_some_and(|digits| digits.iter().all(u8::is_ascii_digit));
    if !has_decimals {
        return ("", line);
    }
    match (bytes[10], &bytes[29..]) {
        (b'T', [b'Z' | b'+' | b'-', ..]) => {
            let (stamp, text) = line.split_once(' ').unwrap_or((line, ""));
            (stamp, split_supervisor(text))
        }
        _ => ("", split_supervisor(line)),
    }
}

/// Removes `2026-03-01 10:00:00.000000000` and two spaces, which would hide a stack trace.
fn split_supervisor(line: &str) -> &str {
    let bytes = line.as_bytes();
    let is_stamped = bytes.get(29..31) == Some(b"  ")
        && (bytes[10], bytes[19]) == (b' ', b'.')
        && bytes[20..29].iter().all(u8::is_ascii_digit);
    if is_stamped { &line[31..] } else { line }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_digit_is_found_among_any_bytes() {
        let mut random = fastrand::Rng::with_seed(1);
        for length in (0..40).cycle().take(10_000) {
            let bytes: Vec<u8> = (0..length).map(|_| random.u8(..)).collect();
            assert_eq!(
                first_digit(&bytes),
                bytes.iter().position(u8::is_ascii_digit)
            );
        }
    }

    #[test]
    fn numbers_that_change_the_meaning_change_the_shape() {
        assert_eq!(
            shape_of("10:01 job a7 took 3s"),
            shape_of("23:59 job 12 took 40s")
        );
        for (one, other) in [
            ("\"GET / HTTP/1.1\" 200 5", "\"GET / HTTP/1.1\" 502 5"),
            ("{\"status\":200}", "{\"status\":500}"),
            ("{\"level\":30}", "{\"level\":50}"),
            ("I0102 a", "E0102 a"),
            ("0 failed", "7 failed"),
            ("dial tcp 10.0.0.7:5432: no", "dial tcp 10.0.0.8:6379: no"),
        ] {
            assert_ne!(shape_of(one), shape_of(other), "{one}");
        }
    }

    #[test]
    fn the_kubelets_time_wins_over_the_programs() {
        let text =
            "2026-03-01T10:00:00.000000000Z 2001-01-01 00:00:00 a\n\n2026-03-01 11:00:00 b\nc";
        let log = Log::new(text, &[]);
        let time = |log: &Log<'_>, at| log.time(at).unwrap().time.to_string();
        assert_eq!(time(&log, 0), "2026-03-01T10:00:00Z");
        assert_eq!(time(&log, 2), "2026-03-01T11:00:00Z");
        let times = [1, 2, 3, 4].map(|second| jiff::Timestamp::from_second(second).ok().into());
        assert_eq!(time(&Log::new(text, &times), 1), "1970-01-01T00:00:03Z");
    }
}

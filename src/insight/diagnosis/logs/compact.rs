//! What is kept of a log once it has been digested.

use std::hash::{BuildHasher, Hash, Hasher};

use rustc_hash::{FxBuildHasher, FxHashMap, FxHasher};

use super::{
    digest::{Digest, Entry, last_lines},
    lines::shape_hash,
};
use crate::domain::Time;

/// Number of lines at the end of a log that rules search as text.
const SEARCHED_LINES: usize = 300;
/// This many of them are kept even if they repeat, because they show the present state.
const NEWEST_LINES: usize = 16;
/// More copies of a line make no cause more likely.
const MAX_COPIES: usize = 4;
/// No rule distinguishes counts of an error above this.
const MANY: usize = 10;

/// Returns the last non-empty lines of a log, at any level.
pub(crate) fn tail(text: &str) -> impl Iterator<Item = &str> {
    let lines = last_lines(text, SEARCHED_LINES).lines();
    lines.map(str::trim_end).filter(|line| !line.is_empty())
}

/// Returns the searched lines, without those that later ones repeat at other times or counts.
pub(crate) fn without_repeats(text: &str) -> String {
    let mut copies = FxHashMap::<u64, usize>::default();
    let mut kept = Vec::new();
    for line in last_lines(text, SEARCHED_LINES).lines().rev() {
        let count = copies.entry(without_numbers(line)).or_default();
        *count += 1;
        if *count <= MAX_COPIES || kept.len() < NEWEST_LINES {
            kept.push(line);
        }
    }
    kept.iter().rev().flat_map(|line| [*line, "\n"]).collect()
}

/// Hashes a line without its times and counts. Names, IP addresses and the class of a status stay.
fn without_numbers(line: &str) -> u64 {
    let is_separator = |byte: &u8| !byte.is_ascii_alphanumeric() && !matches!(byte, b'-' | b'.');
    let is_number = |word: &[u8]| {
        word.iter()
            .all(|byte| matches!(byte, b'0'..=b'9' | b'-' | b'.' | b'T' | b'Z'))
            && word.iter().filter(|byte| **byte == b'.').count() < 3
    };
    let mut hasher = FxHasher::default();
    for word in line.as_bytes().split(is_separator) {
        match word {
            [class @ (b'4' | b'5'), _, _] if is_number(word) => hasher.write_u8(*class),
            _ if is_number(word) => {}
            _ => hasher.write(word),
        }
    }
    hasher.finish()
}

/// Hashes what rules take from a digest, so that more lines of the same sort outdate no diagnosis.
/// The last words count only for a container that `has_failed`.
pub(crate) fn meaning(digest: &Digest, read_at: Option<Time>, has_failed: bool) -> u64 {
    let line = |entry: &Entry| (shape_hash(&entry.text), entry.count.min(MANY));
    let entries = digest.entries.iter();
    let telling = entries.filter(|entry| has_failed || entry.is_error || entry.matches);
    let repeated = digest.repeated.iter().map(|error| {
        let course = &error.course;
        let quiet = read_at
            .zip(course.last.stamp)
            .map(|(read, last)| read.duration_since(last.time).as_secs());
        let is_overdue = quiet > Some(course.quiet_limit);
        (
            line(&error.entry),
            course.is_frequent,
            course.has_stopped,
            is_overdue,
        )
    });
    FxBuildHasher.hash_one((
        unordered(telling.map(line)),
        unordered(repeated),
        unordered(
            digest
                .volume_errors
                .iter()
                .map(|error| (&error.volume, shape_hash(&error.text))),
        ),
        [&digest.fatal, &digest.retry].map(|entry| entry.as_ref().map(line)),
        unordered(digest.listening.iter().map(|(port, _)| port)),
        unordered(digest.announcements.iter().map(|text| shape_hash(text))),
        digest.length == 0,
    ))
}

fn unordered(items: impl Iterator<Item = impl Hash>) -> u64 {
    items
        .map(|item| FxBuildHasher.hash_one(item))
        .fold(0, u64::wrapping_add)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::diagnosis::Runbooks;

    #[test]
    fn only_a_line_that_differs_in_a_time_or_a_count_is_dropped() {
        let kept = "2026-03-01T10:00:01.5Z PVC data-1 on 10.0.0.1: 200\n\
                    2026-03-01T10:00:02.5Z PVC data-0 on 10.0.0.2: 200\n\
                    2026-03-01T10:00:03.5Z PVC data-0 on 10.0.0.1: 503\n";
        let repeated = "2026-03-01T09:59:00.25Z PVC data-0 on 10.0.0.1: 17\n";
        let kept = kept.to_owned() + &repeated.repeat(NEWEST_LINES);
        assert_eq!(without_repeats(&format!("{repeated}{kept}")), kept);
    }

    #[test]
    fn the_meaning_changes_with_a_new_error_and_when_one_stops() {
        let of = |minute: u8, extra: &str, read_in_minute: u8| {
            let line =
                |second| format!("2026-03-01T10:{minute}:{second}Z ERROR job {second} failed\n");
            let log = (10..40).map(line).collect::<String>() + extra;
            let read_at = format!("2026-03-01T10:{read_in_minute}:45Z").parse().ok();
            meaning(&Digest::of(&log, &[], &Runbooks::default()), read_at, false)
        };
        let first = of(10, "", 10);
        assert_eq!(first, of(15, "", 15));
        assert_ne!(first, of(10, "ERROR no space left on device\n", 10));
        assert_ne!(first, of(10, "", 15));
    }
}

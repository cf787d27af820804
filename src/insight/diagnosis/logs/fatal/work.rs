//! Finds the lines that a program outlived: those after which it went on with its ordinary work.

use crate::insight::diagnosis::logs::{
    clock::Stamp,
    echo::without_echoes,
    fatal,
    line::{self, Role},
};

/// The weight of a record of ordinary work.
const RECORD: usize = 4;
/// The weight of a line without a level or a time, which may also be part of an error's text.
const BARE_LINE: usize = 1;
/// This much work between an error and the fatal one separates them.
const BEFORE_ERROR: usize = 2 * RECORD;
/// This much work after the last error shows that it did not end the program.
const BEFORE_END: usize = 5 * RECORD;
/// Maximum number of lines that are weighed, not counting stack frames.
const WINDOW: usize = 100;

/// Parts of the words with which a program begins to wind down, in lower case.
const ENDING: [&str; 6] = ["abort", "destroy", "exit", "shut", "stop", "terminat"];
/// Parts of the words with which it tidies up or tries again.
const NO_PROGRESS: [&str; 11] = [
    "attempt",
    "clean",
    "clos",
    "disconnect",
    "dispos",
    "kill",
    "paus",
    "reconnect",
    "retry",
    "sleep",
    "wait",
];

/// What a line says about the work of a program.
enum LineSort {
    Record,
    BareLine,
    /// The lines below it are part of the program's end.
    Ending,
    None,
}

/// Returns the number of lines that the program outlived before the fatal error at `fatal`.
pub(crate) fn outlived_before(lines: &[(&str, Role)], fatal: usize) -> usize {
    let above = &lines[..fatal];
    let (text, role) = lines[fatal];
    let separated = last_before(above, BEFORE_ERROR, BARE_LINE);
    if has_own_reason(text, role) {
        separated.max(last_before(above, RECORD, 0))
    } else {
        separated
    }
}

/// Whether a fatal error is an exception with a type. Any other may only sum up the errors above it.
pub(crate) fn has_own_reason(text: &str, role: Role) -> bool {
    role == Role::Exception && !text.starts_with("Error")
}

/// Returns the number of lines that the program outlived, whatever ended it. What follows a fatal
/// error is often a bare text, such as the program's help, so only records count.
pub(crate) fn outlived(lines: &[(&str, Role)]) -> usize {
    last_before(lines, BEFORE_END, 0)
}

/// Returns the position from which the lines hold `needed` work, or else 0.
fn last_before(lines: &[(&str, Role)], needed: usize, bare_line: usize) -> usize {
    let records = lines.iter().enumerate().rev();
    let records = records.filter(|(_, (_, role))| *role != Role::Frame);
    let mut sum = 0;
    for (at, (text, role)) in records.take(WINDOW) {
        match progress(text, *role) {
            LineSort::Record => sum += RECORD,
            LineSort::BareLine => sum += bare_line,
            LineSort::Ending => sum = 0,
            LineSort::None => {}
        }
        if sum >= needed {
            return at;
        }
    }
    0
}

fn progress(text: &str, role: Role) -> LineSort {
    if role > Role::Plain || fatal::continues(text) {
        return LineSort::None;
    }
    let message = line::message(&without_echoes(text)).to_ascii_lowercase();
    let has = |parts: &[&str]| parts.iter().any(|part| message.contains(part));
    if has(&ENDING) {
        LineSort::Ending
    } else if has(&NO_PROGRESS) || line::has_error_word(&message) || message.ends_with(':') {
        LineSort::None
    } else if role == Role::Info || Stamp::in_line(text).is_some() {
        LineSort::Record
    } else {
        LineSort::BareLine
    }
}

/// Whether two errors name the same path, address or variable, and so belong to one failure.
pub(crate) fn are_tied(one: &str, other: &str) -> bool {
    const MIN_LEN: usize = 6;
    let message = line::message(one);
    let words = message.split(|c: char| c.is_whitespace() || "\"'`()[],;=".contains(c));
    let mut names = words
        .map(|word| word.trim_matches(['.', ':']))
        .filter(|word| word.len() >= MIN_LEN && word.contains(['/', '.', '_']));
    let other = line::message(other);
    names.any(|name| other.contains(name))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn lines(log: &str) -> Vec<(&str, Role)> {
        log.lines().map(|text| (text, line::role(text))).collect()
    }

    #[test]
    fn work_separates_an_error_from_the_fatal_one_and_winding_down_does_not() {
        for (between, expected) in [
            ("INFO loaded shelves\nINFO loaded prices", 1),
            ("INFO retrying in 5s\nINFO shutting down", 0),
            ("INFO loaded shelves", 0),
            ("4 | port = 80\n5 | # note", 0),
        ] {
            let log = format!("ERROR no theme\n{between}\nFATAL cannot go on");
            let lines = lines(&log);
            assert_eq!(outlived_before(&lines, lines.len() - 1), expected, "{log}");
        }
    }

    #[test]
    fn a_help_text_after_an_error_is_no_work() {
        let after = |line: &str| format!("ERROR unknown flag\n{}", line.repeat(8));
        assert_eq!(outlived(&lines(&after("serve   runs the server\n"))), 0);
        assert!(outlived(&lines(&after("INFO served a page\n"))) > 0);
    }

    #[test]
    fn errors_about_one_path_are_tied() {
        assert!(are_tied(
            "WARN chown /srv/data: denied",
            "FATAL open /srv/data/db"
        ));
        assert!(!are_tied(
            "WARN no theme is chosen",
            "FATAL no port is chosen"
        ));
    }
}

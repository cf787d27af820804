//! Finds the error that ended a program: the end of the last chain of causes in its log.

pub(super) mod block;
pub(crate) mod remedy;
pub(super) mod work;

use crate::insight::diagnosis::logs::{
    formats,
    line::{self, Role},
};

/// Number of lines from the end to search, not counting stack frames.
const WINDOW: usize = 60;
/// Maximum number of continuation lines below an error.
const CONTINUATION: usize = 7;

/// A program that an error ends logs at most this many lines more.
const LAST_WORDS: usize = 5;

/// Phrases that only announce that the program exits.
const ANNOUNCEMENTS: [&str; 12] = [
    "abort",
    "exiting",
    "exited",
    "exit status",
    "exit code",
    "shutting down",
    "shutdown",
    "terminating",
    "command failed",
    "failed to boot",
    "giving up",
    "a complete log of this run",
];
/// Phrases that only sum up the errors above them.
const SUMMARIES: [&str; 2] = ["found in configuration", "failed to start their listeners"];
/// A longer message says more than that the program exits.
const MAX_ANNOUNCEMENT_LEN: usize = 64;

/// Returns the line range of the fatal error, including its continuation lines.
pub(crate) fn find(lines: &[(&str, Role)]) -> Option<std::ops::Range<usize>> {
    let outlived = work::outlived(lines);
    let recent: Vec<usize> = (0..lines.len())
        .rev()
        .filter(|at| !matches!(lines[*at], (_, Role::Frame)))
        .take(WINDOW)
        // The other programs of a container may go on after one of them has died.
        .filter(|at| {
            *at >= outlived || matches!(lines[*at], (_, Role::Fatal)) || ends_worker(lines, *at)
        })
        .collect();
    let last = |wanted: &dyn Fn(&str, Role) -> bool| {
        let mut candidates = recent.iter().copied();
        candidates.find(|at| {
            let (text, role) = lines[*at];
            wanted(text, role) && !announces_end(text)
        })
    };
    // Spring Boot describes some failures instead of printing their trace.
    let described = last(&|text, _| text == "Description:").map(|at| at + 1);
    let thrown = last(&|_, role| role >= Role::Exception);
    let logged = last(&|text, role| {
        let is_error = role == Role::Error
            || role == Role::Plain && !continues(text) && line::has_error_word(text);
        is_error && matches!(line::role_and_status(text), (_, None))
    });
    let head = match (described.filter(|at| *at < lines.len()), thrown, logged) {
        (Some(at), ..) => at,
        // The program survived the exception, so the later error is the fatal one.
        (None, Some(thrown), Some(logged))
            if survived_exception(&lines[thrown..logged.max(thrown)])
                && !(ends_worker(lines, thrown) && lines.len() - logged > LAST_WORDS) =>
        {
            logged
        }
        (None, Some(thrown), _) => root_cause(lines, thrown),
        (None, None, logged) => logged?,
    };
    Some(head..head + 1 + continuation(lines, head))
}

/// Whether nothing caught the exception at `at`, so that it ended a thread or a child process.
fn ends_worker(lines: &[(&str, Role)], at: usize) -> bool {
    let is_heading = |text: &str| {
        text.starts_with("Exception in thread")
            || text.starts_with("Process ") && text.ends_with(':')
    };
    let mut above = lines[..at].iter().rev();
    let (text, role) = lines[at];
    role == Role::Exception
        && (is_heading(text)
            || above
                .find(|(_, role)| *role != Role::Frame)
                .is_some_and(|(text, _)| is_heading(text)))
}

/// Whether the program logged ordinary work after the exception that begins these lines.
fn survived_exception(lines: &[(&str, Role)]) -> bool {
    let caught = lines
        .first()
        .is_some_and(|(_, role)| *role == Role::Exception);
    let is_work = |(text, role): &(&str, Role)| *role == Role::Info && !announces_end(text);
    caught && lines.iter().any(is_work)
}

fn announces_end(text: &str) -> bool {
    let lower = text.to_ascii_lowercase();
    let has = |phrase: &&str| lower.contains(phrase);
    SUMMARIES.iter().any(has)
        || ANNOUNCEMENTS.iter().any(has) && line::message(text).len() <= MAX_ANNOUNCEMENT_LEN
}

/// Whether a line belongs to the one above it.
pub(super) fn continues(text: &str) -> bool {
    text.starts_with([' ', '\t']) || formats::is_detail(text)
}

/// Java, .NET and Node print the root cause last. Python prints it first, and Rust's `anyhow` lists the
/// causes below a bare `Caused by:`.
fn root_cause(lines: &[(&str, Role)], mut at: usize) -> usize {
    let (text, _) = lines[at];
    if text.trim() == "Caused by:" {
        let listed = lines[at + 1..]
            .iter()
            .take_while(|(text, _)| text.starts_with(' '));
        return at + listed.count();
    }
    loop {
        let mut above = (0..at).rev().skip_while(|at| {
            let (text, role) = lines[*at];
            role == Role::Frame && !text.starts_with("The above exception was the direct cause")
        });
        let linked = above
            .next()
            .filter(|at| matches!(lines[*at], (_, Role::Frame)));
        match linked.and_then(|_| above.find(|at| matches!(lines[*at], (_, Role::Exception)))) {
            Some(cause) => at = cause,
            None => return at,
        }
    }
}

/// Counts the continuation lines below an error.
fn continuation(lines: &[(&str, Role)], head: usize) -> usize {
    let (heading, _) = lines[head];
    let introduces = heading.ends_with(':');
    let below = lines[head + 1..].iter().take(CONTINUATION).enumerate();
    below
        .take_while(|(nth, (text, role))| {
            let follows = continues(text) || introduces && (*nth == 0 || *role == Role::Plain);
            follows && !matches!(role, Role::Frame | Role::Info)
        })
        .count()
}

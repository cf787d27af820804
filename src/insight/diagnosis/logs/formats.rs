//! The log formats that do not name a level in the usual way: Redis, PostgreSQL and the errors of
//! command-line programs.

use crate::insight::diagnosis::logs::{
    line::{self, Role},
    wording::Wording,
};

/// The label of a PostgreSQL line ends within this many bytes.
const PREFIX_BYTES: usize = 120;

/// Returns the role and the message of a line in the format of Redis or PostgreSQL.
pub(super) fn parse(text: &str) -> Option<(Role, &str)> {
    redis(text).or_else(|| postgres(text))
}

/// `1:M 01 Mar 2026 10:00:00.123 # message`
fn redis(text: &str) -> Option<(Role, &str)> {
    let digits = text.bytes().take_while(u8::is_ascii_digit).count();
    let [b':', b'M' | b'S' | b'C' | b'X', b' ', ..] = text.as_bytes()[digits..] else {
        return None;
    };
    let mut words = text.splitn(7, ' ').skip(5);
    let mark = words.next()?;
    let message = words.next()?;
    // `#` is the highest level. It is also that of errors, and of the banner at startup.
    let role = match mark {
        "." | "-" | "*" => Role::Info,
        "#" if message.starts_with("WARNING") => Role::Warning,
        "#" if Wording::of(message).states_failure() => Role::Error,
        "#" if message.starts_with("Warning") => Role::Warning,
        "#" => Role::Plain,
        _ => return None,
    };
    Some((role, message))
}

/// `2026-03-01 10:00:00.123 UTC [1] LOG:  message`. The other labels are ordinary levels.
fn postgres(text: &str) -> Option<(Role, &str)> {
    let (label, message) = labelled(text)?;
    let role = match label {
        // The server logs its own errors at this level too.
        "LOG" if line::has_error_word(message) => Role::Plain,
        "LOG" | "STATEMENT" | "QUERY" => Role::Info,
        "DETAIL" | "HINT" | "CONTEXT" => Role::Plain,
        _ => return None,
    };
    Some((role, message))
}

/// Splits a line at the first label, which ends with a colon and two spaces.
fn labelled(text: &str) -> Option<(&str, &str)> {
    let prefix = &text.as_bytes()[..text.len().min(PREFIX_BYTES)];
    let end = memchr::memchr_iter(b':', prefix).find(|at| text[*at..].starts_with(":  "))?;
    Some((text[..end].rsplit(' ').next()?, &text[end + ":  ".len()..]))
}

/// Whether a line explains PostgreSQL's error in the line above.
pub(super) fn is_detail(text: &str) -> bool {
    labelled(text).is_some_and(|(label, _)| matches!(label, "DETAIL" | "HINT" | "CONTEXT"))
}

/// Returns the role of `program: message`, the form in which shells and their tools report errors.
pub(super) fn of_program(line: &str) -> Option<Role> {
    let (program, message) = line.split_once(' ')?;
    if !program.ends_with(':') || !program.contains(char::is_alphabetic) {
        return None;
    }
    if message.starts_with("warning: ") {
        return Some(Role::Warning);
    }
    let is_curl = program == "curl:" && message.starts_with('(');
    (is_curl || Wording::of(message).states_failure()).then_some(Role::Error)
}

/// Whether a line is the error that nginx logs beside a 404.
pub(super) fn is_missing_page(text: &str) -> bool {
    text.contains("(2: No such file or directory), client: ")
}

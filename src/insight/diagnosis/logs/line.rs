//! Classifies one log line: its level, whether it is a stack frame, and its message.

use std::{ops::Range, sync::LazyLock};

use serde_json::Value;

use super::phrases::Phrases;
use crate::insight::diagnosis::logs::{access, echo, formats, nested, wording::Wording};

/// The level of a plain-text line must start within this many bytes.
const HEADER_BYTES: usize = 72;
/// What a stack trace puts before a cause.
const CAUSE_MARKS: [&str; 4] = ["Caused by:", "---> ", "[cause]:", "[CAUSE]"];

/// Keywords that mark a line without a level as an error.
const ERROR_WORDS: [&str; 27] = [
    "error",
    "fatal",
    "panic",
    "fail",
    "exception",
    "cannot",
    "can't",
    "couldn't",
    "could not",
    "denied",
    "invalid",
    "mismatch",
    "missing",
    "refused",
    "unable",
    "killed",
    "not found",
    "no such",
    "not permitted",
    "timed out",
    "timeout",
    "unknown",
    "must ",
    "required",
    "forbidden",
    "not set",
    "unreachable",
];

/// The role of a line, ordered from least to most severe.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Role {
    /// A stack frame or another structural line of a trace.
    Frame,
    /// Logged at INFO or below.
    Info,
    /// Has no level.
    Plain,
    /// Logged as a warning, so the program continued.
    Warning,
    /// Logged as an error.
    Error,
    /// The first line of an exception or of its cause.
    Exception,
    /// A panic, or logged as fatal.
    Fatal,
}

/// Returns the role of a line, without considering its neighbors.
pub(crate) fn role(line: &str) -> Role {
    let (role, _) = role_and_status(line);
    role
}

/// Returns the role of a line, and its HTTP status if it is from an access log.
pub(super) fn role_and_status(line: &str) -> (Role, Option<u16>) {
    let text = line.trim_start();
    if is_frame(text, text.len() < line.len()) {
        return (Role::Frame, None);
    }
    if is_panic(text) {
        return (Role::Fatal, None);
    }
    if is_exception(text) {
        return (Role::Exception, None);
    }
    let stated = level(access::before_request(text));
    // A line that reports an error in its own words only quotes the status.
    let is_error = || match stated {
        None => !access::names_request(text) && Wording::of(text).states_failure(),
        Some(role) => role >= Role::Error,
    };
    let status = access::status(text).filter(|_| !is_error());
    let role = match (status, stated) {
        (Some(500..), _) => Role::Error,
        (Some(400..), None) => Role::Plain,
        (Some(_), None) => Role::Info,
        // A wrapper may log the output of its child process at INFO.
        (_, Some(Role::Info)) if carries_error(text) => Role::Warning,
        (_, Some(level)) => level,
        (None, None) => formats::of_program(line).unwrap_or(Role::Plain),
    };
    (role, status)
}

/// Whether a text contains an error keyword. This casts a wider net than [`Wording`], for the last
/// lines of a program that is known to have failed.
pub(crate) fn has_error_word(text: &str) -> bool {
    static WORDS: LazyLock<Phrases<()>> = LazyLock::new(|| Phrases::new([((), ERROR_WORDS)]));
    WORDS.first_in(&text.to_ascii_lowercase()).is_some() || Wording::of(text).states_failure()
}

fn is_frame(text: &str, indented: bool) -> bool {
    // The first two match commands that a shell prints under `set -x`.
    const STARTS: [&str; 14] = [
        "+ ",
        "++ ",
        "... ",
        "File \"",
        "--- End of ",
        "goroutine ",
        "created by ",
        "Traceback (most",
        "stack backtrace:",
        "note: run with `RUST_",
        "During handling of the above",
        "The above exception was",
        "Node.js v",
        "[signal ",
    ];
    let after_at = text.strip_prefix("at ");
    let call =
        |rest: &str| rest.contains(['(', ':']) && !rest.starts_with(|c: char| c.is_ascii_digit());
    if after_at.is_some_and(|rest| indented || call(rest)) {
        return true;
    }
    if STARTS.iter().any(|start| text.starts_with(start)) {
        return true;
    }
    // Go prints a function and, indented below it, its file.
    let first = text.split(' ').next().unwrap_or(text);
    let go_file = indented && first.contains(".go:") && !first.ends_with(':');
    let go_call = !indented
        && text.ends_with(')')
        && first.contains('(')
        && first.contains('.')
        && !text.contains(": ");
    let marker = text
        .bytes()
        .all(|byte| matches!(byte, b'^' | b'~' | b'*' | b' '));
    go_file || go_call || marker
}

fn is_panic(text: &str) -> bool {
    text.starts_with("panic: ")
        || text.starts_with("fatal error: ")
        || (text.starts_with("thread '") && text.contains("panicked at"))
}

/// Whether a line introduces the cause of the exception above it.
pub(super) fn is_cause(text: &str) -> bool {
    CAUSE_MARKS
        .iter()
        .any(|mark| text.trim_start().starts_with(mark))
}

/// `java.io.IOException: …`, `KeyError: …`, `Caused by: …`, ` ---> System.Exception: …`.
fn is_exception(text: &str) -> bool {
    if is_cause(text)
        || text.starts_with("Exception in thread")
        || text.starts_with("Unhandled exception")
    {
        return true;
    }
    // Some loggers put a tag, such as their version, before the exception.
    let tagged = text
        .strip_prefix('[')
        .and_then(|rest| rest.split_once("] "));
    let is_qualified = |rest: &str| {
        rest.split([' ', ':'])
            .next()
            .is_some_and(|name| name.contains('.'))
    };
    let text = tagged
        .filter(|(_, rest)| is_qualified(rest) && level(text).is_none())
        .map_or(text, |(_, rest)| rest);
    let is_name = |byte: &u8| byte.is_ascii_alphanumeric() || matches!(byte, b'.' | b'_' | b'$');
    let (name, rest) = text.split_at(text.bytes().take_while(is_name).count());
    let typed =
        ["Error", "Exception"].iter().any(|end| name.ends_with(end)) || name.starts_with("socket.");
    let qualified = name.contains(".errors.") || name.contains(".exceptions.");
    (typed || qualified)
        && (rest.is_empty() || [":", " (", " ["].iter().any(|s| rest.starts_with(s)))
}

/// Returns the level that a line states.
pub(crate) fn level(text: &str) -> Option<Role> {
    if text.starts_with('{') {
        let inner = nested::record(text).and_then(|record| level(&record.line()));
        return json_level(text).max(inner);
    }
    if let [letter, a, b, c, d, b' ', ..] = text.as_bytes()
        && [a, b, c, d].iter().all(|digit| digit.is_ascii_digit())
    {
        // klog: `E0102 15:04:05`
        return match letter {
            b'I' => Some(Role::Info),
            b'W' => Some(Role::Warning),
            b'E' => Some(Role::Error),
            b'F' => Some(Role::Fatal),
            _ => None,
        };
    }
    if let Some((role, _)) = formats::parse(text) {
        return Some(role);
    }
    match text.find("level=") {
        Some(at) => named_level(first_word(&text[at + "level=".len()..])),
        None => header_level(text).map(|(role, _)| role),
    }
}

fn json_level(text: &str) -> Option<Role> {
    const KEYS: [&str; 9] = [
        "\"level\":",
        "\"severity\":",
        "\"log.level\":",
        "\"levelname\":",
        "\"lvl\":",
        "\"@level\":",
        "\"@l\":",
        "\"Level\":",
        "\"s\":",
    ];
    let value = KEYS
        .iter()
        .find_map(|key| Some(&text[text.find(key)? + key.len()..]));
    let Some(value) = value else {
        return implied_level(text);
    };
    match first_word(value) {
        // pino and bunyan use multiples of ten, and MongoDB uses letters.
        "10" | "20" | "30" | "I" => Some(Role::Info),
        "40" | "W" => Some(Role::Warning),
        "50" | "E" => Some(Role::Error),
        "60" | "F" => Some(Role::Fatal),
        word => named_level(word),
    }
}

/// Returns the level of a JSON line from a logger that omits it: Serilog for information, and klog,
/// which gives every line but an error a verbosity.
fn implied_level(text: &str) -> Option<Role> {
    if text.starts_with("{\"ts\":") && text.contains(",\"caller\":") && text.contains(",\"msg\":") {
        let has_verbosity = text.contains(",\"v\":");
        return Some(if has_verbosity {
            Role::Info
        } else {
            Role::Error
        });
    }
    text.starts_with("{\"@t\":").then_some(Role::Info)
}

fn first_word(text: &str) -> &str {
    let mut words = text.split(|c: char| !c.is_ascii_alphanumeric());
    words.find(|word| !word.is_empty()).unwrap_or_default()
}

/// Returns the level in the header of a plain-text line, and the offset where it ends. A lower-case
/// word only counts as a level in brackets, between tabs, or as the line's first word before a
/// colon.
fn header_level(text: &str) -> Option<(Role, usize)> {
    let bytes = text.as_bytes();
    let mut at = 0;
    let mut is_first = true;
    while at < bytes.len().min(HEADER_BYTES) {
        let is_word = |byte: &&u8| byte.is_ascii_alphanumeric() || **byte == b'_';
        let length = bytes[at..].iter().take_while(is_word).count();
        if (3..=9).contains(&length) && bytes[at].is_ascii_alphabetic() {
            let word = &text[at..at + length];
            let before = at.checked_sub(1).map(|before| bytes[before]);
            let marked = match (before, bytes.get(at + length)) {
                (Some(b'['), Some(b']')) if word.eq_ignore_ascii_case("alert") => {
                    return Some((Role::Error, at + length));
                }
                (Some(b'['), Some(b']' | b' ')) | (Some(b'\t'), Some(b'\t')) => true,
                (None | Some(b' '), Some(b':')) => is_first,
                _ => false,
            };
            if (marked || word.bytes().all(|byte| byte.is_ascii_uppercase()))
                && let Some(role) = named_level(word)
            {
                return Some((role, at + length));
            }
        }
        is_first &= length == 0 || !bytes[at].is_ascii_alphabetic();
        at += length + 1;
    }
    None
}

/// Returns the place of the logger's name: a field of a structured line, or a word beside the level.
pub(super) fn logger(text: &str) -> Option<Range<usize>> {
    let is_part = |c: char| c.is_ascii_alphanumeric() || "._-".contains(c);
    let name_at = |start: usize| {
        let rest = &text[start..];
        start..start + rest.find(|c| !is_part(c)).unwrap_or(rest.len())
    };
    for key in ["\"logger\":\"", "\"logger_name\":\"", "logger="] {
        if let Some(at) = text.find(key) {
            return Some(name_at(at + key.len()));
        }
    }
    if text.starts_with('{') {
        return None;
    }
    let (_, end) = header_level(text)?;
    let head = text[..end].trim_end_matches(|c: char| c.is_ascii_alphabetic());
    let head = head.trim_end_matches([' ', '-', '|']);
    let before = head.trim_end_matches(is_part);
    let name = &head[before.len()..];
    // Without a time before it, a plain word may begin the message.
    let is_logger = name.starts_with(|c: char| c.is_ascii_lowercase())
        && (name.contains('.') || before.contains(|c: char| c.is_ascii_digit()));
    if is_logger {
        return Some(before.len()..head.len());
    }
    let enclosed = [(" [", ']'), (":", ':')].into_iter();
    let mut after = enclosed.filter_map(|(open, close)| {
        text[end..].strip_prefix(open)?;
        let name = name_at(end + open.len());
        text[name.end..].starts_with(close).then_some(name)
    });
    after.find(|name| text[name.clone()].contains('.'))
}

fn named_level(word: &str) -> Option<Role> {
    const LEVELS: [(Role, &[&str]); 4] = [
        (
            Role::Info,
            &[
                "info",
                "inf",
                "debug",
                "dbg",
                "dbug",
                "trace",
                "notice",
                "note",
                "information",
                "verbose",
            ],
        ),
        (Role::Warning, &["warn", "warning", "wrn"]),
        (Role::Error, &["error", "err", "erro", "severe", "fail"]),
        (
            Role::Fatal,
            &[
                "fatal", "fata", "ftl", "crit", "critical", "panic", "dpanic", "emerg",
            ],
        ),
    ];
    let has = |names: &[&str]| names.iter().any(|name| name.eq_ignore_ascii_case(word));
    LEVELS
        .iter()
        .find(|(_, names)| has(names))
        .map(|(role, _)| *role)
}

/// Returns the message of a line, without its timestamp, level and other fields.
pub(crate) fn message(line: &str) -> String {
    let text = line.trim();
    if let Some(record) = nested::record(text) {
        return record.message;
    }
    let fields = match serde_json::from_str::<Value>(text) {
        Ok(Value::Object(object)) => message_with_error(|key| {
            let value = object.get(key)?;
            let text = value.as_str().or_else(|| value["message"].as_str());
            text.map(str::to_owned)
        }),
        _ if text.contains("level=") => message_with_error(|key| logfmt_value(text, key)),
        _ => None,
    };
    if let Some(fields) = fields {
        return fields;
    }
    if let Some((_, message)) = formats::parse(text) {
        return message.trim().to_owned();
    }
    let klog = text
        .split_once(".go:")
        .and_then(|(_, rest)| rest.split_once("] "));
    let rest = match (klog, header_level(text)) {
        (Some((_, rest)), _) => rest,
        _ if is_panic(text) => text,
        (None, Some((_, end))) => text[end..].trim_start_matches([']', ':', '-', '|', ' ', '\t']),
        (None, None) => text,
    };
    // Spring Boot: `1 --- [main] logger : message`
    let spring = rest
        .split_once(" --- ")
        .and_then(|(_, rest)| rest.split_once(" : "));
    let rest = spring.map_or(rest, |(_, message)| message);
    let cause = CAUSE_MARKS.iter().find_map(|mark| rest.strip_prefix(mark));
    cause.unwrap_or(rest).trim().to_owned()
}

/// Joins the message and error fields of a structured line.
fn message_with_error(value: impl Fn(&str) -> Option<String>) -> Option<String> {
    let message_keys = ["msg", "message", "log_message", "@message", "event"];
    let error_keys = ["error", "err", "exception", "reason"];
    let first = |keys: &[&str]| keys.iter().find_map(|key| value(key));
    match (first(&message_keys), first(&error_keys)) {
        (Some(message), Some(error)) => Some(format!("{message}: {error}")),
        (message, error) => message.or(error),
    }
}

fn logfmt_value(text: &str, key: &str) -> Option<String> {
    let (_, rest) = text.split_once(&format!(" {key}="))?;
    if !rest.starts_with('"') {
        return rest.split(' ').next().map(str::to_owned);
    }
    let mut values = serde_json::Deserializer::from_str(rest).into_iter::<String>();
    values.next()?.ok()
}

fn carries_error(text: &str) -> bool {
    let has_mark = |text: &str| text.contains("Exception: ") || text.contains(" ERROR ");
    has_mark(text) && has_mark(&echo::without_echoes(text))
}
#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn roles_are_detected_in_common_log_formats() {
        for (expected, line) in [
            (
                Role::Frame,
                "\tat org.example.Pool.connectionRefused(Pool.java:42)",
            ),
            (Role::Frame, "  File \"/app/main.py\", line 3, in <module>"),
            (Role::Frame, "main.run(0xc000012345, {0x1, 0x2})"),
            (Role::Frame, "\t/src/main.go:42 +0x1d"),
            (
                Role::Info,
                "2026-01-01 10:00:00.123  INFO 1 --- [main] a.B : cannot be slower",
            ),
            (
                Role::Info,
                r#"{"severity":"debug","message":"failed attempts: 0"}"#,
            ),
            (
                Role::Info,
                "I0102 15:04:05.000 1 main.go:3] permission denied is tolerated",
            ),
            (Role::Error, r#"a - - [x] "GET / HTTP/1.1" 500 -"#),
            (Role::Plain, r#"a - - [x] "GET / HTTP/1.1" 404 -"#),
            (Role::Info, r#"a - - [x] "GET /?q=ERROR HTTP/1.1" 200 -"#),
            (Role::Info, "10:00:00 UTC [1] LOG:  checkpoint starting"),
            (Role::Plain, "10:00:00 UTC [1] LOG:  could not bind"),
            (Role::Info, "10:00:00 UTC [1] STATEMENT:  SELECT 'ERROR'"),
            (Role::Info, "1:M 01 Mar 2026 10:00:00.1 * Saving..."),
            (
                Role::Warning,
                "1:M 01 Mar 2026 10:00:00.1 # WARNING a save may fail",
            ),
            (
                Role::Error,
                "1:M 01 Mar 2026 10:00:00.1 # Background saving error",
            ),
            (Role::Error, "1772359200: Error: Address not available"),
            (
                Role::Error,
                "[ALERT]    (1) : backend 'a' has no server available!",
            ),
            (Role::Warning, "[WARNING]  (1) : Server a/b is DOWN"),
            (Role::Error, "curl: (52) Empty reply from server"),
            (Role::Error, "/run.sh: line 3: pg_dump: not found"),
            (
                Role::Exception,
                "socket.gaierror: [Errno -2] Name or service not known",
            ),
            (Role::Plain, "no information about error budgets"),
            (Role::Warning, "time=x level=warn msg=slow"),
            (
                Role::Info,
                "time=x level=info msg=retry err=\"connection refused\"",
            ),
            (
                Role::Error,
                "2026/01/01 10:00:00 [error] 7#7: upstream timed out",
            ),
            (Role::Error, r#"{"level":50,"msg":"lost"}"#),
            (
                Role::Exception,
                "Caused by: java.net.UnknownHostException: db",
            ),
            (Role::Exception, "KeyError: 'PORT'"),
            (Role::Fatal, "thread 'main' panicked at src/main.rs:2:5:"),
            (
                Role::Fatal,
                "2026-01-01 10:00:00 UTC [1] FATAL:  lock file exists",
            ),
        ] {
            assert_eq!(role(line), expected, "{line}");
        }
    }

    #[test]
    fn a_message_has_no_time_level_or_other_field() {
        for (line, expected) in [
            (
                r#"{"level":"fatal","msg":"start","error":"no port","ts":1}"#,
                "start: no port",
            ),
            (
                r#"ts=1 level=error msg="load \"a\"" err="not there" n=2"#,
                "load \"a\": not there",
            ),
            ("E0102 15:04:05.000 1 main.go:3] no leader", "no leader"),
            (
                "2026-01-01 10:00:00 ERROR 1 --- [main] o.s.Boot : run failed",
                "run failed",
            ),
            (
                "Caused by: java.io.IOException: closed",
                "java.io.IOException: closed",
            ),
            ("ошибка [error] нет", "нет"),
        ] {
            assert_eq!(message(line), expected);
        }
    }
}

//! Shows a JSON log line as level, message and fields.

use std::ops::Range;

use serde_json::{Map, Value};

use super::entry::Tone;
use crate::{
    domain::CompactSort,
    insight::diagnosis::{Role, level},
    text::clean_whole,
};

#[rustfmt::skip]
const LEVEL_KEYS: [&str; 8] = ["level", "severity", "log.level", "levelname", "lvl", "@level", "@l", "Level"];
#[rustfmt::skip]
const MESSAGE_KEYS: [&str; 11] = [
    "msg", "message", "fields.message", "@message", "@m", "@mt", "Message", "RenderedMessage", "MessageTemplate",
    "log_message", "event",
];
/// Fields that are shown first.
#[rustfmt::skip]
const ERROR_KEYS: [&str; 7] = ["error", "err", "error.message", "err.message", "fields.error", "exception", "@x"];
/// Fields that are shown last.
#[rustfmt::skip]
const TIME_KEYS: [&str; 7] = ["ts", "time", "timestamp", "@timestamp", "@t", "Timestamp", "asctime"];
/// Maximum number of rows for the values of one line that have line breaks.
const MAX_BLOCK_ROWS: usize = 500;

/// A text without control characters, and the tones of its parts.
#[derive(Default)]
pub(super) struct Styled {
    pub text: String,
    pub parts: Vec<(Range<usize>, Tone)>,
}

impl Styled {
    pub(super) fn of(text: &str, tone: Tone) -> Self {
        let mut styled = Self::default();
        styled.push(text, tone);
        styled
    }

    fn push(&mut self, text: &str, tone: Tone) {
        let start = self.text.len();
        self.text.push_str(&clean_whole(text));
        self.parts.push((start..self.text.len(), tone));
    }
}

/// Formats a line that is a JSON object with a level or a message. Values with line breaks, such as
/// stack traces, follow in rows of their own.
pub(super) fn format(line: &str, tone: Tone) -> Option<Vec<Styled>> {
    let line = Some(line.trim_start()).filter(|line| line.starts_with('{'))?;
    let mut fields = Vec::new();
    flatten("", serde_json::from_str(line).ok()?, &mut fields);
    let stated = take(&mut fields, &LEVEL_KEYS, stated_level);
    let message = take(&mut fields, &MESSAGE_KEYS, |value| {
        value.as_str().map(str::to_owned)
    });
    if stated.is_none() && message.is_none() {
        return None;
    }
    let label = stated.or_else(|| level(line).map(|role| role_name(role).into()));
    let level_tone = if tone == Tone::Text { Tone::Dim } else { tone };
    let mut head = Styled::of(&format!("{:5} ", label.unwrap_or_default()), level_tone);
    let message = message.unwrap_or_default();
    let mut message = message.trim_end().lines();
    head.push(message.next().unwrap_or_default(), tone);
    let mut block: Vec<Styled> = message.map(|row| indented(row, tone)).collect();
    fields.compact_sort_by_key(|(key, _)| {
        (!ERROR_KEYS.contains(&&**key), TIME_KEYS.contains(&&**key))
    });
    let mut gap = "  ";
    for (key, value) in &fields {
        let key = key.strip_prefix("fields.").unwrap_or(key);
        match value.as_str().map(str::trim_end) {
            Some(text) if text.contains('\n') => {
                block.push(Styled::of(&format!("  {key}:"), Tone::Dim));
                block.extend(text.lines().map(|row| indented(row, Tone::Text)));
            }
            text => {
                head.push(&format!("{gap}{key}="), Tone::Dim);
                head.push(&text.map_or_else(|| value.to_string(), quoted), Tone::Text);
                gap = " ";
            }
        }
    }
    if block.len() > MAX_BLOCK_ROWS {
        let more = format!(
            "… {} more rows in the raw line",
            block.len() - MAX_BLOCK_ROWS
        );
        block.truncate(MAX_BLOCK_ROWS);
        block.push(indented(&more, Tone::Dim));
    }
    block.insert(0, head);
    Some(block)
}

/// Lists the values of nested objects under keys such as `http.status`.
fn flatten(prefix: &str, object: Map<String, Value>, fields: &mut Vec<(String, Value)>) {
    for (key, value) in object {
        let key = format!("{prefix}{key}");
        match value {
            // a long key is not repeated for each value below it
            Value::Object(inner) if !inner.is_empty() && key.len() <= 64 => {
                flatten(&format!("{key}."), inner, fields);
            }
            value => fields.push((key, value)),
        }
    }
}

/// Removes the first of `keys` whose value `read` accepts, and returns the result.
fn take(
    fields: &mut Vec<(String, Value)>,
    keys: &[&str],
    read: impl Fn(&Value) -> Option<String>,
) -> Option<String> {
    let (at, text) = keys.iter().find_map(|key| {
        let at = fields.iter().position(|(name, _)| name == key)?;
        let (_, value) = &fields[at];
        Some((at, read(value)?))
    })?;
    fields.remove(at);
    Some(text)
}

/// Returns the name of a level. The numbers are those of bunyan and pino.
fn stated_level(value: &Value) -> Option<String> {
    let name = match (value.as_str(), value.as_u64()) {
        (Some(name), _) if name.eq_ignore_ascii_case("information") => "info",
        (Some(name), _) if name.eq_ignore_ascii_case("warning") => "warn",
        (Some(name), _) => name,
        (_, Some(10)) => "trace",
        (_, Some(20)) => "debug",
        (_, Some(30)) => "info",
        (_, Some(40)) => "warn",
        (_, Some(50)) => "error",
        (_, Some(60)) => "fatal",
        _ => return None,
    };
    Some(name.to_uppercase())
}

const fn role_name(role: Role) -> &'static str {
    match role {
        Role::Fatal => "FATAL",
        Role::Error | Role::Exception => "ERROR",
        Role::Warning => "WARN",
        Role::Info | Role::Plain | Role::Frame => "INFO",
    }
}

fn indented(row: &str, tone: Tone) -> Styled {
    Styled::of(&format!("    {}", row.replace('\t', "  ")), tone)
}

fn quoted(text: &str) -> String {
    if text.is_empty() || text.contains(char::is_whitespace) {
        format!("\"{text}\"")
    } else {
        text.to_owned()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;
    use crate::tui::pager::entry::Entry;

    fn shown(line: &str) -> Option<String> {
        let rows = format(line, Tone::Text)?;
        let rows: Vec<String> = rows.into_iter().map(|row| row.text).collect();
        Some(rows.join("\n"))
    }

    #[test]
    fn common_loggers_are_shown_as_level_message_and_fields() {
        for (line, expected) in [
            // zap
            (
                r#"{"level":"error","ts":1.5,"caller":"a.go:1","msg":"lost","error":"no route","stacktrace":"main.run\n\t/a.go:1"}"#,
                "ERROR lost  error=\"no route\" caller=a.go:1 ts=1.5\n  stacktrace:\n    main.run\n      /a.go:1",
            ),
            // logrus
            (r#"{"level":"warning","msg":"slow"}"#, "WARN  slow"),
            // slog
            (
                r#"{"time":"T","level":"INFO","msg":"served","req":{"id":7,"tags":["a",1],"user":{}}}"#,
                "INFO  served  req.id=7 req.tags=[\"a\",1] req.user={} time=T",
            ),
            // klog
            (
                r#"{"ts":1,"caller":"a.go:1","msg":"sync","err":"gone"}"#,
                "ERROR sync  err=gone caller=a.go:1 ts=1",
            ),
            (
                r#"{"ts":1,"caller":"a.go:1","msg":"sync","v":0,"err":"gone"}"#,
                "INFO  sync  err=gone caller=a.go:1 v=0 ts=1",
            ),
            // pino and bunyan
            (r#"{"level":20,"msg":"tick"}"#, "DEBUG tick"),
            (
                r#"{"level":50,"err":{"message":"boom","stack":"Error: boom\n    at f (a.js:1)"},"msg":"failed"}"#,
                "ERROR failed  err.message=boom\n  err.stack:\n    Error: boom\n        at f (a.js:1)",
            ),
            // Serilog
            (
                r#"{"@t":"T","@mt":"Hello {User}","User":"a"}"#,
                "INFO  Hello {User}  User=a @t=T",
            ),
            (r#"{"@t":"T","@m":"No","@l":"Error"}"#, "ERROR No  @t=T"),
            (
                r#"{"Level":"Information","MessageTemplate":"Up"}"#,
                "INFO  Up",
            ),
            // ECS
            (r#"{"log.level":"error","message":"no"}"#, "ERROR no"),
            (r#"{"log":{"level":"warn"},"message":"hm"}"#, "WARN  hm"),
            // structlog
            (r#"{"event":"a\nb","level":"error"}"#, "ERROR a\n    b"),
            // tracing
            (
                r#"{"level":"ERROR","fields":{"message":"closed","peer":"x"},"target":"net"}"#,
                "ERROR closed  peer=x target=net",
            ),
            (r#"{"msg":"won","level":3}"#, "      won  level=3"),
        ] {
            assert_eq!(shown(line).as_deref(), Some(expected));
            let is_error = expected.starts_with("ERROR");
            assert_eq!(Entry::logged(line).is_error(), is_error, "{line}");
        }
    }

    #[test]
    fn other_lines_stay_as_they_are() {
        for line in ["plain", "{", r#"{"a":1}"#, r#"{"msg":"cut"#, "[1]", ""] {
            assert_eq!(shown(line), None, "{line}");
        }
    }

    proptest! {
        #[test]
        fn unescaped_text_has_no_control_characters(text in "[a \\x00-\\x1f\u{9b}\u{202e}]{0,20}") {
            let line = json!({"level": text, "msg": text, text.clone(): {"a": text, "b": [text]}});
            for row in format(&line.to_string(), Tone::Text).unwrap() {
                let is_harmful = |c: char| c.is_control() || c == '\u{202e}';
                prop_assert!(!row.text.contains(is_harmful));
            }
        }
    }
}

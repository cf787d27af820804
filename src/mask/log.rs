//! Masks the secrets in a log, line by line.

use std::{borrow::Cow, ops::Range};

use serde_json::Value;

use super::{
    mask_keeping_lines, mask_text,
    nested::range_in,
    signs::Signs,
    structure::Structure,
    text::{matches, replace},
};
use crate::{domain::INLINE_MASK, text::without_escapes};

/// Maximum length of a line that names a value on a later one.
const LONGEST_NAMING_LINE: usize = 200;

/// Masks the lines of one log, in order.
#[derive(Default)]
pub(crate) struct LogMasker {
    is_in_private_key: bool,
    structure: Structure,
    /// The last line that had a name, with the line before it and those since.
    context: String,
    /// The number of lines for which `context` still counts.
    reach: u8,
}

impl LogMasker {
    /// Returns a masker for the lines of a configuration file.
    pub(super) fn of_file(name: &str) -> Self {
        Self {
            structure: Structure::of_file(name),
            ..Self::default()
        }
    }

    /// Returns a line without secrets and without colour codes, which could separate a secret from
    /// its name.
    pub(crate) fn mask(&mut self, line: &str) -> String {
        let line = without_escapes(line);
        if self.is_in_private_key && is_key_material(line.trim()) {
            return INLINE_MASK.into();
        }
        self.is_in_private_key = line.contains("PRIVATE KEY")
            && line.contains("-----BEGIN ")
            && !line.contains("-----END ");
        let line = mask_escaped(&line).map_or(line, Cow::Owned);
        replace(&line, self.secrets(&line)).into_owned()
    }

    /// Returns the secrets of the next line. A pattern may start up to two lines before it.
    fn secrets(&mut self, line: &str) -> Vec<Range<usize>> {
        let nested = self.structure.next_line(line).into_iter();
        let mut found: Vec<_> = nested.map(|secret| range_in(line, secret)).collect();
        if line.trim().is_empty() {
            return found;
        }
        let signs = Signs::of(line);
        if !signs.is_empty() {
            found.extend(matches(line));
        }
        let start = self.context.len();
        if self.reach > 0 {
            let joined = matches(&[&self.context, line].concat()).into_iter();
            let inside = joined.filter(|secret| secret.start >= start);
            found.extend(inside.map(|secret| secret.start - start..secret.end - start));
        }
        let is_short = line.len() <= LONGEST_NAMING_LINE;
        self.reach = if is_short && signs.has_name() {
            2
        } else {
            self.reach.saturating_sub(1)
        };
        let last = self.context.trim_end().rfind('\n').map_or(0, |at| at + 1);
        self.context.drain(..last);
        self.context
            .extend([if is_short { line } else { "…" }, "\n"]);
        found
    }
}

/// Masks a whole log as the screen does, and keeps its lines.
pub(crate) fn mask_log(log: &str) -> String {
    let mut masker = LogMasker::default();
    let plain = without_escapes(log);
    let by_line = |line: &str| match line.strip_suffix('\n') {
        Some(line) => masker.mask(line) + "\n",
        None => masker.mask(line),
    };
    // A key whose first line was cut off is recognized only as a whole.
    mask_keeping_lines(&plain)
        .split_inclusive('\n')
        .map(by_line)
        .collect()
}

/// Masks the secrets of a log that only an earlier line gives away, so that any line can then be
/// masked by itself. It is much faster than masking all of the log, and keeps its lines.
pub(crate) fn mask_across_lines(log: &str) -> Cow<'_, str> {
    if memchr::memmem::find(log.as_bytes(), b"PRIVATE KEY").is_some() {
        return mask_keeping_lines(log);
    }
    let mut masker = LogMasker::default();
    let mut found = Vec::new();
    for line in crate::text::lines(log) {
        let is_open = masker.reach > 0 || !masker.structure.is_idle();
        if is_open || may_name_later_value(line.trim_end()) {
            let start = range_in(log, line).start;
            let secrets = masker.secrets(line).into_iter();
            found.extend(secrets.map(|secret| start + secret.start..start + secret.end));
        }
    }
    replace(log, found)
}

/// Whether a line may be a key, a name or the header of a table. Most lines fail by their ends.
fn may_name_later_value(line: &str) -> bool {
    if line.len() > LONGEST_NAMING_LINE {
        return false;
    }
    let space = memchr::memrchr(b' ', line.as_bytes());
    let (before, last) = space.map_or(("", line), |at| (&line[..at], &line[at + 1..]));
    let has_shape = line.ends_with([':', '=', '|', '>', '-', '[', '{', ','])
        || line.starts_with([' ', '-', '|'])
        || before.is_empty()
        || before.ends_with([' ', '-'])
        || before.ends_with("name:");
    has_shape && (last.eq_ignore_ascii_case("value") || Signs::of(line).has_name())
}

/// Masks an entry that has no colour codes.
pub(super) fn mask_entry(entry: &str) -> Cow<'_, str> {
    match mask_escaped(entry) {
        Some(unescaped) => mask_text(&unescaped).into_owned().into(),
        None => mask_text(entry),
    }
}

/// Whether a line may be part of a PEM block: base64, a header or the blank line after the headers.
fn is_key_material(line: &str) -> bool {
    // A diff marks the lines of a key that is added or removed.
    let line = line.strip_prefix(['-', '+']).map_or(line, str::trim_start);
    let is_base64 = |byte: u8| byte.is_ascii_alphanumeric() || b"+/=".contains(&byte);
    line.bytes().all(is_base64) || line.starts_with("Proc-Type:") || line.starts_with("DEK-Info:")
}

/// Masks the secrets that escapes hide in a JSON line, such as `?a=1\u0026key=…`. Returns `None` if
/// there are none.
fn mask_escaped(line: &str) -> Option<String> {
    if !line.trim_start().starts_with('{') || !line.contains('\\') {
        return None;
    }
    if !line.contains("\\u") && Signs::of(line).is_empty() {
        return None;
    }
    let mut value = serde_json::from_str(line).ok()?;
    // written again, the names of fields have no needless escapes either
    let has_changed = mask_strings(&mut value);
    let written = value.to_string();
    (has_changed || line.contains("\\u") && mask_text(&written) != written).then_some(written)
}

/// Returns whether a string was changed.
fn mask_strings(value: &mut Value) -> bool {
    let each = |changed, value| mask_strings(value) | changed;
    match value {
        Value::Object(fields) => fields.values_mut().fold(false, each),
        Value::Array(items) => items.iter_mut().fold(false, each),
        Value::String(text) => {
            let masked = mask_text(&without_escapes(text)).into_owned();
            std::mem::replace(text, masked) != *text
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_masked_however_they_are_written() {
        for line in [
            "connecting with password=Zx81kqPw",
            "\x1b[36mpassword=\x1b[0mZx81kqPw",
            r#"{"msg":"login","password":"Zx81kqPw"}"#,
            r#"{"msg":"GET /?a=1\u0026key=Zx81kqPw"}"#,
            r#"{"msg":"dial postgres:\/\/app:Zx81kqPw@db\/app"}"#,
            r#"{"msg":"x","pass\u0077ord":"Zx81kqPw"}"#,
        ] {
            let masked = LogMasker::default().mask(line);
            assert!(
                masked.contains("***") && !masked.contains("Zx81"),
                "{masked}"
            );
            let is_json = serde_json::from_str::<Value>(&masked).is_ok();
            assert_eq!(is_json, line.starts_with('{'), "{masked}");
        }
        let harmless = r#"{"msg": "a \u003c b\nc", "n": 1.50}"#;
        assert_eq!(LogMasker::default().mask(harmless), harmless);
    }

    #[test]
    fn a_private_key_is_masked_across_lines() {
        let mark = |word| format!("-----{word} PRIVATE KEY-----");
        let begin = mark("BEGIN");
        let end = mark("END");
        let mut masker = LogMasker::default();
        let masked = [&*begin, "TUlJRQ", "QQ==", &*end, "ready"].map(|line| masker.mask(line));
        assert_eq!(masked, [&*begin, "***", "***", &*end, "ready"]);
    }
}

//! Masks finished output without damaging its format.

use std::{borrow::Cow, ops::Range};

use serde::de::IgnoredAny;
use serde_json::Value;

use super::text::{replace, secrets_in_message};
use crate::text::is_harmful;

/// Masks JSON string by string, HTML between its tags, and anything else line by line.
pub(super) fn mask(output: &str) -> Cow<'_, str> {
    if output.starts_with(['{', '[']) && serde_json::from_str::<IgnoredAny>(output).is_ok() {
        defuse(mask_json(output), |c| {
            let units = c.encode_utf16(&mut [0; 2]).to_vec();
            units.iter().map(|unit| format!("\\u{unit:04x}")).collect()
        })
    } else if output.starts_with("<!") {
        defuse(mask_between(output, &['\n', '<', '>']), replacement)
    } else {
        defuse(mask_lines(output), replacement)
    }
}

fn replacement(_: char) -> String {
    char::REPLACEMENT_CHARACTER.into()
}

/// Replaces the characters that move the cursor, change the writing direction or are invisible.
fn defuse(text: Cow<'_, str>, with: fn(char) -> String) -> Cow<'_, str> {
    // Emoji and some scripts need joiners and selectors, and the text may be a manifest.
    let is_needed = |c: char| {
        matches!(
            c,
            '\n' | '\r' | '\t' | '\u{ad}' | '\u{200c}' | '\u{200d}' | '\u{fe00}'..='\u{fe0f}'
        )
    };
    let is_replaced = |c: char| is_harmful(c) && !is_needed(c);
    if !text.contains(is_replaced) {
        return text;
    }
    let mut out = String::with_capacity(text.len());
    for c in text.chars() {
        if is_replaced(c) {
            out.push_str(&with(c));
        } else {
            out.push(c);
        }
    }
    out.into()
}

/// A backtick ends a code span of Markdown.
fn mask_lines(text: &str) -> Cow<'_, str> {
    mask_between(text, &['\n', '`'])
}

/// Masks each part on its own, so that no mask replaces a delimiter.
fn mask_between<'a>(text: &'a str, delimiters: &[char]) -> Cow<'a, str> {
    let mut found = Vec::new();
    let mut end = 0;
    // The indentation of the `secretKeyRef` or `configMapKeyRef` that the part belongs to.
    let mut reference: Option<usize> = None;
    for part in text.split(delimiters) {
        // An indented sentence is not a field of a YAML document.
        let content = part.trim_start();
        let depth = part.len() - content.len();
        reference = if content.trim_end().ends_with("KeyRef:") {
            Some(depth)
        } else {
            reference.filter(|outer| depth > *outer)
        };
        let content = content.strip_prefix("- ").unwrap_or(content).trim_start();
        // A mask in the name of a key would be applied to a cluster.
        let key_name = if reference.is_some() {
            content.strip_prefix("key: ")
        } else {
            None
        };
        let content = key_name.unwrap_or(content);
        let start = end + part.len() - content.len();
        let secrets = secrets_in_message(content).into_iter();
        found.extend(secrets.map(|secret| start + secret.start..start + secret.end));
        end += part.len() + 1;
    }
    replace(text, found)
}

/// The names of the fields are the program's own, so only the strings are examined.
fn mask_json(json: &str) -> Cow<'_, str> {
    let mut out = String::new();
    let mut done = 0;
    let mut from = 0;
    while let Some(literal) = next_string(json, from) {
        from = literal.end;
        if let Some(masked) = mask_literal(&json[literal.clone()]) {
            out.extend([&json[done..literal.start], masked.as_str()]);
            done = literal.end;
        }
    }
    match done {
        0 => json.into(),
        _ => (out + &json[done..]).into(),
    }
}

/// Returns the next string of a JSON text, with its quotes.
fn next_string(json: &str, from: usize) -> Option<Range<usize>> {
    let bytes = json.as_bytes();
    let start = from + memchr::memchr(b'"', bytes.get(from..)?)?;
    let mut at = start + 1;
    loop {
        at += memchr::memchr2(b'"', b'\\', bytes.get(at..)?)?;
        if bytes[at] == b'"' {
            return Some(start..at + 1);
        }
        at += 2;
    }
}

/// Returns `None` if the string has no secret.
fn mask_literal(literal: &str) -> Option<String> {
    let text: Cow<'_, str> = if literal.contains('\\') {
        serde_json::from_str::<String>(literal).ok()?.into()
    } else {
        literal.trim_matches('"').into()
    };
    match mask_lines(&text) {
        Cow::Owned(masked) => Some(Value::String(masked).to_string()),
        Cow::Borrowed(_) => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_format_survives_and_a_second_pass_changes_nothing() {
        for expected in [
            r#"{"token": 12345, "claim": "postgres1", "a": "x \"password\": \"§\"\npassword=§"}"#,
            "<!doctype html><td>password=§</td><td>token=</td>",
            "- `password=§` and `token=`, password=\\*\\*\\*",
            "   token: expired or revoked\n   https://bob:§@git.example/a",
            "external-secrets: 1Password Connect is down, key=§",
            r#"redbutton_claim_bytes{claim="postgres1"} 1"#,
        ] {
            let masked = expected.replace('§', "***");
            assert_eq!(mask(&expected.replace('§', "Made4Up5")), masked);
            assert_eq!(mask(&masked), masked);
        }
    }
}

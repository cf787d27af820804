//! YAML keys and scalars: plain, quoted or literal block. Returning `None` hands the whole document
//! to the full parser.

use std::{borrow::Cow, fmt::Write, iter::repeat_n};

use super::cursor::{Cursor, first_line, spaces};

/// Bytes that have no special meaning inside a string in either YAML or JSON.
const ORDINARY: [bool; 256] = {
    let mut ordinary = [false; 256];
    let mut byte = b' ';
    while byte <= b'~' {
        ordinary[byte as usize] = !matches!(byte, b'"' | b'\\' | b':' | b'#');
        byte += 1;
    }
    ordinary
};

/// A line `name: value`.
pub(super) struct Key<'a> {
    pub name: Cow<'a, str>,
    /// Whether the name needs no escaping in JSON.
    is_bare: bool,
    /// Empty if the value is on the following lines.
    pub value: &'a str,
}

impl Key<'_> {
    pub(super) fn write(&self, json: &mut String) -> Option<()> {
        string(&self.name, self.is_bare, json)?;
        json.push(':');
        Some(())
    }
}

/// Parses the key at the start of a line.
pub(super) fn key(line: &str) -> Option<Key<'_>> {
    let (name, is_bare, after) = match line.bytes().next()? {
        quote @ (b'"' | b'\'') => {
            let mut name = String::new();
            let QuotedLineEnd::Closed(after) = unquote(&line[1..], quote, &mut name)? else {
                return None;
            };
            (name.into(), false, after)
        }
        _ => {
            let (end, is_bare) = plain_end(line);
            let (name, after) = line.split_at(end);
            let is_marker = matches!(
                name.as_bytes(),
                [b'-', b'-', b'-', ..] | [b'.', b'.', b'.', ..]
            );
            let is_merge = name == "<<";
            (!is_marker && !is_merge && is_plain(name)).then_some((name.into(), is_bare, after))?
        }
    };
    let value = after.strip_prefix(':')?;
    let gap = spaces(value);
    (gap > 0 || value.is_empty()).then(|| Key {
        name,
        is_bare,
        value: &value[gap..],
    })
}

/// Returns where a plain scalar ends in its line (at a key's colon or at a comment), and whether it
/// needs no escaping in JSON.
fn plain_end(line: &str) -> (usize, bool) {
    let bytes = line.as_bytes();
    let mut is_bare = true;
    for (at, byte) in bytes.iter().enumerate() {
        match byte {
            _ if ORDINARY[usize::from(*byte)] => {}
            b':' if matches!(bytes.get(at + 1), None | Some(b' ')) => return (at, is_bare),
            b'#' if at == 0 || bytes[at - 1] == b' ' => return (at, is_bare),
            b':' | b'#' => {}
            _ => is_bare = false,
        }
    }
    (line.len(), is_bare)
}

/// If the whole line is a plain scalar, returns whether it needs no escaping in JSON.
fn plain_line(line: &str) -> Option<bool> {
    let (end, is_bare) = plain_end(line);
    (end == line.len() && line.as_bytes().last() != Some(&b' ')).then_some(is_bare)
}

/// Whether the first and last characters of a text allow it to be a plain scalar.
fn is_plain(text: &str) -> bool {
    match text.as_bytes() {
        [] | [.., b' '] | [b'-' | b'?' | b':'] | [b'-' | b'?' | b':', b' ', ..] => false,
        [first, ..] => first.is_ascii_alphanumeric() || !b",[]{}#&*!|>'\"%@`".contains(first),
    }
}

/// The way a line of a quoted scalar ends.
enum QuotedLineEnd<'a> {
    /// With the closing quote, followed by this text.
    Closed(&'a str),
    /// With a line break that folds into a space.
    Folded,
    /// With a backslash, which removes the line break.
    Joined,
}

/// Appends the unquoted contents of one line of a quoted scalar to `text`.
fn unquote<'a>(line: &'a str, quote: u8, text: &mut String) -> Option<QuotedLineEnd<'a>> {
    let escape = if quote == b'"' { b'\\' } else { quote };
    let mut rest = line;
    loop {
        let mark = memchr::memchr2(quote, escape, rest.as_bytes());
        let run = mark.map_or_else(|| rest.trim_end_matches(' '), |at| &rest[..at]);
        text.push_str(is_printable(run).then_some(run)?);
        let Some(at) = mark else {
            return Some(QuotedLineEnd::Folded);
        };
        let after = &rest[at + 1..];
        rest = match rest.as_bytes()[at..] {
            [b'\'', b'\'', ..] => {
                text.push('\'');
                &after[1..]
            }
            [b'\\'] => return Some(QuotedLineEnd::Joined),
            [b'\\', ..] => unescape(after, text)?,
            _ => return Some(QuotedLineEnd::Closed(after)),
        };
    }
}

/// Appends the character of a backslash escape and returns the remaining input.
fn unescape<'a>(escape: &'a str, text: &mut String) -> Option<&'a str> {
    let by_number = |digits: usize| {
        let number = escape.get(1..=digits).filter(|all| !all.starts_with('+'))?;
        Some((
            char::from_u32(u32::from_str_radix(number, 16).ok()?)?,
            digits,
        ))
    };
    let (character, digits) = match escape.chars().next()? {
        same @ ('"' | '\\' | '/' | ' ') => (same, 0),
        'n' => ('\n', 0),
        't' => ('\t', 0),
        'r' => ('\r', 0),
        'e' => ('\u{1b}', 0),
        'x' => by_number(2)?,
        'u' => by_number(4)?,
        'U' => by_number(8)?,
        _ => return None,
    };
    text.push(character);
    Some(&escape[1 + digits..])
}

/// Whether a text has no characters that YAML treats as special whitespace or line breaks, or
/// forbids.
fn is_printable(text: &str) -> bool {
    let is_special = |c: char| {
        c.is_control()
            || matches!(
                c,
                '\u{2028}' | '\u{2029}' | '\u{feff}' | '\u{fffe}' | '\u{ffff}'
            )
    };
    text.bytes().all(|byte| matches!(byte, b' '..=b'~')) || !text.contains(is_special)
}

/// Writes a JSON string for a text that has been validated or was produced by escapes.
fn escaped(text: &str, json: &mut String) -> Option<()> {
    json.push_str(&serde_json::to_string(text).ok()?);
    Some(())
}

/// Writes a single-line text as a JSON string.
fn string(text: &str, is_bare: bool, json: &mut String) -> Option<()> {
    if !is_bare {
        return is_printable(text).then(|| escaped(text, json))?;
    }
    json.push('"');
    json.push_str(text);
    json.push('"');
    Some(())
}

/// Writes a plain scalar as null, a boolean, a number or a string, according to its form.
fn typed(text: &str, is_bare: bool, json: &mut String) -> Option<()> {
    let unsigned = &text[usize::from(matches!(text.as_bytes(), [b'-' | b'+', ..]))..];
    let is_small =
        |digits: &str| digits.len() < 18 && digits.bytes().all(|byte| byte.is_ascii_digit());
    match unsigned.as_bytes() {
        _ if matches!(text, "null" | "true" | "false" | "0") => json.push_str(text),
        [b'1'..=b'9', ..] if is_small(text) => json.push_str(text),
        _ if may_be_non_string(text, unsigned) => {
            let value: serde_json::Value = crate::yaml::value(text).ok()?;
            write!(json, "{value}").ok()?;
        }
        _ => string(text, is_bare, json)?,
    }
    Some(())
}

/// Whether a scalar may be a less common spelling of null, a boolean or a number. The full parser
/// decides those.
fn may_be_non_string(text: &str, unsigned: &str) -> bool {
    match unsigned.as_bytes() {
        [b'0', b'x' | b'o' | b'b', ..] | [b'.', b'i' | b'I' | b'n' | b'N', _, _] => true,
        [b'0'..=b'9' | b'.', ..] => unsigned.parse::<f64>().is_ok(),
        _ => matches!(
            text,
            "~" | "Null" | "NULL" | "True" | "TRUE" | "False" | "FALSE"
        ),
    }
}

impl Cursor<'_> {
    /// Converts the scalar at the cursor. It may continue on lines indented beyond column `outer`.
    pub(super) fn scalar(&mut self, outer: usize) -> Option<()> {
        match self.line.as_bytes() {
            b"{}" | b"[]" => {
                self.json.push_str(self.line);
                self.advance();
                Some(())
            }
            [quote @ (b'"' | b'\''), ..] => self.quoted(*quote, outer),
            [b'|', ..] => self.literal(outer),
            _ => self.plain(outer),
        }
    }

    /// Folds a line break: into a space, or into one newline for each blank line that follows.
    fn fold(&self, text: &mut String) {
        match self.blanks {
            0 => text.push(' '),
            blanks => text.extend(repeat_n('\n', blanks)),
        }
    }

    fn plain(&mut self, outer: usize) -> Option<()> {
        let first = self.line;
        let is_bare = plain_line(first)?;
        if !is_plain(first) {
            return None;
        }
        self.advance();
        if self.indent <= outer {
            return typed(first, is_bare, &mut self.json);
        }
        let mut text = is_printable(first).then(|| first.to_owned())?;
        while self.indent > outer {
            self.fold(&mut text);
            text.push_str(
                Some(self.line).filter(|line| plain_line(line).is_some() && is_printable(line))?,
            );
            self.advance();
        }
        escaped(&text, &mut self.json)
    }

    fn quoted(&mut self, quote: u8, outer: usize) -> Option<()> {
        let mut text = String::with_capacity(self.line.len());
        let mut line = &self.line[1..];
        loop {
            let end = unquote(line, quote, &mut text)?;
            self.advance();
            match end {
                QuotedLineEnd::Closed("") => return escaped(&text, &mut self.json),
                QuotedLineEnd::Folded if self.indent > outer => self.fold(&mut text),
                QuotedLineEnd::Joined if self.indent > outer && self.blanks == 0 => {}
                _ => return None,
            }
            line = self.line;
        }
    }

    /// Converts a `|` literal block. The header may give the indentation, if the first line does
    /// not show it, and a chomping indicator: `-` strips trailing newlines, `+` keeps all, and the
    /// default keeps one.
    fn literal(&mut self, outer: usize) -> Option<()> {
        let (column, ending) = match self.line.as_bytes() {
            [_, digit @ b'1'..=b'9', ending @ ..] => (outer + usize::from(digit - b'0'), ending),
            [_, ending @ ..] if !self.rest.trim_start_matches(' ').starts_with('\n') => {
                (spaces(self.rest), ending)
            }
            _ => return None,
        };
        let mut text = String::new();
        while !self.rest.is_empty() && column > outer {
            let (line, rest) = first_line(self.rest);
            if spaces(line) < column.min(line.len()) {
                break;
            }
            // A last line without a newline follows different rules.
            (line.len() < self.rest.len() && is_printable(line)).then_some(())?;
            text.extend([line.get(column..).unwrap_or_default(), "\n"]);
            self.rest = rest;
        }
        let bare = text.trim_end_matches('\n').len();
        let kept = match ending {
            b"+" => text.len(),
            b"-" => bare,
            b"" => bare + 1,
            _ => return None,
        };
        self.advance();
        (bare > 0).then(|| escaped(&text[..kept], &mut self.json))?
    }
}

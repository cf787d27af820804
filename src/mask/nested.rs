//! Finds the secrets in a value that has parts: a list or a map in brackets, or an expression.

use std::ops::Range;

use super::value::{after_scheme, quoted};
use crate::domain::secret_patterns::{Field, Sensitivity, looks_generated};

/// What precedes the name of a variable or key that a program reads.
const LOOKUPS: [&str; 5] = ["get(", "env(", "Env(", "fetch(", "["];

/// Returns the secrets of the list or map that opens at `start`, and where it or its line ends.
pub(super) fn in_brackets(text: &str, start: usize, field: Field) -> (Vec<Range<usize>>, usize) {
    let mut found = Vec::new();
    let mut open = Vec::new();
    // The field whose value comes next, and whether that value may have spaces.
    let mut named = Some((field, true));
    let mut at = start;
    while let Some(next) = text[at..].chars().next().filter(|next| *next != '\n') {
        let (bracket, outer) = open.last().copied().unwrap_or(('[', field));
        match next {
            '[' | '{' | '(' => open.push((next, named.take().map_or(outer, |(field, _)| field))),
            ']' | '}' | ')' if open.len() <= 1 => return (found, at + 1),
            ']' | '}' | ')' => (named, _) = (None, open.pop()),
            ',' => named = None,
            _ if next.is_whitespace() => {}
            _ => {
                let has_spaces = named.is_none_or(|(_, has_spaces)| has_spaces);
                let (token, end) = token(text, at, bracket == '{' && named.is_none(), has_spaces);
                let is_quoted = token.start > at;
                let rest = text[end..].trim_start_matches(' ');
                at = end;
                if named.is_none() && rest.starts_with([':', '=']) {
                    let value = rest[1..].strip_prefix('>').unwrap_or(&rest[1..]);
                    named = Some((outer.child(&text[token]), value.starts_with(' ')));
                    at = text.len() - value.len();
                    continue;
                }
                let field = match named.take() {
                    Some((field, _)) => field,
                    // `{password}` is a placeholder.
                    None if bracket == '{' && !is_quoted => Field::named("key"),
                    None => outer.item(),
                };
                found.extend(item(text, token, field, is_quoted));
                continue;
            }
        }
        at += next.len_utf8();
    }
    (found, at)
}

/// Returns the key or value at `start` without its quotes, and where it ends. It is never empty.
fn token(text: &str, start: usize, is_key: bool, has_spaces: bool) -> (Range<usize>, usize) {
    if let Some(inside) = quoted(text, start) {
        let end = after_quote(text, inside.end);
        return (inside, end);
    }
    let is_end = |c: char| match c {
        ',' | ']' | '}' | ')' | '\n' => true,
        ':' | '=' => is_key,
        _ => c == ' ' && !has_spaces,
    };
    let rest = &text[start..];
    // The braces of `${TOKEN}` do not close the map.
    let reference = if rest.starts_with('$') {
        rest.find(['}', ')', '\n'])
    } else {
        None
    };
    let end = rest.char_indices().skip(1).find(|(_, c)| is_end(*c));
    let end = end.map_or(rest.len(), |(at, _)| at);
    let closes = reference == Some(end) && rest[..end].contains(['{', '(']);
    let end = start + end + usize::from(closes && !rest[end..].starts_with('\n'));
    (start..start + text[start..end].trim_end().len(), end)
}

/// Returns the offset after the quote that closes a string at `end`.
fn after_quote(text: &str, end: usize) -> usize {
    let rest = text[end..].trim_start_matches('\\');
    text.len() - rest.strip_prefix(['"', '\'']).unwrap_or(rest).len()
}

/// Returns the secrets in an item. Unquoted words may be the reason of an error.
fn item(text: &str, range: Range<usize>, field: Field, is_quoted: bool) -> Vec<Range<usize>> {
    let start = if is_quoted {
        range.start
    } else {
        after_scheme(text, range.start).min(range.end)
    };
    let value = &text[start..range.end];
    let is_sentence = !is_quoted && value.contains(' ');
    let parts = value.split(|c| is_sentence && c == ' ');
    let parts = parts.filter(|part| !is_sentence || looks_generated(part));
    let secrets = parts.filter_map(|part| field.secret(part));
    secrets.map(|secret| range_in(text, secret)).collect()
}

/// Returns where a slice of a text is. An empty string may lie anywhere.
pub(super) fn range_in(text: &str, part: &str) -> Range<usize> {
    let start = part.as_ptr().addr().saturating_sub(text.as_ptr().addr());
    let start = start.min(text.len());
    start..start + part.len()
}

/// Whether a value is a list of strings in parentheses.
pub(super) fn is_tuple(value: &str) -> bool {
    value.starts_with("(\"") || value.starts_with("('")
}

/// Whether a value is computed, as in `os.getenv("TOKEN")`, rather than written out.
pub(super) fn is_expression(value: &str) -> bool {
    let is_name = |c: char| c.is_ascii_alphanumeric() || "_.:$".contains(c);
    let value = value.strip_prefix("new ").unwrap_or(value);
    let rest = value.trim_start_matches(is_name);
    let argument = rest.strip_prefix(['(', '[']).unwrap_or_default();
    let is_call = argument
        .trim_start_matches([' ', '\\'])
        .starts_with(['"', '\''])
        || (argument
            .strip_prefix(')')
            .is_some_and(|after| !after.starts_with(is_name))
            && value[..value.len() - rest.len()].contains(['.', '_']));
    (is_call && rest.len() < value.len())
        || ["process.env.", "os.environ"]
            .iter()
            .any(|start| value.starts_with(start))
}

/// Returns the strings of the expression at `start` that are secrets.
pub(super) fn in_expression(text: &str, start: usize, name: Sensitivity) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    let mut at = start;
    let mut depth = 0;
    while let Some(next) = text[at..].chars().next() {
        if let Some(inside) = quoted(text, at) {
            let is_lookup = LOOKUPS.iter().any(|call| text[..at].ends_with(call));
            at = after_quote(text, inside.end);
            if !is_lookup && hides_string(name, &text[inside.clone()]) {
                found.push(inside);
            }
            continue;
        }
        match next {
            '(' | '[' => depth += 1,
            ')' | ']' if depth > 0 => depth -= 1,
            ',' if depth > 0 => {}
            '\n' | ';' | ',' | ')' | ']' | '}' | '#' => break,
            _ => {}
        }
        at += next.len_utf8();
    }
    found
}

/// Whether a string in code is a secret, rather than the name of the variable or key that has it.
pub(super) fn hides_string(name: Sensitivity, string: &str) -> bool {
    let is_variable = |c: char| c.is_ascii_uppercase() || c.is_ascii_digit() || c == '_';
    let is_name = (string.contains('_') && string.chars().all(is_variable))
        || (Sensitivity::of(string) != Sensitivity::Plain
            && string.split(['_', '.']).all(is_word)
            && !string.contains("secret"));
    name.hides(string) && !is_name
}

fn is_word(part: &str) -> bool {
    part.chars().all(|c| c.is_ascii_lowercase()) || part.chars().all(|c| c.is_ascii_uppercase())
}

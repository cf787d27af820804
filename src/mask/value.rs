//! Finds where the value after a name ends, and tells a value from the rest of a sentence, as in
//! `cannot get token: connection refused`.

use std::ops::Range;

use crate::domain::secret_patterns::{Sensitivity, has_word, looks_generated};

/// Words that follow a flag in a sentence or a usage text.
const PROSE: &str =
    "is are was to or and for not must has cannot flag option argument requires required string";
/// Parts of a sentence that reports a failure, in which a colon introduces the reason.
const FAILURES: &str =
    "fail err invalid cannot can't unable could missing wrong bad denied expired required";
/// Tags of images that are not versions, as in `vault-token:latest`.
const MOVING_TAGS: &str = "latest stable main edge nightly";
/// Schemes that precede the credential in an `Authorization` header.
const SCHEMES: &str = "bearer basic token apikey negotiate";

/// Returns the secret that starts at `start` as the argument of a flag.
pub(super) fn argument(text: &str, start: usize, name: Sensitivity) -> Option<Range<usize>> {
    let rest = text.get(start..)?;
    if name == Sensitivity::Plain || rest.starts_with(['-', '|', '&', ';', '<', '>', '=']) {
        return None;
    }
    let range = quoted(text, start).unwrap_or_else(|| word(text, start));
    let value = text.get(range.clone())?;
    (name.hides(value) && !has_word(PROSE, value)).then_some(range)
}

/// Returns the secret that is assigned to a name, with `=` or `:`.
pub(super) fn assigned(
    text: &str,
    name: Range<usize>,
    separator: Range<usize>,
) -> Option<Range<usize>> {
    let start = separator.end;
    let (before, separator) = (text.get(..name.start)?, text.get(separator)?);
    let (name, rest) = (text.get(name)?, text.get(start..)?);
    if name == "stringData" || (name == "data" && text.contains("kind: Secret\n")) {
        return block(text, indentation(before)?, start);
    }
    // A shell's `${TOKEN:?}` requires the variable, and has no value for it.
    if before.ends_with("${") && separator == ":" && rest.starts_with('?') {
        return None;
    }
    let sensitivity = Sensitivity::of(name);
    // `password= user=app` has an empty value.
    if sensitivity == Sensitivity::Plain
        || (separator.starts_with("= ") && quoted(text, start).is_none())
    {
        return None;
    }
    // Go prints the values of a header as a list.
    let start = start + usize::from(rest.starts_with("[\""));
    let range = match quoted(text, start) {
        Some(range) => range,
        None if rest.starts_with(['{', '=']) => return None,
        None if separator.trim() != ":" => word(text, after_scheme(text, start)),
        None => match indentation(before) {
            Some(depth) if rest.starts_with(['|', '>']) => block(text, depth, start)?,
            Some(depth) if depth > 0 && separator != ":" => start..start + line(rest).len(),
            _ => in_sentence(text, before, after_scheme(text, start))?,
        },
    };
    sensitivity.hides(text.get(range.clone())?).then_some(range)
}

/// Returns the word at `start`, after a colon, if it is a value rather than the start of a reason.
fn in_sentence(text: &str, before: &str, start: usize) -> Option<Range<usize>> {
    let range = word(text, start);
    let (value, after) = (text.get(range.clone())?, text.get(range.end..)?);
    // The name ends a path, an image or an ARN.
    if before.ends_with(['/', ':', '@']) || value.ends_with(':') {
        return None;
    }
    let is_version = |c: char| c.is_ascii_digit() || ".v".contains(c);
    let is_tag = text.get(..start)?.ends_with(':') && has_word(MOVING_TAGS, value);
    if is_tag || (value.len() < 6 && value.chars().all(is_version)) {
        return None;
    }
    let sentence = before.chars().rev().take_while(|c| *c != '\n').take(200);
    let mut sentence: Vec<char> = sentence.collect();
    sentence.reverse();
    let sentence = (String::from_iter(sentence) + value).to_lowercase();
    let is_failure = FAILURES.split(' ').any(|part| sentence.contains(part));
    let is_last = line(after).is_empty() || after.starts_with([',', '}', '"', '\'']);
    let is_value = match is_failure {
        true => looks_generated(value),
        false => {
            is_last
                || !value
                    .chars()
                    .all(|c| c.is_alphabetic() || "/'.".contains(c))
        }
    };
    is_value.then_some(range)
}

fn after_scheme(text: &str, start: usize) -> usize {
    let rest = text.get(start..).unwrap_or_default();
    let is_scheme = |scheme: &&str| {
        let (first, after) = rest.split_at_checked(scheme.len()).unwrap_or_default();
        first.eq_ignore_ascii_case(scheme) && after.starts_with(' ')
    };
    let scheme = SCHEMES.split(' ').find(is_scheme);
    start + scheme.map_or(0, |scheme| scheme.len() + 1)
}

/// Returns the first line, without trailing whitespace.
fn line(text: &str) -> &str {
    text.lines().next().unwrap_or_default().trim_end()
}

/// Returns the column of a YAML key, or `None` if `before` does not end at the start of a line.
fn indentation(before: &str) -> Option<usize> {
    let start = before.trim_end_matches([' ', '\t', '-']);
    (start.is_empty() || start.ends_with('\n')).then_some(before.len() - start.len())
}

/// Returns the lines after the one at `start` that are indented by more than `depth`.
fn block(text: &str, depth: usize, start: usize) -> Option<Range<usize>> {
    let first = start + text.get(start..)?.find('\n')? + 1;
    let lines = text[first..].split_inclusive('\n');
    let inside = lines
        .take_while(|line| line.trim().is_empty() || line.len() - line.trim_start().len() > depth);
    let block = &text[first..first + inside.map(str::len).sum::<usize>()];
    let start = first + block.len() - block.trim_start().len();
    Some(start..start + block.trim().len())
}

/// Returns the text between the quotes that open at `start`. The quotes may be escaped, as in JSON
/// inside a JSON string. Without a closing quote, the value ends with its line.
fn quoted(text: &str, start: usize) -> Option<Range<usize>> {
    let rest = text.get(start..)?;
    let escapes = rest.len() - rest.trim_start_matches('\\').len();
    let quote = rest[escapes..]
        .chars()
        .next()
        .filter(|c| "\"'".contains(*c))?;
    let (start, rest) = (start + escapes + 1, &rest[escapes + 1..]);
    let mut ends = rest.match_indices([quote, '\n']);
    let length = ends.find_map(|(at, end)| {
        let slashes = at - rest[..at].trim_end_matches('\\').len();
        match end {
            "\n" => Some(at),
            _ => (slashes % (2 * escapes + 2) == escapes).then(|| at - escapes),
        }
    });
    Some(start..start + length.unwrap_or(rest.len()))
}

/// Returns the unquoted value at `start`. A password may contain `,`, `;` and `&`, so they end it
/// only before a space, a quote or the next option.
fn word(text: &str, start: usize) -> Range<usize> {
    let rest = text.get(start..).unwrap_or_default();
    let is_end = |c: char| c.is_whitespace() || matches!(c, '"' | '\'');
    let end = rest.char_indices().find(|(at, c)| {
        let after = &rest[at + c.len_utf8()..];
        match c {
            ',' | ';' | '&' => {
                let is_name = |c: char| c.is_alphanumeric() || "_.-".contains(c);
                after.is_empty()
                    || after.starts_with(is_end)
                    || after.trim_start_matches(is_name).starts_with('=')
            }
            '\\' => after.starts_with(['"', 'n']),
            _ => is_end(*c),
        }
    });
    let mut value = &rest[..end.map_or(rest.len(), |(at, _)| at)];
    // A bracket that the value did not open belongs to the text around it.
    if !value.contains(['(', '{', '[']) {
        value = value.trim_end_matches([')', '}', ']']);
    }
    start..start + value.len()
}

//! Finds where the value after a name ends, and tells a value from the rest of a sentence, as in
//! `cannot get token: connection refused`.

use std::ops::Range;

use super::{
    line::scalar,
    nested::{hides_string, in_brackets, in_expression, is_expression, is_tuple, range_in},
    signs::Signs,
};
use crate::domain::secret_patterns::{Field, Sensitivity, has_word, looks_generated};

/// Words that follow a flag in a sentence or a usage text.
const PROSE: &str = "is are was to or and for from in with not must has cannot flag option argument requires required string";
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
    let range = quoted(text, start).unwrap_or_else(|| word(text, after_scheme(text, start)));
    let value = text.get(range.clone())?;
    (name.hides(value) && !is_prose(value)).then_some(range)
}

/// Whether a word continues a sentence.
pub(super) fn is_prose(word: &str) -> bool {
    has_word(PROSE, word)
}

/// Returns the secret in the string of a program that starts at `start`.
pub(super) fn string(text: &str, start: usize, name: &str) -> Option<Range<usize>> {
    let inside = quoted(text, start)?;
    let sensitivity = Sensitivity::of(name);
    let string = &text[inside.clone()];
    // `("password", "token")` is a list of names.
    let is_secret = if name.contains(char::is_lowercase) {
        hides_string(sensitivity, string)
    } else {
        sensitivity.hides(string)
    };
    is_secret.then_some(inside)
}

/// Returns the secret that starts at `start` as the text of an XML element.
pub(super) fn element(text: &str, start: usize, name: &str) -> Option<Range<usize>> {
    if !Signs::of(name).has_name() {
        return None;
    }
    let rest = text.get(start..)?.trim_start();
    let (value, _) = match rest.strip_prefix("<![CDATA[") {
        Some(data) => data.split_once("]]>")?,
        None => rest
            .split_at_checked(rest.find('<')?)
            .filter(|(_, end)| end.starts_with("</"))?,
    };
    // XML does not refer to the Secrets of Kubernetes.
    let sensitivity = if name.to_lowercase().ends_with("secret") {
        Sensitivity::Secret
    } else {
        Sensitivity::of(name)
    };
    sensitivity
        .hides(value.trim())
        .then(|| range_in(text, value.trim()))
}

/// Returns the secrets in the value that is assigned to a name, with `=` or `:`.
pub(super) fn assigned(
    text: &str,
    mut name: Range<usize>,
    separator: Range<usize>,
) -> Vec<Range<usize>> {
    // The pattern starts a name at a letter, also in `1password`.
    if text[..name.start]
        .strip_suffix('1')
        .is_some_and(|before| !before.ends_with(char::is_alphanumeric))
    {
        name.start -= 1;
    }
    // It also starts one inside the escape of a line feed.
    if text[..name.start].ends_with('\\') && text[name.clone()].starts_with('n') {
        name.start += 1;
    }
    let key = &text[name.clone()];
    let start = separator.end;
    let rest = &text[separator.end..];
    if key != "data" && !Signs::of(key).has_name() {
        return Vec::new();
    }
    if is_expression(rest) {
        return in_expression(text, start, Sensitivity::of(key));
    }
    if (rest.starts_with(['[', '{']) && !rest.starts_with("{{")) || is_tuple(rest) {
        let field = Field::named(key);
        if field.is_plain() {
            return Vec::new();
        }
        let (secrets, end) = in_brackets(text, start, field);
        // A password may start with a bracket, and a hash with `{SHA}`.
        if !text[end..].starts_with(|c: char| c.is_alphanumeric() || "$!#%@+".contains(c)) {
            return secrets;
        }
    }
    assigned_scalar(text, name, separator).into_iter().collect()
}

fn assigned_scalar(
    text: &str,
    name: Range<usize>,
    separator: Range<usize>,
) -> Option<Range<usize>> {
    let start = separator.end;
    let before = text.get(..name.start)?;
    let separator = text.get(separator)?;
    let name = text.get(name)?;
    let rest = text.get(start..)?;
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
    // Python marks bytes and raw strings.
    let has_marker = rest.starts_with(['b', 'r']) && separator.ends_with(' ');
    let mut in_quotes = quoted(text, start);
    if has_marker {
        in_quotes = in_quotes.or_else(|| quoted(text, start + 1));
    }
    let range = match in_quotes {
        Some(range) => range,
        None if rest.starts_with('=') || rest.starts_with("{{") || rest.starts_with("${{") => {
            return None;
        }
        // Its value is on the next lines.
        None if matches!(line(rest), "(" | "\\") => return None,
        None if rest.starts_with("!secret ") => return None,
        None if separator.trim() != ":" => word(text, after_scheme(text, start)),
        None => match indentation(before) {
            Some(_) if rest.starts_with(['|', '>', '#', '!']) && line(rest).len() <= 3 => {
                return None;
            }
            Some(_) if rest.starts_with("# ") => return None,
            Some(depth) if depth > 0 && separator != ":" => range_in(text, scalar(line(rest))),
            _ => in_sentence(text, before, after_scheme(text, start))?,
        },
    };
    let value = text.get(range)?;
    // The default of a variable: `${DB:-x}`, or `${DB:x}` in Spring.
    let reference = value
        .strip_prefix("${")
        .and_then(|rest| rest.strip_suffix('}'));
    let default = reference
        .and_then(|reference| reference.split_once(':'))
        .filter(|(variable, default)| {
            !variable.contains(char::is_lowercase) && !default.starts_with('?')
        });
    let value = default.map_or(value, |(_, default)| default.trim_start_matches(['-', '=']));
    sensitivity.hides(value).then(|| range_in(text, value))
}

/// Returns the word at `start`, after a colon, if it is a value rather than the start of a reason.
fn in_sentence(text: &str, before: &str, start: usize) -> Option<Range<usize>> {
    let range = word(text, start);
    let value = text.get(range.clone())?;
    let after = text.get(range.end..)?;
    // The name ends a path, an image or an ARN.
    if before.ends_with(['/', ':', '@']) || value.ends_with(':') || is_prose(value) {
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
    let is_value = if is_failure {
        looks_generated(value)
    } else {
        is_last
            || !value
                .chars()
                .all(|c| c.is_alphabetic() || "/'.".contains(c))
    };
    is_value.then_some(range)
}

/// Returns the offset after the scheme, if the value of a header starts at `start`.
pub(super) fn after_scheme(text: &str, start: usize) -> usize {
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
pub(super) fn quoted(text: &str, start: usize) -> Option<Range<usize>> {
    let rest = text.get(start..)?;
    let escapes = rest.len() - rest.trim_start_matches('\\').len();
    let quote = rest[escapes..]
        .chars()
        .next()
        .filter(|c| "\"'".contains(*c))?;
    let start = start + escapes + 1;
    let rest = &rest[escapes + 1..];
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
                    || after.starts_with("\\n")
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

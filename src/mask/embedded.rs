//! Masks the values of several lines in an object whose schema is unknown. Such a value may be a query
//! or a script, but also a key, a manifest or a program's whole configuration.

use serde_json::{Map, Value};

use super::{
    MASK, SECRET_FIELDS, fields::mask_values_text, mask_config_value, nested::range_in,
    text::replace,
};
use crate::{
    domain::secret_patterns::{Field, Sensitivity, looks_generated},
    text::indentation,
};

/// Fields that hold what a field of [`LABELS`] beside them names.
const CONTENTS: [&str; 5] = ["value", "content", "contents", "data", "default"];
const LABELS: [&str; 3] = ["name", "key", "path"];
/// How the first line of a PEM block ends that is no secret.
const PUBLIC_BLOCKS: [&str; 4] = [
    "CERTIFICATE-----",
    "CERTIFICATE REQUEST-----",
    "PUBLIC KEY-----",
    "PUBLIC KEY BLOCK-----",
];
const QUOTES: [char; 2] = ['"', '\''];
/// Minimum length of a line that starts an encoded key.
const SHORTEST_KEY_LINE: usize = 16;

/// Masks the contents of a file or variable by the name that stands beside it.
pub(super) fn mask_named_content(fields: &mut Map<String, Value>) {
    let is_file = |name: &&str| {
        fields
            .get(*name)
            .and_then(Value::as_str)
            .is_some_and(has_lines)
    };
    let Some(content) = CONTENTS.into_iter().find(is_file) else {
        return;
    };
    let labels = LABELS.iter().filter_map(|name| fields.get(*name)?.as_str());
    let names = labels.filter_map(|label| label.rsplit('/').next());
    let names: Vec<String> = names.map(Into::into).collect();
    if let Some(Value::String(text)) = fields.get_mut(content) {
        for name in &names {
            mask_file(name, text);
        }
    }
}

/// Masks a value as a file with this name, if it has several lines.
pub(super) fn mask_file(name: &str, text: &mut String) {
    if !has_lines(text) {
        return;
    }
    // A name such as `key` or `auth` often holds the name of a Secret, but that has only one line.
    let is_secret = Field::named(name).value >= Sensitivity::Ambiguous;
    if is_secret || text.lines().any(|line| line.trim() == "#cloud-config") {
        *text = MASK.into();
        return;
    }
    if name.starts_with("values") {
        mask_values_text(text);
    }
    let masked = mask_config_value(name, text);
    let ignition_files = masked
        .lines()
        .filter_map(|line| Some(line.split_once("source:")?.1.split_once("data:")?.1));
    let parts = encoded_lines(&masked)
        .chain(secret_data(&masked))
        .chain(ignition_files);
    let ranges = parts.map(|part| range_in(&masked, part)).collect();
    let masked = replace(&masked, ranges).into_owned();
    *text = masked;
}

fn has_lines(text: &str) -> bool {
    text.trim_end().contains('\n')
}

/// Returns the lines that are nothing but base64 or hex, outside of certificates and public keys.
fn encoded_lines(text: &str) -> impl Iterator<Item = &str> {
    let mut is_public = false;
    let mut is_in_key = false;
    text.lines().map(str::trim).filter(move |line| {
        if line.contains("-----") {
            is_public =
                line.contains("BEGIN") && PUBLIC_BLOCKS.iter().any(|end| line.ends_with(end));
            is_in_key = false;
            return false;
        }
        let is_encoded = |c: char| c.is_ascii_alphanumeric() || "+/=_-".contains(c);
        let word = line.trim_end_matches('=');
        let is_word = !word.is_empty() && word.chars().all(is_encoded) && !word.contains('=');
        let starts_key = || word.len() >= SHORTEST_KEY_LINE && looks_generated(word);
        is_in_key = !is_public && is_word && (is_in_key || starts_key());
        is_in_key
    })
}

/// Returns what precedes a key of YAML or JSON in a line, and what follows it.
fn around<'a>(line: &'a str, key: &'a str) -> impl Iterator<Item = (&'a str, &'a str)> {
    line.match_indices(key).filter_map(move |(at, _)| {
        let before = line[..at].trim_end_matches(QUOTES);
        let after = line[at + key.len()..].trim_start_matches(QUOTES);
        let value = after.strip_prefix(':')?.trim();
        (!before.ends_with(char::is_alphanumeric)).then_some((before, value))
    })
}

/// Returns what stands below `data` in a text that has the manifest of a Secret. It may be a template,
/// so it is not parsed.
fn secret_data(text: &str) -> impl Iterator<Item = &str> {
    let mut kinds = text.lines().flat_map(|line| around(line, "kind"));
    let has_secret = kinds.any(|(_, kind)| {
        let rest = kind.trim_start_matches(QUOTES).strip_prefix("Secret");
        rest.is_some_and(|rest| !rest.starts_with(char::is_alphanumeric))
    });
    // The columns of `data` and of its keys.
    let mut open: Option<(usize, Option<usize>)> = None;
    let mut is_in_braces = false;
    let lines = text.lines();
    let lines = lines.filter(move |line| has_secret && !line.trim().is_empty());
    lines.filter_map(move |line| {
        let column = indentation(line).len();
        is_in_braces &= !line[column..].starts_with('}');
        if is_in_braces {
            return Some(line.trim());
        }
        if let Some((_, keys)) = open.as_mut().filter(|(data, _)| column > *data) {
            let is_key = column <= *keys.get_or_insert(column);
            let entry = line.split_once(": ").filter(|_| is_key);
            return Some(entry.map_or(line, |(_, value)| value).trim());
        }
        let found = SECRET_FIELDS.iter().flat_map(|key| around(line, key));
        let found = found.min_by_key(|(before, _)| before.len());
        open = found.map(|(before, _)| (before.len(), None));
        let (_, rest) = found?;
        is_in_braces = rest.matches('{').count() > rest.matches('}').count();
        Some(rest)
    })
}

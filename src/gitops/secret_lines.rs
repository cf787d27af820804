//! Finds the lines of a file that may hold a secret.

use std::sync::LazyLock;

use regex::Regex;

use super::draft::indentation;
use crate::domain::{
    masked,
    secret_patterns::{is_secret_name, looks_like, may_be_secret},
    takes_secret,
};

/// A key and its separator, in YAML, JSON or `KEY=value` form.
static PAIR: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r#"([\w.-]+)\\?["']?[ \t]*[:=][ \t]*"#).ok());

/// Returns each key of a line with the start of its value.
fn pairs(line: &str) -> Vec<(&str, &str)> {
    let found = PAIR.iter().flat_map(|pair| pair.captures_iter(line));
    let pairs = found.filter_map(|found| {
        let rest = line[found.get(0)?.end()..].trim_start_matches(['"', '\'', '\\']);
        let end = rest.find([',', '"', '\'', '\\', '#', '\r', '\n']);
        let value = rest[..end.unwrap_or(rest.len())].trim_end();
        let value = if value.starts_with("${") {
            value
        } else {
            value.trim_end_matches(['}', ' '])
        };
        Some((found.get(1)?.as_str(), value))
    });
    pairs.collect()
}

fn is_secret(name: &str, value: &str) -> bool {
    let is_pin = value.parse::<u64>().is_ok() && name.to_lowercase().contains("pass");
    is_secret_name(name) && !value.starts_with(['{', '[']) && (may_be_secret(value) || is_pin)
}

/// Returns for each line whether it may hold a secret value.
pub(super) fn secret_lines(text: &str) -> Vec<bool> {
    let lines: Vec<&str> = text.split_inclusive('\n').collect();
    let documents = lines.split_inclusive(|line| line.starts_with("---"));
    documents.flat_map(in_document).collect()
}

fn in_document(lines: &[&str]) -> Vec<bool> {
    let pairs: Vec<_> = lines.iter().map(|line| pairs(line)).collect();
    let has_secret = pairs
        .iter()
        .flatten()
        .any(|pair| *pair == ("kind", "Secret"));
    let has_generator = pairs
        .iter()
        .flatten()
        .any(|(key, _)| *key == "secretGenerator");
    let is_env_secret = |index: usize, value: &str| {
        let nearby = pairs[index.saturating_sub(1)..lines.len().min(index + 2)].iter();
        let mut nearby = nearby.enumerate().filter(|(offset, _)| {
            // The next line belongs to this variable only if it starts no list item.
            let is_next = index.saturating_sub(1) + offset > index;
            !(is_next && lines[index + 1].trim_start().starts_with('-'))
        });
        nearby.any(|(_, pairs)| {
            pairs
                .iter()
                .any(|(key, name)| *key == "name" && is_secret(name, value))
        })
    };
    // The column of the key whose value is a secret that may continue on the next lines.
    let mut block: Option<usize> = None;
    let mut in_private_key = false;
    let mut flags = Vec::with_capacity(lines.len());
    for (index, line) in lines.iter().enumerate() {
        let (depth, content) = (indentation(line).len(), line.trim());
        block = block.filter(|column| {
            content.is_empty()
                || depth > *column
                || (depth == *column && content.starts_with(['-', '#']))
        });
        let is_container = |key: &str| {
            (has_secret && matches!(key, "data" | "stringData"))
                || (has_generator && key == "literals")
        };
        let opens = pairs[index].iter().any(|(key, _)| is_container(key));
        let has_value = pairs[index].iter().any(|(key, value)| {
            is_secret(key, value)
                || (*key == "value" && is_env_secret(index, value))
                || (is_container(key) && !value.is_empty())
        });
        let follows_flag = index > 0 && takes_secret(list_item(lines[index - 1]));
        in_private_key |= looks_like(line).is_some() && line.contains("-----BEGIN");
        flags.push(
            has_value
                || in_private_key
                || (block.is_some() && !content.is_empty())
                || (follows_flag && !list_item(line).starts_with('-'))
                || looks_like(line).is_some()
                || masked(line) != *line,
        );
        in_private_key &= !line.contains("-----END");
        if block.is_none() && (opens || has_value) {
            block = Some(line.len() - line.trim_start_matches([' ', '\t', '-']).len());
        }
    }
    flags
}

/// Returns the text of a list item, without the dash and quotes.
fn list_item(line: &str) -> &str {
    line.trim()
        .trim_start_matches("- ")
        .trim_matches(['"', '\'', ','])
}

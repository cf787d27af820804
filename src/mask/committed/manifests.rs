//! Finds the values of Secrets by the indentation of their lines. A parser would not read a template,
//! a script or a page that has a manifest in it.

use std::ops::Range;

use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::Value;

use super::{
    FileSecret, SecretKind,
    keys::private_keys,
    values::{Purpose, is_secret_value, unquoted},
};
use crate::yaml;

/// A line of YAML, or of JSON that has one field on each.
struct Row<'t> {
    number: usize,
    /// The column of its content, which follows any dash of a list.
    column: usize,
    starts_item: bool,
    content: &'t str,
}

impl<'t> Row<'t> {
    /// Returns `None` for an empty line, a comment or a directive of a template.
    fn of((index, line): (usize, &'t str)) -> Option<Self> {
        let indented = line.trim_start();
        let content = indented
            .strip_prefix("- ")
            .map_or(indented, str::trim_start);
        let is_skipped = indented.is_empty()
            || ["#", "{{", "{%"]
                .iter()
                .any(|mark| indented.starts_with(mark));
        (!is_skipped).then(|| Self {
            number: index + 1,
            column: line.len() - content.len(),
            starts_item: content.len() < indented.len(),
            content: content.trim_end(),
        })
    }

    fn entry(&self) -> Option<(&'t str, &'t str)> {
        let (key, value) = self.content.split_once(':')?;
        let is_entry = value.is_empty() || value.starts_with([' ', '\t']) || key.ends_with('"');
        is_entry.then(|| (key.trim_matches([' ', '"', '\'']), value.trim()))
    }

    /// Whether it is no part of a mapping in this column.
    fn is_outside(&self, column: usize) -> bool {
        self.column < column
            || ["---", "```"]
                .iter()
                .any(|mark| self.content.starts_with(mark))
                && self.column == column
    }
}

/// A key of a Secret with its value, as it is written.
struct Entry {
    line: usize,
    key: String,
    value: String,
    is_base64: bool,
}

impl Entry {
    fn new(line: usize, field: &str, key: &str, value: &str) -> Self {
        Self {
            line,
            key: key.into(),
            value: value.into(),
            is_base64: field == "data",
        }
    }

    fn is_secret(&self, purpose: Purpose) -> bool {
        let Self { key, value, .. } = self;
        let decode = || {
            STANDARD
                .decode(value.split_whitespace().collect::<String>())
                .ok()
        };
        match self.is_base64.then(decode).flatten().map(String::from_utf8) {
            Some(Ok(text)) => {
                is_secret_value(key, &text, purpose) || !private_keys(&text).is_empty()
            }
            // Bytes, or a word that only looks like base64.
            Some(Err(_)) => !key.ends_with(".crt") && is_secret_value(key, value, purpose),
            None => is_secret_value(key, value, purpose),
        }
    }
}

pub(super) fn secrets(text: &str, purpose: Purpose) -> Vec<FileSecret> {
    let secrets = entries(text)
        .into_iter()
        .filter(|entry| entry.is_secret(purpose));
    secrets
        .map(|entry| FileSecret::new(entry.line, SecretKind::SecretValue(entry.key), &entry.value))
        .collect()
}

fn entries(text: &str) -> Vec<Entry> {
    if !text.contains("Secret") && !text.contains("secretGenerator") {
        return Vec::new();
    }
    let rows: Vec<Row<'_>> = text.lines().enumerate().filter_map(Row::of).collect();
    let mut found = Vec::new();
    for (at, row) in rows.iter().enumerate() {
        if row.content.starts_with(['{', '[']) && row.content.contains("Secret") {
            let object: Value = yaml::value(row.content.trim_end_matches(',')).unwrap_or_default();
            add_objects(&mut found, row.number, &object);
        }
        match row.entry() {
            Some(("kind", kind)) if unquoted(kind) == "Secret" => {
                add_fields(&mut found, &rows[mapping(&rows, at)], row.column);
            }
            Some(("secretGenerator", _)) => found.extend(literals(below(&rows, at))),
            Some(_) | None => {}
        }
    }
    found
}

/// The rows of the mapping that a row is an entry of.
fn mapping(rows: &[Row<'_>], at: usize) -> Range<usize> {
    let column = rows[at].column;
    let starts = |row: &Row<'_>| row.starts_item && row.column == column;
    let first = (1..=at)
        .rev()
        .find(|at| starts(&rows[*at]) || rows[at - 1].is_outside(column));
    let mut after = rows[at + 1..].iter();
    let length = after.position(|row| starts(row) || row.is_outside(column));
    first.unwrap_or(0)..length.map_or(rows.len(), |length| at + 1 + length)
}

/// The rows that are nested in a row.
fn below<'r, 't>(rows: &'r [Row<'t>], at: usize) -> &'r [Row<'t>] {
    let after = &rows[at + 1..];
    let nested = after.iter().take_while(|row| row.column > rows[at].column);
    &after[..nested.count()]
}

fn add_fields(found: &mut Vec<Entry>, rows: &[Row<'_>], column: usize) {
    for (at, row) in rows
        .iter()
        .enumerate()
        .filter(|(_, row)| row.column == column)
    {
        let Some((field @ ("data" | "stringData"), inline)) = row.entry() else {
            continue;
        };
        if inline.starts_with('{') && inline.contains('}') {
            let values: Value = yaml::value(inline.trim_end_matches(',')).unwrap_or_default();
            add_values(found, row.number, field, &values);
        }
        let entries = below(rows, at);
        let keys = entries
            .iter()
            .enumerate()
            .filter(|(_, entry)| entry.column == entries[0].column);
        found.extend(keys.filter_map(|(at, entry)| {
            let (key, head) = entry.entry()?;
            Some(Entry::new(
                entry.number,
                field,
                key,
                &value(head, below(entries, at))?,
            ))
        }));
    }
}

/// Joins what follows a key with the rows below it. Returns `None` for a mapping or an alias.
fn value(head: &str, rows: &[Row<'_>]) -> Option<String> {
    let head = match head.strip_prefix('&') {
        Some(anchored) => anchored.split_once(' ').map_or("", |(_, value)| value),
        None => head,
    };
    if head.starts_with(['|', '>']) {
        let indented = |row: &Row<'_>| {
            let dash = if row.starts_item { "- " } else { "" };
            let indent = row.column.saturating_sub(rows[0].column + dash.len());
            format!("{:indent$}{dash}{}\n", "", row.content)
        };
        return Some(rows.iter().map(indented).collect());
    }
    let is_mapping = head == "{" || head.is_empty() && rows.iter().any(|row| row.entry().is_some());
    if is_mapping || head.starts_with('*') {
        return None;
    }
    let parts = [head].into_iter().chain(rows.iter().map(|row| row.content));
    let whole = Vec::from_iter(parts).join(" ");
    Some(unquoted(&whole).replace("\\n", "\n").replace("\\\"", "\""))
}

/// Adds the Secrets of a document that stands on one line.
fn add_objects(found: &mut Vec<Entry>, line: usize, object: &Value) {
    if object["kind"] == "Secret" {
        for field in ["data", "stringData"] {
            add_values(found, line, field, &object[field]);
        }
    }
    let items = object.as_array().or(object["items"].as_array());
    for item in items.into_iter().flatten() {
        add_objects(found, line, item);
    }
}

fn add_values(found: &mut Vec<Entry>, line: usize, field: &str, values: &Value) {
    let values = values.as_object().into_iter().flatten();
    found.extend(
        values.filter_map(|(key, value)| Some(Entry::new(line, field, key, value.as_str()?))),
    );
}

/// The `literals` of kustomize's generators.
fn literals(rows: &[Row<'_>]) -> Vec<Entry> {
    let lists = (0..rows.len()).filter(|at| matches!(rows[*at].entry(), Some(("literals", _))));
    let literal = |row: &Row<'_>| {
        let (key, value) = unquoted(row.content).split_once('=')?;
        Some(Entry::new(row.number, "stringData", key, unquoted(value)))
    };
    let items = lists
        .flat_map(|at| below(rows, at))
        .filter(|row| row.starts_item);
    items.filter_map(literal).collect()
}

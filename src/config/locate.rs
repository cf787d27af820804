//! Finds the line, column and field of an error in a TOML file.

use std::path::Path;

use toml::{
    Spanned,
    de::{DeTable, DeValue},
};

use super::ConfigError;

/// The way from the top of a file to a value: keys, and positions in lists.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Field(Vec<String>);

impl Field {
    /// Returns a top-level field.
    pub(crate) fn top(key: &str) -> Self {
        Self(vec![key.to_owned()])
    }

    /// Returns the entry of this table or list that has this key or position.
    pub(crate) fn at(&self, step: impl ToString) -> Self {
        let mut steps = self.0.clone();
        steps.push(step.to_string());
        Self(steps)
    }

    /// Returns the error that this field has an invalid value.
    pub(crate) fn invalid(self, why: impl ToString) -> Invalid {
        Invalid {
            field: self,
            why: why.to_string(),
        }
    }

    /// Whether the file has this field.
    pub(super) fn is_in(&self, root: &DeTable<'_>) -> bool {
        self.values(root).len() == self.0.len()
    }

    /// Returns the values on the way to this field, as far as the file has them.
    fn values<'a, 'i>(&self, root: &'a DeTable<'i>) -> Vec<&'a Spanned<DeValue<'i>>> {
        let entry = |table: &'a DeTable<'i>, step: &str| {
            let found = table.iter().find(|(key, _)| key.get_ref() == step);
            found.map(|(_, value)| value)
        };
        let mut values: Vec<&'a Spanned<DeValue<'i>>> = Vec::new();
        for step in &self.0 {
            let next = match values.last().copied().map(Spanned::get_ref) {
                None => entry(root, step),
                Some(DeValue::Table(table)) => entry(table, step),
                Some(DeValue::Array(items)) => {
                    step.parse::<usize>().ok().and_then(|at| items.get(at))
                }
                Some(_) => None,
            };
            match next {
                Some(value) => values.push(value),
                None => break,
            }
        }
        values
    }
}

/// A value that has the right type but cannot be used.
#[derive(Debug)]
pub(crate) struct Invalid {
    field: Field,
    why: String,
}

impl Invalid {
    /// Locates the error at its field or, if the file lacks that, at the table that should have it.
    pub(crate) fn in_file(&self, path: &Path, text: &str) -> ConfigError {
        let root = DeTable::parse(text).ok();
        let offset = root.and_then(|root| {
            let values = self.field.values(root.get_ref());
            values.last().map(|value| value.span().start)
        });
        error_at_offset(path, text, offset.unwrap_or(0), &self.why)
    }
}

/// Locates an error of the TOML parser.
pub(super) fn toml_error(path: &Path, text: &str, error: &toml::de::Error) -> ConfigError {
    let at = error.span().map_or(0, |span| span.start);
    error_at_offset(path, text, at, &in_toml_terms(error.message()))
}

/// Replaces Rust type names in a serde error with TOML terms, which the user knows.
fn in_toml_terms(message: &str) -> String {
    if let Some((before, _)) = message.split_once("expected struct ") {
        return format!("{before}expected a table");
    }
    message
        .replace("expected u16", "expected a whole number up to 65535")
        .replace("expected u32", "expected a whole number, 0 or more")
        .replace("expected f64", "expected a number, such as 0.85")
        .replace("expected a string", "expected a string in quotes")
        .replace("expected a map", "expected a table")
        .replace(
            "expected a sequence",
            "expected a list, such as [\"a\", \"b\"]",
        )
}

pub(crate) fn error_at_offset(path: &Path, text: &str, at: usize, message: &str) -> ConfigError {
    let mut at = at.min(text.len());
    while !text.is_char_boundary(at) {
        at -= 1;
    }
    let before = &text[..at];
    let start = before.rfind('\n').map_or(0, |newline| newline + 1);
    let line_text = text[start..].lines().next().unwrap_or_default();
    let root = DeTable::parse(text).ok();
    let key = root.and_then(|root| key_at(root.get_ref(), at));
    ConfigError::Value {
        path: path.into(),
        line: before.matches('\n').count() + 1,
        column: before[start..].chars().count() + 1,
        field: key.unwrap_or_else(|| field_of(line_text)),
        why: message.trim_end().replace('\n', "; "),
    }
}

/// Returns the innermost key that is at this offset, or whose value is.
fn key_at(table: &DeTable<'_>, at: usize) -> Option<String> {
    table.iter().find_map(|(key, value)| {
        let is_here = key.span().contains(&at) || value.span().contains(&at);
        key_inside(value.get_ref(), at).or_else(|| is_here.then(|| key.get_ref().to_string()))
    })
}

fn key_inside(value: &DeValue<'_>, at: usize) -> Option<String> {
    match value {
        DeValue::Table(table) => key_at(table, at),
        DeValue::Array(items) => items.iter().find_map(|item| key_inside(item.get_ref(), at)),
        _ => None,
    }
}

/// Returns the key of a line, or the name of the table that it opens.
fn field_of(line: &str) -> String {
    let line = line.trim();
    if line.starts_with('[') {
        return line.trim_matches(['[', ']']).trim().to_owned();
    }
    line.split_once('=').map_or(String::new(), |(name, _)| {
        name.trim().trim_matches('"').to_owned()
    })
}

//! Finds out why a file that is meant to hold manifests does not.

use super::target::{group, kind};
use crate::{
    domain::{Kind, edit::FieldPath},
    yaml::{self, edit::Lines},
};
use serde_json::Value;

/// What is wrong at a place in a file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Defect {
    /// Empty if it is not known.
    pub file: String,
    pub line: usize,
    pub message: String,
}

pub(in crate::gitops) const HEADER: [&str; 3] = ["apiVersion", "kind", "metadata"];

/// Returns the first defect of a file. One that does not look like a manifest has none.
pub(in crate::gitops) fn defect_in(file: &str, text: &str) -> Option<Defect> {
    find(file, text, true)
}

/// Like [`defect_in`], for a caller that reports ordinary syntax errors itself.
pub(crate) fn mistyped_in(file: &str, text: &str) -> Option<Defect> {
    find(file, text, false)
}

/// Returns the syntax error of any YAML file, such as one with values for a chart.
pub(in crate::gitops) fn syntax_error_in(file: &str, text: &str) -> Option<Defect> {
    let (_, err) = yaml::documents(text);
    let err = err.filter(|err| !err.is_limit())?;
    Some(Defect {
        file: file.into(),
        line: err.line,
        message: format!("invalid YAML: {err}"),
    })
}

fn find(file: &str, text: &str, with_syntax: bool) -> Option<Defect> {
    let at = |line, message: String| {
        Some(Defect {
            file: file.into(),
            line,
            message,
        })
    };
    let looks_right = |keys: &mut dyn Iterator<Item = &str>| {
        let keys: Vec<String> = keys
            .map(|key| key.trim_start_matches('\u{feff}').to_lowercase())
            .collect();
        HEADER
            .iter()
            .filter(|name| keys.iter().any(|key| key.starts_with(&name.to_lowercase())))
            .count()
            >= 2
    };
    let mut top_level = text.lines().filter(|line| !line.starts_with(' '));
    if !looks_right(&mut top_level) {
        return None;
    }
    let no_break_space = || {
        let is_syntax = |line: &str| {
            line.contains(":\u{a0}") || line.trim_start_matches([' ', '-']).starts_with('\u{a0}')
        };
        at(
            text.lines().position(is_syntax)? + 1,
            "expected a space, but found a no-break space (U+00A0)".into(),
        )
    };
    let (documents, error) = yaml::documents(text);
    if error.is_some() {
        return no_break_space().or_else(|| with_syntax.then(|| syntax_error_in(file, text))?);
    }
    documents.iter().enumerate().find_map(|(index, document)| {
        let mut keys = document.as_object()?.keys().map(String::as_str);
        let (field, message) = header_defect(document)?;
        if !looks_right(&mut keys) {
            return None;
        }
        no_break_space().or_else(|| {
            at(
                Lines::of(text).line(index, &FieldPath::of(&[field])),
                message,
            )
        })
    })
}

/// Returns the field that keeps a document from being an object, and what is wrong with it.
pub(crate) fn header_defect(manifest: &Value) -> Option<(&'static str, String)> {
    if let Some(field) = ["apiVersion", "kind"]
        .into_iter()
        .find(|field| !manifest[field].is_string())
    {
        return Some((field, format!("expected the field {field}")));
    }
    let written = kind(manifest);
    let letters = written.replace(|c: char| !c.is_ascii_alphanumeric(), "");
    let mut kinds = Kind::ALL.iter().map(|known| known.resource());
    let Some(meant) = kinds
        .find(|known| known.kind.eq_ignore_ascii_case(&letters) && known.group == group(manifest))
    else {
        let is_name = written
            .chars()
            .all(|c| c.is_ascii_alphanumeric() || c == '-');
        return (!is_name).then(|| {
            (
                "kind",
                format!("expected a kind of letters and digits, but found {written}"),
            )
        });
    };
    let meant = meant.kind;
    if meant != written {
        return Some((
            "kind",
            format!("expected the kind {meant}, but found {written}"),
        ));
    }
    let is_named = ["name", "generateName"]
        .iter()
        .any(|field| manifest["metadata"][field].is_string());
    (!is_named).then(|| {
        (
            "metadata",
            format!("expected a metadata.name in the {meant}"),
        )
    })
}

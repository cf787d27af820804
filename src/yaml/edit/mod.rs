//! Edits a YAML file and keeps every other byte: comments, order, quoting, indentation, line ends.
//!
//! `yamlpath` finds the text of a field. Every result is parsed again and compared with the edit
//! applied to the parsed document, so an unusual layout causes an error and never a wrong file.

mod change;
mod lines;
mod splice;
mod style;
mod syntax;
#[cfg(test)]
mod tests;

use std::ops::Range;

use serde_json::Value;

pub(crate) use self::lines::Lines;
use self::style::Style;
use crate::domain::edit::{EditError, FieldEdit, FieldPath};

const BOM: char = '\u{feff}';

/// Why a file cannot be edited. The message does not quote the file.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Error {
    #[error("invalid YAML: {0}")]
    Parse(#[source] super::ReadError),
    #[error("the file has no document {}", .0 + 1)]
    NoDocument(usize),
    #[error(transparent)]
    Edit(#[from] EditError),
    #[error(
        "{0} is shared with other fields through a YAML anchor, alias or merge key; edit it by hand"
    )]
    Shared(FieldPath),
    #[error("cannot find {0} in the text of the file; edit it by hand")]
    Syntax(FieldPath, #[source] yamlpath::QueryError),
    #[error(
        "cannot change {0} alone in the way the file is written, for example with a duplicate key; \
         edit it by hand"
    )]
    Mismatch(FieldPath),
}

impl Error {
    /// Whether only a limit of this program keeps the file from being read.
    pub(crate) const fn is_limit(&self) -> bool {
        matches!(self, Self::Parse(err) if err.is_limit())
    }
}

/// Parses the documents of a file. Empty documents are left out, and have no number in [`apply`]
/// and [`line()`].
pub(crate) fn documents(text: &str) -> Result<Vec<Value>, Error> {
    match super::documents(text) {
        (documents, None) => Ok(documents),
        (_, Some(err)) => Err(Error::Parse(err)),
    }
}

/// Applies edits to one document, counted from 0, and returns the whole file. A file that has only
/// comments counts as one empty document.
pub(crate) fn apply(text: &str, document: usize, edits: &[FieldEdit]) -> Result<String, Error> {
    let mut text = text.to_owned();
    for edit in edits {
        text = apply_one(&text, document, edit)?;
    }
    Ok(text)
}

fn apply_one(text: &str, document: usize, edit: &FieldEdit) -> Result<String, Error> {
    let mut expected = documents(text)?;
    let is_empty = expected.is_empty();
    if is_empty {
        expected.push(Value::Null);
    }
    let new = expected
        .get_mut(document)
        .ok_or(Error::NoDocument(document))?;
    let old = new.clone();
    edit.apply(new)?;
    if old == *new {
        return Ok(text.into());
    }

    let mut edited = text.to_owned();
    if is_empty {
        splice::append_document(&mut edited, new, &Style::detect(text, text));
    } else {
        let range = find_document(text, document).ok_or(Error::NoDocument(document))?;
        let mut part = text[range.clone()].to_owned();
        let style = Style::detect(&part, text);
        for change in change::between(&old, new) {
            let applied = splice::apply(&part, &change, &style);
            part = applied.map_err(|err| match err {
                syntax::Error::Shared => Error::Shared(edit.path.clone()),
                syntax::Error::Query(err) => Error::Syntax(edit.path.clone(), err),
            })?;
        }
        edited.replace_range(range, &part);
    }
    if documents(&edited).is_ok_and(|documents| documents == expected) {
        Ok(edited)
    } else {
        Err(Error::Mismatch(edit.path.clone()))
    }
}

/// Returns the line, from 1, of a field or of its nearest parent that exists. For several fields,
/// keep the [`Lines`].
pub(crate) fn line(text: &str, document: usize, path: &FieldPath) -> usize {
    Lines::of(text).line(document, path)
}

/// Returns the byte range of a document.
fn find_document(text: &str, document: usize) -> Option<Range<usize>> {
    let has_value =
        |range: &Range<usize>| !super::readable_documents(&text[range.clone()]).is_empty();
    document_ranges(text)
        .into_iter()
        .filter(has_value)
        .nth(document)
}

/// Splits a file at its document markers, which YAML forbids inside any scalar.
fn document_ranges(text: &str) -> Vec<Range<usize>> {
    let body = text.trim_start_matches(BOM);
    let mut ranges = Vec::new();
    let mut start = text.len() - body.len();
    let mut offset = start;
    let mut in_document = false;
    for line in body.split_inclusive('\n') {
        let is_marker = |marker| {
            let rest = line.strip_prefix(marker);
            rest.is_some_and(|rest| rest.chars().next().is_none_or(char::is_whitespace))
        };
        if in_document && is_marker("---") {
            ranges.push(start..offset);
            start = offset;
        }
        offset += line.len();
        if is_marker("...") {
            ranges.push(start..offset);
            (start, in_document) = (offset, false);
        } else {
            in_document |= !(line.trim().is_empty() || line.trim().starts_with(['#', '%']));
        }
    }
    ranges.push(start..offset);
    ranges
}

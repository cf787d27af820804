//! Converts YAML to JSON. A must-gather contains hundreds of megabytes of YAML, which takes a full
//! parser a minute.
//!
//! All of it is printed by one library and uses a small subset of the language: indented blocks,
//! without anchors, tags, comments or flow style. This module converts that subset line by line.
//! Anything it is not sure about goes to the full parser, which also produces all error messages.

mod cursor;
mod scalar;

use cursor::{Cursor, spaces};

/// Maximum nesting depth. The full parser has its own limit.
const MAX_DEPTH: usize = 100;

/// Converts each document to JSON. Empty documents are omitted, and `managedFields` may be.
///
/// # Errors
/// When the text is not valid YAML. The message includes the line and column.
pub(super) fn documents(text: &str) -> Result<Vec<String>, crate::yaml::Error> {
    let printed = text.strip_prefix("---\n").unwrap_or(text);
    split_documents(printed)
        .map(convert_subset)
        .collect::<Option<_>>()
        .map_or_else(|| convert_with_full_parser(text), Ok)
}

/// Splits at `---` lines. Each document keeps its final newline.
fn split_documents(text: &str) -> impl Iterator<Item = &str> {
    text.split_inclusive("\n---\n").map(|document| {
        if document.ends_with("\n---\n") {
            &document[..document.len() - "---\n".len()]
        } else {
            document
        }
    })
}

fn convert_with_full_parser(text: &str) -> Result<Vec<String>, crate::yaml::Error> {
    match crate::yaml::stream(text) {
        (_, Some(err)) => Err(err),
        (documents, None) => Ok(documents.iter().map(ToString::to_string).collect()),
    }
}

/// Converts a text that contains exactly one document to JSON.
pub(super) fn document(text: &str) -> Option<String> {
    let [only] = documents(text).ok()?.try_into().ok()?;
    Some(only)
}

/// Converts one list entry, including its dash, to JSON. Returns `None` if the entry must be read
/// as part of its file: it ends a document, or has aliases, which are limited for each file.
pub(super) fn entry(text: &str) -> Option<String> {
    let stands_alone =
        || !text.contains("\n---") && !text.contains("\n...") && !crate::yaml::has_aliases(text);
    let mut list = convert_subset(text).or_else(|| stands_alone().then(|| document(text))?)?;
    (list.pop()? == ']' && list.remove(0) == '[').then_some(list)
}

/// Converts one document to JSON if it uses only the supported subset.
fn convert_subset(text: &str) -> Option<String> {
    let mut cursor = Cursor {
        line: "",
        indent: 0,
        blanks: 0,
        rest: text,
        json: String::with_capacity(text.len()),
    };
    cursor.advance();
    if is_entry(cursor.line) {
        cursor.sequence(0)?
    } else {
        cursor.mapping(scalar::key(cursor.line)?, 0)?
    }
    cursor.line.is_empty().then_some(cursor.json)
}

fn is_entry(line: &str) -> bool {
    matches!(line.as_bytes(), [b'-'] | [b'-', b' ', ..])
}

impl<'a> Cursor<'a> {
    /// Converts the node at the cursor, inside a block at column `outer`.
    fn node(&mut self, outer: usize, depth: usize) -> Option<()> {
        if depth > MAX_DEPTH {
            None
        } else if is_entry(self.line) {
            self.sequence(depth)
        } else if let Some(first) = scalar::key(self.line) {
            self.mapping(first, depth)
        } else {
            self.scalar(outer)
        }
    }

    fn sequence(&mut self, depth: usize) -> Option<()> {
        let column = self.indent;
        let mut separator = '[';
        while self.indent == column && is_entry(self.line) {
            self.json.push(std::mem::replace(&mut separator, ','));
            let dash = 1 + spaces(&self.line[1..]);
            (self.line, self.indent) = (&self.line[dash..], column + dash);
            self.node(column, depth + 1)?;
        }
        self.json.push(']');
        (self.indent <= column).then_some(())
    }

    fn mapping(&mut self, first: scalar::Key<'a>, depth: usize) -> Option<()> {
        let column = self.indent;
        let mut key = first;
        let mut separator = '{';
        loop {
            self.json.push(std::mem::replace(&mut separator, ','));
            key.write(&mut self.json)?;
            self.value(&key, column, depth)?;
            if self.indent != column || self.line.is_empty() {
                self.json.push('}');
                return (self.indent <= column).then_some(());
            }
            key = scalar::key(self.line)?;
        }
    }

    fn value(&mut self, key: &scalar::Key<'a>, column: usize, depth: usize) -> Option<()> {
        if !key.value.is_empty() {
            self.line = key.value;
            return self.scalar(column);
        }
        self.advance();
        // A list may start in the same column as its key.
        let is_listed = |at: &Self| at.indent == column && is_entry(at.line);
        if key.name == "managedFields" && is_listed(self) {
            // Skip it: it is a third of each object and is not read.
            while self.indent > column || is_listed(self) {
                self.advance();
            }
        } else if self.indent > column || is_listed(self) {
            return self.node(column, depth + 1);
        }
        self.json.push_str("null");
        Some(())
    }
}

#[cfg(test)]
mod tests;

//! YAML as JSON. A must-gather is hundreds of megabytes of it, which a full parser reads for a minute.
//!
//! But all of that was printed by one library, in a small part of the language: blocks by indentation,
//! without anchors, tags, comments or flow. That part is rewritten line by line here. Whatever is not
//! understood for sure goes to the full parser, which also words every error.

mod scalar;

use serde::Deserialize;

/// Blocks within blocks; the full parser has a limit of its own.
const DEEPEST: usize = 100;

/// Each document of a text as JSON; empty ones are left out, and `managedFields` may be.
///
/// # Errors
/// When it is no YAML; the message has line and column.
pub(super) fn documents(text: &str) -> Result<Vec<String>, String> {
    let printed = text.strip_prefix("---\n").unwrap_or(text);
    separate(printed)
        .map(rewritten)
        .collect::<Option<_>>()
        .map_or_else(|| parsed(text), Ok)
}

/// The texts between the lines `---`, each with the end of its last line.
fn separate(text: &str) -> impl Iterator<Item = &str> {
    text.split_inclusive("\n---\n")
        .map(|one| match one.ends_with("\n---\n") {
            true => &one[..one.len() - "---\n".len()],
            false => one,
        })
}

fn parsed(text: &str) -> Result<Vec<String>, String> {
    let mut all = Vec::new();
    for document in serde_yaml::Deserializer::from_str(text) {
        let value = serde_json::Value::deserialize(document).map_err(|why| why.to_string())?;
        if !value.is_null() {
            all.push(value.to_string());
        }
    }
    Ok(all)
}

/// A text of exactly one document as JSON.
pub(super) fn document(text: &str) -> Option<String> {
    let [only] = documents(text).ok()?.try_into().ok()?;
    Some(only)
}

/// One entry of a list, with its dash, as JSON.
pub(super) fn entry(text: &str) -> Option<String> {
    let mut list = rewritten(text).or_else(|| document(text))?;
    (list.pop()? == ']' && list.remove(0) == '[').then_some(list)
}

/// One document as JSON, where it is all of the part that is understood here.
fn rewritten(text: &str) -> Option<String> {
    let mut cursor = Cursor {
        line: "",
        indent: 0,
        blanks: 0,
        rest: text,
        json: String::with_capacity(text.len()),
    };
    cursor.advance();
    match is_entry(cursor.line) {
        true => cursor.sequence(0)?,
        false => cursor.mapping(scalar::key(cursor.line)?, 0)?,
    }
    cursor.line.is_empty().then_some(cursor.json)
}

/// A place in the text, and the JSON of what came before it.
struct Cursor<'a> {
    /// What is left of the line; empty only at the end of the text.
    line: &'a str,
    /// The column at which that begins.
    indent: usize,
    /// Blank lines just before it.
    blanks: usize,
    /// The lines after it.
    rest: &'a str,
    json: String,
}

fn is_entry(line: &str) -> bool {
    matches!(line.as_bytes(), [b'-'] | [b'-', b' ', ..])
}

/// How many spaces a text begins with.
fn spaces(text: &str) -> usize {
    super::text::spaces(text.as_bytes())
}

/// The first line without its end, and the rest.
fn first_line(text: &str) -> (&str, &str) {
    match memchr::memchr(b'\n', text.as_bytes()) {
        Some(end) => (&text[..end], &text[end + 1..]),
        None => (text, ""),
    }
}

impl<'a> Cursor<'a> {
    /// Goes to the next line that is not blank.
    fn advance(&mut self) {
        self.blanks = 0;
        while !self.rest.is_empty() {
            self.indent = spaces(self.rest);
            (self.line, self.rest) = first_line(&self.rest[self.indent..]);
            if !self.line.is_empty() {
                return;
            }
            self.blanks += 1;
        }
        (self.line, self.indent) = ("", 0);
    }

    /// What begins here, within a block that stands at the column `outer`.
    fn node(&mut self, outer: usize, depth: usize) -> Option<()> {
        if depth > DEEPEST {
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
        let mut before = '[';
        while self.indent == column && is_entry(self.line) {
            self.json.push(std::mem::replace(&mut before, ','));
            let dash = 1 + spaces(&self.line[1..]);
            (self.line, self.indent) = (&self.line[dash..], column + dash);
            self.node(column, depth + 1)?;
        }
        self.json.push(']');
        (self.indent <= column).then_some(())
    }

    fn mapping(&mut self, first: scalar::Key<'a>, depth: usize) -> Option<()> {
        let column = self.indent;
        let (mut key, mut before) = (first, '{');
        loop {
            self.json.push(std::mem::replace(&mut before, ','));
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
        // a list may stand in the column of its key
        let is_listed = |at: &Self| at.indent == column && is_entry(at.line);
        if key.name == "managedFields" && is_listed(self) {
            // a third of each object, which nobody reads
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

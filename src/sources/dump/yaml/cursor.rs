//! A line-by-line position in YAML text.

use crate::sources::dump::text;

/// A position in the text, and the JSON output so far.
pub(super) struct Cursor<'a> {
    /// The remainder of the current line; empty only at the end of the text.
    pub line: &'a str,
    /// The column at which `line` starts.
    pub indent: usize,
    /// Blank lines just before it.
    pub blanks: usize,
    /// The lines after it.
    pub rest: &'a str,
    pub json: String,
}

impl Cursor<'_> {
    /// Advances to the next non-blank line.
    pub(super) fn advance(&mut self) {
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
}

/// Counts leading spaces.
pub(super) fn spaces(text: &str) -> usize {
    text::spaces(text.as_bytes())
}

/// Returns the first line without its newline, and the rest.
pub(super) fn first_line(text: &str) -> (&str, &str) {
    match memchr::memchr(b'\n', text.as_bytes()) {
        Some(end) => (&text[..end], &text[end + 1..]),
        None => (text, ""),
    }
}

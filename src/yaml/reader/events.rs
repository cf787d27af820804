//! The events of the first document in one part of a file.

use std::{borrow::Cow, io::Cursor, sync::LazyLock};

use libyaml_safer::{Encoding, EventData, Parser, ScalarStyle};
use regex::{Captures, Regex};

use super::ReadError;
use crate::text::pattern;

/// A word that looks like a tag and has a comma. libyaml-safer 0.3 panics if that comma ends an item.
static TAG_WITH_COMMA: LazyLock<Option<Regex>> =
    LazyLock::new(|| pattern(r"(?:^|[\s\[{,:?])!(?:<[^>]*>|[!-;=-~]*),"));
/// Put after each `!` of such a word, it makes a real tag an error, and can be taken out of a string again.
const NO_TAG: &str = "\u{10fffd}";

/// The text between two `---` lines.
pub(in crate::yaml) struct Part<'t> {
    pub text: &'t str,
    /// From 1.
    pub first_line: usize,
}

pub(in crate::yaml) struct Event {
    pub data: EventData,
    /// In the file, from 1.
    pub line: usize,
    /// From 0.
    pub column: usize,
}

/// Yields the nodes of a document, or an error as its last item.
pub(in crate::yaml) struct Events<'t> {
    part: &'t Part<'t>,
    /// `None` after the end.
    parser: Option<Parser<Cursor<Vec<u8>>>>,
    has_marks: bool,
    /// What the parser reads, if that has `\/`. The parser accepts this escape, and Kubernetes does not.
    with_slash: Option<String>,
}

impl<'t> Events<'t> {
    pub(in crate::yaml) fn of(part: &'t Part<'t>) -> Self {
        let text = match part.text.contains('!').then(|| TAG_WITH_COMMA.as_ref()) {
            Some(Some(tag)) => tag.replace_all(part.text, |word: &Captures<'_>| {
                word[0].replace('!', &format!("!{NO_TAG}"))
            }),
            _ => Cow::Borrowed(part.text),
        };
        let has_marks = matches!(text, Cow::Owned(_));
        let with_slash = text.contains("\\/").then(|| text.to_string());
        let mut bytes = text.into_owned().into_bytes();
        if !bytes.ends_with(b"\n") {
            bytes.push(b'\n');
        }
        let mut parser = Parser::new();
        parser.set_input(Cursor::new(bytes));
        parser.set_encoding(Encoding::Utf8);
        Self {
            part,
            parser: Some(parser),
            has_marks,
            with_slash,
        }
    }

    fn escapes_slash(&self, event: &libyaml_safer::Event) -> bool {
        let EventData::Scalar {
            style: ScalarStyle::DoubleQuoted,
            ..
        } = event.data
        else {
            return false;
        };
        let range = event.start_mark.index as usize..event.end_mark.index as usize;
        let written = self.with_slash.as_ref().and_then(|text| text.get(range));
        written.is_some_and(|written| written.replace("\\\\", "").contains("\\/"))
    }

    fn line(&self, in_part: u64) -> usize {
        self.part.first_line + in_part as usize
    }

    fn error(&self, err: &libyaml_safer::Error) -> ReadError {
        // Only an error about a character has no mark.
        let with_control_character = || {
            let is_control = |c: char| c.is_control() && !c.is_whitespace();
            let mut lines = self.part.text.lines();
            self.part.first_line
                + lines
                    .position(|line| line.contains(is_control))
                    .unwrap_or(0)
        };
        let last = self.part.first_line + self.part.text.lines().count().saturating_sub(1);
        let line = err
            .problem_mark()
            .map_or_else(with_control_character, |mark| self.line(mark.line));
        ReadError::syntax(line.min(last), err.problem())
    }
}

impl Iterator for Events<'_> {
    type Item = Result<Event, ReadError>;

    fn next(&mut self) -> Option<Self::Item> {
        loop {
            let mut event = match self.parser.as_mut()?.parse() {
                Ok(event) => event,
                Err(err) => {
                    self.parser = None;
                    return Some(Err(self.error(&err)));
                }
            };
            if self.escapes_slash(&event) {
                self.parser = None;
                let line = self.line(event.start_mark.line);
                return Some(Err(ReadError::syntax(line, "found the unknown escape \\/")));
            }
            match &mut event.data {
                EventData::StreamStart { .. } | EventData::DocumentStart { .. } => continue,
                EventData::DocumentEnd { .. } | EventData::StreamEnd => {
                    self.parser = None;
                    return None;
                }
                EventData::Scalar { value, .. } if self.has_marks => {
                    *value = value.replace(NO_TAG, "");
                }
                _ => {}
            }
            return Some(Ok(Event {
                line: self.line(event.start_mark.line),
                column: event.start_mark.column as usize,
                data: event.data,
            }));
        }
    }
}

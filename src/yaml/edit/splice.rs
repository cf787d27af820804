//! Turns a change into replacements of byte ranges.

use std::ops::Range;

use serde_json::Value;
use yamlpath::Component;

use super::{
    change::{NodeEdit, Op},
    style::{self, Block, Style},
    syntax::{Error, Node, Syntax},
};

/// Ranges and their new text, in the order of the document.
type Splices = Vec<(Range<usize>, String)>;

/// Applies a change to the text of one document.
pub(super) fn apply(text: &str, change: &NodeEdit, style: &Style) -> Result<String, Error> {
    let syntax = &Syntax::parse(text)?;
    let node = syntax.node(&change.route)?;
    if syntax.is_shared(&node) {
        return Err(Error::Shared);
    }
    let at = Splicer {
        syntax,
        style,
        node,
        route: &change.route,
    };
    let splices = match change.op {
        Op::Replace { old, new } => at.replace(old, new),
        Op::Add(key, value) if syntax.is_flow(&node) => at.add_to_flow(key, value),
        Op::Add(key, value) => at.add_to_block(key, value),
        Op::Remove if node.in_flow => at.remove_from_flow()?,
        Op::Remove => at.remove_from_block(),
    };
    let mut text = text.to_owned();
    for (range, new) in splices.into_iter().rev() {
        text.replace_range(range, &new);
    }
    Ok(text)
}

/// Writes the first document of a file that has none.
pub(super) fn append_document(text: &mut String, value: &Value, style: &Style) {
    if !text.is_empty() && !text.ends_with('\n') {
        text.push_str(style.newline);
    }
    let Block { inline, body } = style.after_dash(value, 0);
    text.extend([&inline, &body, style.newline]);
}

struct Splicer<'a> {
    syntax: &'a Syntax,
    style: &'a Style,
    node: Node,
    route: &'a [Component<'a>],
}

impl Splicer<'_> {
    fn replace(&self, old: &Value, new: &Value) -> Splices {
        let syntax = self.syntax;
        let Node {
            head, start, end, ..
        } = self.node;
        let source = &syntax.text()[start..end];
        let quoted = if old.is_string() {
            new.as_str().and_then(|new| style::quoted_like(source, new))
        } else {
            None
        };
        let Block { inline, body } = match quoted {
            None if !self.node.in_flow => self.block(old, new),
            _ => Block {
                inline: quoted.unwrap_or_else(|| self.style.flow(new, true)),
                body: String::new(),
            },
        };
        let spaced = if inline.is_empty() {
            String::new()
        } else {
            format!(" {inline}")
        };
        let line_end = syntax.line_end(end);
        let is_block = (old.is_object() || old.is_array()) && !syntax.is_flow(&self.node);
        let on_later_line = syntax.line_end(head) < start;

        if on_later_line && (is_block || !body.is_empty() || source.starts_with(['|', '>'])) {
            let lines = syntax.previous_line_end(start)..line_end;
            vec![(head..head, spaced), (lines, body)]
        } else if is_block {
            vec![(start..line_end, inline + &body)]
        } else {
            let (value, rest) = if source.starts_with(['|', '>']) {
                // A comment can follow the header of a block scalar.
                let header = source.find(char::is_whitespace).unwrap_or(source.len());
                (start..start + header, syntax.line_end(start)..line_end)
            } else {
                (start..end, line_end..line_end)
            };
            if source.is_empty() || inline.is_empty() {
                vec![(head..value.end, spaced), (rest, body)]
            } else {
                vec![(value, inline), (rest, body)]
            }
        }
    }

    /// Writes the new value of a node in block context.
    fn block(&self, old: &Value, new: &Value) -> Block {
        let column = self.syntax.column(self.node.entry);
        let texts = old.as_str().zip(new.as_str());
        let scalar = texts.and_then(|(old, new)| self.block_scalar(old, new));
        scalar.unwrap_or_else(|| match self.route.last() {
            Some(Component::Key(_)) => self.style.after_key(new, column),
            Some(Component::Index(_)) => self.style.after_dash(new, self.item_column()),
            None => self.style.after_dash(new, 0),
        })
    }

    /// Returns the column at which the value of a list item starts.
    fn item_column(&self) -> usize {
        let Node { entry, start, .. } = self.node;
        let same_line = start <= self.syntax.line_end(entry);
        self.syntax.column(entry) + if same_line { start - entry } else { 2 }
    }

    /// Keeps the indentation and, where it still fits, the header of a `|` or `>` scalar.
    fn block_scalar(&self, old: &str, new: &str) -> Option<Block> {
        let source = &self.syntax.text()[self.node.start..self.node.end];
        let header = source.split_whitespace().next()?;
        if !header.starts_with(['|', '>']) {
            return None;
        }
        let first = source.lines().skip(1).find(|l| !l.trim().is_empty())?;
        let column = first.len() - first.trim_start().len();
        let mut block = self.style.literal(new, column)?;
        let same_ending = old.ends_with('\n') == new.ends_with('\n');
        let folds = header.starts_with('>') && new.trim_end().contains('\n');
        if same_ending && !folds && matches!(&header[1..], "" | "-") {
            block.inline = header.into();
        }
        Some(block)
    }

    fn add_to_block(&self, key: Option<&str>, value: &Value) -> Splices {
        let syntax = self.syntax;
        let text = self.syntax.text();
        let column = syntax.column(self.node.start);
        // Comments that are indented further belong to the last entry.
        let mut end = syntax.line_end(self.node.end);
        loop {
            let next = text.len() - text[end..].trim_start().len();
            if !text[next..].starts_with('#') || syntax.column(next) <= column {
                break;
            }
            end = syntax.line_end(next);
        }
        let entry = if key.is_some() {
            self.style.entry(key, value, column)
        } else {
            let first = &text[self.node.start..syntax.line_end(self.node.start)];
            let width = first.bytes().skip(1).take_while(|&byte| byte == b' ');
            let width = width.count().max(1);
            let Block { inline, body } = self.style.after_dash(value, column + 1 + width);
            format!("-{:width$}{inline}{body}", "")
        };
        vec![(end..end, self.style.line(column) + &entry)]
    }

    fn add_to_flow(&self, key: Option<&str>, value: &Value) -> Splices {
        let syntax = self.syntax;
        let entry = self.style.flow_entry(key, value);
        let first = syntax.next_token(self.node.start + 1);
        let bracket = self.node.end - 1;
        let last = syntax.content_end(bracket);
        let (before, after) = if syntax.text()[..last].ends_with(',') {
            ("", ",")
        } else {
            (",", "")
        };
        let (end, separator) = if syntax.starts_line(first) {
            let indent = &syntax.text()[syntax.line_start(first)..first];
            let end = Some(syntax.line_end(last)).filter(|&end| end < bracket);
            (end.unwrap_or(last), self.style.line(0) + indent)
        } else {
            (last, " ".into())
        };
        vec![
            (last..last, before.into()),
            (end..end, format!("{separator}{entry}{after}")),
        ]
    }

    fn remove_from_block(&self) -> Splices {
        let syntax = self.syntax;
        let entry = self.node.entry;
        let end = syntax.line_end(self.node.end);
        let rest = &syntax.text()[end..];
        let range = if !syntax.starts_line(entry) {
            // What follows moves up behind the dash.
            entry..end + rest.len() - rest.trim_start().len()
        } else if syntax.line_start(entry) == 0 {
            0..end + rest.find('\n').map_or(0, |at| at + 1)
        } else {
            syntax.previous_line_end(entry)..end
        };
        vec![(range, String::new())]
    }

    fn remove_from_flow(&self) -> Result<Splices, Error> {
        let syntax = self.syntax;
        let Node { entry, end, .. } = self.node;
        let line_end = syntax.line_end(end);
        let has_comma = syntax.text()[end..].starts_with(',');
        let next = syntax.next_token(end + usize::from(has_comma));
        if !syntax.starts_line(entry) || next < line_end {
            return Ok(vec![(syntax.flow_entry(self.route)?, String::new())]);
        }
        // The entry has lines of its own. The comments on its neighbours stay.
        let mut splices = vec![(syntax.previous_line_end(entry)..line_end, String::new())];
        let previous = syntax.content_end(entry);
        if !has_comma && syntax.text()[..previous].ends_with(',') {
            splices.insert(0, (previous - 1..previous, String::new()));
        }
        Ok(splices)
    }
}

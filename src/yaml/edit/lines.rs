//! An index from the fields of a file to their lines.

use libyaml_safer::{EventData, ScalarStyle, SequenceStyle};
use rustc_hash::FxHashMap;
use serde_json::Value;

use super::BOM;
use crate::{
    domain::edit::{FieldPath, PathStep},
    yaml::{
        limits::MAX_DEPTH,
        reader::{
            events::{Event, Events},
            parts,
        },
    },
};

/// The lines of a file's fields. It takes one pass over the text, however many are looked up.
#[derive(Debug, Default)]
pub(crate) struct Lines {
    nodes: Vec<Node>,
    /// The root of each document that is not empty, as a position in `nodes`.
    roots: Vec<usize>,
}

#[derive(Debug)]
struct Node {
    /// The line of its key or dash, or else of its start, from 1.
    line: usize,
    content: Content,
}

#[derive(Debug)]
enum Content {
    Scalar(String, ScalarStyle),
    Mapping(FxHashMap<String, usize>),
    List(Vec<usize>, SequenceStyle),
    Alias,
}

impl Lines {
    /// Indexes a text. A document is indexed up to its first syntax error.
    pub(crate) fn of(text: &str) -> Self {
        let text = text.trim_start_matches(BOM);
        let rows: Vec<&str> = text.lines().collect();
        let mut index = Self::default();
        for part in parts(text).map_while(Result::ok) {
            index.add_document(Events::of(&part), &rows);
        }
        index
    }

    fn add_document(&mut self, events: Events<'_>, rows: &[&str]) {
        // Each open collection, with the key that waits for its value.
        let mut open: Vec<(usize, Option<usize>)> = Vec::new();
        for Event {
            data,
            mut line,
            column,
        } in events.map_while(Result::ok)
        {
            let content = match data {
                EventData::Scalar { value, style, .. } => Content::Scalar(value, style),
                EventData::MappingStart { .. } => Content::Mapping(FxHashMap::default()),
                EventData::SequenceStart { style, .. } => Content::List(Vec::new(), style),
                EventData::Alias { .. } => Content::Alias,
                _ => {
                    open.pop();
                    continue;
                }
            };
            let id = self.nodes.len();
            match open.last_mut() {
                None if content.is_null() => {}
                None => self.roots.push(id),
                Some((parent, waiting)) => {
                    let key = waiting.take().map(|key| &self.nodes[key]);
                    let key = key.map(|key| (key.line, key.content.text().to_owned()));
                    match (&mut self.nodes[*parent].content, key) {
                        (Content::List(items, style), _) => {
                            items.push(id);
                            if *style == SequenceStyle::Block {
                                line = dash_line(rows, line, column);
                            }
                        }
                        (Content::Mapping(fields), Some((key_line, key))) => {
                            fields.insert(key, id);
                            line = key_line;
                        }
                        _ => *waiting = Some(id),
                    }
                }
            }
            if matches!(content, Content::Mapping(_) | Content::List(..)) {
                open.push((id, None));
            }
            self.nodes.push(Node { line, content });
            if open.len() > MAX_DEPTH {
                return;
            }
        }
    }

    /// Returns the line, from 1, of a field or of its nearest parent that exists.
    pub(crate) fn line(&self, document: usize, path: &FieldPath) -> usize {
        self.nearest(document, path).map_or(1, |node| node.line)
    }

    /// Returns the text of a field that is a `|` scalar, and so starts on the next line.
    pub(crate) fn literal(&self, document: usize, path: &FieldPath) -> Option<&str> {
        match &self.nearest(document, path)?.content {
            Content::Scalar(text, ScalarStyle::Literal) => Some(text),
            _ => None,
        }
    }

    fn nearest(&self, document: usize, path: &FieldPath) -> Option<&Node> {
        let mut node = &self.nodes[*self.roots.get(document)?];
        for step in &path.0 {
            match self.child(node, step) {
                Some(child) => node = child,
                None => break,
            }
        }
        Some(node)
    }

    fn child(&self, parent: &Node, step: &PathStep) -> Option<&Node> {
        match (step, &parent.content) {
            (PathStep::Key(key), _) => self.field(parent, key),
            (PathStep::Index(at), Content::List(items, _)) => Some(&self.nodes[*items.get(*at)?]),
            (PathStep::Item { key, value }, Content::List(items, _)) => {
                let wanted = match value {
                    Value::String(text) => text.clone(),
                    other => other.to_string(),
                };
                items.iter().map(|id| &self.nodes[*id]).find(|item| {
                    let field = self.field(item, key);
                    field.is_some_and(|field| field.content.text() == wanted)
                })
            }
            _ => None,
        }
    }

    fn field(&self, parent: &Node, key: &str) -> Option<&Node> {
        match &parent.content {
            Content::Mapping(fields) => {
                // Kubernetes reads the key `on` as "true".
                let wanted = key.parse().ok().map(Value::Bool);
                let spelt_otherwise = || {
                    let wanted = wanted?;
                    let is_it =
                        |name: &str| crate::yaml::manifests(name).0.first() == Some(&wanted);
                    fields
                        .iter()
                        .find(|(name, _)| is_it(name))
                        .map(|(_, id)| id)
                };
                Some(&self.nodes[*fields.get(key).or_else(spelt_otherwise)?])
            }
            _ => None,
        }
    }
}

impl Content {
    fn text(&self) -> &str {
        match self {
            Self::Scalar(text, _) => text,
            _ => "",
        }
    }

    fn is_null(&self) -> bool {
        matches!(self, Self::Scalar(_, ScalarStyle::Plain))
            && matches!(self.text(), "" | "~" | "null" | "Null" | "NULL")
    }
}

/// Returns the line of the dash of a list item, whose value may start further down.
fn dash_line(rows: &[&str], line: usize, column: usize) -> usize {
    let (above, rest) = rows.split_at(line.saturating_sub(1).min(rows.len()));
    let row = rest.first().copied().unwrap_or_default();
    if row.chars().take(column).any(|c| c == '-') {
        return line;
    }
    let has_dash = |row: &&str| row.trim_start().starts_with('-');
    let dash = above.iter().rposition(has_dash);
    dash.map_or(line, |at| at + 1)
}

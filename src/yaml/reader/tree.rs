//! Builds the value of one document from its events, without recursion.

use libyaml_safer::{EventData, ScalarStyle};
use rustc_hash::FxHashMap;
use serde_json::{Map, Value};

use super::{
    Booleans, Problem, ReadError,
    events::{Event, Events},
    scalar,
};
use crate::yaml::limits::{MAX_DEPTH, NODE_BYTES};

/// A value, with the measures that limit its copies.
#[derive(Clone, Default)]
struct Node {
    value: Value,
    bytes: usize,
    depth: usize,
}

/// What the next node of a mapping is.
#[derive(Default)]
enum Slot {
    #[default]
    Key,
    Value(String),
    /// It follows `<<`.
    Merged,
}

/// A collection whose end is still to come.
struct Open {
    node: Node,
    anchor: Option<String>,
    slot: Slot,
}

impl Open {
    fn new(value: Value, anchor: Option<String>) -> Self {
        Self {
            node: Node {
                value,
                bytes: NODE_BYTES,
                depth: 1,
            },
            anchor,
            slot: Slot::Key,
        }
    }

    fn add(&mut self, child: Node, is_plain: bool) -> Result<(), &'static str> {
        self.node.bytes += child.bytes;
        self.node.depth = self.node.depth.max(child.depth + 1);
        match (&mut self.node.value, std::mem::take(&mut self.slot)) {
            (Value::Array(items), _) => items.push(child.value),
            (Value::Object(fields), Slot::Value(key)) => drop(fields.insert(key, child.value)),
            (Value::Object(fields), Slot::Merged) => merge(fields, child.value)?,
            _ if is_plain && child.value == "<<" => self.slot = Slot::Merged,
            _ => self.slot = Slot::Value(key(child.value)?),
        }
        Ok(())
    }
}

fn key(value: Value) -> Result<String, &'static str> {
    match value {
        Value::String(text) => Ok(text),
        Value::Bool(_) | Value::Number(_) => Ok(value.to_string()),
        Value::Null | Value::Array(_) | Value::Object(_) => {
            Err("expected a key that is a string or a number")
        }
    }
}

/// Merged fields replace those before them. In a list, the first mapping wins.
fn merge(fields: &mut Map<String, Value>, merged: Value) -> Result<(), &'static str> {
    let all = match merged {
        Value::Array(all) => all,
        one => vec![one],
    };
    for one in all.into_iter().rev() {
        let Value::Object(more) = one else {
            return Err("expected a mapping or a list of mappings after <<");
        };
        fields.extend(more);
    }
    Ok(())
}

/// Returns the value of a document. Its aliases take their sizes from `spare_bytes`.
pub(super) fn build(
    events: Events<'_>,
    booleans: Booleans,
    spare_bytes: &mut usize,
) -> Result<Value, ReadError> {
    let mut anchors = FxHashMap::<String, Node>::default();
    let mut open: Vec<Open> = Vec::new();
    let mut root = Value::Null;
    for event in events {
        let Event { data, line, .. } = event?;
        let error = |problem| ReadError { line, problem };
        let syntax = |problem| ReadError::syntax(line, problem);
        let mut is_plain = false;
        let (node, anchor) = match data {
            EventData::SequenceStart { .. } | EventData::MappingStart { .. }
                if open.len() == MAX_DEPTH =>
            {
                return Err(error(Problem::TooDeep));
            }
            EventData::SequenceStart { anchor, .. } => {
                open.push(Open::new(Value::Array(Vec::new()), anchor));
                continue;
            }
            EventData::MappingStart { anchor, .. } => {
                open.push(Open::new(Value::Object(Map::new()), anchor));
                continue;
            }
            EventData::Scalar {
                anchor,
                tag,
                value,
                style,
                ..
            } => {
                is_plain = style == ScalarStyle::Plain;
                let node = Node {
                    bytes: NODE_BYTES + value.len(),
                    value: scalar::resolve(value, tag.as_deref(), is_plain, booleans)
                        .map_err(syntax)?,
                    depth: 0,
                };
                (node, anchor)
            }
            EventData::Alias { anchor } => {
                let node = anchors.get(&anchor);
                let node = node.ok_or_else(|| syntax("expected an alias of an earlier anchor"))?;
                if open.len() + node.depth > MAX_DEPTH {
                    return Err(error(Problem::TooDeep));
                }
                *spare_bytes = spare_bytes
                    .checked_sub(node.bytes)
                    .ok_or_else(|| error(Problem::TooLarge))?;
                (node.clone(), None)
            }
            _ => match open.pop() {
                Some(ended) => (ended.node, ended.anchor),
                None => continue,
            },
        };
        if let Some(anchor) = anchor {
            anchors.insert(anchor, node.clone());
        }
        match open.last_mut() {
            Some(parent) => parent.add(node, is_plain).map_err(syntax)?,
            None => root = node.value,
        }
    }
    Ok(root)
}

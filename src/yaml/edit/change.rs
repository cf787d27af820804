//! The smallest changes that turn one document into another.

use serde_json::Value;
use yamlpath::Component;

/// A change to the node at `route`. Changes apply in order.
pub(super) struct NodeEdit<'v> {
    pub route: Vec<Component<'v>>,
    pub op: Op<'v>,
}

pub(super) enum Op<'v> {
    Replace {
        old: &'v Value,
        new: &'v Value,
    },
    /// Adds an entry to a mapping, or without a key to a list, that is not empty.
    Add(Option<&'v str>, &'v Value),
    /// Removes an entry that is not the only one.
    Remove,
}

/// Compares two documents. Whatever is equal in both keeps its text.
pub(super) fn between<'v>(old: &'v Value, new: &'v Value) -> Vec<NodeEdit<'v>> {
    let here = |op| NodeEdit {
        route: Vec::new(),
        op,
    };
    let under = |component: Component<'v>, mut changes: Vec<NodeEdit<'v>>| {
        for change in &mut changes {
            change.route.insert(0, component.clone());
        }
        changes
    };
    let mut changes = Vec::new();
    match (old, new) {
        _ if old == new => {}
        (Value::Object(old), Value::Object(new)) if !old.is_empty() && !new.is_empty() => {
            for (key, value) in new {
                match old.get(key) {
                    Some(old) => changes.extend(under(key.as_str().into(), between(old, value))),
                    None => changes.push(here(Op::Add(Some(key), value))),
                }
            }
            for key in old.keys().filter(|key| !new.contains_key(*key)) {
                changes.extend(under(key.as_str().into(), vec![here(Op::Remove)]));
            }
        }
        (Value::Array(old), Value::Array(new)) if !old.is_empty() && !new.is_empty() => {
            let mut surplus = old.len().saturating_sub(new.len());
            let mut old = old.iter();
            for (index, item) in new.iter().enumerate() {
                let mut existing = old.next();
                while surplus > 0 && existing != Some(item) {
                    changes.extend(under(index.into(), vec![here(Op::Remove)]));
                    (existing, surplus) = (old.next(), surplus - 1);
                }
                match existing {
                    Some(existing) => changes.extend(under(index.into(), between(existing, item))),
                    None => changes.push(here(Op::Add(None, item))),
                }
            }
            changes.extend(old.flat_map(|_| under(new.len().into(), vec![here(Op::Remove)])));
        }
        _ => changes.push(here(Op::Replace { old, new })),
    }
    changes
}

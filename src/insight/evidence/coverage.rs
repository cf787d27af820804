//! The drafts that tell "does not exist" from "was not read".

use std::collections::BTreeMap;

use super::{
    Manifests,
    draft::{Draft, Line},
    log, objects,
    related::Related,
};
use crate::{
    domain::{Freshness, Kind, Lookup, ObjectRef, join_truncated},
    insight::{alerts, diagnosis::DiagnosisInput},
};

/// Maximum number of names in one line.
const MAX_NAMES: usize = 20;

/// Lists objects by kind.
pub(super) fn names(id: &str, title: &str, distance: u32, objects: &[ObjectRef]) -> Draft {
    let mut by_kind = BTreeMap::<&str, Vec<&str>>::new();
    for object in objects {
        by_kind
            .entry(&object.kind)
            .or_default()
            .push(&object.key.name);
    }
    let line = |(kind, names): (&str, Vec<&str>)| {
        // `Secret: a` would be masked as a value.
        let text = format!(
            "{kind} objects ({}) {}",
            names.len(),
            join_truncated(&names, MAX_NAMES)
        );
        Line::message(&text, u8::from(names.len() > MAX_NAMES))
    };
    Draft::text(id, title, distance, by_kind.into_iter().map(line).collect())
}

/// Lists what could not be read, by reason.
pub(super) fn not_read(
    input: &DiagnosisInput<'_>,
    related: &[Related],
    manifests: &Manifests,
) -> Draft {
    let inventory = input.inventory;
    let mut by_reason = BTreeMap::<String, Vec<String>>::new();
    let mut add =
        |reason: &str, what: String| by_reason.entry(reason.into()).or_default().push(what);
    for Related { object, .. } in related {
        let id = format!("object:{}", object.short());
        match manifests.get(object) {
            Some(Lookup::Found(_)) if object.kind == Kind::Secret.as_str() => {
                add("values are never included", id)
            }
            Some(Lookup::Found(_)) => {}
            Some(Lookup::Absent) => add("does not exist", id),
            Some(Lookup::NotRead(reason)) => add(reason, id),
            None => add("not requested", id),
        }
    }
    let missing = if inventory.is_dump() {
        "not in the dump"
    } else {
        "not requested"
    };
    for key in objects::pods(inventory, related).flat_map(|pod| objects::log_keys(&pod)) {
        if let Err(reason) = input.logs.at(&key).unwrap_or(Err(missing)) {
            add(reason, log::id(&key));
        }
    }
    for (kind, reason) in inventory.unread_kinds() {
        add(&reason, format!("kind {kind}"));
    }
    let is_left_out = |kind: &&Kind| {
        inventory.is_dump() && matches!(inventory.freshness(**kind), Freshness::NotConfigured)
    };
    let kinds: Vec<&str> = Kind::ALL
        .iter()
        .filter(is_left_out)
        .map(|kind| kind.as_str())
        .collect();
    if !kinds.is_empty() {
        add("kinds that are not in the dump", kinds.join(", "));
    }
    if let Some((what, reason)) = alerts::gap(inventory) {
        add(&reason, what.into());
    }
    if let Some(gap) = inventory.dump_gap() {
        add("files of the dump", gap);
    }
    let line = |(reason, what): (String, Vec<String>)| {
        Line::message(
            &format!("{reason}: {}", join_truncated(&what, MAX_NAMES)),
            0,
        )
    };
    Draft::text(
        "not-read",
        "What was not read, and why",
        2,
        by_reason.into_iter().map(line).collect(),
    )
}

//! The drafts that tell "does not exist" from "was not read".

use std::collections::{BTreeMap, BTreeSet};

use super::{
    Collector,
    draft::{Draft, Line},
    log, objects,
    related::Related,
};
use crate::{
    domain::{ApiKind, Freshness, Kind, Lookup, Object, ObjectRef, Text, group_of, join_truncated},
    insight::{alerts, diagnosis::DiagnosisInput, graph::Graph},
    inventory::{Backend, Inventory, Part},
};

/// Maximum number of names in one line.
const MAX_NAMES: usize = 20;
/// Kinds whose absence explains a fault, or rules one out.
const NOTABLE: [Kind; 2] = [Kind::StorageClass, Kind::NetworkPolicy];

/// Lists the objects of a namespace by kind, or the cluster-scoped ones if it is empty.
pub(super) fn names(namespace: &str, objects: &[ObjectRef]) -> Draft {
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
    let id = format!("names:{namespace}");
    let lines = by_kind.into_iter().map(line).collect();
    match namespace {
        "" => Draft::text("names", "Known cluster-scoped objects", 5, lines),
        _ => Draft::text(&id, "Known objects in the namespace", 3, lines),
    }
}

/// Lists what was read and is empty, which a manifest shows only by what it lacks.
pub(super) fn empty(inventory: &Inventory, related: &[Related]) -> Draft {
    let graph = Graph::new(inventory);
    let mut lines = Vec::new();
    for found in related {
        let Some(object) = inventory.object(&found.object) else {
            continue;
        };
        let mut add = |what: &str| lines.push(format!("{} {what}", found.object.short()));
        let key = &found.object.key;
        let is_read = |kind| inventory.why_not_read(kind, &key.namespace).is_none();
        // Most kinds never have events.
        let reach = u32::from(matches!(object, Object::Pod(_) | Object::Claim(_)));
        let events = inventory.events_about(object.kind(), object.meta());
        if events.is_empty() && found.distance <= reach && is_read(Kind::Event) {
            add("has no events; they expire");
        }
        match &object {
            Object::Service(service) if service.external_name.is_empty() => {
                if service.selector.is_empty() {
                    add("has no selector");
                } else if is_read(Kind::Pod) && graph.pods_behind(key).is_empty() {
                    add("selects no pod");
                }
                let index = graph.namespace(&key.namespace);
                let slices = index.slices(&key.name).iter();
                let mut endpoints = slices.flat_map(|slice| slice.endpoints.iter());
                if is_read(Kind::EndpointSlice) && !endpoints.any(|(_, is_ready, _)| *is_ready) {
                    add("has no ready endpoint");
                }
            }
            Object::NetworkPolicy(policy) => {
                if policy.pods.labels.is_empty() && policy.pods.expressions.is_empty() {
                    add("has an empty podSelector, so it applies to every pod");
                }
                for direction in &policy.types {
                    let is_inbound = *direction == "Ingress";
                    if policy.rules_for(is_inbound).next().is_none() {
                        add(&format!("has no {direction} rule, so it allows none"));
                    }
                }
            }
            _ => {}
        }
    }
    // An operator may wait for an object of one of its kinds. Its namespace is named like their group.
    let is_involved = |kind: &ApiKind| {
        let operator = kind.group.split('.').next().unwrap_or_default();
        related
            .iter()
            .any(|found| match inventory.object(&found.object) {
                Some(Object::Custom(custom)) => group_of(&custom.api_version) == kind.group,
                _ => found
                    .object
                    .key
                    .namespace
                    .split('-')
                    .any(|word| word == operator),
            })
    };
    let kinds = inventory.discovered_kinds().map(|(kind, _)| kind);
    let kinds = kinds.filter(|kind| inventory.is_operator_kind(&kind.name) && is_involved(kind));
    let kinds = kinds.map(|kind| kind.name);
    let mut kinds: BTreeSet<Text> = kinds
        .chain(NOTABLE.map(|kind| kind.as_str().into()))
        .collect();
    kinds.retain(|kind| inventory.is_listed(kind) && inventory.objects_of_kind(kind).is_empty());
    let kinds = join_truncated(&Vec::from_iter(kinds), MAX_NAMES);
    lines.extend(
        (!kinds.is_empty()).then(|| format!("the lists of these kinds are empty: {kinds}")),
    );
    let lines = lines.iter().map(|line| Line::message(line, 0)).collect();
    Draft::text("empty", "What was read and is empty", 2, lines)
}

/// Lists what could not be read, by reason.
pub(super) fn not_read(input: &DiagnosisInput<'_>, related: &[Related], read: &Collector) -> Draft {
    let inventory = input.inventory;
    let mut by_reason = BTreeMap::<String, Vec<String>>::new();
    let mut add =
        |reason: &str, what: String| by_reason.entry(reason.into()).or_default().push(what);
    for Related { object, .. } in related {
        let id = format!("object:{}", object.short());
        let is_secret = object.kind == Kind::Secret.as_str();
        match read.manifests.get(object) {
            Some(Lookup::Found(_)) if is_secret && !read.extracts.contains_key(object) => add(
                "only the keys are known (--read-secrets adds certificates and field managers)",
                id,
            ),
            Some(Lookup::Found(_)) if is_secret => add("values are never included", id),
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
    // A capture has the contents of some ConfigMaps, and no list of them.
    let is_left_out = |kind: &&Kind| {
        !related
            .iter()
            .any(|found| found.object.kind == kind.as_str())
            && inventory.is_dump()
            && matches!(inventory.freshness(**kind), Freshness::NotConfigured)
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
    let record = inventory.read_record();
    for entry in &record.unanswered {
        // kinds and alerts are listed above
        if !matches!(entry.part, Part::Kind(_)) && !matches!(entry.backend, Backend::Monitoring(_))
        {
            add(&entry.reason, entry.name());
        }
    }
    if let Some(gap) = record.dump_gap {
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

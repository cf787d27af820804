//! Finds rollouts and describes how their pod templates differ.

use std::collections::BTreeMap;

use super::{ChangeKind, TimedChange};
use crate::{
    domain::{CompactSort, Key, Kind, ObjectRef, PodSpec, Text},
    insight::diagnosis::compare::pod_spec,
    inventory::Inventory,
};

/// Adds rollouts from the ReplicaSets of each Deployment, in order of revision.
pub(super) fn from_replica_sets(
    inventory: &Inventory,
    wanted: &impl Fn(&ObjectRef) -> bool,
    out: &mut Vec<TimedChange>,
) {
    let mut by_owner: BTreeMap<Key, Vec<_>> = BTreeMap::new();
    for set in inventory.replica_sets.iter() {
        if let Some(owner) = set.meta.controller() {
            let key = Key {
                namespace: set.meta.key.namespace.clone(),
                name: owner.name.clone(),
            };
            by_owner.entry(key).or_default().push(set);
        }
    }
    for (key, mut sets) in by_owner {
        let object = Kind::Deployment.at(&key);
        if !wanted(&object) {
            continue;
        }
        sets.compact_sort_by_key(|set| {
            (
                set.revision.parse::<u64>().unwrap_or(0),
                set.meta.created.time(),
            )
        });
        for pair in sets.windows(2) {
            let [before, after] = pair else { continue };
            if let Some(at) = after.meta.created.time() {
                out.push(TimedChange {
                    at,
                    kind: ChangeKind::Rollout,
                    object: object.clone(),
                    what: difference(&before.template, &after.template),
                });
            }
        }
    }
}

/// Adds rollouts from the ControllerRevisions of StatefulSets and DaemonSets.
pub(super) fn from_controller_revisions(
    inventory: &Inventory,
    wanted: &impl Fn(&ObjectRef) -> bool,
    out: &mut Vec<TimedChange>,
) {
    let mut by_owner: BTreeMap<(Text, Key), Vec<_>> = BTreeMap::new();
    for revision in inventory.revisions.iter() {
        if let Some(owner) = revision.meta.controller() {
            let key = Key {
                namespace: revision.meta.key.namespace.clone(),
                name: owner.name.clone(),
            };
            by_owner
                .entry((owner.kind.clone(), key))
                .or_default()
                .push(revision);
        }
    }
    for ((kind, key), mut revisions) in by_owner {
        let object = ObjectRef { kind, key };
        if !wanted(&object) {
            continue;
        }
        revisions.compact_sort_by_key(|revision| revision.revision);
        for pair in revisions.windows(2) {
            let [before, after] = pair else { continue };
            if let Some(at) = after.meta.created.time()
                && let Some(old) = &before.template
                && let Some(new) = &after.template
            {
                out.push(TimedChange {
                    at,
                    kind: ChangeKind::Rollout,
                    object: object.clone(),
                    what: difference(old, new),
                });
            }
        }
    }
}

/// Describes the differences between two templates, field by field.
fn difference(before: &PodSpec, after: &PodSpec) -> String {
    let differences = pod_spec::differences(before, after);
    if differences.is_empty() {
        return "restarted, or a label or annotation changed".into();
    }
    let each: Vec<String> = differences.iter().map(ToString::to_string).collect();
    each.join("; ")
}

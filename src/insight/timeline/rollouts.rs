//! Finds rollouts and describes how their pod templates differ.

use std::collections::BTreeMap;

use super::{ChangeKind, TimedChange};
use crate::{
    domain::{Key, Kind, ObjectRef, PodSpec, Quantity, ResourceList, Text},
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
        sets.sort_by_key(|set| {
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
        revisions.sort_by_key(|revision| revision.revision);
        for pair in revisions.windows(2) {
            let [before, after] = pair else { continue };
            if let (Some(at), Some(old), Some(new)) =
                (after.meta.created.time(), &before.template, &after.template)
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

/// Describes the differences between two templates, field by field. Values of environment variables
/// are never shown.
fn difference(before: &PodSpec, after: &PodSpec) -> String {
    let mut changes = Vec::new();
    for new in after.all_containers() {
        let Some(old) = before.container(&new.name) else {
            changes.push(format!("container {} added", new.name));
            continue;
        };
        let name = &new.name;
        if old.image != new.image {
            changes.push(format!("{name}: image {} → {}", old.image, new.image));
        }
        if old.command != new.command || old.args != new.args {
            changes.push(format!("{name}: command or arguments"));
        }
        let changed: Vec<&str> = new
            .env
            .iter()
            .filter(|variable| !old.env.contains(variable))
            .map(|variable| &*variable.name)
            .chain(
                old.env
                    .iter()
                    .filter(|variable| !new.env.iter().any(|other| other.name == variable.name))
                    .map(|variable| &*variable.name),
            )
            .collect();
        if !changed.is_empty() {
            changes.push(format!("{name}: variables {}", changed.join(", ")));
        }
        changes.extend(amounts(name, "request", &old.requests, &new.requests));
        changes.extend(amounts(name, "limit", &old.limits, &new.limits));
        if (&old.liveness, &old.readiness, &old.startup)
            != (&new.liveness, &new.readiness, &new.startup)
        {
            changes.push(format!("{name}: probes"));
        }
        if old.mounts != new.mounts {
            changes.push(format!("{name}: mounts"));
        }
        if old.security != new.security {
            changes.push(format!("{name}: security context"));
        }
    }
    for old in before
        .all_containers()
        .filter(|old| after.container(&old.name).is_none())
    {
        changes.push(format!("container {} removed", old.name));
    }
    if before.node_selector.iter().ne(after.node_selector.iter())
        || before.affinity != after.affinity
    {
        changes.push("node selector or affinity".into());
    }
    if before.volumes != after.volumes {
        changes.push("volumes".into());
    }
    if before.security != after.security {
        changes.push("security context of the pod".into());
    }
    if before.service_account != after.service_account {
        changes.push(format!(
            "service account {} → {}",
            before.service_account, after.service_account
        ));
    }
    if changes.is_empty() {
        "restarted, or a label or annotation changed".into()
    } else {
        changes.join("; ")
    }
}

/// Describes the requests or limits of a container that differ, as in `app: memory limit 1Gi →
/// 512Mi`.
fn amounts(container: &str, field: &str, old: &ResourceList, new: &ResourceList) -> Vec<String> {
    let dropped = old
        .iter()
        .filter(|(resource, _)| new.get(resource).is_none());
    let changed = new
        .iter()
        .filter(|(resource, amount)| old.get(resource) != Some(*amount));
    let each = changed.chain(dropped).map(|(resource, _)| {
        let [from, to] = [old, new].map(|list| {
            list.get(resource)
                .map_or("none".into(), Quantity::in_manifest)
        });
        format!("{container}: {resource} {field} {from} → {to}")
    });
    each.collect()
}

//! Finds what a patch does to objects that work, besides taking something away.

use serde_json::Value;

use crate::{
    check::rules::{Changed, Syncs},
    domain::{
        BeforeAfter, Health, Object, ObjectRef,
        declared::manifest::object_of,
        edit::{FieldPath, Proposal},
        fate::AppSync,
        label,
    },
    gitops::{
        Build,
        comparison::{AppDiff, Presence, RepoDiff},
    },
    inventory::Inventory,
};

/// The note for a patch that returns to an older image.
pub(super) const MIGRATED: &str =
    "If the newer version has run, it may have migrated data that the older image cannot read.";

/// Adds the harm of a patch to the proposal for a cause. `own` is the Application that it repairs.
pub(crate) fn with_harm(
    inventory: &Inventory,
    (diff, syncs): (&RepoDiff, &Syncs),
    own: Option<&ObjectRef>,
    mut proposal: Proposal,
) -> Proposal {
    let Some((_, faulty)) = &proposal.ends else {
        return proposal;
    };
    let faulty = inventory.workload_of(faulty);
    let mut risks = Vec::new();
    let mut changes_image = false;
    for (index, (app, sync)) in diff.apps.iter().zip(&syncs.all).enumerate() {
        // What a repaired build deploys is the user's own commit.
        let (false, Some(builds)) = (app.was_broken, app.both_builds()) else {
            continue;
        };
        let is_other = own.is_none_or(|own| own.key.name != app.name());
        for change in edited(index, sync, builds) {
            let object = change.object();
            let works = is_ready(inventory, &object)
                .unwrap_or_else(|| is_other && is_healthy(inventory, app));
            if works && object != faulty && app.presence != Presence::Directory {
                let of = if is_other {
                    format!(" of {}", app.name())
                } else {
                    String::new()
                };
                risks.push(format!("changes the healthy {}{of}", label(&object)));
                changes_image |= images(change.before) != images(change.after);
            }
        }
        for after in &builds.after.objects {
            let object = object_of(after);
            if let Some(before) = manifest_in(builds.before, &object) {
                let emptied = emptied_selectors(before, after).into_iter();
                risks.extend(emptied.map(|name| format!("empties {name} of {}", label(&object))));
            }
        }
    }
    if changes_image && !proposal.notes.iter().any(|note| note == MIGRATED) {
        proposal.notes.push(MIGRATED.into());
    }
    proposal.risking(risks)
}

fn manifest_in<'a>(build: &'a Build, object: &ObjectRef) -> Option<&'a Value> {
    build
        .objects
        .iter()
        .find(|manifest| object_of(manifest) == *object)
}

/// Returns the live objects that the patch itself changes. A sync may bring more than that.
fn edited<'a>(
    index: usize,
    sync: &'a AppSync,
    builds: BeforeAfter<&'a Build>,
) -> impl Iterator<Item = Changed<'a>> {
    sync.after.iter().filter_map(move |(object, after)| {
        let before = sync.before.get(object)?;
        let in_git = builds.map(|build| manifest_in(build, &object_of(after)));
        let is_edited =
            before != after && in_git.before != in_git.after && !sync.absent.contains(object);
        is_edited.then_some(Changed {
            index,
            sync,
            before,
            after,
        })
    })
}

/// Whether a workload or a VM runs as it is declared. `None` for any other object.
fn is_ready(inventory: &Inventory, object: &ObjectRef) -> Option<bool> {
    match inventory.object(object)? {
        Object::Workload(own) => {
            Some(own.desired > 0 && [own.ready, own.updated, own.current] == [own.desired; 3])
        }
        Object::Vm(vm) => Some(vm.ready),
        _ => None,
    }
}

fn is_healthy(inventory: &Inventory, app: &AppDiff) -> bool {
    let live = inventory.apps.get(&object_of(app.manifest()).key);
    live.is_some_and(|live| live.true_health() == Health::Healthy && live.error().is_none())
}

fn images(manifest: &Value) -> Vec<&Value> {
    let leaves = FieldPath::leaves(manifest).into_iter();
    let images = leaves.filter(|(path, _)| path.key_names().last() == Some(&"image"));
    images.map(|(_, image)| image).collect()
}

/// Names the selectors that select everything once they have no terms left.
fn emptied_selectors(before: &Value, after: &Value) -> Vec<String> {
    let has_terms = |selector: &Value| {
        let mut leaves = FieldPath::leaves(selector).into_iter();
        leaves.any(|(_, leaf)| leaf.is_string() || leaf.is_boolean() || leaf.is_number())
    };
    match (before, after) {
        (Value::Object(fields), _) => {
            let emptied = fields.iter().flat_map(|(key, old)| {
                if !key.to_lowercase().ends_with("selector") {
                    return emptied_selectors(old, &after[key]);
                }
                // Its terms may have become an affinity.
                let has_moved =
                    has_terms(&after["affinity"]) && before["affinity"] != after["affinity"];
                let is_emptied = has_terms(old) && !has_terms(&after[key]) && !has_moved;
                Vec::from_iter(is_emptied.then(|| key.clone()))
            });
            emptied.collect()
        }
        // An item that goes selects nothing any more.
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            let pairs = old.iter().zip(new);
            pairs
                .flat_map(|(old, new)| emptied_selectors(old, new))
                .collect()
        }
        _ => Vec::new(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_selector_is_emptied_when_it_stays_without_terms() {
        let before = json!({"spec": {"nodeSelector": {"matchLabels": {"host": "node2"}}}});
        for emptied in [json!(null), json!({}), json!({"matchLabels": {}})] {
            let after = json!({"spec": {"nodeSelector": emptied}});
            assert_eq!(emptied_selectors(&before, &after), ["nodeSelector"]);
        }
        for spec in [
            json!({"nodeSelector": {"host": "node2"}}),
            json!({"affinity": {"nodeAffinity": {"preferred": [{"key": "host"}]}}}),
        ] {
            assert!(emptied_selectors(&before, &json!({"spec": spec})).is_empty());
        }
        let rules = |from: Value| json!({"spec": {"ingress": [{"from": from}]}});
        let peer = rules(json!([{"podSelector": {"matchLabels": {"app": "web"}}}]));
        assert_eq!(
            emptied_selectors(&peer, &rules(json!([{"podSelector": {}}]))),
            ["podSelector"]
        );
    }
}

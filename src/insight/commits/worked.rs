//! The evidence that an object has worked after a commit, which clears that commit.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use crate::{
    domain::{ObjectRef, Profile, Time, declared::manifest::Rendered, edit::FieldPath},
    insight::{
        health::crashes::ran_well,
        revisions::{diff, revisions, stored_template},
        symptoms::symptoms,
    },
    inventory::Inventory,
};

#[derive(Clone, Default)]
pub(super) struct Worked {
    /// The pod template that still serves, for each workload whose rollout has not replaced it.
    pub(super) serving: Rendered,
    /// The creation of the newest pod that ran well before it failed.
    pub(super) last_start: Option<Time>,
}

/// Returns the earlier revision of a workload that still has ready pods.
pub(crate) fn serving_revision(inventory: &Inventory, workload: &ObjectRef) -> Option<ObjectRef> {
    let all = revisions(inventory, workload);
    let (newest, earlier) = all.split_first()?;
    let serving = earlier
        .iter()
        .find(|revision| revision.is_serving && !newest.is_serving)?;
    Some(serving.kind.at(&serving.meta.key))
}

/// Returns the workloads whose pods began to fail after a sync, and not before it.
pub(crate) fn failing_since(
    inventory: &Inventory,
    profile: &Profile,
    now: Time,
    deployed: Time,
) -> Vec<ObjectRef> {
    let mut first = BTreeMap::new();
    for symptom in symptoms(inventory, profile, now) {
        let since = first
            .entry(inventory.workload_of(&symptom.object))
            .or_insert(symptom.since);
        *since = symptom.since.min(*since);
    }
    first.retain(|_, since| since.is_some_and(|since| since >= deployed));
    first.into_keys().collect()
}

impl Worked {
    /// `live` has the manifests of the objects' serving revisions.
    pub(super) fn new(
        inventory: &Inventory,
        objects: &[ObjectRef],
        live: &BTreeMap<ObjectRef, Value>,
    ) -> Self {
        let serving = objects.iter().filter_map(|object| {
            let template = stored_template(live.get(&serving_revision(inventory, object)?)?)?;
            let mut manifest = live.get(object)?.clone();
            manifest["spec"] = json!({"template": template});
            Some((object.clone(), manifest))
        });
        let pods = objects.iter().flat_map(|object| {
            let pods = inventory.pods.in_namespace(&object.key.namespace);
            pods.filter(move |pod| {
                ran_well(pod) && inventory.workload_of(&pod.reference()) == *object
            })
        });
        Self {
            serving: serving.collect(),
            last_start: pods.filter_map(|pod| pod.meta.created.time()).max(),
        }
    }

    /// Whether a pod that started after a sync has run well.
    pub(super) fn since(&self, deployed: Time) -> bool {
        self.last_start.is_some_and(|start| start >= deployed)
    }

    /// Whether ready pods have this value of a field, or lack the field too.
    pub(super) fn with(&self, object: &ObjectRef, path: &FieldPath, value: Option<&Value>) -> bool {
        let Some(serving) = self.serving.get(object) else {
            return false;
        };
        path.key_names().starts_with(&["spec", "template"])
            && match (value, path.get(serving)) {
                (Some(declared), Some(live)) => {
                    diff::changed_since(declared, live).is_empty()
                        && FieldPath::leaves(declared)
                            .iter()
                            .all(|(leaf, _)| leaf.get(live).is_some())
                }
                (declared, live) => declared == live,
            }
    }
}

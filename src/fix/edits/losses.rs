//! Finds what a patch takes away from the objects that run: the objects themselves, hosts, ports, volumes and settings.

use std::{collections::BTreeMap, path::Path};

use serde_json::Value;

use crate::{
    check::rules::{
        Changed, Syncs,
        features::{Feature, Features, features},
    },
    domain::{
        Kind, Object, ObjectRef,
        declared::manifest::{Rendered, annotation, is_rendered_as, object_of},
        edit::{EditOp, FieldPath},
        fate::{Fate, LeftBecause, Recreation},
        json::items,
        label,
    },
    insight::revisions::diff,
    inventory::Inventory,
};

const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// What a patch takes back.
pub(crate) struct TakenBack<'a> {
    /// The objects as the commit has left them.
    pub objects: Rendered,
    /// The objects that Git has now.
    pub in_git: Vec<ObjectRef>,
    /// The fields that the failure is tied to.
    pub blamed: &'a [(ObjectRef, FieldPath)],
}

/// Judges one patch against the cluster.
pub(crate) struct LossCheck<'a> {
    pub inventory: &'a Inventory,
    /// The live manifests of the objects that it changes. For one that was not read, the last manifest stands in.
    pub live: &'a BTreeMap<ObjectRef, Value>,
    /// `None` if it only edits fields.
    pub taken_back: Option<TakenBack<'a>>,
}

impl<'a> LossCheck<'a> {
    /// Judges a patch that edits fields, without reading anything.
    pub(crate) const fn of_edits(inventory: &'a Inventory) -> Self {
        const NOTHING: &BTreeMap<ObjectRef, Value> = &BTreeMap::new();
        Self {
            inventory,
            live: NOTHING,
            taken_back: None,
        }
    }

    fn existing<'s>(&self, syncs: &'s Syncs) -> impl Iterator<Item = Changed<'s>> {
        syncs.objects().filter(|change| {
            let object = change.object();
            let is_deleted = self
                .live
                .get(&object)
                .is_some_and(|live| live["metadata"]["deletionTimestamp"].is_string())
                || self
                    .inventory
                    .object(&object)
                    .is_some_and(|live| live.meta().deleting.is_some());
            !change.before.is_null() && !change.sync.absent.contains(&object) && !is_deleted
        })
    }

    /// Names the live objects that some syncs delete, whether the patch asks for that or only lets the sync run.
    pub(crate) fn deleted_by(&self, syncs: &Syncs) -> Vec<String> {
        let deleted = self
            .existing(syncs)
            .filter(|change| self.deletes(*change, syncs));
        deleted.map(|change| label(&change.object())).collect()
    }

    /// Names all that is lost, as in `host wiki.example.com of Ingress web`.
    pub(crate) fn of_syncs(&self, syncs: &Syncs) -> Vec<String> {
        let changed = self.existing(syncs).filter(|change| {
            !change.after.is_null()
                && (change.before != change.after || self.live.contains_key(&change.object()))
        });
        let mut losses = self.deleted_by(syncs);
        losses.extend(changed.flat_map(|change| self.of_object(change.before, change.after)));
        losses
    }

    fn deletes(&self, change: Changed<'_>, syncs: &Syncs) -> bool {
        let object = change.object();
        let is_removed = change.after.is_null()
            && !change.is_regenerated()
            && syncs.other_application(change).is_none();
        match change.fate() {
            Fate::Pruned | Fate::Cascaded => is_removed,
            Fate::Recreated(Recreation::Replaced) => object.kind == Kind::Claim.as_str(),
            // It stays until somebody prunes it, so it counts only if this patch takes it out of Git.
            Fate::AwaitingConfirmation(_)
            | Fate::Left(
                LeftBecause::NoPruning | LeftBecause::OwnOption | LeftBecause::ApplicationOption,
            ) => {
                let mut in_git = self.taken_back.iter().flat_map(|taken| &taken.in_git);
                is_removed && in_git.any(|own| is_rendered_as(&object, own))
            }
            Fate::Applied | Fate::Recreated(_) | Fate::Left(_) | Fate::Unknown => false,
        }
    }

    /// Names what an object loses with another manifest.
    pub(crate) fn of_object(&self, before: &Value, after: &Value) -> Vec<String> {
        let object = object_of(before);
        let live = self.live.get(&object).unwrap_or(before);
        // A failed sync may have left what Git has lost since.
        let applied: Value =
            serde_json::from_str(annotation(live, LAST_APPLIED)).unwrap_or_default();
        let running = &features(live) & &(&features(before) | &features(&applied));
        let remaining = features(after);
        let exchangeable = match &self.taken_back {
            Some(taken) => features(taken.objects.get(&object).unwrap_or(before)),
            None => running.clone(),
        };
        let count = |all: &Features, other: &Features, wanted: Feature| {
            all.difference(other)
                .filter(|(feature, _)| *feature == wanted)
                .count()
        };
        let is_lost = |lost: &&(Feature, String)| {
            let (feature, ref name) = **lost;
            let is_exchanged = exchangeable.contains(*lost)
                && count(&remaining, &exchangeable, feature)
                    >= count(&exchangeable, &remaining, feature);
            let is_above = |(other, path): &(Feature, String)| {
                *other == feature && Path::new(name).starts_with(path)
            };
            let is_still_mounted = feature == Feature::Mount && remaining.iter().any(is_above);
            // A setting that came with the failure has never worked.
            let has_never_run = match feature {
                Feature::Variable => {
                    self.has_only_failed(&object, &FieldPath::of(&["spec", "template"]))
                }
                Feature::Key => self.has_only_failed(&object, &FieldPath::of(&["data", name])),
                _ => false,
            };
            let is_second_volume = feature == Feature::Volume
                && pvc_of(before, name)
                    .is_some_and(|pvc| remaining.contains(&(Feature::Pvc, pvc.into())));
            !is_exchanged && !is_still_mounted && !is_second_volume && !has_never_run
        };
        let lost: Vec<_> = running.difference(&remaining).filter(is_lost).collect();
        // The paths go with their host, and a mount goes with its volume.
        let is_implied = |feature: Feature| {
            let whole = match feature {
                Feature::Path => Feature::Host,
                Feature::Pvc | Feature::Mount => Feature::Volume,
                _ => return false,
            };
            lost.iter().any(|(other, _)| *other == whole)
        };
        let named = lost.iter().filter(|(feature, _)| !is_implied(*feature));
        let mut names: Vec<String> = named
            .map(|(feature, name)| format!("{} {name}", feature.name()))
            .collect();
        if names.is_empty() && self.taken_back.is_some() {
            names = self.dropped_fields(&object, [live, before, after]);
        }
        names
            .iter()
            .map(|name| format!("{name} of {}", label(&object)))
            .collect()
    }

    /// A rule that removes a field has shown it to be the cause. A restored object may lose any.
    fn dropped_fields(
        &self,
        object: &ObjectRef,
        [live, before, after]: [&Value; 3],
    ) -> Vec<String> {
        let edits = diff::edits(FieldPath::default(), before, after).into_iter();
        let dropped =
            edits.filter(|edit| {
                let keys = edit.path.key_names();
                edit.op == EditOp::Remove
                    && edit.path.get(before).zip(edit.path.get(live)).is_some_and(
                        |(declared, live)| diff::changed_since(declared, live).is_empty(),
                    )
                    && !keys.contains(&"labels")
                    && features(&only_field(&edit.path, before)).is_empty()
                    && !self.has_only_failed(object, &edit.path)
            });
        dropped
            .filter_map(|edit| Some(format!("setting {}", edit.path.key_names().pop()?)))
            .collect()
    }

    /// Whether a field is blamed, or is in a pod template that no ready pod has.
    fn has_only_failed(&self, object: &ObjectRef, path: &FieldPath) -> bool {
        let Some(taken) = &self.taken_back else {
            return false;
        };
        let is_template = path.key_names().starts_with(&["spec", "template"]);
        let has_no_ready_pod = match self.inventory.object(object) {
            Some(Object::Workload(own)) => own.ready <= own.current - own.updated,
            _ => false,
        };
        is_template && has_no_ready_pod
            || taken.blamed.iter().any(|(own, field)| {
                own == object
                    && !field.0.is_empty()
                    && (field.0.starts_with(&path.0) || path.0.starts_with(&field.0))
            })
    }
}

/// Returns the PVC that a volume of a workload names.
fn pvc_of<'a>(workload: &'a Value, volume: &str) -> Option<&'a str> {
    let volumes = items(&workload["spec"]["template"]["spec"]["volumes"]);
    let own = volumes.iter().find(|own| own["name"] == volume)?;
    own["persistentVolumeClaim"]["claimName"].as_str()
}

/// Returns a manifest that has nothing but one field of another.
fn only_field(path: &FieldPath, manifest: &Value) -> Value {
    let value = path.get(manifest).cloned().unwrap_or_default();
    let keys = path.key_names().into_iter().rev();
    keys.fold(value, |inner, key| Value::from_iter([(key, inner)]))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn ingress(hosts: &[&str]) -> Value {
        let rules = hosts
            .iter()
            .map(|host| json!({"host": host, "http": {"paths": [{"path": "/"}]}}));
        json!({"kind": "Ingress", "metadata": {"name": "web"}, "spec": {"rules": Value::from_iter(rules)}})
    }

    /// The commit has left `blamed`, and `live` runs.
    fn lost_by_revert([blamed, live, restored]: [Value; 3], fields: &[&[&str]]) -> Vec<String> {
        let object = object_of(&live);
        let fields = Vec::from_iter(
            fields
                .iter()
                .map(|keys| (object.clone(), FieldPath::of(keys))),
        );
        let check = LossCheck {
            inventory: &Inventory::default(),
            live: &BTreeMap::new(),
            taken_back: Some(TakenBack {
                objects: [(object, blamed)].into(),
                in_git: Vec::new(),
                blamed: &fields,
            }),
        };
        check.of_object(&live, &restored)
    }

    #[test]
    fn a_host_may_get_its_earlier_name_but_may_not_go() {
        let lost = |hosts: [&[&str]; 3]| lost_by_revert(hosts.map(ingress), &[]);
        assert_eq!(
            lost([&["a", "b"], &["a", "b"], &["a"]]),
            ["host b of Ingress web"]
        );
        assert_eq!(lost([&["typo"], &["typo"], &["a"]]), [""; 0]);
        assert_eq!(
            lost([&[], &["later"], &["a"]]),
            ["host later of Ingress web"]
        );
    }

    #[test]
    fn only_the_blamed_setting_may_go() {
        let settings = |data: Value, spec: Value| json!({"kind": "ConfigMap", "metadata": {"name": "web"}, "data": data, "spec": spec});
        let earlier = settings(json!({"a": "1"}), json!({}));
        let blamed = settings(json!({"a": "1", "bad": "1"}), json!({}));
        let lost = |live: Value| {
            lost_by_revert([blamed.clone(), live, earlier.clone()], &[&["data", "bad"]])
        };
        assert_eq!(lost(blamed.clone()), [""; 0]);
        assert_eq!(
            lost(settings(
                json!({"a": "1", "bad": "1", "later": "1"}),
                json!({})
            )),
            ["key later of ConfigMap web"]
        );
        assert_eq!(
            lost(settings(
                json!({"a": "1", "bad": "1"}),
                json!({"ttl": "1h"})
            )),
            ["setting ttl of ConfigMap web"]
        );
    }

    #[test]
    fn a_setting_that_was_never_applied_is_not_lost() {
        let service =
            |spec: Value| json!({"kind": "Service", "metadata": {"name": "web"}, "spec": spec});
        let declared = service(json!({"type": "NodePort"}));
        for (live, losses) in [("NodePort", 1), ("ClusterIP", 0)] {
            let check = LossCheck {
                inventory: &Inventory::default(),
                live: &[(object_of(&declared), service(json!({"type": live})))].into(),
                taken_back: Some(TakenBack {
                    objects: Rendered::new(),
                    in_git: Vec::new(),
                    blamed: &[],
                }),
            };
            assert_eq!(
                check.of_object(&declared, &service(json!({}))).len(),
                losses
            );
        }
    }

    #[test]
    fn what_the_cluster_never_had_is_not_lost() {
        let live = ingress(&["a"]);
        let before = ingress(&["a", "refused"]);
        let check = LossCheck {
            inventory: &Inventory::default(),
            live: &[(object_of(&live), live.clone())].into(),
            taken_back: None,
        };
        assert_eq!(check.of_object(&before, &live), [""; 0]);
        assert_eq!(
            check.of_object(&before, &ingress(&[])),
            ["host a of Ingress web"]
        );
    }
}

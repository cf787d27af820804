//! Gives a fate to the objects that have an Application's tracking label, and that it does not list yet.

use serde_json::{Value, json};

use crate::check::Checker;
use crate::{
    domain::{
        Kind, Object, ObjectRef,
        declared::manifest::{destination_server, group, kind, namespace, object_of},
        fate::{AppSync, Desired, Fate, ObjectOptions, SyncPolicy, fate_under},
        json::{items, name},
    },
    insight::installation::{Mark, marked_pvcs},
};

const UNKNOWN_TRACKING: &str =
    "it has the Application's label, and whether Argo CD tracks by label is not known";

impl Checker {
    /// Adds the PVCs of the StatefulSets that are deleted and, for a new Application, all that has its label.
    pub(in crate::check) fn add_tracked(
        &self,
        sync: &mut AppSync,
        policies: &[SyncPolicy],
        is_new: bool,
    ) {
        let argocd = sync.argocd.clone();
        let app = sync.app.clone();
        let app_name = (namespace(&app), name(&app));
        let is_live = self.has_cluster && sync.is_here;
        let mut found: Vec<(Value, bool)> = Vec::new();
        for (object, manifest) in &sync.before {
            let is_gone = sync
                .fates
                .get(object)
                .is_some_and(|fate| fate.is_deletion());
            if !is_gone || object.kind != Kind::StatefulSet.as_str() {
                continue;
            }
            let set = if is_live {
                self.inventory.stateful_sets.get(&object.key)
            } else {
                None
            };
            let Some(mark) = Mark::of(&argocd, app_name, set.map(|set| &set.meta)) else {
                continue;
            };
            let pvcs = match set {
                Some(set) => {
                    let pvcs = marked_pvcs(&self.inventory, set, &mark).into_iter();
                    pvcs.map(|pvc| self.names_of(&Object::Claim(pvc.clone())))
                        .collect()
                }
                None if is_live => Vec::new(),
                None => declared_pvcs(manifest, &mark),
            };
            found.extend(pvcs.into_iter().map(|pvc| (pvc, mark.is_certain)));
        }
        if is_new
            && is_live
            && let Some(mark) = Mark::of(&argocd, app_name, None)
        {
            let all = self.inventory.objects_in(None).into_iter();
            let marked = all.filter(|one| mark.is_on(one.meta()) && !self.has_parent(one));
            found.extend(marked.map(|object| (self.names_of(&object), mark.is_certain)));
        }
        for (manifest, is_certain) in found {
            let object = object_of(&manifest);
            let server = destination_server(&app);
            let excluded = argocd
                .settings
                .excludes(group(&manifest), kind(&manifest), server);
            if sync.fates.contains_key(&object) || excluded != Some(false) {
                continue;
            }
            let options = ObjectOptions::from_manifest(&manifest);
            let fate = match fate_under(policies, Some(&options), Desired::Removed) {
                fate if is_certain => fate,
                fate if fate.may_delete() => Fate::Unknown,
                _ => continue,
            };
            if fate == Fate::Unknown {
                sync.doubts.insert(object.clone(), UNKNOWN_TRACKING);
            }
            sync.fates.insert(object.clone(), fate);
            sync.undeclared.insert(object.clone());
            sync.before.insert(object, manifest);
        }
    }

    fn has_parent(&self, object: &Object) -> bool {
        let meta = object.meta();
        let mut sets = self.inventory.stateful_sets.in_namespace(meta.namespace());
        !meta.owners.is_empty()
            || matches!(object, Object::Claim(_))
                && sets.any(|set| set.number_of_claim(meta.name()).is_some())
    }

    /// Returns a manifest with the names and the annotations of a live object.
    fn names_of(&self, object: &Object) -> Value {
        let ObjectRef { kind, key } = object.reference();
        let served = self.inventory.api_kind(&kind).unwrap_or_default();
        let manifest = json!({
            "apiVersion": served.api_version(),
            "kind": kind.split('.').next(),
            "metadata": {"name": key.name, "namespace": key.namespace},
        });
        self.in_inventory(&manifest).unwrap_or(manifest)
    }
}

/// Returns the PVCs with a mark that a StatefulSet has created, as far as its manifest tells.
fn declared_pvcs(set: &Value, mark: &Mark<'_>) -> Vec<Value> {
    let spec = &set["spec"];
    if spec["persistentVolumeClaimRetentionPolicy"]["whenDeleted"] == "Delete" {
        return Vec::new();
    }
    let templates = items(&spec["volumeClaimTemplates"]).iter();
    let marked = templates.filter(|template| {
        mark.is_among(&spec["selector"]["matchLabels"])
            || mark.is_among(&template["metadata"]["labels"])
    });
    let first = spec["ordinals"]["start"].as_u64().unwrap_or(0);
    // It may have had more replicas than it has now, and a long list says no more than a short one.
    let count = spec["replicas"].as_u64().unwrap_or(1).clamp(1, 10);
    let mut pvcs = Vec::new();
    for template in marked {
        for ordinal in first..first.saturating_add(count) {
            pvcs.push(json!({
                "apiVersion": "v1",
                "kind": Kind::Claim.as_str(),
                "metadata": {
                    "name": format!("{}-{}-{ordinal}", name(template), name(set)),
                    "namespace": namespace(set),
                    "annotations": template["metadata"]["annotations"],
                },
                "spec": template["spec"],
            }));
        }
    }
    pvcs
}

//! Reads what the cluster has of an Application's objects.

use std::collections::BTreeMap;

use futures::{StreamExt, stream};
use serde_json::{Value, json};

use super::{CONCURRENT_OBJECTS, Checker};
use crate::{
    domain::{
        AppVia, Kind, Lookup, ObjectRef,
        declared::manifest::{annotation, group, kind, namespace, object_of},
        json::{items, name, text},
    },
    snapshot::manifests::whole::{add_type, read_live},
};

/// An object in the status of an Application.
pub(super) struct Listed {
    /// It has nothing but the names.
    pub manifest: Value,
    pub is_synced: bool,
    /// It exists, and Argo CD has found no manifest for it. That holds for every object while the build fails.
    pub requires_pruning: bool,
}

impl Listed {
    pub(super) const fn exists(&self) -> bool {
        self.is_synced || self.requires_pruning
    }
}

/// Returns the objects that Argo CD lists for an Application, without its hooks.
pub(super) fn listed(app: &Value) -> BTreeMap<ObjectRef, Listed> {
    let resources = items(&app["status"]["resources"])
        .iter()
        .filter(|resource| resource["hook"] != true);
    let all = resources.map(|resource| {
        let version = format!(
            "{}/{}",
            text(&resource["group"]),
            text(&resource["version"])
        );
        let manifest = json!({
            "apiVersion": version.trim_start_matches('/'),
            "kind": resource["kind"],
            "metadata": {"name": resource["name"], "namespace": resource["namespace"]},
        });
        let object = object_of(&manifest);
        (
            object,
            Listed {
                manifest,
                is_synced: resource["status"] == "Synced",
                requires_pruning: resource["requiresPruning"] == true,
            },
        )
    });
    all.collect()
}

impl Checker {
    /// Reads the objects of some manifests. Of a Secret, it takes only the annotations that the inventory has.
    pub(super) async fn live_objects(
        &self,
        manifests: Vec<&Value>,
    ) -> BTreeMap<ObjectRef, Lookup<Value>> {
        let reads: Vec<_> = manifests
            .into_iter()
            .map(|manifest| async move { (object_of(manifest), self.live_object(manifest).await) })
            .collect();
        stream::iter(reads)
            .buffer_unordered(CONCURRENT_OBJECTS)
            .collect()
            .await
    }

    async fn live_object(&self, manifest: &Value) -> Lookup<Value> {
        let mut object = object_of(manifest);
        if self.inventory.lacks_kind(kind(manifest), group(manifest))
            || self.lacks_namespace(namespace(manifest))
        {
            return Lookup::Absent;
        }
        object.kind = self
            .inventory
            .kind_in_group(&kind(manifest).into(), group(manifest));
        if self.has_server() && object.kind != Kind::Secret.as_str() && self.silence.get().is_none()
        {
            match read_live(&self.ctx, self.reader.as_ref(), &self.inventory, &object).await {
                Ok(Some(mut live)) => {
                    add_type(&object, &mut live);
                    return Lookup::Found(live);
                }
                Ok(None) => return Lookup::Absent,
                Err(_) => {}
            }
        }
        self.in_inventory(manifest).map_or_else(
            || {
                self.inventory
                    .exists(&object)
                    .and_then(|()| Lookup::NotRead("only its name was read".into()))
            },
            Lookup::Found,
        )
    }

    /// Returns the names and the annotations of an object that the inventory has.
    pub(super) fn in_inventory(&self, manifest: &Value) -> Option<Value> {
        let object = self.inventory.object(&object_of(manifest))?;
        let annotations = object
            .meta()
            .annotations
            .iter()
            .map(|(key, value)| (key.to_string(), Value::from(&**value)));
        Some(json!({
            "apiVersion": manifest["apiVersion"],
            "kind": manifest["kind"],
            "metadata": {"name": name(manifest), "namespace": manifest["metadata"]["namespace"], "annotations": Value::from_iter(annotations)},
        }))
    }

    /// Returns the other Application that has taken an object over, which only that one can prune.
    pub(super) fn other_owner<'v>(&self, app: &Value, live: &'v Value) -> Option<&'v str> {
        let tracked = annotation(live, "argocd.argoproj.io/tracking-id")
            .split(':')
            .next()?;
        // An Application outside Argo CD's namespace has its own before its name.
        let owner = tracked.rsplit('_').next()?;
        let object = object_of(live);
        let mut others = self
            .inventory
            .apps
            .iter()
            .filter(|other| other.meta.name() == owner && owner != name(app));
        others
            .any(|other| {
                other
                    .resources
                    .iter()
                    .any(|resource| resource.reference() == object)
            })
            .then_some(owner)
    }

    /// Whether an Application belongs to an Argo CD in another cluster than the one that was read.
    pub(super) fn is_elsewhere(&self, app: &Value, listed: &BTreeMap<ObjectRef, Listed>) -> bool {
        let is_from_api = self
            .inventory
            .apps
            .iter()
            .any(|other| other.via == AppVia::Api && other.meta.name() == name(app));
        is_from_api
            && listed.iter().any(|(object, listed)| {
                listed.exists() && self.inventory.exists(object).is_absent()
            })
    }
}

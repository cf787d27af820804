//! Finds the objects that a commit removed from Git, and that are missed.

use serde_json::Value;

use super::{
    blame::{Failure, Link, Strength, provides},
    references::references,
};
use crate::{
    domain::{
        BeforeAfter, ObjectRef,
        declared::manifest::{Rendered, kind, namespace, object_of},
        edit::FieldPath,
        json::name,
    },
    insight::diagnosis::causes,
    inventory::Inventory,
};

impl Failure {
    /// Finds a removed object that is missed. The other removed ones that it or Git needs go with it.
    pub(crate) fn removal(
        &self,
        inventory: &Inventory,
        BeforeAfter { before, after }: BeforeAfter<&Rendered>,
        head: &Rendered,
    ) -> Option<Link> {
        let mut removed: Vec<(&ObjectRef, &Value)> = before
            .iter()
            .filter(|(object, _)| !after.contains_key(object) && !head.contains_key(object))
            .collect();
        // A Namespace explains all that goes with it.
        removed.sort_by_key(|(_, manifest)| kind(manifest) != "Namespace");
        let missed = removed
            .iter()
            .position(|(_, manifest)| self.misses(inventory, manifest))?;
        let mut restored = vec![removed.remove(missed)];
        let mut wanted: Vec<ObjectRef> = head.values().flat_map(references).collect();
        wanted.retain(|object| {
            object.kind != "Namespace" && !head.values().any(|other| provides(other, object))
        });
        while let Some(at) = removed.iter().position(|(_, manifest)| {
            wanted.iter().any(|object| provides(manifest, object))
                || restored.iter().any(|(_, own)| needs(own, manifest))
        }) {
            restored.push(removed.remove(at));
        }
        let whole = |(object, _): (&ObjectRef, _)| (object.clone(), FieldPath::default());
        Some(Link {
            strength: Strength::Proven,
            fields: restored.into_iter().map(whole).collect(),
        })
    }

    fn misses(&self, inventory: &Inventory, manifest: &Value) -> bool {
        let is_gone = |object: &ObjectRef| {
            let live = inventory.object(object);
            live.is_none_or(|live| live.meta().deleting.is_some())
        };
        if kind(manifest) == "Namespace" {
            let own = ObjectRef::new("Namespace", "", name(manifest));
            return is_gone(&own)
                && (self.cause.object == own || self.cause.object.key.namespace == name(manifest));
        }
        let object = object_of(manifest);
        let is_host = |host: &String| host.split('.').next() == Some(&*object.key.name);
        is_gone(&object)
            && (provides(manifest, &self.cause.object)
                || self.named_needs().any(|needed| provides(manifest, needed))
                || kind(manifest) == "Service"
                    && self.hosts.iter().any(is_host)
                    && self.names(&object)
                || kind(manifest).ends_with("RoleBinding")
                    && (self.cause.id == causes::RBAC_FORBIDDEN
                        || self.cause.id == causes::SCC_FORBIDDEN)
                    && references(manifest).iter().any(|subject| {
                        subject.kind == "ServiceAccount" && self.needed.contains(subject)
                    }))
    }
}

/// Whether an object is of no use without another: what it names, the pods behind a Service, or what a Namespace held.
fn needs(manifest: &Value, other: &Value) -> bool {
    let selects = || {
        let labels = &other["spec"]["template"]["metadata"]["labels"];
        let selector = manifest["spec"]["selector"].as_object();
        namespace(other) == namespace(manifest)
            && selector.is_some_and(|pairs| {
                !pairs.is_empty() && pairs.iter().all(|(key, value)| labels[key] == *value)
            })
    };
    match kind(manifest) {
        "Namespace" => namespace(other) == name(manifest),
        "Service" if selects() => true,
        _ => references(manifest)
            .iter()
            .any(|object| provides(other, object)),
    }
}

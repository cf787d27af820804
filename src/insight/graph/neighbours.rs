//! The neighbours of one object, for its details. They are asked for in every frame, while the
//! inventory keeps changing, so the way back is searched directly: an index would not be used twice.

use std::cmp::Reverse;

use serde_json::Value;

use super::{
    Graph,
    Relation::{self, MadeFrom, Mounts, Owns, RefersTo, RunsOn, Selects},
    pod_spec::{PLATFORM_CONFIG_MAPS, need, spec_of},
    scope,
    secrets::Writer,
};
use crate::domain::{
    CompactSort, Ingress, Key, Kind, Labels, Object, ObjectRef, WorkloadKind, distinct_by,
};

/// The role of an object's owner.
pub(crate) const OWNER: &str = "owner";

/// The relations that an object states, each with the role of their targets.
const STATED: [(Relation, &str); 6] = [
    (Owns, OWNER),
    (MadeFrom, "made from"),
    (RunsOn, "runs on"),
    (Selects, "selects"),
    (Mounts, "mounts"),
    (RefersTo, "uses"),
];

/// The kinds whose pod templates stand for the copies in what they control.
const TEMPLATE_KINDS: [&str; 6] = [
    "Deployment",
    "ReplicaSet",
    "StatefulSet",
    "DaemonSet",
    "Job",
    "CronJob",
];

/// Another object, with its role.
type Neighbour = (&'static str, ObjectRef);

fn in_role(role: &'static str, objects: Vec<ObjectRef>) -> impl Iterator<Item = Neighbour> {
    objects.into_iter().map(move |object| (role, object))
}

impl Graph<'_> {
    /// Returns each neighbour once. `object` need not be in the inventory. Without it, only what
    /// refers to it is found.
    pub(crate) fn neighbours(
        &self,
        reference: &ObjectRef,
        object: Option<&Object>,
    ) -> Vec<Neighbour> {
        let mut found = Vec::new();
        if let Some(Object::Custom(custom)) = object {
            let written = Writer::of(custom).and_then(|writer| writer.secret());
            found.extend(written.map(|secret| ("writes", secret)));
        }
        if let Some(object) = object {
            for (relation, role) in STATED {
                found.extend(in_role(role, self.declared(object, relation)));
            }
            found.extend(self.by_kind(object));
        }
        if reference.kind == Kind::Secret.as_str() {
            let writers = self.writers_of(&reference.key);
            found.extend(
                writers
                    .iter()
                    .map(|writer| ("written by", writer.reference())),
            );
        }
        // Little names these, and the search would cost the most.
        if !matches!(
            object,
            Some(Object::Pod(_) | Object::Node(_) | Object::Namespace(_))
        ) {
            found.extend(self.dependents(reference, object));
        }
        let is_everywhere = |to: &ObjectRef| {
            to.kind == Kind::ConfigMap.as_str()
                && PLATFORM_CONFIG_MAPS.contains(&to.key.name.as_str())
        };
        found.retain(|(_, to)| to != reference && !is_everywhere(to));
        distinct_by(found, |(_, to)| to.clone()).collect()
    }

    /// Returns the neighbours that selectors, or objects in between, lead to.
    fn by_kind(&self, object: &Object) -> Vec<Neighbour> {
        let inventory = self.inventory;
        let namespace = object.meta().namespace();
        let selecting = |labels: &Labels| {
            let services = inventory.services.in_namespace(namespace);
            let services =
                services.filter(|one| !one.selector.is_empty() && labels.contains(&one.selector));
            let mut all: Vec<ObjectRef> = services.map(|service| service.reference()).collect();
            all.extend(self.guarding(namespace, labels));
            all
        };
        match object {
            Object::Pod(pod) => in_role("selected by", selecting(&pod.meta.labels)).collect(),
            Object::Workload(workload) => {
                let pods = inventory.pods.in_namespace(namespace);
                let pods = pods.filter(|pod| workload.selector.matches(&pod.meta.labels));
                let selectors = in_role("selected by", selecting(&workload.template_labels));
                selectors
                    .chain(pods.map(|pod| ("pod", pod.reference())))
                    .collect()
            }
            Object::Claim(pvc) => {
                let pods = inventory.pods_of_claim(&pvc.meta.key);
                pods.map(|pod| ("used by", pod.reference())).collect()
            }
            Object::Ingress(ingress) => in_role("TLS from", self.certificates(ingress)).collect(),
            _ => Vec::new(),
        }
    }

    /// Returns the objects that write the Secrets of an Ingress.
    fn certificates(&self, ingress: &Ingress) -> Vec<ObjectRef> {
        let names = ingress.tls.iter().map(|(_, secret)| secret.as_str());
        let secrets = names.map(|name| Key::new(ingress.meta.namespace(), name));
        let writers = secrets.flat_map(|secret| self.writers_of(&secret));
        writers.map(|writer| writer.reference()).collect()
    }

    /// Returns what uses an object, and what it owns, newest first and without past revisions.
    fn dependents(&self, target: &ObjectRef, object: Option<&Object>) -> Vec<Neighbour> {
        let uid = object
            .map(|object| &object.meta().uid)
            .filter(|uid| !uid.is_empty());
        let mut found = Vec::new();
        let mut owned = Vec::new();
        for other in self.inventory.objects_in(scope(target)) {
            if other
                .meta()
                .owners
                .iter()
                .any(|owner| Some(&owner.uid) == uid)
            {
                owned.push(other);
            } else if self.is_user(&other, target) {
                found.push(("used by", other.reference()));
            }
        }
        owned.retain(|other| match other {
            Object::Workload(set) if set.kind == WorkloadKind::ReplicaSet => {
                set.desired > 0 || set.current > 0
            }
            other => !matches!(other, Object::Revision(_)),
        });
        owned.compact_sort_by_key(|other| Reverse(other.meta().created.time()));
        found.extend(owned.iter().map(|other| ("owns", other.reference())));
        found
    }

    /// Whether an object mounts or refers to the target. Most are ruled out without listing all
    /// that they name.
    fn is_user(&self, other: &Object, target: &ObjectRef) -> bool {
        let name = &target.key.name;
        let may_be = match (other, spec_of(other)) {
            (Object::Custom(custom), _) => mentions(&custom.body, name),
            // Its PVC stands for it.
            (Object::Volume(pv), _) => pv.phase != "Bound",
            (Object::Workload(set), _) if set.service == *name => true,
            (_, Some(spec)) => {
                let controller = other.meta().controller();
                let is_copy =
                    controller.is_some_and(|owner| TEMPLATE_KINDS.contains(&owner.kind.as_str()));
                !is_copy && need(spec, target).is_some()
            }
            _ => true,
        };
        let names_target = |relation| self.declared(other, relation).contains(target);
        may_be && [Mounts, RefersTo].into_iter().any(names_target)
    }
}

fn mentions(value: &Value, name: &str) -> bool {
    match value {
        Value::Object(fields) => fields.values().any(|inner| mentions(inner, name)),
        Value::Array(items) => items.iter().any(|inner| mentions(inner, name)),
        _ => value.as_str() == Some(name),
    }
}

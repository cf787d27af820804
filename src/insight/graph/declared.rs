//! Reads the relations that an object states in its own fields.

use serde_json::Value;

use super::{
    Graph,
    Relation::{self, Calls, DeployedBy, MadeFrom, Mounts, Owns, RefersTo, RunsOn, Selects},
    pod_spec::{spec_of, uses},
    secrets::{Credential, Source, Writer},
};
use crate::domain::{
    Custom, Kind, Object, ObjectRef, Owner, Selector, Text, VmSpec, distinct, group_of,
};

/// Fields of custom resources that are not named after the kind that they refer to.
const IMPLIED_KINDS: [(&str, &str); 6] = [
    ("to", "Service"),
    ("alternateBackends", "Service"),
    ("backendRefs", "Service"),
    ("parentRefs", "Gateway"),
    ("certificateRefs", "Secret"),
    ("claimName", "PersistentVolumeClaim"),
];

impl Graph<'_> {
    /// Returns the targets of a relation. For [`Owns`] they are the sources, as an object names its
    /// owners.
    pub(super) fn declared(&self, object: &Object, relation: Relation) -> Vec<ObjectRef> {
        let inventory = self.inventory;
        let meta = object.meta();
        let namespace = meta.namespace();
        let at = |kind: &str, name: &str| self.locate(kind, namespace, name);
        let known = |kind: Kind, name: &Text| at(kind.as_str(), name);
        let claim = |name: &Text| known(Kind::Claim, name);
        let disks = |spec: &VmSpec| {
            let claims = spec.disks.iter().filter_map(|disk| disk.source.claim());
            claims.map(claim).collect::<Vec<_>>()
        };
        let selected = |selector: &Selector| {
            let pods = inventory.pods.in_namespace(namespace);
            let pods = pods.filter(|pod| selector.matches(&pod.meta.labels));
            pods.map(|pod| pod.reference()).collect::<Vec<_>>()
        };
        let mut found = Vec::new();
        match (relation, spec_of(object)) {
            (Mounts | RefersTo, Some(spec)) => {
                let own = uses(spec).into_iter().filter(|(by, ..)| *by == relation);
                found.extend(own.map(|(_, kind, name, _)| at(kind, name)));
            }
            (Calls, Some(spec)) => found = self.called(namespace, spec),
            (MadeFrom, _) => {
                let controller = meta.controller().filter(|owner| owner.kind != "Node");
                found.extend(controller.and_then(|owner| self.owner(namespace, owner)));
            }
            _ => {}
        }
        match (relation, object) {
            (Owns, _) => found.extend(meta.owners.iter().filter_map(|o| self.owner(namespace, o))),
            (Selects, Object::Service(_)) => {
                found.extend(self.pods_behind(&meta.key).iter().map(|p| p.reference()));
            }
            (Selects, Object::NetworkPolicy(policy)) => found = selected(&policy.pods),
            (Selects, Object::DisruptionBudget(budget)) => found = selected(&budget.selector),
            (Mounts, Object::Pod(pod)) => found.extend(pod.claims().map(|key| claim(&key.name))),
            (Mounts, Object::Vm(vm)) => found = disks(&vm.spec),
            (Mounts, Object::Vmi(vmi)) => found = disks(&vmi.spec),
            (RefersTo, Object::Workload(set)) => found.push(known(Kind::Service, &set.service)),
            (RefersTo, Object::Ingress(ingress)) => {
                found.extend(
                    ingress
                        .rules
                        .iter()
                        .map(|rule| known(Kind::Service, &rule.service)),
                );
                found.extend(
                    ingress
                        .tls
                        .iter()
                        .map(|(_, name)| known(Kind::Secret, name)),
                );
                found.push(at("IngressClass", &ingress.class));
            }
            (RefersTo, Object::Claim(pvc)) => {
                found.push(known(Kind::Volume, &pvc.volume));
                found.extend(pvc.class_name().map(|name| known(Kind::StorageClass, name)));
            }
            (RefersTo, Object::Volume(pv)) => found.push(known(Kind::StorageClass, &pv.class)),
            (RefersTo, Object::VolumeAttachment(of)) => found.push(known(Kind::Volume, &of.volume)),
            (RefersTo, Object::Migration(of)) => found.push(known(Kind::Vmi, &of.vmi)),
            (RefersTo, Object::Custom(own)) => found = self.referred_to(own),
            (RunsOn, Object::Pod(pod)) => {
                found.extend(pod.node.iter().map(|node| known(Kind::Node, node)));
            }
            (RunsOn, Object::Vmi(vmi)) => found.push(known(Kind::Node, &vmi.node)),
            (MadeFrom, Object::Pod(_)) => {
                let vmi = meta.labels.get("vm.kubevirt.io/name");
                found.extend(vmi.map(|name| known(Kind::Vmi, name)));
            }
            (MadeFrom, Object::Claim(pvc)) => {
                let sets = inventory.stateful_sets.in_namespace(namespace);
                let sets = sets.filter(|set| set.number_of_claim(meta.name()).is_some());
                found.extend(sets.map(|set| set.reference()));
                found.extend(
                    pvc.source
                        .iter()
                        .map(|source| at(&source.kind, &source.name)),
                );
            }
            (MadeFrom, Object::DataVolume(_)) => {
                let vms = inventory.vms.in_namespace(namespace);
                let vms = vms.filter(|vm| vm.data_volumes.contains(meta.name()));
                found.extend(vms.map(|vm| vm.reference()));
            }
            (DeployedBy, _) => {
                let apps = inventory.apps_managing(object.kind(), meta);
                found.extend(apps.iter().map(|app| app.reference()));
            }
            _ => {}
        }
        distinct(found.into_iter().filter(|to| !to.key.name.is_empty())).collect()
    }

    /// Returns what a custom resource names.
    fn referred_to(&self, custom: &Custom) -> Vec<ObjectRef> {
        let mut found = Vec::new();
        self.references(custom, "", &custom.body, &mut found);
        if let Some(writer) = Writer::of(custom) {
            found.extend(writer.sources().into_iter().map(|source| source.object));
        }
        if let Some(source) = Source::of(custom) {
            // A cluster-scoped issuer does not state the namespace of its Secrets.
            found.retain(|to| to.kind != Kind::Secret.as_str() || !to.key.namespace.is_empty());
            let needed = self.credentials(&source);
            let secrets = needed.iter().filter_map(Credential::secret);
            found.extend(secrets.map(|secret| Kind::Secret.at(&secret)));
            found.extend(self.provider_of(&source).map(|service| service.reference()));
        }
        found
    }

    /// Returns the object that a name in a namespace refers to, which may be cluster-scoped.
    fn locate(&self, kind: &str, namespace: &str, name: &str) -> ObjectRef {
        let is_cluster_scoped = match Kind::parse(kind) {
            Some(known) => !known.resource().namespaced,
            None => {
                kind == "ClusterRole"
                    || kind.ends_with("Class")
                    || self.inventory.has_cluster_scoped(kind)
            }
        };
        ObjectRef::new(kind, if is_cluster_scoped { "" } else { namespace }, name)
    }

    /// Returns an owner, unless another object has taken its name.
    fn owner(&self, namespace: &str, owner: &Owner) -> Option<ObjectRef> {
        let kind = self
            .inventory
            .kind_in_group(&owner.kind, group_of(&owner.api_version));
        let reference = self.locate(&kind, namespace, &owner.name);
        let is_replaced = self.inventory.object(&reference).is_some_and(|present| {
            let uid = &present.meta().uid;
            *uid != owner.uid && !uid.is_empty() && !owner.uid.is_empty()
        });
        (!is_replaced).then_some(reference)
    }

    /// Adds the references in the value of a field: maps with a `name`, and fields such as
    /// `secretName`. The kind is beside the name, or the field implies it.
    fn references(&self, custom: &Custom, field: &str, value: &Value, found: &mut Vec<ObjectRef>) {
        let name = match value {
            _ if ["metadata", "status"].contains(&field) => None,
            Value::Array(items) => {
                return items
                    .iter()
                    .for_each(|item| self.references(custom, field, item, found));
            }
            Value::Object(fields) => {
                for (field, inner) in fields {
                    self.references(custom, field, inner, found);
                }
                value["name"].as_str()
            }
            _ if field.ends_with("Name") => value.as_str(),
            _ => None,
        };
        let Some(name) = name else { return };
        let kind = value["kind"]
            .as_str()
            .or_else(|| self.implied_kind(custom, field));
        let namespace = value["namespace"]
            .as_str()
            .unwrap_or(custom.meta.namespace());
        found.extend(kind.map(|kind| self.locate(kind, namespace, name)));
    }

    fn implied_kind<'k>(&'k self, custom: &'k Custom, field: &str) -> Option<&'k str> {
        if field == "dependsOn" {
            return Some(&custom.kind);
        }
        let suffixes = ["KeyRef", "Refs", "Ref", "Name", ""];
        let stem = suffixes.iter().find_map(|end| field.strip_suffix(end))?;
        let ends_stem = |kind: &&str| {
            let end = stem.len().checked_sub(kind.len());
            end.and_then(|at| stem.get(at..))
                .is_some_and(|end| end.eq_ignore_ascii_case(kind))
        };
        let kinds = Kind::ALL.iter().map(|kind| kind.as_str());
        let kinds = kinds.chain(self.inventory.customs.keys().map(Text::as_str));
        let named = kinds.chain(["ServiceAccount"]).filter(ends_stem);
        let implied = IMPLIED_KINDS.iter().find(|(name, _)| *name == field);
        implied
            .map(|(_, kind)| *kind)
            .or_else(|| named.max_by_key(|kind| kind.len()))
    }
}

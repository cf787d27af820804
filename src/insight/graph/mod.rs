//! The relations between objects, which can be walked in both directions.
//!
//! Nothing is built in advance. The way out of an object is read from its fields, and the way back
//! from an index of one relation in one namespace, which is built on first use.

mod declared;
mod names;
mod namespace;
mod neighbours;
mod pod_spec;
pub(crate) mod secrets;
#[cfg(test)]
mod tests;

use std::{borrow::Borrow, hash::Hash, sync::Arc};

use rustc_hash::FxHashMap;

use crate::{
    domain::{AppResource, Kind, Object, ObjectRef, Pod, Service, Text},
    inventory::{Cached, Inventory},
};

pub(crate) use names::SEARCHED_BYTES;
pub(crate) use namespace::NamespaceIndex;
pub(crate) use neighbours::OWNER;
pub(crate) use pod_spec::{Need, config_of, need, required_by, spec_of};

/// How a source relates to a target. A target need not exist.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Relation {
    Owns,
    /// From a Service, a NetworkPolicy or a PDB to pods. Backwards also from a workload.
    Selects,
    /// From a pod, a pod template or a VM to the PVCs, ConfigMaps and Secrets of its volumes.
    Mounts,
    /// To any other object that a field names: configuration, a backend, a class, a PV.
    RefersTo,
    /// From a pod or a pod template to the Services whose names or addresses are in its settings,
    /// or in its ConfigMaps and Secrets as far as they were read. It is a lead, not a proof.
    Calls,
    RunsOn,
    /// To the object with the template or the controller, and then to the source of the data.
    MadeFrom,
    /// To the Argo CD Application.
    DeployedBy,
}

type Lists<K, T> = FxHashMap<K, Vec<T>>;

pub(crate) fn group<K: Hash + Eq, T>(pairs: impl Iterator<Item = (K, T)>) -> Lists<K, T> {
    let mut lists = Lists::default();
    pairs.for_each(|(key, item)| lists.entry(key).or_default().push(item));
    lists
}

fn listed<'l, K, Q, T>(lists: &'l Lists<K, T>, key: &Q) -> &'l [T]
where
    K: Borrow<Q> + Hash + Eq,
    Q: Hash + Eq + ?Sized,
{
    lists.get(key).map_or(&[], Vec::as_slice)
}

/// The indexes that were built for one state of the inventory.
#[derive(Debug, Default)]
pub(crate) struct Indexes {
    namespaces: Cached<Text, NamespaceIndex>,
    /// By namespace, relation and version of the details, which arrive while the objects stay.
    declarers: Cached<(Option<Text>, Relation, u64), Lists<ObjectRef, ObjectRef>>,
    addresses: Cached<(), FxHashMap<Text, Arc<Service>>>,
    names: Cached<(), Lists<Text, ObjectRef>>,
}

impl Indexes {
    /// Drops the indexes of namespaces if there are many. They take about 150 bytes for each pod.
    pub(crate) fn trim(&self) {
        const MAX_NAMESPACES: usize = 128;
        self.namespaces.clear_above(MAX_NAMESPACES);
    }

    pub(crate) fn clear(&self) {
        self.namespaces.clear();
        self.declarers.clear();
        self.addresses.clear();
        self.names.clear();
    }
}

/// The objects of an inventory with their relations.
pub(crate) struct Graph<'a> {
    inventory: &'a Inventory,
    indexes: Arc<Indexes>,
}

impl<'a> Graph<'a> {
    pub(crate) fn new(inventory: &'a Inventory) -> Self {
        Self::sharing(inventory, &Arc::default())
    }

    pub(crate) fn sharing(inventory: &'a Inventory, indexes: &Arc<Indexes>) -> Self {
        let indexes = indexes.clone();
        Self { inventory, indexes }
    }

    /// Follows a relation forwards.
    pub(crate) fn targets(&self, source: &ObjectRef, relation: Relation) -> Vec<ObjectRef> {
        match self.inventory.any_object(source) {
            Some(owner) if relation == Relation::Owns => {
                let uid = &owner.meta().uid;
                let mut owned = Vec::new();
                if !uid.is_empty() {
                    owned.extend(self.inventory.pods_owned_by(uid).map(|pod| pod.reference()));
                }
                owned.extend(self.declarers(scope(source), source, relation));
                owned
            }
            Some(object) => self.declared(&object, relation),
            None => Vec::new(),
        }
    }

    /// Follows a relation backwards: within the target's namespace, or everywhere if it has none.
    pub(crate) fn sources(&self, target: &ObjectRef, relation: Relation) -> Vec<ObjectRef> {
        self.sources_in(scope(target), target, relation)
    }

    /// Like [`Self::sources`], but searches another namespace, or with `None` all of them. Owners,
    /// selectors and the resources of an Application need no search, and are always returned.
    pub(crate) fn sources_in(
        &self,
        namespace: Option<&str>,
        target: &ObjectRef,
        relation: Relation,
    ) -> Vec<ObjectRef> {
        let selecting = |labels| self.selecting(&target.key.namespace, labels);
        match (relation, &self.inventory.any_object(target)) {
            (Relation::Owns, Some(object)) => self.declared(object, relation),
            (Relation::Selects, Some(Object::Pod(pod))) => selecting(&pod.meta.labels),
            (Relation::Selects, Some(Object::Workload(own))) => selecting(&own.template_labels),
            (Relation::DeployedBy, Some(Object::App(app))) => {
                app.resources.iter().map(AppResource::reference).collect()
            }
            (Relation::Owns | Relation::Selects | Relation::DeployedBy, _) => Vec::new(),
            (Relation::Calls, _) if target.kind != Kind::Service.as_str() => Vec::new(),
            (Relation::RunsOn, _) if target.kind != Kind::Node.as_str() => Vec::new(),
            _ => self.declarers(namespace, target, relation),
        }
    }

    /// Returns the pods among some objects.
    pub(crate) fn pods(&self, objects: &[ObjectRef]) -> Vec<Arc<Pod>> {
        let pods = objects.iter().filter(|one| one.kind == Kind::Pod.as_str());
        pods.filter_map(|pod| self.inventory.pods.get(&pod.key).cloned())
            .collect()
    }

    /// Returns the objects whose fields have a relation to `other`.
    fn declarers(&self, scope: Option<&str>, other: &ObjectRef, by: Relation) -> Vec<ObjectRef> {
        let is_indexed = |object: &&Object| match (by, object) {
            // The inventory has an index of these.
            (Relation::Owns, Object::Pod(_)) => false,
            // A workload stands for its replicas, whose settings are the same.
            (Relation::Calls, Object::Pod(pod)) => pod.meta.controller().is_none(),
            _ => true,
        };
        // What an owner in a namespace owns is looked up in that namespace's index.
        let is_asked_for = |other: &ObjectRef| {
            by != Relation::Owns || scope.is_some() || other.key.namespace.is_empty()
        };
        let version = self.inventory.details().version();
        let key = (scope.map(Text::from), by, version);
        let index = self.indexes.declarers.get(self.inventory, key, || {
            let objects = self.inventory.objects_in(scope);
            group(objects.iter().filter(is_indexed).flat_map(|object| {
                let others = self.declared(object, by).into_iter().filter(is_asked_for);
                others.map(move |other| (other, object.reference()))
            }))
        });
        listed(&index, other).to_vec()
    }
}

fn scope(object: &ObjectRef) -> Option<&str> {
    Some(object.key.namespace.as_str()).filter(|namespace| !namespace.is_empty())
}

//! The links from one object, and what each of them costs.

use std::{cmp::Reverse, collections::BTreeMap};

use serde_json::Value;

use super::{Related, Search};
use crate::{
    domain::{CompactSort, Key, Kind, Object, ObjectRef, Text, distinct, distinct_by},
    insight::{
        diagnosis::DiagnosisInput,
        graph::{Graph, Relation},
        health::status,
    },
};

/// The cost of a link, and the words between the two objects in a reason.
type Hop = (u32, &'static str);

/// Each relation with its step forwards and its step backwards.
const STEPS: [(Relation, Hop, Hop); 8] = [
    (Relation::Owns, (1, "owned by"), (1, "owns")),
    (Relation::Selects, (1, "selected by"), (2, "selects")),
    (Relation::Mounts, (1, "mounted by"), (3, "mounts")),
    (Relation::RefersTo, (1, "used by"), (3, "refers to")),
    (Relation::Calls, (2, "called by"), (3, "calls")),
    (Relation::RunsOn, (3, "runs"), (3, "fails on")),
    (Relation::MadeFrom, (1, "the origin of"), (2, "made from")),
    (Relation::DeployedBy, (3, "deploys"), (2, "deployed by")),
];
/// The subject and the objects of its first cause are no further away than this.
const CLOSE: u32 = 1;
/// Of replicas and of neighbours this many of a kind are followed, as they say the same.
const SAMPLE: u32 = 3;
/// The cost that each further object of a sample adds.
const SAMPLE_STEP: u32 = 2;
/// Number of other links to one kind that keep their cost.
const CROWD: u32 = 4;
/// The cost that is added to the rest, and to a healthy path into another namespace.
const ASIDE: u32 = 3;

pub(super) struct Links<'a> {
    pub input: DiagnosisInput<'a>,
    pub graph: Graph<'a>,
    pub search: &'a Search,
    pub from: &'a Related,
    pub found: Vec<(ObjectRef, Hop)>,
}

impl Links<'_> {
    pub(super) fn add(
        &mut self,
        objects: impl IntoIterator<Item = ObjectRef>,
        cost: u32,
        how: &'static str,
    ) {
        let others = objects.into_iter().filter(|to| *to != self.from.object);
        self.found.extend(others.map(|to| (to, (cost, how))));
    }

    pub(super) fn add_failing<'o>(
        &mut self,
        objects: impl IntoIterator<Item = &'o ObjectRef>,
        cost: u32,
        how: &'static str,
    ) {
        let failing = objects.into_iter().filter(|to| self.is_failing(to));
        let failing: Vec<ObjectRef> = failing.cloned().collect();
        self.add(failing, cost, how);
    }

    /// Adds all links from the object.
    pub(super) fn collect(&mut self, manifest: &Value) {
        let inventory = self.input.inventory;
        let from = &self.from.object;
        let kind = Kind::parse(&from.kind);
        let is_close = self.from.distance <= CLOSE;
        // These lead to everything in them, and to the tools that make them.
        if !is_close && matches!(kind, Some(Kind::App | Kind::Namespace)) {
            return;
        }
        for (relation, (cost, how), (cost_back, how_back)) in STEPS {
            let mut targets = self.graph.targets(from, relation);
            // What a pod needs matters even more if it is missing.
            let is_needed = |to: &ObjectRef| {
                matches!(relation, Relation::Mounts | Relation::RefersTo)
                    && (Kind::parse(&to.kind).is_some() || to.kind == "ServiceAccount")
            };
            targets.retain(|to| is_needed(to) || inventory.any_object(to).is_some());
            self.add(targets, cost, how);
            self.add(self.sources(relation, is_close), cost_back, how_back);
        }
        let namespace = &from.key.namespace;
        let container = inventory.namespaces.find("", namespace);
        self.add(container.map(|found| found.reference()), 4, "contains");
        if is_close && namespace.is_empty() && kind != Some(Kind::Namespace) {
            let peers = self.search.members("").iter();
            let peers = peers.filter(|peer| peer.kind == from.kind && !self.serves_others(peer));
            self.add(peers.cloned().collect::<Vec<_>>(), 4, "a peer of");
        }
        if matches!(inventory.object(from), Some(Object::Pod(pod)) if pod.node.is_none()) {
            let nodes = inventory.nodes.iter().map(|node| node.reference());
            self.add(nodes, 2, "does not run");
        }
        self.by_name(manifest, is_close);
    }

    /// Returns the sources of a relation near the fault. Half the cluster may use a node or a class.
    fn sources(&self, relation: Relation, is_close: bool) -> Vec<ObjectRef> {
        let inventory = self.input.inventory;
        let from = &self.from.object;
        let home = &self.search.home;
        let is_shared = from.key.namespace.is_empty();
        let mut sources = Vec::new();
        if is_shared && (self.from.distance == 0 || relation == Relation::RunsOn) {
            sources = self.graph.sources(from, relation);
        } else {
            for namespace in distinct(home.keys().chain([&from.key.namespace])) {
                sources.extend(self.graph.sources_in(Some(namespace), from, relation));
            }
            sources.retain(|source| !is_shared || !self.serves_others(source));
        }
        if relation == Relation::RunsOn {
            let is_agent = |key: &Key| {
                inventory
                    .pods
                    .get(key)
                    .is_some_and(|pod| pod.stays_with_node())
            };
            let is_near =
                |key: &Key| is_close || is_agent(key) || home.contains_key(&key.namespace);
            let failing = sources
                .iter()
                .filter(|on| self.is_failing(on) && is_near(&on.key));
            return failing.cloned().collect();
        }
        // An old ReplicaSet is a copy of its Deployment.
        let is_copy = |to: &ObjectRef| relation != Relation::Owns && to.kind == "ReplicaSet";
        sources.retain(|source| !is_copy(source) && inventory.any_object(source).is_some());
        sources
    }

    /// Whether an object is a PV that is bound to a PVC in an unrelated namespace.
    fn serves_others(&self, object: &ObjectRef) -> bool {
        let Some(Object::Volume(pv)) = self.input.inventory.object(object) else {
            return false;
        };
        pv.phase == "Bound"
            && pv
                .claim
                .as_ref()
                .is_some_and(|(pvc, _)| !self.search.home.contains_key(&pvc.namespace))
    }

    /// Whether an object's own status says that something is wrong.
    pub(super) fn is_failing(&self, object: &ObjectRef) -> bool {
        let inventory = self.input.inventory;
        self.search.failing.contains(object)
            || match inventory.object(object) {
                Some(Object::Pod(_)) => inventory.unwell_pods().contains(&object.key),
                Some(Object::Workload(workload)) => workload.ready < workload.desired,
                Some(Object::Custom(custom)) => status::has_failed(&custom),
                _ => false,
            }
    }

    /// Returns the objects at the ends of the links. Within a kind, those on the subject's node come
    /// first, then those that fail, then the newest. Dozens of one kind must not crowd out the rest.
    pub(super) fn follow(mut self) -> Vec<Related> {
        let mut found = std::mem::take(&mut self.found);
        let search = self.search;
        found.compact_sort_by_cached_key(|(to, (cost, _))| {
            let object = self.input.inventory.object(to);
            let is_local = matches!(&object, Some(Object::Pod(pod)) if pod.node.is_some() && pod.node == search.node);
            let created = object.and_then(|object| object.meta().created.time());
            (*cost, !is_local, !self.is_failing(to), Reverse(created))
        });
        // The cause is known, and this object has no part in it.
        let is_settled = search.is_confirmed && !self.is_failing(&self.from.object);
        let mut counts = BTreeMap::<(Text, u32), u32>::new();
        let related = distinct_by(found, |(to, _)| to.clone()).filter_map(|(to, (cost, how))| {
            let count = counts.entry((to.kind.clone(), cost)).or_default();
            let nth = std::mem::replace(count, *count + 1);
            let replicas = ["Pod", "ReplicaSet", "ControllerRevision", "Job", "Node"];
            let crowding = if cost > 2 || replicas.contains(&to.kind.as_str()) {
                (nth < SAMPLE).then_some(nth * SAMPLE_STEP)?
            } else {
                ASIDE * u32::from(nth >= CROWD)
            };
            let is_elsewhere = !search.home.contains_key(&to.key.namespace)
                && to.key.namespace != self.from.object.key.namespace;
            let is_aside = is_settled && is_elsewhere && !self.is_failing(&to);
            Some(Related {
                distance: self.from.distance + cost + crowding + ASIDE * u32::from(is_aside),
                object: to,
                reason: format!("{how} {}", self.from.object.short()),
            })
        });
        related.collect()
    }
}

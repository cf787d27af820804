//! Finds the objects that belong to a fault, each with its distance from the subject.
//!
//! The search starts at the objects of the diagnosis and follows links, the cheapest first: the
//! relations of the graph, and then names and conventions. A link costs 1 if one object depends on
//! the other, and up to 5 if they are merely neighbours.

mod links;
mod mentions;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use serde_json::Value;

use super::Manifests;
use crate::{
    domain::{Kind, Lookup, Object, ObjectRef, Text, is_platform_namespace},
    insight::{
        diagnosis::{Diagnosis, DiagnosisInput, Reads, confidence::CONFIRMED, trail},
        graph::{Graph, Indexes},
        incidents::Incident,
    },
};
use links::Links;

pub(super) use mentions::words;

/// Objects that are further away do not belong to the fault.
const MAX_DISTANCE: u32 = 7;
/// The same, if the cause is confirmed and need not be searched for.
const MAX_DISTANCE_CONFIRMED: u32 = 5;
/// Maximum number of objects. More never fit.
pub(super) const MAX_OBJECTS: usize = 60;
/// The kinds and names of objects that are the same in every namespace.
const EVERYWHERE: [(&str, &str); 3] = [
    ("ServiceAccount", "default"),
    ("ConfigMap", "kube-root-ca.crt"),
    ("ConfigMap", "openshift-service-ca.crt"),
];
/// Number of causes whose objects are followed.
const CAUSES: usize = 3;

/// An object that belongs to the fault.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Related {
    pub distance: u32,
    pub object: ObjectRef,
    /// Why it belongs, such as `owns pod/media/web-0`.
    pub reason: String,
}

/// The part of the search that stays the same while manifests are read.
pub(super) struct Search {
    indexes: Arc<Indexes>,
    /// The objects in the namespaces of the subject and its first cause, and the cluster-scoped ones.
    home: BTreeMap<Text, Vec<ObjectRef>>,
    /// The subjects and the roots of the incidents.
    failing: BTreeSet<ObjectRef>,
    /// The workloads, and the pods whose workload is not known.
    programs: Vec<ObjectRef>,
    /// The node of the subject, or of the first pod in its diagnosis.
    node: Option<Text>,
    is_confirmed: bool,
    starts: Vec<Related>,
}

impl Search {
    pub(super) fn new(
        input: &DiagnosisInput<'_>,
        diagnosis: &Diagnosis,
        incidents: &[Incident],
    ) -> Self {
        let inventory = input.inventory;
        let subject = &diagnosis.subject;
        let starts = of_diagnosis(input, diagnosis);
        let node = starts
            .iter()
            .find_map(|start| match inventory.object(&start.object)? {
                Object::Pod(pod) => pod.node.clone(),
                Object::Node(node) => Some(node.meta.name().clone()),
                _ => None,
            });
        let namespace = if subject.kind == Kind::Namespace.as_str() {
            subject.key.name.as_str()
        } else {
            subject.key.namespace.as_str()
        };
        let members = |namespace: &str| {
            let objects = inventory.objects_in(Some(namespace));
            let objects: Vec<ObjectRef> = objects.iter().map(Object::reference).collect();
            (Text::from(namespace), objects)
        };
        let cause = diagnosis.first();
        let of_cause = cause.map_or("", |cause| &cause.object.key.namespace);
        let failing = incidents
            .iter()
            .flat_map(|incident| [&incident.subject, &incident.root]);
        let mut search = Self {
            indexes: Arc::default(),
            home: ["", namespace, of_cause].map(members).into(),
            failing: failing.cloned().collect(),
            programs: mentions::programs(inventory),
            node,
            is_confirmed: cause.is_some_and(|cause| cause.confidence >= CONFIRMED),
            starts,
        };
        let neighbours = search.neighbours(input, diagnosis, namespace);
        search.starts.extend(neighbours);
        search
    }

    /// Returns the objects in the subject's namespace, or the cluster-scoped ones if it is empty.
    pub(super) fn members(&self, namespace: &str) -> &[ObjectRef] {
        self.home.get(namespace).map_or(&[], Vec::as_slice)
    }

    fn links<'a>(&'a self, input: &DiagnosisInput<'a>, from: &'a Related) -> Links<'a> {
        Links {
            input: *input,
            graph: Graph::sharing(input.inventory, &self.indexes),
            search: self,
            from,
            found: Vec::new(),
        }
    }

    /// Returns what no link may lead to, although it could be the cause: what else is in the
    /// subject's namespace, and the failing parts of the platform.
    fn neighbours(&self, input: &DiagnosisInput<'_>, of: &Diagnosis, home: &str) -> Vec<Related> {
        let Some(subject) = self.starts.first() else {
            return Vec::new();
        };
        let mut links = self.links(input, subject);
        let members: &[ObjectRef] = if home.is_empty() {
            &[]
        } else {
            self.members(home)
        };
        if of.fault {
            links.add_failing(members, 3, "fails beside");
        }
        if of.fault && !self.is_confirmed {
            links.add_failing(self.members(""), 4, "fails beside");
            let failing = self.failing.iter();
            let platform = failing.filter(|other| is_platform_namespace(&other.key.namespace));
            links.add_failing(platform, MAX_DISTANCE, "fails at the same time as");
        }
        if !self.is_confirmed {
            let is_unowned = |object: &&ObjectRef| {
                input
                    .inventory
                    .object(object)
                    .is_some_and(|found| found.meta().owners.is_empty())
            };
            let unowned = members.iter().filter(is_unowned).cloned();
            links.add(unowned, 5, "in the namespace of");
        }
        links.follow()
    }

    /// Returns the related objects, the closest first. Each manifest that is read may add more.
    pub(super) fn run(&self, input: &DiagnosisInput<'_>, manifests: &Manifests) -> Vec<Related> {
        let max_distance = if self.is_confirmed {
            MAX_DISTANCE_CONFIRMED
        } else {
            MAX_DISTANCE
        };
        let mut queue: BTreeSet<Related> = self.starts.iter().cloned().collect();
        let mut found: Vec<Related> = Vec::new();
        while let Some(next) = queue.pop_first() {
            if next.distance > max_distance || found.len() == MAX_OBJECTS {
                break;
            }
            let is_filler = next.distance > 0 && is_everywhere(&next.object);
            if is_filler || found.iter().any(|known| known.object == next.object) {
                continue;
            }
            let manifest = match manifests.get(&next.object) {
                Some(Lookup::Found(manifest)) => manifest,
                _ => &Value::Null,
            };
            if next.distance < max_distance {
                let mut links = self.links(input, &next);
                links.collect(manifest);
                queue.extend(links.follow());
            }
            found.push(next);
        }
        found
    }
}

/// Whether every namespace has such an object.
pub(super) fn is_everywhere(object: &ObjectRef) -> bool {
    EVERYWHERE.contains(&(object.kind.as_str(), object.key.name.as_str()))
}

/// Returns the subject, the objects that its diagnosis names or read, and the pods whose logs name it.
fn of_diagnosis(input: &DiagnosisInput<'_>, diagnosis: &Diagnosis) -> Vec<Related> {
    let mut starts = Vec::new();
    let mut add = |object: &ObjectRef, distance: u32, reason: &str| {
        starts.push(Related {
            distance,
            object: object.clone(),
            reason: reason.into(),
        });
    };
    add(&diagnosis.subject, 0, "the subject");
    for (nth, cause) in diagnosis.causes.iter().take(CAUSES).enumerate() {
        let distance = if nth == 0 { 1 } else { 2 };
        add(&cause.object, distance, "part of a cause");
        for evidence in &cause.evidence {
            add(&evidence.object, distance, "quoted by a cause");
        }
    }
    let reads = Reads::plan(input, [diagnosis]);
    let logs = reads
        .logs()
        .map(|key| ObjectRef::new("Pod", &key.namespace, &key.pod));
    for object in logs.chain(trail::examined(input, &diagnosis.subject)) {
        add(&object, 3, "examined by the rules");
    }
    let subject = &diagnosis.subject.key;
    let is_about = |line: &str| {
        line.contains(subject.name.as_str()) && line.contains(subject.namespace.as_str())
    };
    let logs = input.logs.iter();
    let logs =
        logs.filter(|(_, text)| text.contains(subject.name.as_str()) && text.lines().any(is_about));
    for (key, _) in logs.take(MAX_OBJECTS / 10) {
        let pod = ObjectRef::new("Pod", &key.namespace, &key.pod);
        add(&pod, 3, "its log names the subject");
    }
    starts
}

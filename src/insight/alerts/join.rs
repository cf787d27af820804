//! Finds the incident that an alert is a symptom of.

use rustc_hash::FxHashMap;

use super::topic::{Topic, is_symptom};
use crate::{
    domain::{Alert, Key, Kind, Labels, Object, ObjectRef},
    insight::{incidents::Incident, maintenance::Maintenance},
    inventory::Inventory,
};

/// The alerts of the usual rules that the absence of a node fires, and that do not name it.
const OF_ABSENT_NODE: [&str; 7] = [
    "KubeCPUOvercommit",
    "KubeDaemonSetMisScheduled",
    "KubeDaemonSetRolloutStuck",
    "KubeMemoryOvercommit",
    "KubeletDown",
    "TargetDown",
    "etcdMembersDown",
];

/// The diagnosed incidents by the objects that they involve.
pub(super) struct IncidentIndex<'a> {
    inventory: &'a Inventory,
    /// An incident whose root is the object comes before those that only block it.
    by_object: FxHashMap<ObjectRef, Vec<&'a Incident>>,
}

impl<'a> IncidentIndex<'a> {
    pub(super) fn new(inventory: &'a Inventory, incidents: &'a [Incident]) -> Self {
        let diagnosed = || incidents.iter().filter(|incident| !incident.is_alert());
        let roots = diagnosed().map(|incident| (&incident.root, incident));
        let others = diagnosed().flat_map(|incident| {
            let objects = incident.held_up().chain([&incident.subject]);
            objects.map(move |object| (object, incident))
        });
        let mut by_object: FxHashMap<_, Vec<&Incident>> = FxHashMap::default();
        for (object, incident) in roots.chain(others) {
            for object in [object.clone(), inventory.workload_of(object)] {
                let listed = by_object.entry(object).or_default();
                if !listed.iter().any(|other| other.id == incident.id) {
                    listed.push(incident);
                }
            }
        }
        Self {
            inventory,
            by_object,
        }
    }

    /// Returns the maintenance whose node is down, if an alert has come with that.
    pub(super) fn of_absent_node(&self, alert: &Alert) -> Option<&'a Incident> {
        if !OF_ABSENT_NODE.contains(&alert.name()) {
            return None;
        }
        let mut all = Maintenance::all(self.inventory);
        let maintenance = all.find(|own| own.down_since().is_some() && own.covers(alert.since))?;
        let mut listed = self.by_object.get(&maintenance.node.reference())?.iter();
        listed.find(|incident| incident.is_maintenance()).copied()
    }

    /// Returns the incident that explains an alert about `object`.
    pub(super) fn explaining(&self, alert: &Alert, object: &ObjectRef) -> Option<&'a Incident> {
        let topic = Topic::of(alert, object);
        let explains = |incident: &&'a Incident| is_symptom(topic, object, incident);
        let involving = |object: &ObjectRef| {
            let listed = self.by_object.get(object).into_iter();
            listed.flatten().copied()
        };
        involving(object).find(explains).or_else(|| {
            // the other replicas share a fault of their workload, but not one that blocks a replica
            let workload = self.inventory.workload_of(object);
            let shared = involving(&workload).filter(|incident| incident.root == workload);
            let related = related(self.inventory, object);
            let mut all = shared.chain(related.iter().flat_map(involving));
            all.find(explains)
        })
    }
}

/// Returns the objects that fail whenever this one does.
fn related(inventory: &Inventory, object: &ObjectRef) -> Vec<ObjectRef> {
    let vm_and_instance = |key: &Key| {
        let kinds = ["VirtualMachine", "VirtualMachineInstance"];
        kinds.map(|kind| ObjectRef::at(kind, key)).to_vec()
    };
    let pods = |selects: &dyn Fn(&Labels) -> bool| -> Vec<ObjectRef> {
        let pods = inventory.pods.in_namespace(&object.key.namespace);
        let selected = pods.filter(|pod| selects(&pod.meta.labels));
        selected.map(|pod| pod.reference()).collect()
    };
    match inventory.object(object) {
        _ if object.kind.starts_with("VirtualMachine") => vm_and_instance(&object.key),
        _ if object.kind == Kind::LvmNodeStatus.as_str() => {
            let clusters = inventory.keys_of(Kind::LvmCluster);
            clusters
                .iter()
                .map(|key| Kind::LvmCluster.at(key))
                .collect()
        }
        Some(Object::Pod(pod)) => match inventory.vmi_of(&pod) {
            Some(vmi) => vm_and_instance(&vmi.meta.key),
            None => Vec::new(),
        },
        Some(Object::Service(service)) if !service.selector.is_empty() => {
            pods(&|labels| labels.contains(&service.selector))
        }
        Some(Object::DisruptionBudget(budget)) => pods(&|labels| budget.selector.matches(labels)),
        Some(found) if matches!(found.kind(), "Job" | "ReplicaSet") => {
            inventory.top_owner(found.meta()).into_iter().collect()
        }
        _ => Vec::new(),
    }
}

//! A pod's scheduling requirements, computed once for all its replicas.

use std::rc::Rc;

use super::{
    Refusal, SCHEDULABLE, Snapshot, kubevirt,
    snapshot::{PODS, other_resources, units},
    topology::{self, Neighbour},
};
use crate::{
    domain::{Backend, Node, Object, ObjectRef, Pod, Spread, Text, Volume},
    inventory::Inventory,
};

/// A pod that needs a node.
#[derive(Clone)]
pub struct Incoming<'a> {
    /// The pod that it replaces, or is a replica of.
    pub pod: &'a Pod,
    pub(super) request: Rc<Request<'a>>,
}

impl<'a> Incoming<'a> {
    /// Returns the hot-plug pods that must run on the same node.
    pub fn followers(&self) -> &[&'a Pod] {
        &self.request.followers
    }

    /// Returns the number of nodes that pass the filters that do not depend on other pods.
    pub fn choices(&self) -> usize {
        self.request
            .refusals
            .iter()
            .filter(|refusal| refusal.is_none())
            .count()
    }
}

pub(super) struct Request<'a> {
    /// One of the pods with this request.
    pub pod: &'a Pod,
    /// The source node of a live migration.
    pub source: Option<usize>,
    followers: Vec<&'a Pod>,
    /// Positions of resources with amounts above zero.
    pub amounts: Vec<(usize, i64)>,
    /// By node: the result of the filters that do not depend on other pods.
    pub refusals: Vec<Option<Refusal>>,
    /// Node labels that the target of a migration needs.
    cpu_labels: Vec<Text>,
    /// The pod's `DoNotSchedule` constraints.
    pub spread: Vec<&'a Spread>,
    /// The running pods that affect its scheduling.
    pub neighbours: Vec<Neighbour<'a>>,
}

impl<'a> Request<'a> {
    pub fn new(snapshot: &Snapshot<'a>, pod: &'a Pod, source: Option<usize>) -> Self {
        let inventory = snapshot.inventory;
        let followers = match pod.meta.carries_machine() {
            true => kubevirt::hotplug_pods(inventory, pod),
            false => Vec::new(),
        };
        let pods = || std::iter::once(pod).chain(followers.iter().copied());
        let amounts = amounts(snapshot, pods());
        let volumes: Vec<_> = pods()
            .flat_map(|pod| pinned_volumes(inventory, pod))
            .collect();
        let cpu_labels = source.and_then(|source| {
            let vmi = inventory.machine_of(pod)?;
            Some(kubevirt::target_labels(vmi, pod, snapshot.nodes[source]))
        });
        let spread: Vec<_> = pod
            .spec
            .spread
            .iter()
            .filter(|rule| rule.is_required())
            .collect();
        let mut request = Self {
            pod,
            source,
            followers,
            amounts,
            refusals: Vec::new(),
            cpu_labels: cpu_labels.unwrap_or_default(),
            spread,
            neighbours: Vec::new(),
        };
        let assigned = assigned_node(inventory, pod);
        let unoffered = other_resources(&pod.spec)
            .into_iter()
            .find(|name| snapshot.resource(name).is_none() && !pod.request(name).is_zero());
        let refusals = snapshot.nodes.iter().map(|node| {
            if assigned
                .as_ref()
                .is_some_and(|name| name != node.meta.name())
            {
                return Some(Refusal::NodeName);
            }
            let refusal = request.refusal(node, &volumes);
            refusal.or_else(|| unoffered.map(|name| Refusal::Resource(name.into())))
        });
        request.refusals = refusals.collect();
        request.neighbours = topology::neighbours(snapshot, &request);
        request
    }

    fn refusal(&self, node: &Node, volumes: &[&Volume]) -> Option<Refusal> {
        let (spec, labels) = (&self.pod.spec, &node.meta.labels);
        if let Some(taint) = node.taints.iter().find(|taint| !spec.tolerates(taint)) {
            return Some(Refusal::Taint(taint.key.clone()));
        }
        if spec.node_selector.is(SCHEDULABLE, "true") && !labels.is(SCHEDULABLE, "true") {
            return Some(Refusal::NoVms);
        }
        if !spec.selects(node) {
            return Some(Refusal::NodeAffinity);
        }
        if let Some(label) = self.missing_cpu_label(node) {
            return Some(Refusal::HostModel(label.clone()));
        }
        let excludes =
            |volume: &&&Volume| !volume.node_affinity.iter().any(|term| term.accepts(node));
        let volume = volumes.iter().find(excludes)?;
        Some(Refusal::Volume(volume.meta.name().clone()))
    }

    fn missing_cpu_label(&self, node: &Node) -> Option<&Text> {
        let mut labels = self.cpu_labels.iter();
        labels.find(|label| !node.meta.labels.is(label, "true"))
    }

    /// Whether its node selector and required node affinity allow a node.
    pub fn selects(&self, node: &Node) -> bool {
        self.pod.spec.selects(node) && self.missing_cpu_label(node).is_none()
    }

    pub fn amount(&self, resource: usize) -> i64 {
        let found = self.amounts.iter().find(|(at, _)| *at == resource);
        found.map_or(0, |(_, amount)| *amount)
    }
}

/// Returns the total requests of `pods`, omitting resources that no node offers.
pub(super) fn amounts<'a>(
    snapshot: &Snapshot<'_>,
    pods: impl IntoIterator<Item = &'a Pod>,
) -> Vec<(usize, i64)> {
    let mut sums = vec![0_i64; snapshot.resources.len()];
    for pod in pods {
        sums[PODS] += 1;
        for name in ["memory", "cpu"]
            .into_iter()
            .chain(other_resources(&pod.spec))
        {
            if let Some(at) = snapshot.resource(name) {
                sums[at] = sums[at].saturating_add(units(name, pod.request(name)));
            }
        }
    }
    sums.into_iter()
        .enumerate()
        .filter(|(_, sum)| *sum > 0)
        .collect()
}

/// The PVs of a pod that only some nodes can use.
fn pinned_volumes<'a>(inventory: &'a Inventory, pod: &'a Pod) -> impl Iterator<Item = &'a Volume> {
    pod.spec.claims().filter_map(|name| {
        let claim = inventory.claims.find(pod.meta.namespace(), name)?;
        let volume = inventory.volumes.find("", &claim.volume)?;
        let is_pinned =
            matches!(volume.backend, Backend::Local(_)) || !volume.node_affinity.is_empty();
        is_pinned.then_some(&**volume)
    })
}

/// Returns the `nodeName` set in the pod template of a pod's controller.
fn assigned_node(inventory: &Inventory, pod: &Pod) -> Option<Text> {
    let Some(owner) = pod.meta.controller() else {
        return pod.spec.template_node().map(Text::from);
    };
    let template = match inventory.object(&ObjectRef::new(
        &owner.kind,
        pod.meta.namespace(),
        &owner.name,
    ))? {
        Object::Workload(workload) => workload.template.clone(),
        Object::Job(job) => job.template.clone(),
        _ => return None,
    };
    template.template_node().map(Text::from)
}

//! Computes a pod's requirements against a snapshot, as the scheduler's PreFilter phase does.

use std::{rc::Rc, sync::Arc};

use super::{
    Incoming, Refusal, SCHEDULABLE, Snapshot, kubevirt,
    relation::Neighbour,
    request::Request,
    snapshot::{PODS, other_resources, units},
};
use crate::{
    domain::{Backend, Labels, Node, Object, ObjectRef, Pod, Text, Volume},
    inventory::Inventory,
};

const ZONE: &str = "topology.kubernetes.io/zone";
const REGION: &str = "topology.kubernetes.io/region";
/// The labels that tie a PV to a zone or a region, each with its present name.
const ZONE_LABELS: [(&str, &str); 4] = [
    (ZONE, ZONE),
    (REGION, REGION),
    ("failure-domain.beta.kubernetes.io/zone", ZONE),
    ("failure-domain.beta.kubernetes.io/region", REGION),
];

impl<'a> Snapshot<'a> {
    /// Returns a new pod with the same requirements as `pod`.
    pub(crate) fn incoming(&self, pod: &'a Pod) -> Incoming<'a> {
        let meta = &pod.meta;
        let controller = meta.controller().map(|owner| &owner.uid);
        let template = (
            Arc::as_ptr(&pod.spec),
            meta.namespace(),
            &meta.labels,
            controller,
        );
        let mut requests = self.requests.borrow_mut();
        let request = requests.entry(template);
        let request = request.or_insert_with(|| Rc::new(Request::new(self, pod, None)));
        Incoming {
            pod,
            request: request.clone(),
        }
    }

    /// The target pod of a live migration away from this virt-launcher pod.
    pub(crate) fn migration_target(&self, pod: &'a Pod) -> Incoming<'a> {
        let request = Rc::new(Request::new(self, pod, self.node_of(pod)));
        Incoming { pod, request }
    }
}

impl<'a> Request<'a> {
    fn new(snapshot: &Snapshot<'a>, pod: &'a Pod, source: Option<usize>) -> Self {
        let inventory = snapshot.inventory;
        let followers = if pod.meta.runs_vm() {
            kubevirt::hotplug_pods(inventory, pod)
        } else {
            Vec::new()
        };
        let pods = || std::iter::once(pod).chain(followers.iter().copied());
        let amounts = amounts(snapshot, pods());
        let volumes: Vec<_> = pods()
            .flat_map(|pod| pinned_volumes(inventory, pod))
            .collect();
        let cpu_labels = source.and_then(|source| {
            let vmi = inventory.vmi_of(pod)?;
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
        request.neighbours = neighbours(snapshot, &request);
        request
    }

    fn refusal(&self, node: &Node, volumes: &[&Volume]) -> Option<Refusal> {
        let spec = &self.pod.spec;
        let labels = &node.meta.labels;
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
        let excludes = |volume: &&&Volume| !is_accessible(volume, node);
        let volume = volumes.iter().find(excludes)?;
        let pvc = volume.claim.as_ref().map(|(pvc, _)| pvc);
        Some(Refusal::Volume(pvc.unwrap_or(&volume.meta.key).clone()))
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
        let is_zonal = has_zone(&volume.meta.labels);
        (needs_affinity(volume) || is_zonal).then_some(&**volume)
    })
}

fn needs_affinity(volume: &Volume) -> bool {
    matches!(volume.backend, Backend::Local(_)) || !volume.node_affinity.is_empty()
}

fn has_zone(labels: &Labels) -> bool {
    ZONE_LABELS.iter().any(|(label, _)| labels.has(label))
}

/// Whether a node meets the node affinity of a PV and its zone labels. A node without such labels is in
/// every zone, and the label of a PV may list several.
fn is_accessible(volume: &Volume, node: &Node) -> bool {
    let labels = &node.meta.labels;
    let is_in_zone = |(label, successor): &(&str, &str)| {
        let own = labels.get(label).or_else(|| labels.get(successor));
        let zones = volume.meta.labels.get(label);
        zones
            .is_none_or(|zones| own.is_some_and(|own| zones.split("__").any(|zone| *zone == **own)))
    };
    (!needs_affinity(volume) || volume.node_affinity.iter().any(|term| term.accepts(node)))
        && (!has_zone(labels) || ZONE_LABELS.iter().all(is_in_zone))
}

/// Returns the `nodeName` set in the pod template of a pod's controller.
fn assigned_node(inventory: &Inventory, pod: &Pod) -> Option<Text> {
    let Some(owner) = pod.meta.controller() else {
        return pod.spec.template_node.clone();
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
    template.template_node.clone()
}

/// Returns the running pods that affect a request.
fn neighbours<'a>(snapshot: &Snapshot<'a>, request: &Request<'a>) -> Vec<Neighbour<'a>> {
    let related = snapshot
        .running
        .related(snapshot.inventory, request)
        .into_iter();
    let related = related.filter_map(|(at, mut relation)| {
        let other = snapshot.running.pods[at];
        if other.meta.deleting.is_some() {
            // the scheduler leaves it out of the skew, and it will not be there for an affinity
            relation.counted_by.clear();
            relation.attracts = false;
        }
        let node = snapshot.node_of(other)?;
        Some(Neighbour {
            pod: other,
            node,
            relation,
        })
    });
    related.collect()
}

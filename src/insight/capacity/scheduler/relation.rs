//! How one pod affects the scheduling of another.

use smallvec::SmallVec;

use crate::{
    domain::{Pod, PodSpec, PodTerm, Spread},
    inventory::Inventory,
};

/// How another pod affects the scheduling of a pod.
#[derive(Clone, Debug, Default)]
pub(super) struct Relation<'a> {
    /// A host port that both use.
    pub port: Option<i32>,
    /// The topology keys over which the anti-affinity of either keeps them apart.
    pub apart: SmallVec<&'a str, 1>,
    /// The other pod matches all of the pod's affinity terms.
    pub attracts: bool,
    /// The positions of the spread constraints that count the other pod.
    pub counted_by: SmallVec<usize, 2>,
}

/// A running pod that affects the scheduling of another.
pub(super) struct Neighbour<'a> {
    pub pod: &'a Pod,
    pub node: usize,
    pub relation: Relation<'a>,
}

/// Host ports with their protocols. The API server fills them in for the host network; a template lacks them.
/// `hostIP` is not read, so two equal ports always conflict.
pub(super) fn host_ports(spec: &PodSpec) -> impl Iterator<Item = (i32, &str)> {
    spec.ports().filter_map(|port| {
        let number = if spec.host_network {
            port.container
        } else {
            port.host
        };
        (number > 0).then_some((number, &*port.protocol))
    })
}

impl<'a> Relation<'a> {
    /// Returns `None` if the other pod has no effect beyond the resources that it uses.
    /// `spread` holds the `DoNotSchedule` constraints of `pod`.
    pub(super) fn of(
        inventory: &Inventory,
        pod: &'a Pod,
        spread: &[&Spread],
        other: &'a Pod,
    ) -> Option<Self> {
        let selects = |term: &PodTerm, own: &Pod, other: &Pod| {
            term.selects(&own.meta, &other.meta, || {
                let namespace = inventory.namespaces.find("", other.meta.namespace())?;
                Some(&namespace.meta.labels)
            })
        };
        let mut relation = Self::default();
        for (own, other) in [(pod, other), (other, pod)] {
            for term in &own.spec.affinity.anti_required {
                let key = &*term.topology_key;
                if !relation.apart.contains(&key) && selects(term, own, other) {
                    relation.apart.push(key);
                }
            }
        }
        let shared =
            host_ports(&pod.spec).find(|own| host_ports(&other.spec).any(|port| port == *own));
        relation.port = shared.map(|(number, _)| number);
        let terms = &pod.spec.affinity.pod_required;
        relation.attracts = !terms.is_empty() && terms.iter().all(|term| selects(term, pod, other));
        let spread = spread.iter().enumerate();
        let counting = spread.filter(|(_, rule)| rule.counts(&pod.meta, &other.meta));
        relation.counted_by = counting.map(|(at, _)| at).collect();
        let matters = relation.conflicts() || relation.attracts || !relation.counted_by.is_empty();
        matters.then_some(relation)
    }

    pub(super) fn conflicts(&self) -> bool {
        self.port.is_some() || !self.apart.is_empty()
    }
}

//! Reasons why a node does not accept a pod.

use std::{collections::BTreeMap, fmt};

use super::SCHEDULABLE;
use crate::domain::{Key, Text, counted};

/// Follows `PVC NAMESPACE/NAME` in the reason of a pod whose volume is not accessible from a node.
pub(crate) const VOLUME_AFFINITY: &str = ": volume node affinity";

/// The first filter that a node fails.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    Taint(Text),
    NodeAffinity,
    NodeName,
    NoVms,
    /// The node lacks this CPU model or feature label.
    HostModel(Text),
    /// The node affinity or the zone of the PV that is bound to this PVC.
    Volume(Key),
    /// The capacity of this StorageClass.
    Storage(Text),
    HostPort(i32),
    PodAffinity,
    PodAntiAffinity,
    /// The spread constraint with this topology key.
    Spread(Text),
    Resource(Text),
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Taint(key) => write!(f, "taint {key}"),
            Self::NodeAffinity => f.write_str("node selector or required affinity"),
            Self::NodeName => f.write_str("its pod template sets nodeName"),
            Self::NoVms => write!(f, "{SCHEDULABLE} is not true"),
            Self::HostModel(label) => write!(f, "host-model CPU needs the node label {label}"),
            Self::Volume(pvc) => write!(f, "PVC {pvc}{VOLUME_AFFINITY}"),
            Self::Storage(class) => write!(f, "no room in {class}"),
            Self::HostPort(port) => write!(f, "host port {port} is taken"),
            Self::PodAffinity => f.write_str("pod affinity"),
            Self::PodAntiAffinity => f.write_str("pod anti-affinity"),
            Self::Spread(key) => write!(f, "topology spread over {key}"),
            Self::Resource(name) if &**name == "pods" => f.write_str("too many pods"),
            Self::Resource(name) => write!(f, "not enough {name}"),
        }
    }
}

/// The reason why a pod gets no node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// No node is schedulable.
    NoNode,
    /// The most common reason for which the nodes refuse it.
    Refused(Refusal),
    /// Its VM cannot migrate, for this reason.
    CannotMigrate(String),
    /// This pod preempts it, and its replacement meets this obstacle.
    Preempted(Key, Box<Self>),
    /// This pod preempts it, and nothing replaces it.
    NotRecreated(Key),
}

impl fmt::Display for Obstacle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::NoNode => f.write_str("no schedulable node is left"),
            Self::Refused(refusal) => write!(f, "{refusal}"),
            Self::CannotMigrate(reason) => write!(f, "cannot migrate: {reason}"),
            Self::Preempted(by, then) => write!(f, "preempted by {by}; {then}"),
            Self::NotRecreated(by) => write!(f, "preempted by {by}, and not recreated elsewhere"),
        }
    }
}

impl Obstacle {
    /// Returns the PVC that keeps the pod on its node, if that is the reason.
    pub(crate) const fn pvc(&self) -> Option<&Key> {
        match self {
            Self::Refused(Refusal::Volume(pvc)) => Some(pvc),
            _ => None,
        }
    }
}

/// The number of nodes that reject a pod, by the text of the reason.
#[derive(Clone, Debug, Default)]
pub(crate) struct Refusals {
    counts: BTreeMap<String, (Refusal, usize)>,
}

impl FromIterator<Refusal> for Refusals {
    fn from_iter<I: IntoIterator<Item = Refusal>>(refusals: I) -> Self {
        let mut counts = BTreeMap::new();
        for refusal in refusals {
            let (_, count) = counts.entry(refusal.to_string()).or_insert((refusal, 0));
            *count += 1;
        }
        Self { counts }
    }
}

impl Refusals {
    /// Returns the reason that applies to the most nodes.
    pub(crate) fn most_common(&self) -> Obstacle {
        let top = self.counts.values().max_by_key(|(_, count)| *count);
        top.map_or(Obstacle::NoNode, |(refusal, _)| {
            Obstacle::Refused(refusal.clone())
        })
    }

    /// All reasons, as `not enough memory (2 nodes), taint gpu (1 node)`.
    pub(crate) fn summary(&self) -> String {
        if self.counts.is_empty() {
            return Obstacle::NoNode.to_string();
        }
        let each = self
            .counts
            .values()
            .map(|(refusal, count)| format!("{refusal} ({})", counted(*count, "node")));
        each.collect::<Vec<_>>().join(", ")
    }
}

//! Reasons why a node does not accept a pod.

use std::{collections::BTreeMap, fmt};

use super::SCHEDULABLE;
use crate::{
    domain::{Key, Text, counted},
    insight::capacity::loss::VOLUME_AFFINITY,
};

/// The first filter that a node fails.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Refusal {
    Taint(Text),
    NodeAffinity,
    NodeName,
    NoVms,
    /// The node lacks this CPU model or feature label.
    HostModel(Text),
    /// The node affinity of the PV that is bound to this PVC.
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

/// The number of nodes that reject a pod, by reason.
#[derive(Clone, Debug, Default)]
pub(crate) struct Refusals(BTreeMap<String, usize>);

impl FromIterator<Refusal> for Refusals {
    fn from_iter<I: IntoIterator<Item = Refusal>>(refusals: I) -> Self {
        let mut counts = BTreeMap::new();
        for refusal in refusals {
            *counts.entry(refusal.to_string()).or_default() += 1;
        }
        Self(counts)
    }
}

impl Refusals {
    const NO_NODE: &str = "no schedulable node is left";

    /// Returns the reason that applies to the most nodes.
    pub(crate) fn most_common(&self) -> String {
        let top = self.0.iter().max_by_key(|(_, count)| **count);
        top.map_or(Self::NO_NODE, |(reason, _)| reason).into()
    }

    /// All reasons, as `not enough memory (2 nodes), taint gpu (1 node)`.
    pub(crate) fn summary(&self) -> String {
        if self.0.is_empty() {
            return Self::NO_NODE.into();
        }
        let each = self
            .0
            .iter()
            .map(|(reason, count)| format!("{reason} ({})", counted(*count, "node")));
        each.collect::<Vec<_>>().join(", ")
    }
}

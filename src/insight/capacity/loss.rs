//! The result of losing a node: the pods that move, and those that cannot be scheduled.

use crate::domain::{Key, Text};
use std::collections::BTreeMap;

/// The effect of losing one node.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Loss {
    /// The lost node.
    pub node: Text,
    /// Pods that are rescheduled, with their new node. In a scan, the node name is empty for a pod
    /// that is not certain to be scheduled.
    pub moves: Vec<(Key, Text)>,
    /// Pods that cannot be rescheduled.
    pub stranded: Vec<Stranded>,
    /// Number of DaemonSet, mirror and finished pods, which belong to the node and are not
    /// rescheduled.
    pub bound_to_node: usize,
}

/// A pod that cannot be scheduled on any other node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stranded {
    /// The pod.
    pub pod: Key,
    /// Whether it runs a VM.
    pub machine: bool,
    /// The shortest accurate reason.
    pub why: String,
}

impl Loss {
    /// Returns the number of pods in a scan's loss that are not certain to be scheduled.
    pub(crate) fn tight_pods(&self) -> usize {
        self.moves
            .iter()
            .filter(|(_, node)| node.is_empty())
            .count()
    }

    /// Describes the pods that cannot be scheduled, as in `2 VMs, 1 pod (node affinity of PV
    /// vol-1)`. Empty if all can be.
    #[must_use]
    pub fn describe(&self) -> String {
        let vms = self
            .stranded
            .iter()
            .filter(|stranded| stranded.machine)
            .count();
        let counts = [
            (vms, "VM", "VMs"),
            (self.stranded.len() - vms, "pod", "pods"),
        ];
        let counts: Vec<String> = counts
            .into_iter()
            .filter(|(count, ..)| *count > 0)
            .map(|(count, singular, plural)| {
                format!("{count} {}", if count == 1 { singular } else { plural })
            })
            .collect();
        let mut reasons: BTreeMap<&str, usize> = BTreeMap::new();
        for stranded in &self.stranded {
            *reasons.entry(&stranded.why).or_default() += 1;
        }
        match reasons.into_iter().max_by_key(|(_, count)| *count) {
            Some((reason, _)) => {
                let reason = reason.strip_prefix("not enough ").unwrap_or(reason);
                // In `node selector or required affinity`, the first reason is enough for a narrow
                // screen.
                let reason = reason.split(" or ").next().unwrap_or(reason);
                format!("{} ({reason})", counts.join(", "))
            }
            None => String::new(),
        }
    }
}

//! The result of losing a node: the pods that move, and those that cannot be scheduled.

use std::collections::{BTreeMap, BTreeSet};

use crate::domain::{Key, Text};

/// Follows `PVC NAMESPACE/NAME` in the reason of a pod whose volume is not accessible from a node.
pub(super) const VOLUME_AFFINITY: &str = ": volume node affinity";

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

impl Stranded {
    /// Returns the PVC that keeps the pod on its node, if that is the reason.
    fn pvc(&self) -> Option<&str> {
        self.why.strip_prefix("PVC ")?.strip_suffix(VOLUME_AFFINITY)
    }
}

impl Loss {
    /// Returns the number of pods in a scan's loss that are not certain to be scheduled.
    pub(crate) fn tight_pods(&self) -> usize {
        self.moves
            .iter()
            .filter(|(_, node)| node.is_empty())
            .count()
    }

    /// Describes the pods that cannot be scheduled, as in `2 VMs, 1 pod (memory)`. Empty if all
    /// can be.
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
        self.main_reason().map_or_else(String::new, |reason| {
            format!("{} ({reason})", counts.join(", "))
        })
    }

    /// Returns the reason that applies to the most pods, short enough for a narrow screen.
    fn main_reason(&self) -> Option<String> {
        let mut reasons: BTreeMap<&str, usize> = BTreeMap::new();
        for stranded in &self.stranded {
            let reason = stranded.pvc().map_or(&*stranded.why, |_| VOLUME_AFFINITY);
            *reasons.entry(reason).or_default() += 1;
        }
        let (reason, _) = reasons.into_iter().max_by_key(|(_, count)| *count)?;
        if reason != VOLUME_AFFINITY {
            let reason = reason.strip_prefix("not enough ").unwrap_or(reason);
            return reason.split(" or ").next().map(str::to_owned);
        }
        let pvcs: BTreeSet<&str> = self.stranded.iter().filter_map(Stranded::pvc).collect();
        let first = pvcs.first()?;
        Some(match pvcs.len() - 1 {
            0 => format!("PVC {first}{VOLUME_AFFINITY}"),
            more => format!("PVC {first} and {more} more{VOLUME_AFFINITY}"),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn described(reasons: &[&str]) -> String {
        let stranded = reasons.iter().map(|why| Stranded {
            pod: Key::default(),
            machine: false,
            why: (*why).to_owned(),
        });
        let loss = Loss {
            stranded: stranded.collect(),
            ..Loss::default()
        };
        loss.describe()
    }

    #[test]
    fn pods_that_different_pvcs_keep_on_the_node_count_as_one_reason() {
        let [a, b, c] = ["a", "b", "c"].map(|name| format!("PVC media/{name}{VOLUME_AFFINITY}"));
        let memory = "not enough memory";
        assert_eq!(
            described(&[memory, &b, &a, memory, &c]),
            "5 pods (PVC media/a and 2 more: volume node affinity)"
        );
        assert_eq!(
            described(&[&a, &a]),
            "2 pods (PVC media/a: volume node affinity)"
        );
        assert_eq!(described(&[&a, memory, memory]), "3 pods (memory)");
        assert_eq!(described(&[]), "");
    }
}

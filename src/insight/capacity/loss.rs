//! The result of losing a node: the pods that move, and those that cannot be scheduled.

use std::collections::{BTreeMap, BTreeSet};

use super::scheduler::{Obstacle, Refusal, VOLUME_AFFINITY};
use crate::domain::{Key, Text};

/// The summary of losing one node, as a scan keeps it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LossOutcome {
    /// Every pod is certain to get another node.
    Fits,
    /// This many pods are not certain to get one.
    Tight(usize),
    /// Some pods get none, as [`Loss::describe`] says.
    Stranded(String),
}

/// The effect of losing one node.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Loss {
    /// The lost node.
    pub node: Text,
    /// Pods that are rescheduled, with their new node.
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
    pub is_vm: bool,
    /// The shortest accurate reason.
    pub why: Obstacle,
}

impl Loss {
    /// Describes the pods that cannot be scheduled, as in `2 VMs, 1 pod (memory)`. Empty if all
    /// can be.
    pub fn describe(&self) -> String {
        let vms = self
            .stranded
            .iter()
            .filter(|stranded| stranded.is_vm)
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
        let obstacles = || self.stranded.iter().map(|stranded| &stranded.why);
        // All PVCs count as one reason, which loses a tie.
        let mut groups: BTreeMap<Option<String>, Vec<&Obstacle>> = BTreeMap::new();
        for obstacle in obstacles() {
            let reason = obstacle.pvc().is_none().then(|| obstacle.to_string());
            groups.entry(reason).or_default().push(obstacle);
        }
        match groups.into_values().max_by_key(Vec::len)?.pop()? {
            Obstacle::Refused(Refusal::Volume(_)) => {}
            Obstacle::Refused(Refusal::Resource(name)) if &**name != "pods" => {
                return Some(name.to_string());
            }
            other => return other.to_string().split(" or ").next().map(str::to_owned),
        }
        let pvcs: BTreeSet<String> = obstacles()
            .filter_map(Obstacle::pvc)
            .map(Key::to_string)
            .collect();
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

    fn described(reasons: &[&Refusal]) -> String {
        let stranded = reasons.iter().map(|why| Stranded {
            pod: Key::default(),
            is_vm: false,
            why: Obstacle::Refused((*why).clone()),
        });
        let loss = Loss {
            stranded: stranded.collect(),
            ..Loss::default()
        };
        loss.describe()
    }

    #[test]
    fn pods_that_different_pvcs_keep_on_the_node_count_as_one_reason() {
        let [a, b, c] = ["a", "b", "c"].map(|name| Refusal::Volume(Key::new("media", name)));
        let memory = &Refusal::Resource("memory".into());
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

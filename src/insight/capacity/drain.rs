//! Losing a blade, simulated: where its pods would go, and what would not fit anywhere.

use std::collections::BTreeMap;

use super::place::Board;
use crate::{
    domain::{Freshness, Key, Kind, Pod, Text},
    inventory::Inventory,
};

/// What the loss of a blade would mean.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Loss {
    /// The blade.
    pub node: Text,
    /// Pods that find another blade, with it.
    pub moves: Vec<(Key, Text)>,
    /// Pods that do not.
    pub stranded: Vec<Stranded>,
    /// Pods of DaemonSets, mirror and finished pods: they belong to the blade and need no place.
    pub bound_to_node: usize,
}

/// A pod that fits nowhere else.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stranded {
    /// Pod.
    pub pod: Key,
    /// It carries a virtual machine.
    pub machine: bool,
    /// Why, shortest true reason.
    pub why: String,
}

/// Clusters of more blades are not tried blade by blade: there one is not missed.
const MOST_BLADES: usize = 32;

/// Whether the loss of a single blade is a question at all.
#[must_use]
pub fn is_small(inventory: &Inventory) -> bool {
    (2..=MOST_BLADES).contains(&inventory.nodes.len())
}

impl Loss {
    /// What fits nowhere, in words, as `2 VMs, 1 pod (volume vol-1 cannot leave its blade)`; empty
    /// where all finds a place.
    #[must_use]
    pub fn words(&self) -> String {
        let machines = self.stranded.iter().filter(|one| one.machine).count();
        let counts = [
            (machines, "VM", "VMs"),
            (self.stranded.len() - machines, "pod", "pods"),
        ];
        let counts: Vec<String> = counts
            .into_iter()
            .filter(|(count, ..)| *count > 0)
            .map(|(count, one, many)| format!("{count} {}", if count == 1 { one } else { many }))
            .collect();
        let mut reasons: BTreeMap<&str, usize> = BTreeMap::new();
        for one in &self.stranded {
            *reasons.entry(&one.why).or_default() += 1;
        }
        match reasons.into_iter().max_by_key(|(_, count)| *count) {
            Some((why, _)) => {
                let why = why.strip_prefix("not enough ").unwrap_or(why);
                // `node selector or required affinity`: the first reason is enough on a narrow screen
                let why = why.split(" or ").next().unwrap_or(why);
                format!("{} ({why})", counts.join(", "))
            }
            None => String::new(),
        }
    }
}

/// Simulates the loss of one blade, or its drain, as it is likely to go: pods go where they prefer to be,
/// and machines find their place last, for KubeVirt begins to move them when the other pods have gone.
#[must_use]
pub fn lose(inventory: &Inventory, node: &str) -> Loss {
    lose_on(inventory, node, Board::new(inventory).likely())
}

/// The same at its best: the largest come first, and nobody minds where. What finds a place here and not
/// in [`lose`] depends on who comes first.
#[must_use]
pub fn lose_at_best(inventory: &Inventory, node: &str) -> Loss {
    lose_on(inventory, node, Board::new(inventory))
}

/// The blade that a single pod would move to while all others stay where they are.
///
/// # Errors
/// Why no other blade takes it.
pub fn elsewhere(inventory: &Inventory, pod: &Pod) -> Result<Text, String> {
    let mut board = Board::new(inventory).likely();
    if let Some(node) = &pod.node {
        board.remove(node);
    }
    let place = board.place(pod, &|_| None);
    place.cloned().map_err(|refusals| refusals.words())
}

/// The loss of each blade in turn, where that is a question at all. While pods are still coming in nothing can be said.
#[must_use]
pub fn losses(inventory: &Inventory) -> Vec<Loss> {
    let pods = inventory.freshness(Kind::Pod);
    if !matches!(pods, Freshness::Live(_) | Freshness::Stale { .. }) {
        return Vec::new();
    }
    losses_on(inventory, &Board::new(inventory))
}

/// The same where more pods have come than there are.
pub(super) fn losses_on(inventory: &Inventory, board: &Board<'_>) -> Vec<Loss> {
    if !is_small(inventory) {
        return Vec::new();
    }
    inventory
        .nodes
        .iter()
        .map(|node| lose_on(inventory, node.meta.name(), board.clone().likely()))
        .collect()
}

fn lose_on<'a>(inventory: &'a Inventory, node: &str, mut board: Board<'a>) -> Loss {
    let came = board.remove(node);
    let here = inventory.pods_on(node).map(|pod| &**pod);
    let mut pods: Vec<&Pod> = here.chain(came).collect();
    pods.sort_by_cached_key(|pod| {
        (
            board.is_likely && pod.meta.carries_machine(),
            std::cmp::Reverse(pod.request("memory")),
            std::cmp::Reverse(pod.request("cpu")),
            pod.meta.key.clone(),
        )
    });
    let mut loss = Loss {
        node: node.into(),
        ..Loss::default()
    };
    for pod in pods {
        if pod.is_finished() || pod.stays_with_node() {
            loss.bound_to_node += 1;
            continue;
        }
        let machine = inventory.machine_of(pod);
        let held = machine.and_then(|vmi| vmi.immobile().into_iter().next());
        // a machine that has to be shut down for it starts again there: the room is taken
        let why = match (board.place(pod, &|_| None), held) {
            (Ok(target), None) => {
                loss.moves.push((pod.meta.key.clone(), target.clone()));
                continue;
            }
            (Ok(_), Some(held)) => {
                let why = held.strip_prefix("cannot migrate VMI: ").unwrap_or(&held);
                format!("cannot migrate: {why}")
            }
            (Err(refusals), _) => refusals.commonest(),
        };
        loss.stranded.push(Stranded {
            pod: pod.meta.key.clone(),
            machine: machine.is_some() || pod.meta.carries_machine(),
            why,
        });
    }
    loss
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_loss_is_told_with_its_commonest_reason() {
        let stranded = |machine: bool, why: &str| Stranded {
            pod: Key::new("a", "b"),
            machine,
            why: why.into(),
        };
        let mut loss = Loss::default();
        assert_eq!(loss.words(), "");
        loss.stranded = vec![
            stranded(true, "not enough memory"),
            stranded(true, "not enough memory"),
            stranded(false, "taint gpu"),
        ];
        assert_eq!(loss.words(), "2 VMs, 1 pod (memory)");
    }
}

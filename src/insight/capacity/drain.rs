//! Simulates the loss of a node: which nodes its pods would move to, and which could not be
//! scheduled.

use std::collections::BTreeMap;

use super::{
    Forecast, Level, Verdict,
    forecast::Scenario,
    loss::LossOutcome,
    scheduler::{Simulation, Snapshot},
};
use crate::{
    domain::{Freshness, Key, Kind, Text, counted},
    inventory::Inventory,
};

/// Largest cluster for which the loss of each node is simulated. In a larger one, losing a single
/// node does not matter.
const MAX_NODES: usize = 32;

/// Whether the cluster has a size at which the loss of a single node is worth simulating.
pub(crate) fn is_small(inventory: &Inventory) -> bool {
    (2..=MAX_NODES).contains(&inventory.nodes.len())
}

/// Simulates the loss of each node in turn, in all scheduling orders. Empty unless [`is_small`] holds
/// and all pods have been loaded.
pub(crate) fn loss_forecasts(inventory: &Inventory) -> Vec<Forecast> {
    let pods = inventory.freshness(Kind::Pod);
    if !is_small(inventory) || !matches!(pods, Freshness::Live(_) | Freshness::Stale { .. }) {
        return Vec::new();
    }
    let snapshot = Snapshot::new(inventory);
    let nodes = inventory.nodes.iter();
    nodes
        .map(|node| Scenario::loss(Simulation::new(&snapshot), node.meta.name()).forecast())
        .collect()
}

impl Forecast {
    /// Says what becomes of the pods of a lost node.
    pub(crate) fn summarize_loss(&self) -> (Level, String) {
        match self.verdict() {
            Verdict::Fits => (Level::Ok, "its pods fit on the other nodes".into()),
            Verdict::Unknown => (
                Level::Off,
                format!("not checked: {}", self.unchecked.join("; ")),
            ),
            Verdict::Tight => (Level::Warning, self.describe_tight()),
            Verdict::No => (
                Level::Warning,
                format!("cannot schedule {}", self.loss.describe()),
            ),
        }
    }

    fn outcome(&self) -> LossOutcome {
        if !self.loss.stranded.is_empty() {
            return LossOutcome::Stranded(self.loss.describe());
        }
        let is_uncertain = |pod: &Key| {
            self.tight.iter().any(|(key, _)| key == pod)
                || self
                    .preemptions
                    .iter()
                    .any(|preemption| preemption.victim == *pod)
        };
        match self
            .loss
            .moves
            .iter()
            .filter(|(pod, _)| is_uncertain(pod))
            .count()
        {
            0 => LossOutcome::Fits,
            pods => LossOutcome::Tight(pods),
        }
    }

    /// Describes why the loss of a node is tight.
    pub(crate) fn describe_tight(&self) -> String {
        match self.preemptions.len() {
            0 => format!(
                "tight: {} may stay Pending, depending on the scheduler's order",
                counted(self.tight.len(), "pod")
            ),
            victims => format!(
                "tight: {} would be preempted to make room",
                counted(victims, "pod")
            ),
        }
    }
}

/// Returns the outcome of losing each node, by its name. A loss that could not be checked is omitted.
pub(crate) fn scan_losses(inventory: &Inventory) -> BTreeMap<Text, LossOutcome> {
    let forecasts = loss_forecasts(inventory).into_iter();
    let checked = forecasts.filter(|forecast| forecast.verdict() != Verdict::Unknown);
    checked
        .map(|forecast| (forecast.loss.node.clone(), forecast.outcome()))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::capacity::{
        loss::{Loss, Stranded},
        scheduler::{Obstacle, Refusal},
    };

    #[test]
    fn loss_is_described_with_its_most_common_reason() {
        let stranded = |is_vm: bool, refusal: Refusal| Stranded {
            pod: Key::new("a", "b"),
            is_vm,
            why: Obstacle::Refused(refusal),
        };
        let mut loss = Loss::default();
        assert_eq!(loss.describe(), "");
        loss.stranded = vec![
            stranded(true, Refusal::Resource("memory".into())),
            stranded(true, Refusal::Resource("memory".into())),
            stranded(false, Refusal::Taint("gpu".into())),
        ];
        assert_eq!(loss.describe(), "2 VMs, 1 pod (memory)");
    }
}

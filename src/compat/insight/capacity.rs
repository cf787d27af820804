//! The released API of `insight::capacity` that the program does not use.

use crate::{
    domain::{Key, Pod, Profile, Text, Time},
    insight::{
        capacity::{
            Loss, NodeCapacity, Placement, WorkloadRequest, for_each_node,
            forecast::{Order, Scenario, successor},
            nodes,
            scheduler::{Scoring, Simulation, Snapshot},
        },
        vm_fate::on_eviction,
        volumes::backup::Gaps,
    },
    inventory::Inventory,
};

/// Former name of [`NodeCapacity`].
#[deprecated(note = "renamed to `NodeCapacity`")]
pub type Blade = NodeCapacity;

/// Former name of [`Placement`].
#[deprecated(note = "renamed to `Placement`")]
pub type Landing = Placement;

/// Former name of [`WorkloadRequest`].
#[deprecated(note = "renamed to `WorkloadRequest`")]
pub type Wish = WorkloadRequest;

/// Former name of [`nodes`].
#[deprecated(note = "renamed to `nodes`")]
#[must_use]
pub fn blades(inventory: &Inventory, profile: &Profile) -> Vec<NodeCapacity> {
    nodes(inventory, profile)
}

impl Loss {
    /// Former name of [`Self::describe`].
    #[deprecated(note = "renamed to `describe`")]
    #[must_use]
    pub fn words(&self) -> String {
        self.describe()
    }
}

/// Simulates the loss of one node, or its drain, in the likely order: by priority, with VMs last, and each pod
/// on the node that it prefers. Victims of preemption count among the pods that need a node.
#[must_use]
pub fn lose(inventory: &Inventory, node: &str) -> Loss {
    likely_loss(Simulation::new(&Snapshot::new(inventory)), node)
}

/// Like [`lose`], but with the largest pods first and without preferences. If the two results
/// differ, the outcome depends on the order.
#[must_use]
pub fn lose_at_best(inventory: &Inventory, node: &str) -> Loss {
    let snapshot = Snapshot::new(inventory);
    let scenario = Scenario::loss(Simulation::new(&snapshot), node);
    scenario.simulate(Order::LargestFirst, Scoring::Spread).loss
}

fn likely_loss(start: Simulation<'_, '_>, node: &str) -> Loss {
    Scenario::loss(start, node)
        .simulate(Order::Likely, Scoring::Preferred)
        .loss
}

/// Returns the node that a single pod would move to while all others stay where they are.
///
/// # Errors
/// Returns the reason that no other node accepts it.
pub fn elsewhere(inventory: &Inventory, pod: &Pod) -> Result<Text, String> {
    let snapshot = Snapshot::new(inventory);
    let mut simulation = Simulation::new(&snapshot);
    if let Some(node) = pod.node.as_ref().and_then(|node| snapshot.position(node)) {
        simulation.cordon(node);
    }
    let pod = inventory
        .pods
        .get(&pod.meta.key)
        .filter(|stored| ***stored == *pod)
        .map_or(pod, |stored| stored);
    simulation.remove(pod);
    let fate = on_eviction(inventory, pod).map(|(_, fate)| fate);
    let incoming = successor(&snapshot, pod, fate.as_ref());
    match simulation.schedule(&incoming, Scoring::Preferred, &|_| None) {
        Ok((node, _)) => Ok(snapshot.nodes[node].meta.name().clone()),
        Err(refusals) => Err(refusals.summary()),
    }
}

/// Simulates the loss of each node in turn. Empty unless
/// [`is_small`](crate::insight::capacity::is_small) holds and all pods have been loaded.
#[must_use]
pub fn losses(inventory: &Inventory) -> Vec<Loss> {
    for_each_node(inventory, likely_loss)
}

/// Returns the bound PVCs that no sufficiently recent backup covers. `None` if the cluster has no
/// Backups or they were not read.
#[must_use]
pub fn unprotected(inventory: &Inventory, profile: &Profile, now: Time) -> Option<Vec<Key>> {
    Gaps::of(inventory, profile, now).map(|gaps| gaps.without)
}

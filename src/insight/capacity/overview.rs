//! The figures that the `capacity` subcommand and the capacity screen share.

use super::{ClassUse, Cluster, Forecast, HostCapacity, Level, NamespaceUse, NodeCapacity};
use crate::{domain::Profile, inventory::Inventory};

/// The capacity overview, shown when nothing is simulated.
pub(crate) struct CapacityOverview {
    pub(crate) nodes: Vec<NodeCapacity>,
    /// The heading of the column of node names.
    pub(crate) node_heading: String,
    pub(crate) cluster: Cluster,
    /// Labels of the nodes whose free capacity does not count, each with the reason.
    pub(crate) unavailable: Vec<(String, &'static str)>,
    pub(crate) namespaces: Vec<NamespaceUse>,
    pub(crate) classes: Vec<ClassUse>,
    pub(crate) losses: Vec<Forecast>,
    pub(crate) hosts: Vec<HostCapacity>,
}

impl CapacityOverview {
    pub(crate) fn of(inventory: &Inventory, profile: &Profile) -> Self {
        let nodes = super::nodes(inventory, profile);
        let unavailable =
            |node: &NodeCapacity| Some((node.label.clone(), node.unavailable_reason(inventory)?));
        Self {
            unavailable: nodes.iter().filter_map(unavailable).collect(),
            cluster: super::cluster(inventory, profile, &nodes),
            nodes,
            node_heading: profile.node_noun().to_uppercase(),
            namespaces: super::namespaces(inventory),
            classes: super::classes(inventory, profile),
            losses: super::loss_forecasts(inventory),
            hosts: super::hosts::hosts(inventory),
        }
    }

    /// Returns the label that the profile gives a node.
    pub(crate) fn label(&self, node: &str) -> String {
        let found = self.nodes.iter().find(|capacity| *capacity.node == *node);
        found.map_or_else(|| node.to_owned(), |capacity| capacity.label.clone())
    }

    pub(crate) fn level(&self, profile: &Profile) -> Level {
        let limits = &profile.thresholds;
        let classes = self.classes.iter().map(|class| {
            Level::of(
                class.share(),
                limits.storage_warning,
                limits.storage_critical,
            )
        });
        // a single full node is only a warning: the other nodes may have room for new pods
        let nodes = self.nodes.iter().map(|node| node.level.min(Level::Warning));
        classes.chain(nodes).fold(self.cluster.level, Level::max)
    }
}

//! The little that is needed to tell later what has happened to a cluster. It has names, UIDs, counts and
//! times, and no text that a program or a user wrote.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::volume_marks::VolumeMarks;
use crate::{
    domain::{Conditions, Freshness, Job, Kind, Pod, Text, Time},
    insight::{health::reboot, upgrades::node_update::CURRENT_CONFIG},
    inventory::Inventory,
};

/// The number of nodes, pods, Jobs and volumes that it holds, each.
pub(super) const MAX_MARKS: usize = 5000;

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ClusterSummary {
    /// When a console last compared all of it. It is the epoch if only the PVs were ever recorded.
    pub at: Time,
    /// The UID of the namespace `kube-system`. A cluster that was built again has another.
    pub(super) cluster: Text,
    pub(super) nodes: BTreeMap<Text, NodeMark>,
    /// By the UID of each pod that has restarted.
    pub(super) restarts: BTreeMap<Text, i32>,
    /// The UIDs of the Jobs that have had a failure.
    pub(super) failed_jobs: BTreeSet<Text>,
    /// Whether a pod or a Job that is not listed had no failure.
    pub(super) is_whole: bool,
    pub(super) volumes: VolumeMarks,
    /// When the PVs were first recorded, until a console has compared the rest.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) volumes_since: Option<Time>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct NodeMark {
    pub ready_since: Option<Time>,
    pub boot_id: Text,
    /// Its rendered MachineConfig.
    pub config: Text,
}

pub(super) fn is_live(inventory: &Inventory, kind: Kind) -> bool {
    matches!(inventory.freshness(kind), Freshness::Live(_))
}

pub(super) fn restarts(pod: &Pod) -> i32 {
    pod.statuses.iter().map(|status| status.restarts).sum()
}

pub(super) fn has_failure(job: &Job) -> bool {
    job.failed > 0 || job.conditions.as_slice().holds("Failed")
}

fn cluster_uid(inventory: &Inventory) -> Option<&Text> {
    Some(&inventory.namespaces.find("", "kube-system")?.meta.uid)
}

impl ClusterSummary {
    /// Returns one that knows nothing but its cluster.
    pub(super) fn blank(inventory: &Inventory, now: Time) -> Self {
        Self {
            cluster: cluster_uid(inventory).cloned().unwrap_or_default(),
            volumes_since: Some(now),
            ..Self::default()
        }
    }

    pub(super) fn is_like(&self, other: &Self) -> bool {
        self.cluster.is_empty() || other.cluster.is_empty() || self.cluster == other.cluster
    }

    pub(super) fn is_of(&self, inventory: &Inventory) -> bool {
        self.cluster.is_empty() || cluster_uid(inventory).is_none_or(|uid| *uid == self.cluster)
    }

    /// Returns the summary that follows it. The PVs, and what cannot be read now, stay as they were.
    /// `with_restarts` has all pods whose containers have ever restarted.
    pub(super) fn next(self, inventory: &Inventory, with_restarts: &[&Pod], now: Time) -> Self {
        let pods = with_restarts.iter();
        let pods = pods.map(|pod| (pod.meta.uid.clone(), restarts(pod)));
        let restarts = BTreeMap::from_iter(pods.take(MAX_MARKS));
        let jobs = inventory.jobs.iter().filter(|job| has_failure(job));
        let failed_jobs = BTreeSet::from_iter(jobs.map(|job| job.meta.uid.clone()).take(MAX_MARKS));
        Self {
            at: now,
            cluster: cluster_uid(inventory).unwrap_or(&self.cluster).clone(),
            nodes: self.next_nodes(inventory),
            is_whole: restarts.len().max(failed_jobs.len()) < MAX_MARKS
                && is_live(inventory, Kind::Pod)
                && is_live(inventory, Kind::Job),
            restarts,
            failed_jobs,
            volumes: self.volumes,
            volumes_since: None,
        }
    }

    /// A node that is down keeps its mark, so that its return is compared with the time before.
    fn next_nodes(&self, inventory: &Inventory) -> BTreeMap<Text, NodeMark> {
        if !is_live(inventory, Kind::Node) {
            return self.nodes.clone();
        }
        let marks = inventory.nodes.iter().filter_map(|node| {
            let name = &node.meta.key.name;
            let mark = match reboot::ready_since(node) {
                Some(since) => NodeMark {
                    ready_since: Some(since),
                    boot_id: node.boot_id.as_str().into(),
                    config: node
                        .meta
                        .annotations
                        .get(CURRENT_CONFIG)
                        .cloned()
                        .unwrap_or_default(),
                },
                None => self.nodes.get(name)?.clone(),
            };
            Some((name.clone(), mark))
        });
        marks.take(MAX_MARKS).collect()
    }
}

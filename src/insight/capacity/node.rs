//! Resource totals per node and for the cluster, computed as the scheduler does.

use crate::{
    domain::{Conditions, Freshness, Kind, Node, Profile, Quantity, Text, Thresholds},
    insight::Level,
    inventory::{Inventory, RequestTotals},
};

/// The allocation of one resource on a node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Share {
    /// The amount available to pods.
    pub allocatable: Quantity,
    /// The sum of the pods' requests.
    pub requested: Quantity,
    /// The sum of the pods' limits. Containers without a limit add nothing.
    pub limited: Quantity,
    /// The current usage, if metrics are available.
    pub used: Option<Quantity>,
}

impl Share {
    /// Returns the requests as a fraction of allocatable.
    pub fn requested_share(&self) -> Option<f64> {
        self.requested.share_of(self.allocatable)
    }

    /// Returns the usage as a fraction of allocatable.
    pub fn used_share(&self) -> Option<f64> {
        self.used?.share_of(self.allocatable)
    }

    /// Returns the amount that can still be requested.
    pub fn free(&self) -> Quantity {
        self.allocatable.minus(self.requested).max(Quantity::ZERO)
    }

    fn add(&mut self, other: &Self) {
        self.allocatable += other.allocatable;
        self.requested += other.requested;
        self.limited += other.limited;
        self.used = match (self.used, other.used) {
            (Some(a), Some(b)) => Some(a + b),
            (a, b) => a.or(b),
        };
    }
}

/// The current and the maximum number of pods.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PodCount {
    /// The pods that are counted against the maximum.
    pub current: usize,
    /// The allocatable number of pods.
    pub max: i64,
}

impl std::fmt::Display for PodCount {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}/{}", self.current, self.max)
    }
}

/// The capacity and allocation of one node.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct NodeCapacity {
    /// Node name.
    pub node: Text,
    /// The short name from the profile, otherwise the node name.
    pub label: String,
    /// Speed of its workload link in Gbit/s; 0 if unknown.
    pub link_gbit: u32,
    /// Whether the node is Ready.
    pub ready: bool,
    /// Whether the node is cordoned.
    pub cordoned: bool,
    /// CPU in cores.
    pub cpu: Share,
    /// Memory in bytes.
    pub memory: Share,
    /// The current and the maximum number of pods.
    pub pods: PodCount,
    /// Number of pods without a memory limit.
    pub unbounded: usize,
    /// The worse of the CPU and memory levels.
    pub level: Level,
}

/// The capacity and allocation of the whole cluster.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Cluster {
    /// CPU in cores.
    pub cpu: Share,
    /// Memory in bytes.
    pub memory: Share,
    /// The number of ready nodes and the total number of nodes.
    pub ready: (usize, usize),
    /// The current and the maximum number of pods.
    pub pods: PodCount,
    /// The worse of the CPU and memory levels.
    pub level: Level,
}

/// Returns the capacity of every node, ordered by name.
pub(crate) fn nodes(inventory: &Inventory, profile: &Profile) -> Vec<NodeCapacity> {
    inventory
        .nodes
        .iter()
        .map(|node| of_node(inventory, profile, node))
        .collect()
}

/// The reason of [`uncounted_pods`] that ends by itself.
pub(crate) const PODS_LOADING: &str = "loading";

/// Returns why the requests and pod counts of nodes are not known, to follow the word `pods`. They
/// are known if all pods are.
pub(crate) fn uncounted_pods(inventory: &Inventory) -> Option<&'static str> {
    Some(match inventory.freshness(Kind::Pod) {
        Freshness::Live(_) | Freshness::Stale { .. } => return None,
        _ if inventory.is_dump() => "not in the dump",
        Freshness::Waiting | Freshness::Loading(..) => PODS_LOADING,
        Freshness::Forbidden(_) => "forbidden",
        Freshness::Partial(..) => "partly forbidden",
        Freshness::Unreachable { .. } | Freshness::NotInstalled | Freshness::NotConfigured => {
            "not read"
        }
    })
}

/// Returns the capacity of one node.
pub(crate) fn of_node(inventory: &Inventory, profile: &Profile, node: &Node) -> NodeCapacity {
    let name = node.meta.name();
    let facts = profile.blades.get(&**name);
    let usage = inventory.node_usage.get(name);
    let mut capacity = NodeCapacity {
        node: name.clone(),
        label: facts
            .map(|facts| facts.label.clone())
            .filter(|label| !label.is_empty())
            .unwrap_or_else(|| name.to_string()),
        link_gbit: facts.map_or(0, |facts| facts.link_gbit),
        ready: node.conditions.as_slice().holds("Ready"),
        cordoned: node.unschedulable,
        cpu: Share {
            allocatable: node.allocatable.cpu(),
            used: usage.map(|usage| usage.cpu),
            ..Share::default()
        },
        memory: Share {
            allocatable: node.allocatable.memory(),
            used: usage.map(|usage| usage.memory),
            ..Share::default()
        },
        pods: PodCount {
            current: 0,
            max: node.allocatable.of("pods").value(),
        },
        ..NodeCapacity::default()
    };
    if let Some(totals) = inventory.requests_on(name) {
        capacity.pods.current = totals.pods;
        capacity.unbounded = totals.unbounded;
        capacity.cpu.requested = totals.cpu;
        capacity.cpu.limited = totals.cpu_limit;
        capacity.memory.requested = totals.memory;
        capacity.memory.limited = totals.memory_limit;
    }
    capacity.update_level(&profile.thresholds);
    capacity
}

impl NodeCapacity {
    /// Returns the reason that the node's free capacity does not count. A node without a Ready
    /// condition, as in a manifest, counts.
    pub(crate) fn unavailable_reason(&self, inventory: &Inventory) -> Option<&'static str> {
        let node = inventory.nodes.find("", &self.node);
        let reports =
            node.is_some_and(|node| node.conditions.as_slice().condition("Ready").is_some());
        if reports && !self.ready {
            Some("not ready")
        } else {
            self.cordoned.then_some("cordoned")
        }
    }

    /// Describes the requests, as in `86 % cpu, 71 % memory requested`.
    pub fn asked_words(&self) -> String {
        let percent = |share: Option<f64>| share.unwrap_or_default() * 100.0;
        format!(
            "{:.0}% cpu, {:.0}% memory requested",
            percent(self.cpu.requested_share()),
            percent(self.memory.requested_share())
        )
    }

    fn update_level(&mut self, thresholds: &Thresholds) {
        let bounds = (thresholds.blade_warning, thresholds.blade_critical);
        self.level = level(&self.cpu, &self.memory, bounds);
    }

    /// Returns the capacity with `count` more pods, each with the requests and limits in `each`. A
    /// negative count removes pods.
    pub(super) fn with(&self, count: isize, each: &RequestTotals, thresholds: &Thresholds) -> Self {
        let mut changed = self.clone();
        let times = i64::try_from(count).unwrap_or(i64::MAX);
        changed.cpu.requested += each.cpu.times(times);
        changed.cpu.limited += each.cpu_limit.times(times);
        changed.memory.requested += each.memory.times(times);
        changed.memory.limited += each.memory_limit.times(times);
        changed.pods.current = changed.pods.current.saturating_add_signed(count);
        if each.unbounded > 0 {
            changed.unbounded = changed.unbounded.saturating_add_signed(count);
        }
        changed.update_level(thresholds);
        changed
    }
}

/// Returns the worse of the CPU and memory levels, given the warning and critical thresholds.
fn level(cpu: &Share, memory: &Share, (warning, critical): (f64, f64)) -> Level {
    let level_of = |share: &Share| Level::of(share.requested_share(), warning, critical);
    level_of(cpu).max(level_of(memory))
}

/// Returns the totals over all nodes. A node that is cordoned or not ready has no free capacity:
/// only the requested part of its allocatable resources is counted.
pub(crate) fn cluster(inventory: &Inventory, profile: &Profile, nodes: &[NodeCapacity]) -> Cluster {
    let mut sum = Cluster {
        ready: (nodes.iter().filter(|node| node.ready).count(), nodes.len()),
        ..Cluster::default()
    };
    for node in nodes {
        let mut cpu = node.cpu;
        let mut memory = node.memory;
        let mut pods = node.pods.max;
        if node.unavailable_reason(inventory).is_some() {
            cpu.allocatable = cpu.requested;
            memory.allocatable = memory.requested;
            pods = i64::try_from(node.pods.current).unwrap_or(pods);
        }
        sum.cpu.add(&cpu);
        sum.memory.add(&memory);
        sum.pods.current += node.pods.current;
        sum.pods.max += pods;
    }
    let limits = &profile.thresholds;
    let bounds = (limits.cluster_warning, limits.cluster_critical);
    sum.level = level(&sum.cpu, &sum.memory, bounds);
    sum
}

//! Usage over time.

use std::collections::BTreeMap;

use crate::domain::{Key, Text, Time};

/// One measurement.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Sample {
    pub at: Time,
    pub value: f64,
}

/// The used bytes of a volume or pool over time.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct FillHistory {
    /// Used bytes, oldest first.
    pub used: Vec<Sample>,
    /// The used bytes at which it is full, at the newest sample.
    pub capacity: u64,
}

/// A storage pool.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum PoolKey {
    /// An LVMS or TopoLVM device class on one node.
    Lvm { node: Text, device_class: Text },
    /// A storage of a Proxmox VE node.
    Proxmox { node: Text, storage: Text },
}

/// A container of a pod.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ContainerKey {
    pub pod: Key,
    pub container: Text,
}

/// What Prometheus has recorded over time. A missing entry was not measured.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct UsageHistory {
    /// Cores in use by node name, oldest first.
    pub node_cpu: BTreeMap<Text, Vec<Sample>>,
    /// Bytes of memory in use by node name, oldest first.
    pub node_memory: BTreeMap<Text, Vec<Sample>>,
    /// File system usage of PVCs.
    pub volumes: BTreeMap<Key, FillHistory>,
    pub pools: BTreeMap<PoolKey, FillHistory>,
    /// The share of CFS periods that were throttled in the last [`THROTTLING_MINUTES`], from 0 to
    /// 1. Containers that were hardly throttled are left out.
    pub throttling: BTreeMap<ContainerKey, f64>,
    /// `None` if they could not be read.
    pub past_alerts: Option<super::PastAlerts>,
}

/// The period over which CPU throttling is measured.
pub(crate) const THROTTLING_MINUTES: u32 = 15;

/// The share of throttled periods from which throttling can be the cause of a fault.
pub(crate) const HEAVY_THROTTLING: f64 = 0.5;

/// The highest working set that Prometheus sampled for a container, over all pods of its workload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PeakMemory {
    pub bytes: u64,
    /// The time of the oldest sample that was searched.
    pub since: Time,
}

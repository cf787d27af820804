//! The history of the lab's usage. It leads up to what the other servers report at present.
//!
//! PromQL is not evaluated: a query is recognized by the metrics that it names. Any other query has
//! an empty result, as does the one for CPU throttling, because no container has a CPU limit.

use std::{f64::consts::TAU, ops::RangeInclusive};

use regex::Regex;
use serde_json::{Value, json};

use super::review;
use crate::lab::{
    kube::usage,
    objects::{mebi, text},
    pve,
    state::Lab,
    world::digest,
};

const DAY: f64 = 86_400.0;
pub(super) const MIB: f64 = 1_048_576.0;
const GIB: f64 = 1024.0 * MIB;
/// The PVC that fills steadily, and the share of its capacity that it gains in a day.
const FILLING_PVC: (&str, f64) = ("sabnzbd-config", 0.05);
/// The Proxmox VE storage that fills steadily, and the bytes that it gains in a day.
const FILLING_STORAGE: (&str, f64) = ("local-zfs", 1.5 * GIB);
/// The days for which that PVC has been filling.
const FILLING_DAYS: f64 = 8.0;
/// The share of its present use that any other volume gains in a day, if it is less full than
/// [`SLOW_BELOW`]. That takes more than a year to fill it.
const SLOW_GROWTH: f64 = 0.001;
const SLOW_BELOW: f64 = 0.7;
/// The size of each node's LVM thin pool.
const THIN_POOL: f64 = 800.0 * GIB;

/// A series, described by its present value.
pub(super) struct Series {
    pub labels: Value,
    pub present: f64,
    /// The change in a day, and the days for which it has gone on.
    slope: f64,
    slope_days: f64,
    /// The days ago on which it rose at once, each with the amount.
    pub steps: Vec<(f64, f64)>,
    /// The share of the present value by which it dips in the course of a day.
    dip: f64,
    /// The Unix times at which it has samples.
    pub period: RangeInclusive<i64>,
}

impl Series {
    pub(super) const fn constant(labels: Value, present: f64) -> Self {
        Self {
            labels,
            present,
            slope: 0.0,
            slope_days: f64::INFINITY,
            steps: Vec::new(),
            dip: 0.0,
            period: i64::MIN..=i64::MAX,
        }
    }

    /// Returns the value this many seconds ago.
    pub(super) fn value(&self, seconds_ago: i64) -> f64 {
        let days = seconds_ago as f64 / DAY;
        let cycles = 1 + digest(&self.labels.to_string()) % 3;
        let wave = (1.0 - (days * TAU * cycles as f64).cos()) / 2.0;
        let later = self.steps.iter().filter(|(ago, _)| *ago < days);
        let stepped: f64 = later.map(|(_, amount)| amount).sum();
        let grown = self.slope * days.min(self.slope_days) + stepped;
        (self.present * (1.0 - self.dip * wave) - grown).max(0.0)
    }
}

/// Returns the series that a query selects.
pub(super) fn evaluate(lab: &Lab, query: &str) -> Vec<Series> {
    let names = |metric: &str| query.contains(metric);
    if names("node_cpu_seconds_total") {
        nodes(lab, 0.45, |(millicores, _)| millicores as f64 / 1000.0)
    } else if names("node_memory_MemTotal_bytes") {
        nodes(lab, 0.08, |(_, mebibytes)| mebibytes as f64 * MIB)
    } else if names("kubelet_volume_stats_used_bytes") {
        volumes(lab, names("kubelet_volume_stats_available_bytes"))
    } else if names("topolvm_thinpool_size_bytes") {
        thin_pools(lab, !names("topolvm_thinpool_data_percent"))
    } else if names("pve_disk_size_bytes") {
        storages(lab, !names("pve_disk_usage_bytes"))
    } else if names("kube_pod_container_resource_requests") {
        let label = if names("sum by (node") {
            "node"
        } else {
            "namespace"
        };
        review::requests(lab, label)
    } else if names("kube_persistentvolume_capacity_bytes") {
        review::provisioned(lab)
    } else if names("namespace=~") {
        review::peaks(lab, query, names("container_cpu_usage_seconds_total"))
    } else if names("container_memory_working_set_bytes") {
        peak_memory(lab, query).into_iter().collect()
    } else if names("ALERTS") {
        ended_alerts(lab)
    } else if names("(up)") {
        vec![Series::constant(json!({}), 1.0)]
    } else {
        Vec::new()
    }
}

/// Returns the alert that fired in the minutes before each node became ready.
fn ended_alerts(lab: &Lab) -> Vec<Series> {
    let alert = |node: &Value| {
        let mut conditions = node["status"]["conditions"].as_array()?.iter();
        let ready = conditions
            .find(|condition| condition["type"] == "Ready" && condition["status"] == "True")?;
        let back = text(ready, "/lastTransitionTime")
            .parse::<jiff::Timestamp>()
            .ok()?
            .as_second();
        let labels = json!({"alertname": "KubeNodeNotReady", "severity": "warning", "node": node["metadata"]["name"]});
        Some(Series {
            period: back - 300..=back,
            ..Series::constant(labels, 1.0)
        })
    };
    lab.world.all("Node").iter().filter_map(alert).collect()
}

fn nodes(lab: &Lab, dip: f64, amount: fn((u64, u64)) -> f64) -> Vec<Series> {
    let nodes = usage::used_by_node(lab).into_iter();
    nodes
        .map(|(node, used)| Series {
            dip,
            ..Series::constant(json!({"node": node}), amount(used))
        })
        .collect()
}

/// Returns the capacity of a volume or pool, or else its used bytes.
fn fill(labels: Value, (used, capacity): (f64, f64), slope: f64, is_capacity: bool) -> Series {
    if is_capacity {
        return Series::constant(labels, capacity);
    }
    let is_slow = slope == 0.0 && used < capacity * SLOW_BELOW;
    Series {
        slope: if is_slow { used * SLOW_GROWTH } else { slope },
        ..Series::constant(labels, used)
    }
}

fn volumes(lab: &Lab, is_capacity: bool) -> Vec<Series> {
    let series = |volume: usage::Volume| {
        let sizes = (volume.used as f64, volume.capacity as f64);
        let (filling, share) = FILLING_PVC;
        let slope = if volume.name == filling {
            share * volume.capacity as f64
        } else {
            0.0
        };
        let labels = json!({"namespace": volume.namespace, "persistentvolumeclaim": volume.name});
        let mut series = fill(labels, sizes, slope, is_capacity);
        if volume.name == filling {
            series.slope_days = FILLING_DAYS;
        }
        series
    };
    let volumes = usage::mounted_volumes(&lab.world).into_iter();
    volumes.map(series).collect()
}

fn thin_pools(lab: &Lab, is_capacity: bool) -> Vec<Series> {
    let series = |status: &Value| {
        let node = text(status, "/metadata/name");
        let used = THIN_POOL * (15 + digest(node) % 15) as f64 / 100.0;
        let labels = json!({"node": node, "device_class": "vg1"});
        fill(labels, (used, THIN_POOL), 0.0, is_capacity)
    };
    let statuses = lab.world.all("LVMVolumeGroupNodeStatus");
    statuses.iter().map(series).collect()
}

fn storages(lab: &Lab, is_capacity: bool) -> Vec<Series> {
    let series = |(id, used, total): (String, u64, u64)| {
        let (filling, slope) = FILLING_STORAGE;
        let slope = if id.ends_with(filling) { slope } else { 0.0 };
        let sizes = (used as f64, total as f64);
        fill(json!({"id": id}), sizes, slope, is_capacity)
    };
    pve::lock(lab)
        .storage_sizes()
        .into_iter()
        .map(series)
        .collect()
}

/// Returns the string that follows `start` in a query.
pub(super) fn matcher(query: &str, start: &str) -> Option<String> {
    let (_, rest) = query.split_once(start)?;
    let mut values = serde_json::Deserializer::from_str(rest).into_iter();
    values.next()?.ok()
}

/// Returns the working set of the container that the query selects. One that is killed at its limit
/// was last sampled just below it.
fn peak_memory(lab: &Lab, query: &str) -> Option<Series> {
    let namespace = matcher(query, "namespace=")?;
    let name = matcher(query, "container=")?;
    let pattern = Regex::new(&format!("^(?:{})$", matcher(query, "pod=~")?)).ok()?;
    let pods = lab.world.matching("Pod", |pod| {
        pod["metadata"]["namespace"] == *namespace && pattern.is_match(text(pod, "/metadata/name"))
    });
    let peaks = pods.iter().filter_map(|pod| {
        let mut containers = pod["spec"]["containers"].as_array()?.iter();
        let container = containers.find(|container| container["name"] == *name)?;
        let last_end = text(
            pod,
            "/status/containerStatuses/0/lastState/terminated/reason",
        );
        Some(if last_end == "OOMKilled" {
            mebi(text(container, "/resources/limits/memory")) as f64 * 0.99
        } else {
            let (_, memory) = usage::used(pod, container);
            memory as f64
        })
    });
    Some(Series {
        dip: 0.3,
        ..Series::constant(json!({}), (peaks.reduce(f64::max)? * MIB).round())
    })
}

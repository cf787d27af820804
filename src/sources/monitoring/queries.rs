//! The PromQL that is sent to Prometheus.
//!
//! Every query aggregates to the labels that identify its subject, so a target that is scraped
//! twice, a second replica of Prometheus or a volume that several nodes mount counts once.

use std::time::Duration;

use crate::domain::{Compute, Text};

const MINUTE: u64 = 60;
const HOUR: u64 = 60 * MINUTE;
const DAY: u64 = 24 * HOUR;

/// The period of a range query, which ends at the current time, and the time between its samples.
#[derive(Clone, Copy, Debug)]
pub(super) struct Window {
    pub length: Duration,
    pub step: Duration,
}

const fn window(length: u64, step: u64) -> Window {
    Window {
        length: Duration::from_secs(length),
        step: Duration::from_secs(step),
    }
}

/// For [`NODE_CPU`] and [`NODE_MEMORY`].
pub(super) const NODE_WINDOW: Window = window(DAY, 30 * MINUTE);
/// For the used bytes of volumes and pools. Their capacities are instant queries.
pub(super) const FILL_WINDOW: Window = window(7 * DAY, HOUR);
/// For [`ENDED_ALERTS`], whose range selector equals the step. It covers a weekend.
pub(super) const ALERT_WINDOW: Window = window(3 * DAY, MINUTE);
/// For [`RECORDED`]. Its step is the time for which Prometheus looks back for a sample.
pub(super) const RECORDED_WINDOW: Window = window(3 * DAY, 5 * MINUTE);
/// For [`peak_memory`], whose range selector equals the step.
pub(super) const PEAK_WINDOW: Window = window(7 * DAY, 10 * MINUTE);

/// Cores in use, by `node`.
///
/// With the Prometheus Operator, the series of node-exporter name its pod but not its node. Other
/// installations add a `node` label. The root cgroup comes last, because kube-prometheus-stack
/// drops it.
pub(super) const NODE_CPU: &str = r#"max by (node) (
  sum by (namespace, pod) (max by (namespace, pod, cpu, mode) (rate(node_cpu_seconds_total{node="",mode=~"user|nice|system|irq|softirq"}[10m])))
  * on (namespace, pod) group_right () max by (namespace, pod, node) (kube_pod_info{pod=~".*node-exporter.*",node!=""})
)
or sum by (node) (max by (node, cpu, mode) (rate(node_cpu_seconds_total{node!="",mode=~"user|nice|system|irq|softirq"}[10m])))
or max by (node) (rate(container_cpu_usage_seconds_total{id="/",node!=""}[10m]))"#;

/// Bytes of memory in use, by `node`. The alternatives are those of [`NODE_CPU`].
pub(super) const NODE_MEMORY: &str = r#"max by (node) (
  max by (namespace, pod) (node_memory_MemTotal_bytes{node=""} - node_memory_MemAvailable_bytes{node=""})
  * on (namespace, pod) group_right () max by (namespace, pod, node) (kube_pod_info{pod=~".*node-exporter.*",node!=""})
)
or max by (node) (node_memory_MemTotal_bytes{node!=""} - node_memory_MemAvailable_bytes{node!=""})
or max by (node) (container_memory_working_set_bytes{id="/",node!=""})"#;

/// Used bytes of the 500 fullest PVCs, by `namespace` and `persistentvolumeclaim`.
pub(super) const VOLUME_USED: &str = "max by (namespace, persistentvolumeclaim) (kubelet_volume_stats_used_bytes)
and topk(500, max by (namespace, persistentvolumeclaim) (kubelet_volume_stats_used_bytes @ end() / (kubelet_volume_stats_capacity_bytes @ end() > 0)))";

/// The used bytes at which a PVC is full. This is less than its capacity if the file system
/// reserves blocks for root.
pub(super) const VOLUME_CAPACITY: &str = "max by (namespace, persistentvolumeclaim) (kubelet_volume_stats_used_bytes + kubelet_volume_stats_available_bytes)";

/// Used bytes of a TopoLVM or LVMS device class, by `node` and `device_class`: of its thin pool, or
/// else of its volume group.
pub(super) const LVM_USED: &str = "max by (node, device_class) (topolvm_thinpool_size_bytes * topolvm_thinpool_data_percent / 100)
or max by (node, device_class) (topolvm_volumegroup_size_bytes - topolvm_volumegroup_available_bytes)";

/// The size that belongs to [`LVM_USED`].
pub(super) const LVM_CAPACITY: &str = "max by (node, device_class) (topolvm_thinpool_size_bytes)
or max by (node, device_class) (topolvm_volumegroup_size_bytes)";

/// Used bytes of a Proxmox VE storage, by `id`, which is `storage/NODE/STORAGE`. A storage that is
/// offline reports a size of 0.
pub(super) const PROXMOX_USED: &str =
    r#"max by (id) (pve_disk_usage_bytes{id=~"storage/.+"} and pve_disk_size_bytes > 0)"#;

/// The size that belongs to [`PROXMOX_USED`].
pub(super) const PROXMOX_CAPACITY: &str = r#"max by (id) (pve_disk_size_bytes{id=~"storage/.+"})"#;

/// The share of throttled CFS periods, by `namespace`, `pod` and `container`. An instant query. A
/// container that ran in only a few periods is left out, because its share means nothing.
pub(super) const THROTTLING: &str = r#"topk(500,
  sum by (namespace, pod, container) (increase(container_cpu_cfs_throttled_periods_total{container!="",container!="POD"}[15m]))
  / (sum by (namespace, pod, container) (increase(container_cpu_cfs_periods_total{container!="",container!="POD"}[15m])) > 50)
  > 0.05
)"#;

/// The alerts that have fired, and no longer do. Almost any label may name the object, so only those
/// that say how it was scraped are dropped.
pub(super) const ENDED_ALERTS: &str = r#"max without (alertstate, endpoint, metrics_path, prometheus, prometheus_replica) (
  max_over_time(ALERTS{alertstate="firing"}[1m]) unless ALERTS{alertstate="firing"} @ end()
)"#;

/// One series, with a sample whenever Prometheus was scraping.
pub(super) const RECORDED: &str = "group(up)";

/// Returns the query for the highest working set of a container in each step, over all pods whose
/// whole name matches the regular expression `pods`. The result is one series without labels.
pub(super) fn peak_memory(namespace: &str, pods: &str, container: &str) -> String {
    // a JSON string is a valid PromQL string
    let [namespace, pods, container] = [namespace, pods, container].map(serde_json::Value::from);
    let selector = format!("namespace={namespace},pod=~{pods},container={container}");
    let step = PEAK_WINDOW.step.as_secs();
    format!("max(max_over_time(container_memory_working_set_bytes{{{selector}}}[{step}s]))")
}

/// The size of the bound volumes, by `storageclass`.
pub(super) const PROVISIONED: &str = r#"sum by (storageclass) (
  max by (persistentvolume) (kube_persistentvolume_capacity_bytes)
  * on (persistentvolume) group_right () max by (persistentvolume, storageclass) (kube_persistentvolume_info)
  and on (persistentvolume) kube_persistentvolume_status_phase{phase="Bound"} == 1
)"#;

/// Returns the query for the requests of the pods that have a node and have not finished, by
/// `resource` and one more label.
pub(super) fn requests_by(label: &str) -> String {
    format!(
        r#"sum by ({label}, resource) (
  max by (namespace, pod, container, node, resource) (kube_pod_container_resource_requests{{resource=~"cpu|memory",node!=""}})
  and on (namespace, pod) kube_pod_status_phase{{phase=~"Pending|Running|Unknown"}} == 1
)"#
    )
}

/// Returns the query for the highest use in the last day, by `namespace`, `pod` and `container`. That
/// of CPU is an average over five minutes.
pub(super) fn daily_peaks(resource: Compute, namespaces: &[Text]) -> String {
    // the name of a namespace has no character that is special in a regular expression
    let namespaces = serde_json::Value::from(namespaces.join("|"));
    let selector = format!(r#"{{namespace=~{namespaces},container!="",container!="POD"}}"#);
    let samples = match resource {
        Compute::Cpu => format!("rate(container_cpu_usage_seconds_total{selector}[5m])[1d:5m]"),
        Compute::Memory => format!("container_memory_working_set_bytes{selector}[1d]"),
    };
    format!("max by (namespace, pod, container) (max_over_time({samples}))")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::THROTTLING_MINUTES;

    #[test]
    fn throttling_is_measured_over_the_period_that_is_shown() {
        let range = format!("[{THROTTLING_MINUTES}m]");
        assert_eq!(THROTTLING.matches(&range).count(), 2);
    }

    #[test]
    fn names_cannot_leave_their_string() {
        let query = peak_memory("media", r"plex\.tv-.*", r#"a"} or up{b="c"#);
        let selector = r#"{namespace="media",pod=~"plex\\.tv-.*",container="a\"} or up{b=\"c"}"#;
        assert!(query.contains(selector), "{query}");
    }
}

//! Reads the history of usage and of alerts from Prometheus.

use std::collections::BTreeMap;

use super::{
    error::MonitoringError,
    past_alerts,
    poll::before,
    prometheus::{DataGap, Partial, Prometheus, Series},
    queries,
};
use crate::domain::{ContainerKey, FillHistory, Key, PoolKey, Sample, Text, UsageHistory};

type Part<K, V> = Result<Partial<BTreeMap<K, V>>, MonitoringError>;

/// Reads every part of the history until `give_up` ends. A part that fails is left out and named.
///
/// # Errors
/// If no part can be read.
pub(super) async fn read(
    prometheus: &Prometheus,
    give_up: impl Future<Output = ()> + Clone,
) -> Result<Partial<UsageHistory>, MonitoringError> {
    use queries::*;
    let volumes = fill(prometheus, VOLUME_USED, VOLUME_CAPACITY, volume_key);
    let lvm = fill(prometheus, LVM_USED, LVM_CAPACITY, lvm_key);
    let proxmox = fill(prometheus, PROXMOX_USED, PROXMOX_CAPACITY, proxmox_key);
    let (cpu, memory, volumes, lvm, proxmox, throttling, alerts) = tokio::join!(
        before(give_up.clone(), by_node(prometheus, NODE_CPU)),
        before(give_up.clone(), by_node(prometheus, NODE_MEMORY)),
        before(give_up.clone(), volumes),
        before(give_up.clone(), lvm),
        before(give_up.clone(), proxmox),
        before(give_up.clone(), throttling(prometheus)),
        before(give_up.clone(), past_alerts::read(prometheus)),
    );
    let mut parts = Parts::default();
    let mut data = UsageHistory {
        node_cpu: parts.take("node CPU", cpu),
        node_memory: parts.take("node memory", memory),
        volumes: parts.take("PVCs", volumes),
        pools: parts.take("LVM pools", lvm),
        throttling: parts.take("CPU throttling", throttling),
        past_alerts: parts.take("alerts", alerts),
    };
    data.pools.extend(parts.take("Proxmox VE storage", proxmox));
    parts.finish(data)
}

/// Collects what went wrong in the parts.
#[derive(Default)]
struct Parts {
    any_read: bool,
    failed: Vec<&'static str>,
    first_error: Option<MonitoringError>,
    gaps: Vec<DataGap>,
}

impl Parts {
    fn take<T: Default>(
        &mut self,
        name: &'static str,
        part: Result<Partial<T>, MonitoringError>,
    ) -> T {
        match part {
            Ok(Partial { data, gaps }) => {
                self.any_read = true;
                self.gaps.extend(gaps);
                data
            }
            Err(err) => {
                self.failed.push(name);
                self.first_error.get_or_insert(err);
                T::default()
            }
        }
    }

    fn finish(mut self, data: UsageHistory) -> Result<Partial<UsageHistory>, MonitoringError> {
        // a store that is missing from one response is missing from all
        self.gaps.truncate(1);
        match self.first_error {
            Some(err) if !self.any_read => return Err(err),
            Some(err) => {
                let why = format!("no history of {}: {err}", self.failed.join(", "));
                let is_timeout = err.is_timeout();
                self.gaps.insert(0, DataGap { why, is_timeout });
            }
            None => {}
        }
        let gaps = self.gaps;
        Ok(Partial { data, gaps })
    }
}

/// Returns the samples of each series that has a key and at least one sample.
fn keyed<K: Ord>(all: Vec<Series>, key: fn(&Series) -> Option<K>) -> BTreeMap<K, Vec<Sample>> {
    let sampled = all.into_iter().filter(|series| !series.samples.is_empty());
    sampled
        .filter_map(|series| Some((key(&series)?, series.samples)))
        .collect()
}

async fn by_node(prometheus: &Prometheus, query: &str) -> Part<Text, Vec<Sample>> {
    let found = prometheus.query_range(query, queries::NODE_WINDOW).await?;
    Ok(found.map(|all| keyed(all, |series| series.label("node"))))
}

/// Reads the used bytes of everything that still reports a capacity.
async fn fill<K: Ord>(
    prometheus: &Prometheus,
    used: &str,
    capacity: &str,
    key: fn(&Series) -> Option<K>,
) -> Part<K, FillHistory> {
    let Partial { data, mut gaps } = prometheus.query(capacity).await?;
    let capacities = keyed(data, key);
    let mut used = if capacities.is_empty() {
        Partial::default()
    } else {
        prometheus.query_range(used, queries::FILL_WINDOW).await?
    };
    gaps.append(&mut used.gaps);
    let with_capacity = |(key, used): (K, Vec<Sample>)| {
        let capacity = capacities.get(&key)?.last()?.value as u64;
        (capacity > 0).then_some((key, FillHistory { used, capacity }))
    };
    let data = keyed(used.data, key).into_iter().filter_map(with_capacity);
    Ok(Partial {
        data: data.collect(),
        gaps,
    })
}

async fn throttling(prometheus: &Prometheus) -> Part<ContainerKey, f64> {
    let share = |(key, samples): (ContainerKey, Vec<Sample>)| {
        // both counters are extrapolated, so their ratio can exceed 1
        Some((key, samples.last()?.value.min(1.0)))
    };
    let found = prometheus.query(queries::THROTTLING).await?;
    let found = found.map(|all| keyed(all, container_key));
    Ok(found.map(|all| all.into_iter().filter_map(share).collect()))
}

fn object_key(series: &Series, name: &str) -> Option<Key> {
    Some(Key {
        namespace: series.label("namespace")?,
        name: series.label(name)?,
    })
}

pub(super) fn volume_key(series: &Series) -> Option<Key> {
    object_key(series, "persistentvolumeclaim")
}

pub(super) fn container_key(series: &Series) -> Option<ContainerKey> {
    Some(ContainerKey {
        pod: object_key(series, "pod")?,
        container: series.label("container")?,
    })
}

pub(super) fn lvm_key(series: &Series) -> Option<PoolKey> {
    Some(PoolKey::Lvm {
        node: series.label("node")?,
        device_class: series.label("device_class")?,
    })
}

pub(super) fn proxmox_key(series: &Series) -> Option<PoolKey> {
    let id = series.label("id")?;
    let (node, storage) = id.strip_prefix("storage/")?.split_once('/')?;
    Some(PoolKey::Proxmox {
        node: node.into(),
        storage: storage.into(),
    })
}

//! Usage over time: the console's own samples, and what is derived once from each history.

mod outdated;
mod series;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, OnceLock},
};

use super::{Inventory, Update};
use crate::domain::{
    ContainerKey, Growth, HEAVY_THROTTLING, Key, NodeUsage, PoolKey, PveState, Store, Text, Time,
    UsageHistory,
};
use outdated::OutdatedSizes;
use series::Series;

/// Seconds for which own samples of nodes are kept.
pub(crate) const NODE_RETENTION: u32 = 6 * 3600;
/// Seconds for which own samples of volumes and pools are kept.
const FILL_RETENTION: u32 = 7 * 86_400;
/// Seconds between two searches for the samples of deleted objects.
const PRUNE_INTERVAL: i64 = 600;

/// The console's own samples, and results that last as long as the history from Prometheus.
#[derive(Clone, Debug, Default)]
pub(crate) struct UsageLog {
    /// Cores and bytes of memory in use, by node name.
    pub nodes: Arc<BTreeMap<Text, [Series; 2]>>,
    /// The time of the first own sample of a node.
    pub nodes_since: Option<Time>,
    pub fills: Arc<BTreeMap<Store, OwnFill>>,
    /// The time of the oldest sample of a node in the history from Prometheus.
    pub history_nodes_since: Option<Time>,
    /// The trends in the history from Prometheus, computed on first use.
    pub history_growth: Arc<OnceLock<BTreeMap<Store, Growth>>>,
    /// By PVC.
    outdated: Arc<BTreeMap<Key, OutdatedSizes>>,
    pruned: Option<Time>,
}

/// Own samples of a volume or pool.
#[derive(Clone, Debug, Default)]
pub(crate) struct OwnFill {
    pub used: Series,
    /// The used bytes at which it is full.
    pub capacity: u64,
    /// The trend of these samples, computed on first use.
    pub growth: OnceLock<Option<Growth>>,
}

impl UsageLog {
    fn add_node(&mut self, usage: &NodeUsage, now: Time) {
        self.nodes_since.get_or_insert(now);
        let nodes = Arc::make_mut(&mut self.nodes);
        let [cpu, memory] = nodes.entry(usage.node.clone()).or_default();
        cpu.push(now, usage.cpu.as_f64(), NODE_RETENTION);
        memory.push(now, usage.memory.as_f64(), NODE_RETENTION);
    }

    fn add_fill(&mut self, store: Store, (used, capacity): (u64, u64), now: Time) {
        if capacity == 0 {
            return;
        }
        let fill = Arc::make_mut(&mut self.fills).entry(store).or_default();
        fill.used.push(now, used as f64, FILL_RETENTION);
        fill.capacity = capacity;
        fill.growth.take();
    }

    fn add_storages(&mut self, state: &PveState, now: Time) {
        for storage in &state.storages {
            if storage.active != Some(false)
                && let Some(fill) = storage.used.zip(storage.total)
            {
                self.add_fill(Store::from(storage), fill, now);
            }
        }
    }
}

fn heavily_throttled(history: &UsageHistory) -> BTreeSet<&ContainerKey> {
    let shares = history.throttling.iter();
    let heavy = shares.filter(|(_, share)| **share >= HEAVY_THROTTLING);
    heavy.map(|(container, _)| container).collect()
}

impl Inventory {
    /// Returns the own samples, and what is derived from the history.
    pub(crate) fn usage_log(&self) -> &UsageLog {
        self.recorder.usage();
        &self.usage_log
    }

    /// Keeps the usage that an update reports as own samples.
    pub(crate) fn sample(&mut self, update: &Update, now: Time) {
        let log = &mut self.usage_log;
        match update {
            Update::NodeUsage(nodes) => nodes.iter().for_each(|node| log.add_node(node, now)),
            Update::NodeFill { volumes, .. } => {
                for usage in volumes {
                    if log.is_outdated(usage) {
                        continue;
                    }
                    let store = Store::Claim(usage.claim.clone());
                    log.add_fill(store, (usage.used, usage.usable()), now);
                }
            }
            Update::Proxmox(_, state) => log.add_storages(state, now),
            _ => return,
        }
        let pruned = *log.pruned.get_or_insert(now);
        if now.duration_since(pruned).as_secs().abs() >= PRUNE_INTERVAL {
            self.usage_log.pruned = Some(now);
            self.usage_log.prune_outdated(now);
            self.prune_samples();
        }
    }

    fn prune_samples(&mut self) {
        let log = &mut self.usage_log;
        Arc::make_mut(&mut log.nodes).retain(|name, _| self.node_usage.contains_key(name));
        Arc::make_mut(&mut log.fills).retain(|store, _| match store {
            Store::Claim(key) => self.claims.get(key).is_some(),
            Store::Pool(host, PoolKey::Proxmox { storage, .. }) => {
                let state = self.proxmox.get(host);
                state.is_some_and(|state| state.storages.iter().any(|own| own.name == *storage))
            }
            Store::Pool(..) => false,
        });
    }

    /// Discards what was derived from the history `before`, if the history is another one. Only
    /// the namespaces in which heavy throttling began or ended count as changed.
    pub(super) fn history_replaced(&mut self, before: Option<&UsageHistory>) {
        let history = self.monitoring.history.as_deref();
        let is_same = |(old, new): (&UsageHistory, &UsageHistory)| std::ptr::eq(old, new);
        if before.zip(history).is_some_and(is_same) {
            return;
        }
        let [old, new] =
            [before, history].map(|one| one.map(heavily_throttled).unwrap_or_default());
        for container in old.symmetric_difference(&new) {
            self.changes.record_in(&container.pod.namespace);
        }
        let series = history.into_iter().flat_map(|history| {
            let cpu = history.node_cpu.values();
            cpu.chain(history.node_memory.values())
        });
        let starts = series.filter_map(|samples| Some(samples.first()?.at));
        self.usage_log.history_nodes_since = starts.min();
        self.usage_log.history_growth = Arc::default();
    }
}

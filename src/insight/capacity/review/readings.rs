//! The present value of each figure that the review follows. They are also the day's stored sample.

use std::collections::BTreeMap;

use crate::{
    domain::{
        CompactSort, Compute, Kind, Measure, ObjectRef, Outlook, PoolKey, Profile, Quantity,
        RequestScope, SECONDS_PER_DAY, Store, Text, Time, bytes, seconds_between,
    },
    insight::{
        capacity::{NodeCapacity, Share, classes, namespaces, nodes, of_node},
        trends::{self, FillForecast, Pace},
    },
    inventory::Inventory,
};

/// The number of things of one kind that are followed. It bounds a stored sample.
const MAX_FOLLOWED: usize = 100;
/// Seconds after which the last sample of a volume is not its present use.
const MAX_SAMPLE_AGE: i64 = 2 * 3600;

/// The table that a figure belongs to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TrendGroup {
    Nodes,
    Namespaces,
    Storage,
}

impl TrendGroup {
    pub(super) const fn as_str(self) -> &'static str {
        match self {
            Self::Nodes => "nodes",
            Self::Namespaces => "namespaces",
            Self::Storage => "storage",
        }
    }
}

/// A figure as it is now, in cores or bytes.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Reading {
    pub measure: Measure,
    pub name: String,
    pub object: Option<ObjectRef>,
    /// The value of the measure, which is compared with that of other days.
    pub value: f64,
    /// The amount that counts against the capacity. Of requests, that is the scheduler's sum.
    pub taken: f64,
    pub capacity: Option<f64>,
    /// The share of the capacity that should not be reached.
    pub threshold: f64,
    /// The pace of the storage forecast, which sees a recent change sooner than daily samples do.
    pub recent_pace: Option<Pace>,
}

impl Reading {
    pub(crate) const fn group(&self) -> TrendGroup {
        match &self.measure {
            Measure::Requested(RequestScope::Namespace(_), _) => TrendGroup::Namespaces,
            Measure::Requested(..) => TrendGroup::Nodes,
            Measure::Provisioned(_) | Measure::Used(_) => TrendGroup::Storage,
        }
    }

    pub(crate) fn share(&self) -> Option<f64> {
        self.capacity.map(|capacity| self.taken / capacity)
    }

    /// Formats an amount of this figure, without its sign.
    pub(crate) fn format(&self, amount: f64) -> String {
        match self.measure {
            Measure::Requested(_, Compute::Cpu) if amount != 0.0 && amount.abs() < 1.0 => {
                format!("{:.0}m", amount.abs() * 1000.0)
            }
            Measure::Requested(_, Compute::Cpu) => format!("{:.1}", amount.abs()),
            _ => bytes(amount.abs() as u64),
        }
    }
}

/// All figures that are known, and why others are not.
#[derive(Default)]
pub(crate) struct Readings {
    pub(super) all: Vec<Reading>,
    pub(super) gaps: Vec<String>,
}

impl Readings {
    pub(crate) fn of(inventory: &Inventory, profile: &Profile, now: Time) -> Self {
        let mut readings = Self::default();
        let is_complete = |kind| inventory.freshness(kind).is_complete();
        if is_complete(Kind::Node) && is_complete(Kind::Pod) {
            readings.add_requests(inventory, profile);
        } else {
            let gap = "requests are not followed: that takes all nodes and pods";
            readings.gaps.push(gap.into());
        }
        if is_complete(Kind::Claim) {
            readings.add_classes(inventory, profile);
        }
        readings.add_stores(inventory, profile, now);
        readings
    }

    /// Returns the values by the names of their measures.
    pub(crate) fn sample(&self) -> BTreeMap<String, f64> {
        let all = self.all.iter();
        all.map(|reading| (reading.measure.to_string(), reading.value))
            .collect()
    }

    /// Keeps the first ones of a list that may be too long.
    fn bound<T>(&mut self, list: &mut Vec<T>, plural: &str) {
        if list.len() > MAX_FOLLOWED {
            let gap = format!(
                "only {MAX_FOLLOWED} of {} {plural} are followed",
                list.len()
            );
            self.gaps.push(gap);
            list.truncate(MAX_FOLLOWED);
        }
    }

    fn add_requests(&mut self, inventory: &Inventory, profile: &Profile) {
        let bounds = &profile.thresholds;
        let mut nodes = nodes(inventory, profile);
        // A node that is drained for an hour still counts for the next months.
        let totals = Compute::ALL.map(|resource| {
            let shares = nodes.iter().map(|node| share_of(node, resource));
            Share {
                allocatable: shares.clone().map(|share| share.allocatable).sum(),
                requested: shares.map(|share| share.requested).sum(),
                ..Share::default()
            }
        });
        let mut namespaces = namespaces(inventory);
        self.bound(&mut nodes, "nodes");
        self.bound(&mut namespaces, "namespaces");
        let sums = container_requests(inventory);
        let mut add = |scope: RequestScope, name: &str, shares: [Share; 2]| {
            let (object, threshold) = match &scope {
                RequestScope::Cluster => (None, bounds.cluster_warning),
                RequestScope::Node(node) => (Some((Kind::Node, node)), bounds.blade_critical),
                RequestScope::Namespace(name) => (Some((Kind::Namespace, name)), 1.0),
            };
            let has_capacity = !matches!(scope, RequestScope::Namespace(_));
            let values = sums.get(&scope).copied().unwrap_or_default();
            for (nth, resource) in Compute::ALL.into_iter().enumerate() {
                let capacity = shares[nth].allocatable.as_f64();
                self.all.push(Reading {
                    measure: Measure::Requested(scope.clone(), resource),
                    name: format!("{name} {}", resource.as_str()),
                    object: object.map(|(kind, name)| ObjectRef::new(kind.as_str(), "", name)),
                    value: values[nth].as_f64(),
                    taken: shares[nth].requested.as_f64(),
                    capacity: (has_capacity && capacity > 0.0).then_some(capacity),
                    threshold,
                    recent_pace: None,
                });
            }
        };
        for node in &nodes {
            let scope = RequestScope::Node(node.node.clone());
            add(scope, &node.label, [node.cpu, node.memory]);
        }
        add(RequestScope::Cluster, "cluster", totals);
        for namespace in &namespaces {
            let scope = RequestScope::Namespace(namespace.name.clone());
            add(scope, &namespace.name, [namespace.cpu, namespace.memory]);
        }
    }

    fn add_classes(&mut self, inventory: &Inventory, profile: &Profile) {
        let mut classes = classes(inventory, profile);
        classes.retain(|class| class.given > 0);
        self.bound(&mut classes, "StorageClasses");
        for class in classes {
            // The size of a shared file system is no limit for the sizes of its PVCs.
            let limit = class.fill.filter(|(taken, _)| *taken == class.given);
            self.all.push(Reading {
                name: format!("class {}", class.class),
                object: Some(ObjectRef::new(
                    Kind::StorageClass.as_str(),
                    "",
                    &class.class,
                )),
                measure: Measure::Provisioned(class.class),
                value: class.given as f64,
                taken: class.given as f64,
                capacity: limit.map(|(_, total)| total as f64),
                threshold: profile.thresholds.storage_warning,
                recent_pace: None,
            });
        }
    }

    fn add_stores(&mut self, inventory: &Inventory, profile: &Profile, now: Time) {
        let forecasts = trends::forecasts(inventory, now);
        let mut stores = Vec::from_iter(fills(inventory, &forecasts, now));
        stores.retain(|(_, (_, capacity))| *capacity > 0);
        // pools first, and then the fullest PVCs
        stores.compact_sort_by_key(|(store, (used, capacity))| {
            let free_percent = capacity.saturating_sub(*used) as f64 / *capacity as f64 * 100.0;
            (matches!(store, Store::Claim(_)), free_percent as u64)
        });
        self.bound(&mut stores, "PVCs and pools");
        let label = |name: &Text| match inventory.nodes.find("", name) {
            Some(node) => of_node(inventory, profile, node).label,
            None => name.to_string(),
        };
        for (store, (used, capacity)) in stores {
            let forecast = forecasts.iter().find(|forecast| forecast.store == store);
            self.all.push(Reading {
                name: match &store {
                    Store::Claim(key) => key.to_string(),
                    Store::Pool(_, PoolKey::Lvm { node, device_class }) => {
                        format!("{device_class} on {}", label(node))
                    }
                    Store::Pool(_, PoolKey::Proxmox { node, storage }) => {
                        format!("{storage} on {node}")
                    }
                },
                object: Some(trends::object_of(inventory, &store)),
                measure: Measure::Used(store),
                value: used as f64,
                taken: used as f64,
                capacity: Some(capacity as f64),
                threshold: profile.thresholds.storage_warning,
                recent_pace: forecast.and_then(pace_of),
            });
        }
    }
}

const fn share_of(node: &NodeCapacity, resource: Compute) -> Share {
    match resource {
        Compute::Cpu => node.cpu,
        Compute::Memory => node.memory,
    }
}

/// Returns the values of [`Measure::Requested`], in the order of [`Compute::ALL`].
fn container_requests(inventory: &Inventory) -> BTreeMap<RequestScope, [Quantity; 2]> {
    let mut sums: BTreeMap<RequestScope, [Quantity; 2]> = BTreeMap::new();
    for pod in inventory.pods.iter().filter(|pod| !pod.is_finished()) {
        let Some(node) = &pod.node else {
            continue;
        };
        let [cpu, memory] = Compute::ALL.map(|resource| {
            let containers = pod.spec.containers.iter();
            let requests = containers.filter_map(|container| resource.request_of(container));
            requests.sum::<Quantity>()
        });
        for scope in [
            RequestScope::Cluster,
            RequestScope::Node(node.clone()),
            RequestScope::Namespace(pod.meta.namespace().clone()),
        ] {
            let [all_cpu, all_memory] = sums.entry(scope).or_default();
            *all_cpu += cpu;
            *all_memory += memory;
        }
    }
    sums
}

/// Returns the used and the usable bytes of each PVC and pool that is being measured.
fn fills(
    inventory: &Inventory,
    forecasts: &[FillForecast],
    now: Time,
) -> BTreeMap<Store, (u64, u64)> {
    let is_current = |at: Time| seconds_between(at, now) <= MAX_SAMPLE_AGE;
    let mut fills = BTreeMap::new();
    for usage in inventory.volume_usage.values() {
        if usage.at.is_none_or(is_current) {
            let store = Store::Claim(usage.claim.clone());
            fills.insert(store, (usage.used, usage.usable()));
        }
    }
    for storage in inventory.proxmox.values().flat_map(|state| &state.storages) {
        if let Some(fill) = storage.used.zip(storage.total) {
            fills.insert(Store::from(storage), fill);
        }
    }
    for FillForecast { store, growth, .. } in forecasts {
        if is_current(growth.until) {
            fills.insert(store.clone(), (growth.used, growth.capacity));
        }
    }
    fills
}

/// Returns the pace of a forecast that rests on at least a day.
fn pace_of(forecast: &FillForecast) -> Option<Pace> {
    let growth = &forecast.growth;
    let days = usize::try_from(seconds_between(growth.since, growth.until) / SECONDS_PER_DAY);
    match (growth.outlook, days) {
        (Outlook::Filling { bytes_per_day, .. }, Ok(days @ 1..)) => Some(Pace {
            per_day: bytes_per_day,
            days,
        }),
        _ => None,
    }
}

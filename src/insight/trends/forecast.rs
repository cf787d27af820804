//! Forecasts of when PVCs and pools will be full.

use std::collections::{BTreeMap, BTreeSet};

use super::{Basis, age_remark, fit, statistics::points};
use crate::{
    domain::{
        CompactSort, FillHistory, Growth, Kind, ObjectRef, Outlook, PoolKey, StorageClass, Store,
        Text, Time, bytes, counted,
    },
    insight::Level,
    inventory::Inventory,
};

/// Something that will be full within this many days is marked as a warning, however empty it is.
const WARNING_DAYS: f64 = 7.0;
/// Within this many days, it is an incident too.
const INCIDENT_DAYS: f64 = 4.0;
/// A series has ended if three samples are missing, and at least this many seconds.
const MAX_SAMPLE_AGE: f64 = 1800.0;

/// Seconds after which the history from Prometheus has surely been read again.
const HISTORY_DELAY: f64 = 600.0;

/// The forecast for one PVC or pool.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct FillForecast {
    pub store: Store,
    pub growth: Growth,
    pub basis: Basis,
    now: Time,
}

impl FillForecast {
    fn new(store: &Store, mut growth: Growth, basis: fn(Time) -> Basis, now: Time) -> Self {
        let age = now.duration_since(growth.until).as_secs_f64();
        if age > MAX_SAMPLE_AGE.max(growth.interval * 3.0) {
            growth.outlook = Outlook::Unknown("the last sample is too old");
        }
        Self {
            store: store.clone(),
            basis: basis(growth.since),
            growth,
            now,
        }
    }

    /// Whether there is enough history for an answer.
    pub(crate) const fn is_known(&self) -> bool {
        !matches!(self.growth.outlook, Outlook::Unknown(_))
    }

    /// Returns the days until it is full, if it is full or fills steadily.
    pub(crate) fn days_left(&self) -> Option<f64> {
        match self.growth.outlook {
            Outlook::Full => Some(0.0),
            Outlook::Filling { full_at, .. } => {
                Some(full_at.duration_since(self.now).as_secs_f64().max(0.0) / 86_400.0)
            }
            Outlook::NotFilling | Outlook::Unknown(_) => None,
        }
    }

    /// Returns the level that marks it on every screen.
    pub(crate) fn level(&self) -> Level {
        self.level_within(WARNING_DAYS)
    }

    /// Returns the level that counts for the incidents and the exit code.
    pub(crate) fn urgency(&self) -> Level {
        self.level_within(INCIDENT_DAYS)
    }

    fn level_within(&self, limit: f64) -> Level {
        match self.days_left() {
            Some(days) if days <= limit => Level::Warning,
            _ => Level::Ok,
        }
    }

    /// Returns the used fraction of the usable space.
    pub(crate) fn share(&self) -> f64 {
        self.growth.used as f64 / self.growth.capacity as f64
    }

    /// Returns ` (5m ago)` if its last sample should have been followed by another, and else nothing.
    pub(crate) fn age_remark(&self) -> String {
        let age = self.now.duration_since(self.growth.until).as_secs_f64();
        let is_due = match self.basis {
            Basis::Own(_) => true,
            Basis::Prometheus(_) => age > self.growth.interval + HISTORY_DELAY,
        };
        age_remark(is_due.then_some(self.growth.until), self.now)
    }

    /// Returns `full in 6 days`, `full`, `not filling` or `not enough history`.
    pub(crate) fn summary(&self) -> String {
        let days = self.days_left().unwrap_or_default();
        match self.growth.outlook {
            Outlook::Full => "full".into(),
            Outlook::Filling { .. } => match (days * 24.0).round() as u64 {
                0 => "full within an hour".into(),
                hours @ 1..48 => format!("full in {}", counted(hours, "hour")),
                _ => format!("full in {days:.0} days"),
            },
            Outlook::NotFilling => "not filling".into(),
            Outlook::Unknown(_) => "not enough history".into(),
        }
    }

    /// Returns the summary with the date and the rate, or with the reason that there are none.
    pub(crate) fn statement(&self) -> String {
        let summary = self.summary();
        match self.growth.outlook {
            Outlook::Filling {
                full_at,
                bytes_per_day,
            } => format!(
                "{summary}, on {}, at {} a day",
                full_at.strftime("%Y-%m-%d"),
                bytes(bytes_per_day as u64)
            ),
            Outlook::Unknown(reason) => format!("{summary}: {reason}"),
            Outlook::Full | Outlook::NotFilling => summary,
        }
    }

    /// Returns the statement with its source and span.
    pub(crate) fn describe(&self) -> String {
        format!("{} ({})", self.statement(), self.basis.describe(self.now))
    }

    /// Returns the object that stands for the PVC or pool.
    pub(crate) fn object(&self, inventory: &Inventory) -> ObjectRef {
        object_of(inventory, &self.store)
    }
}

/// Returns the object that stands for a PVC or pool.
pub(crate) fn object_of(inventory: &Inventory, store: &Store) -> ObjectRef {
    match store {
        Store::Claim(key) => Kind::Claim.at(key),
        Store::Pool(host, PoolKey::Proxmox { storage, .. }) => {
            ObjectRef::new("storage", host, storage)
        }
        Store::Pool(_, PoolKey::Lvm { node, .. }) => {
            let statuses = inventory.custom(Kind::LvmNodeStatus.as_str());
            let mut statuses = statuses.into_iter().flat_map(|table| table.iter());
            statuses
                .find(|status| status.meta.name() == node)
                .map_or_else(|| ObjectRef::new("Node", "", node), |own| own.reference())
        }
    }
}

/// Returns the trends in the history from Prometheus. They are computed once for each history.
fn from_prometheus(inventory: &Inventory) -> &BTreeMap<Store, Growth> {
    inventory.usage_log().history_growth.get_or_init(|| {
        let Some(history) = &inventory.monitoring().history else {
            return BTreeMap::new();
        };
        let volumes = history.volumes.iter();
        let volumes = volumes.map(|(key, fill)| (Store::Claim(key.clone()), fill));
        let pools = history.pools.iter();
        let pools = pools.map(|(key, fill)| (Store::Pool(Text::new(), key.clone()), fill));
        let fitted = |(store, fill): (Store, &FillHistory)| {
            Some((store, fit::growth(points(&fill.used), fill.capacity)?))
        };
        volumes.chain(pools).filter_map(fitted).collect()
    })
}

/// Returns the Proxmox VE storages that a pool in Prometheus, which names no installation, may be.
fn storages_of<'a>(inventory: &'a Inventory, pool: &'a PoolKey) -> impl Iterator<Item = Store> {
    let storages = inventory.proxmox.values().flat_map(|state| &state.storages);
    let same = storages.filter(move |own| match pool {
        PoolKey::Proxmox { node, storage } => {
            own.name == *storage && (own.shared || own.node == *node)
        }
        PoolKey::Lvm { .. } => false,
    });
    same.map(Store::from)
}

/// Returns the forecast for a PVC or pool, or `None` if it was never measured.
pub(crate) fn forecast(inventory: &Inventory, store: &Store, now: Time) -> Option<FillForecast> {
    let history = from_prometheus(inventory);
    let growth = match store {
        Store::Pool(_, pool) if storages_of(inventory, pool).count() > 1 => None,
        Store::Pool(_, pool) => history.get(&Store::Pool(Text::new(), pool.clone())),
        Store::Claim(key) => history
            .get(store)
            .filter(|growth| !inventory.usage_log().is_outdated_trend(key, growth)),
    };
    let first = growth.map(|growth| FillForecast::new(store, *growth, Basis::Prometheus, now));
    if first.as_ref().is_some_and(FillForecast::is_known) {
        return first;
    }
    let fill = inventory.usage_log().fills.get(store);
    let growth = fill.and_then(|fill| {
        *fill
            .growth
            .get_or_init(|| fit::growth(fill.used.points(), fill.capacity))
    });
    let own = growth.map(|growth| FillForecast::new(store, growth, Basis::Own, now));
    own.filter(|own| own.is_known() || first.is_none())
        .or(first)
}

/// Returns the forecasts for all PVCs and pools that were measured, the soonest first.
pub(crate) fn forecasts(inventory: &Inventory, now: Time) -> Vec<FillForecast> {
    let knows_claims = inventory.freshness(Kind::Claim).has_rows();
    let measured = from_prometheus(inventory).keys();
    let measured = measured.chain(inventory.usage_log().fills.keys());
    let stores: BTreeSet<Store> = measured
        .filter_map(|store| match store {
            Store::Claim(key) if knows_claims && inventory.claims.get(key).is_none() => None,
            Store::Pool(host, pool) if host.is_empty() => {
                storages_of(inventory, pool).next().or(Some(store.clone()))
            }
            _ => Some(store.clone()),
        })
        .collect();
    soonest_first(inventory, stores.iter(), now)
}

/// Returns the forecasts for the LVM pools whose node and device class are selected, the soonest
/// first.
pub(crate) fn lvm_forecasts(
    inventory: &Inventory,
    now: Time,
    is_selected: impl Fn(&str, &str) -> bool,
) -> Vec<FillForecast> {
    // Pools are ordered after all PVCs.
    let pools = from_prometheus(inventory).keys().rev();
    let pools = pools.take_while(|store| matches!(store, Store::Pool(..)));
    let selected = pools.filter(|store| {
        matches!(store, Store::Pool(_, PoolKey::Lvm { node, device_class }) if is_selected(node, device_class))
    });
    soonest_first(inventory, selected, now)
}

/// Returns the forecasts for the LVM pools that a StorageClass provisions from, the soonest first.
pub(crate) fn class_forecasts(
    inventory: &Inventory,
    class: &StorageClass,
    now: Time,
) -> Vec<FillForecast> {
    let mut parameters = class.parameters.iter();
    match parameters.find(|(name, _)| name.ends_with("/device-class")) {
        Some((_, wanted)) => {
            lvm_forecasts(inventory, now, |_, device_class| *wanted == device_class)
        }
        None => Vec::new(),
    }
}

fn soonest_first<'a>(
    inventory: &Inventory,
    stores: impl Iterator<Item = &'a Store>,
    now: Time,
) -> Vec<FillForecast> {
    let mut all: Vec<FillForecast> = stores
        .filter_map(|store| forecast(inventory, store, now))
        .collect();
    let days = |one: &FillForecast| one.days_left().unwrap_or(f64::MAX);
    all.compact_sort_by(|a, b| {
        days(a)
            .total_cmp(&days(b))
            .then(a.is_known().cmp(&b.is_known()))
    });
    all
}

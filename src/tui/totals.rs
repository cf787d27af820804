//! Totals over the whole cluster. They take longer than a key may wait, so a job computes them
//! from a clone of the inventory.

use std::{
    collections::BTreeMap,
    sync::Arc,
    time::{Duration, Instant},
};

use super::{
    channel::Event, consumers::Consumers, keeping::Seen, node_names::NodeNames, queue::EventSender,
};
use crate::{
    domain::{Profile, Text, Time},
    insight::{
        capacity,
        diagnosis::is_large,
        symptoms::{Symptom, symptoms},
        trends::{self, FillForecast},
        volumes::{backup::CachedGaps, keeping::protection::Protection},
    },
    inventory::Inventory,
};

/// Seconds after which the totals are computed again even without a change, because some symptoms
/// depend only on elapsed time.
const EXPIRE_AFTER_SECS: i64 = 10;
/// The same in a large cluster, where they are costly. Its idle scans have this interval too.
const LARGE_EXPIRE_AFTER_SECS: i64 = 30;

/// The totals of one version of the inventory.
#[derive(Default)]
pub(crate) struct Totals {
    pub nodes: Vec<capacity::NodeCapacity>,
    pub node_names: NodeNames,
    pub cluster: capacity::Cluster,
    pub consumers: Arc<Consumers>,
    /// Why `nodes` and `cluster` lack the requests of some pods.
    pub uncounted_pods: Option<&'static str>,
    /// The sums of each namespace. They read every pod, so they are computed only on request.
    pub namespaces: Option<BTreeMap<Text, capacity::NamespaceUse>>,
    pub symptoms: Vec<Symptom>,
    /// StorageClasses and their usage.
    pub classes: Vec<capacity::ClassUse>,
    /// When PVCs and pools will be full, the soonest first.
    pub forecasts: Vec<FillForecast>,
    /// The PVCs without a proven backup.
    pub backups: CachedGaps,
    /// Whether volumes outlive their PVCs, and how many do. `None` if that cannot be chosen.
    pub keeping: Option<Protection>,
    /// What the console has to keep or remember. It is taken out when the totals arrive.
    pub seen: Seen,
    /// The time it took to compute them.
    pub took: Duration,
    /// The version of the inventory and the time; `None` before the first computation.
    inputs: Option<(u64, Time)>,
}

impl Totals {
    /// Whether they were never computed.
    pub(super) const fn is_blank(&self) -> bool {
        self.inputs.is_none()
    }

    /// Whether computing them again may give another result.
    pub(super) fn is_outdated(&self, inventory: &Inventory, now: Time) -> bool {
        let lifetime = if is_large(inventory) {
            LARGE_EXPIRE_AFTER_SECS
        } else {
            EXPIRE_AFTER_SECS
        };
        self.inputs.is_none_or(|(version, at)| {
            version != inventory.version_without_repeats()
                || now.duration_since(at).as_secs() >= lifetime
        })
    }

    /// Returns the job that computes their successor.
    pub(super) fn job(&self, inventory: &Inventory, profile: &Profile, now: Time) -> TotalsJob {
        TotalsJob {
            inventory: inventory.clone(),
            profile: profile.clone(),
            now,
            backups: self.backups.clone(),
            consumers: Arc::clone(&self.consumers),
            sums_namespaces: false,
        }
    }
}

/// The inputs of [`Totals`].
pub(crate) struct TotalsJob {
    inventory: Inventory,
    profile: Profile,
    now: Time,
    backups: CachedGaps,
    consumers: Arc<Consumers>,
    sums_namespaces: bool,
}

impl TotalsJob {
    pub(crate) const fn inventory(&self) -> &Inventory {
        &self.inventory
    }

    /// Sets whether it also computes the sums of each namespace.
    pub(super) const fn with_namespaces(mut self, is_wanted: bool) -> Self {
        self.sums_namespaces = is_wanted;
        self
    }

    /// Computes the totals on a blocking thread, and sends them to the UI.
    pub(crate) async fn run(self: Box<Self>, ui: EventSender) {
        let computing = tokio::task::spawn_blocking(move || self.compute());
        if let Ok(totals) = computing.await {
            ui.send(Event::Totals(Box::new(totals))).await.ok();
        }
    }

    pub(super) fn compute(mut self) -> Totals {
        let began = Instant::now();
        let inventory = &self.inventory;
        let profile = &self.profile;
        let now = self.now;
        let nodes = capacity::nodes(inventory, profile);
        self.backups.update(inventory, profile, now);
        let can_keep = inventory.keeping().file.is_some();
        Totals {
            cluster: capacity::cluster(inventory, profile, &nodes),
            node_names: NodeNames::new(&nodes),
            nodes,
            consumers: self.consumers.updated(inventory, now),
            uncounted_pods: capacity::uncounted_pods(inventory),
            namespaces: self.sums_namespaces.then(|| {
                let all = capacity::namespaces(inventory).into_iter();
                all.map(|sums| (sums.name.clone(), sums)).collect()
            }),
            symptoms: symptoms(inventory, profile, now),
            classes: capacity::classes(inventory, profile),
            forecasts: trends::forecasts(inventory, now),
            keeping: can_keep.then(|| Protection::of(inventory)),
            seen: Seen::of(inventory),
            backups: self.backups,
            inputs: Some((inventory.version_without_repeats(), now)),
            took: began.elapsed(),
        }
    }
}

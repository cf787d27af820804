//! Watches the discovered kinds that are not in [`Kind::ALL`](crate::domain::Kind::ALL).
//!
//! A cluster may have hundreds of them, and each open watch costs a connection. Only a limited
//! number of kinds therefore get one. The others share a few connections and poll in turn (see
//! `subscriber.rs`).

mod kind_store;
mod metadata;
mod on_demand;
mod requests;
mod selection;
mod shared;
mod slim;
mod subscriber;

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use futures::FutureExt;
use tokio::{
    sync::{Notify, RwLock, mpsc, watch},
    task::{AbortHandle, JoinSet},
};

use super::{
    client::{
        discovery::{Served, discover_all},
        health::{self, Health},
        http::Getter,
    },
    driver::ReadMode,
    translate::SharedTranslator,
};
use crate::{
    domain::{ApiKind, CompactSort, ReadState, Text, UNDISCOVERED_KINDS},
    inventory::{ObjectChange, Update},
    sources::timeout::mark_timeout,
};
use kind_store::KindStore;
use shared::{Shared, put_kind};

pub(crate) use on_demand::FetchError;
pub(super) use requests::unreadable;

/// Interval between discovery runs.
const DISCOVERY_INTERVAL: Duration = Duration::from_secs(60);
/// Delay before discovery is repeated after a failure or after an APIService changed.
const REDISCOVERY_DELAY: Duration = Duration::from_secs(2);

/// Discovers the other kinds of one cluster and runs their watchers.
pub(super) struct OtherKinds {
    shared: Arc<Shared>,
}

/// A kind that was reported to the inventory.
struct RegisteredKind {
    kind: ApiKind,
    watcher: Option<(Arc<KindStore>, AbortHandle)>,
}

/// Returns the placeholder that represents all other kinds until discovery completes.
fn undiscovered() -> ApiKind {
    ApiKind {
        name: UNDISCOVERED_KINDS.into(),
        ..ApiKind::default()
    }
}

impl OtherKinds {
    pub(super) fn new(
        getter: Getter,
        tx: mpsc::Sender<Update>,
        health: watch::Receiver<Health>,
        translator: SharedTranslator,
        apis_changed: Arc<Notify>,
        mode: ReadMode,
    ) -> Self {
        Self {
            shared: Shared::new(getter, tx, health, translator, apis_changed, mode),
        }
    }

    /// Marks the other kinds as loading, so that the inventory is not mistaken for complete.
    pub(super) async fn announce(&self) {
        let loading = put_kind(undiscovered(), ReadState::Loading);
        self.shared.send(vec![loading]).await;
    }

    /// Repeats discovery and keeps a watcher running for each selected kind. After each run,
    /// updates `served` and notifies `discovered`.
    pub(super) async fn run(self, served: Arc<RwLock<Served>>, discovered: Arc<Notify>) {
        let mut health = self.shared.health.clone();
        let mut tasks = JoinSet::new();
        let mut registered = BTreeMap::new();
        let mut is_first = true;
        while !self.shared.tx.is_closed() {
            let mut found = match discover_all(&self.shared.getter).await {
                Ok(found) => found,
                Err(err) => {
                    tracing::debug!(error = ?err.for_log(), retry_ms = REDISCOVERY_DELAY.as_millis(), "discovery failed");
                    if std::mem::take(&mut is_first) {
                        let reason = format!("discovery: {err}");
                        if err.is_timeout() {
                            mark_timeout(&self.shared.tx, &reason).await;
                        }
                        let failed = ReadState::Failed(reason);
                        self.shared
                            .send(vec![put_kind(undiscovered(), failed)])
                            .await;
                    }
                    health::pause(&mut health, REDISCOVERY_DELAY).await;
                    continue;
                }
            };
            is_first = false;
            tracing::debug!(kinds = found.kinds.len(), "discovery completed");
            // A kind does not go away because its server is down.
            for old in &served.read().await.kinds {
                if found.stale_groups.contains(&old.group)
                    && !old.name.is_empty()
                    && !found.kinds.iter().any(|kind| kind.name == old.name)
                {
                    found.kinds.push(old.clone());
                }
            }
            let stale = found
                .stale_groups
                .iter()
                .map(|group| ApiKind::of_stale_group(group));
            let kinds = found.kinds.iter().cloned().chain(stale).collect();
            *served.write().await = found;
            discovered.notify_waiters();
            self.reconcile(&mut registered, kinds, &mut tasks).await;
            while tasks.try_join_next().is_some() {}
            tokio::select! {
                () = health::pause(&mut health, DISCOVERY_INTERVAL) => {}
                () = self.shared.apis_changed.notified() => tokio::time::sleep(REDISCOVERY_DELAY).await,
            }
        }
    }

    /// Removes the kinds that are no longer served or have changed, and starts watchers for new
    /// ones.
    async fn reconcile(
        &self,
        registered: &mut BTreeMap<Text, RegisteredKind>,
        kinds: Vec<ApiKind>,
        tasks: &mut JoinSet<()>,
    ) {
        let mut changes = Vec::new();
        if registered.is_empty() {
            changes.push(ObjectChange::GoneKind(UNDISCOVERED_KINDS.into()));
        }
        let removed: BTreeMap<_, _>;
        (*registered, removed) = std::mem::take(registered)
            .into_iter()
            .partition(|(_, old)| kinds.contains(&old.kind));
        for old in removed.into_values() {
            if let Some((store, task)) = old.watcher {
                task.abort();
                changes.extend(store.remove_all().await);
            }
            changes.push(ObjectChange::GoneKind(old.kind.name));
        }
        let is_new = |kind: &ApiKind| !registered.contains_key(&kind.name);
        let mut new: Vec<_> = kinds.into_iter().filter(is_new).collect();
        // Permits are granted in request order, so start the essential kinds first.
        new.compact_sort_by_key(|kind| !selection::is_essential(kind));
        changes.extend(
            new.iter()
                .map(|kind| put_kind(kind.clone(), selection::initial_state(kind))),
        );
        self.shared.send(changes).await;
        for kind in new {
            let watcher = (selection::initial_state(&kind) == ReadState::Loading).then(|| {
                let store = Arc::new(KindStore::new(self.shared.clone(), kind.clone()));
                (
                    store.clone(),
                    tasks.spawn(subscriber::follow(store).boxed()),
                )
            });
            registered.insert(kind.name.clone(), RegisteredKind { kind, watcher });
        }
    }
}

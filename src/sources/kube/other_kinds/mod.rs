//! Follows the kinds that discovery knows beyond [`Kind::ALL`](crate::domain::Kind::ALL).
//!
//! A cluster may have hundreds, and each open watch costs a connection. So only a bounded number of
//! kinds have one; the others share a few connections and take turns (`follower.rs`).

mod follower;
mod on_demand;
mod requests;
mod selection;
mod slim;

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use tokio::{
    sync::{Notify, RwLock, Semaphore, mpsc, watch},
    task::{AbortHandle, JoinSet},
};

use super::{
    client::{
        discovery::{Served, discover_all},
        health::{self, Health},
        http::Getter,
    },
    translate::SharedTranslator,
};
use crate::{
    domain::{ApiKind, KIND_RECORD, Object, ReadState, Text},
    inventory::{Change, Update},
};
use follower::Follower;

pub(crate) use on_demand::FetchError;
pub(super) use slim::without_secrets;

/// Lists and short watches that are under way at once.
const MOST_REQUESTS: usize = 8;
/// Watches that stay open, beside those of the kinds that are always followed.
const MOST_WATCHES: usize = 24;
/// Time between two discoveries.
const DISCOVER_EVERY: Duration = Duration::from_secs(60);
/// Time before discovery is repeated after it failed, or after an APIService changed.
const DISCOVER_SOON: Duration = Duration::from_secs(2);

/// What the followers of one cluster share.
pub(super) struct OtherKinds {
    getter: Getter,
    tx: mpsc::Sender<Update>,
    health: watch::Receiver<Health>,
    translator: SharedTranslator,
    requests: Semaphore,
    watches: Semaphore,
    /// An APIService changed, as one does when the first CRD of a group is installed.
    apis_changed: Notify,
}

/// A kind that the inventory was told of.
struct Known {
    kind: ApiKind,
    follower: Option<(Arc<Follower>, AbortHandle)>,
}

/// Stands for all other kinds until discovery has named them.
fn undiscovered() -> ApiKind {
    ApiKind {
        name: "custom resources".into(),
        ..ApiKind::default()
    }
}

fn record(kind: &ApiKind, state: &ReadState) -> Change {
    Change::Put(Object::Custom(Arc::new(kind.record(state))))
}

fn forget(kind: &ApiKind) -> Change {
    Change::GoneCustom(KIND_RECORD.into(), kind.record_key())
}

impl OtherKinds {
    pub(super) fn new(
        getter: Getter,
        tx: mpsc::Sender<Update>,
        health: watch::Receiver<Health>,
        translator: SharedTranslator,
    ) -> Arc<Self> {
        Arc::new(Self {
            getter,
            tx,
            health,
            translator,
            requests: Semaphore::new(MOST_REQUESTS),
            watches: Semaphore::new(MOST_WATCHES),
            apis_changed: Notify::new(),
        })
    }

    /// Tells the inventory that more kinds are to come, so that nobody takes it for complete.
    pub(super) async fn announce(&self) {
        let loading = record(&undiscovered(), &ReadState::Loading);
        self.send(vec![loading]).await;
    }

    /// Repeats discovery for ever and keeps a follower running for each kind that is to be read.
    /// `served` is kept up to date, and `discovered` is notified each time.
    pub(super) async fn run(self: Arc<Self>, served: Arc<RwLock<Served>>, discovered: Arc<Notify>) {
        let mut health = self.health.clone();
        let mut tasks = JoinSet::new();
        let mut known = BTreeMap::new();
        let mut is_first = true;
        while !self.tx.is_closed() {
            let found = match discover_all(&self.getter).await {
                Ok(found) => found,
                Err(why) => {
                    if std::mem::take(&mut is_first) {
                        let failed = ReadState::Failed(format!("discovery: {why}"));
                        self.send(vec![record(&undiscovered(), &failed)]).await;
                    }
                    health::pause(&mut health, DISCOVER_SOON).await;
                    continue;
                }
            };
            is_first = false;
            let kinds = found.kinds.clone();
            *served.write().await = found;
            discovered.notify_waiters();
            self.reconcile(&mut known, kinds, &mut tasks).await;
            while tasks.try_join_next().is_some() {}
            tokio::select! {
                () = health::pause(&mut health, DISCOVER_EVERY) => {}
                () = self.apis_changed.notified() => tokio::time::sleep(DISCOVER_SOON).await,
            }
        }
    }

    /// Forgets the kinds that are gone or served differently now, and starts on those that are new.
    async fn reconcile(
        self: &Arc<Self>,
        known: &mut BTreeMap<Text, Known>,
        kinds: Vec<ApiKind>,
        tasks: &mut JoinSet<()>,
    ) {
        let mut changes = Vec::new();
        if known.is_empty() {
            changes.push(forget(&undiscovered()));
        }
        let gone: BTreeMap<_, _>;
        (*known, gone) = std::mem::take(known)
            .into_iter()
            .partition(|(_, old)| kinds.contains(&old.kind));
        for old in gone.into_values() {
            if let Some((follower, task)) = old.follower {
                task.abort();
                changes.extend(follower.forget_all().await);
            }
            changes.push(forget(&old.kind));
        }
        let is_new = |kind: &ApiKind| !known.contains_key(&kind.name);
        let mut new: Vec<_> = kinds.into_iter().filter(is_new).collect();
        // turns are given in the order of asking
        new.sort_by_key(|kind| !selection::is_essential(kind));
        changes.extend(
            new.iter()
                .map(|kind| record(kind, &selection::first_state(kind))),
        );
        self.send(changes).await;
        for kind in new {
            let follower = (selection::first_state(&kind) == ReadState::Loading).then(|| {
                let follower = Arc::new(Follower::new(self.clone(), kind.clone()));
                (follower.clone(), tasks.spawn(follower.run()))
            });
            known.insert(kind.name.clone(), Known { kind, follower });
        }
    }

    async fn send(&self, changes: Vec<Change>) {
        if !changes.is_empty() {
            // the loops end once nobody listens
            self.tx.send(Update::Changes(changes)).await.ok();
        }
    }
}

//! The client, channel and request limits that the kind watchers of one cluster share.

use std::sync::Arc;

use tokio::sync::{Notify, Semaphore, mpsc, watch};

use crate::{
    domain::{ApiKind, KindStatus, ReadState},
    inventory::{ObjectChange, Update},
    sources::kube::{
        client::{health::Health, http::Getter},
        driver::ReadMode,
        translate::SharedTranslator,
    },
};

/// Maximum number of concurrent lists and short watches.
const MAX_REQUESTS: usize = 8;
/// Maximum number of long-running watches, not counting those of essential kinds.
const MAX_WATCHES: usize = 24;

/// State shared by the kind watchers of one cluster.
pub(super) struct Shared {
    pub getter: Getter,
    pub tx: mpsc::Sender<Update>,
    pub health: watch::Receiver<Health>,
    pub translator: SharedTranslator,
    pub mode: ReadMode,
    pub requests: Arc<Semaphore>,
    pub watches: Arc<Semaphore>,
    /// Notified when an APIService changes, for example when the first CRD of a group is installed,
    /// and when a table finds a new kind.
    pub apis_changed: Arc<Notify>,
}

impl Shared {
    pub(super) fn new(
        getter: Getter,
        tx: mpsc::Sender<Update>,
        health: watch::Receiver<Health>,
        translator: SharedTranslator,
        apis_changed: Arc<Notify>,
        mode: ReadMode,
    ) -> Arc<Self> {
        Arc::new(Self {
            getter,
            tx,
            health,
            translator,
            mode,
            requests: Arc::new(Semaphore::new(MAX_REQUESTS)),
            watches: Arc::new(Semaphore::new(MAX_WATCHES)),
            apis_changed,
        })
    }

    pub(super) async fn send(&self, changes: Vec<ObjectChange>) {
        if !changes.is_empty() {
            // The loops end once the receiver is dropped.
            self.tx.send(Update::Changes(changes)).await.ok();
        }
    }
}

/// Returns the change that reports the read state of a kind.
pub(super) fn put_kind(kind: ApiKind, state: ReadState) -> ObjectChange {
    ObjectChange::PutKind(Arc::new(KindStatus { kind, state }))
}

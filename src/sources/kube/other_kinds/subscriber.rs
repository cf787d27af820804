//! Keeps the objects of one kind up to date.
//!
//! A kind without objects is listed again every minute. A kind with objects gets a long-running
//! watch. Once all watch slots are taken, it gets a one-second watch every 30 seconds instead,
//! which returns only the changes.

use std::{ops::ControlFlow, sync::Arc, time::Duration};

use tokio::sync::OwnedSemaphorePermit;

use super::{
    kind_store::{KindEvent, KindStore, key_of},
    requests::{self, Limit, List, ListError},
    selection,
    slim::slim,
};
use crate::{
    domain::Text,
    sources::kube::{
        client::http::ReadError,
        decode::crd::Json,
        driver::{
            Driver, Endpoint, Interruption, ObjectEvent, PageBody, Priority, ReadRequest, Refresh,
            Subscriber,
        },
        wire::ListMeta,
    },
};

/// Interval between lists of a kind that has no objects.
const EMPTY_RELIST_INTERVAL: Duration = Duration::from_secs(60);
/// Interval between polls of a kind that has no open watch.
const POLL_INTERVAL: Duration = Duration::from_secs(30);

/// Lists and watches until the receiver is dropped.
pub(super) async fn follow(store: Arc<KindStore>) {
    let getter = store.shared.getter.clone();
    let health = store.shared.health.clone();
    let mode = store.shared.mode.clone();
    let subscriber = KindSubscriber {
        store,
        events: Vec::new(),
        permit: None,
        is_live: false,
    };
    Driver::new(getter, health, mode, subscriber).run().await;
}

struct KindSubscriber {
    store: Arc<KindStore>,
    /// Events that were not sent yet.
    events: Vec<KindEvent>,
    /// The turn or the watch slot of the current request.
    permit: Option<OwnedSemaphorePermit>,
    /// Whether the current request is a watch, and the one before it has not failed.
    is_live: bool,
}

impl From<ListError> for Interruption {
    fn from(err: ListError) -> Self {
        match err {
            ListError::TooLarge => Self::TooLarge,
            ListError::Read(err) => Self::Failed(err),
        }
    }
}

impl Subscriber for KindSubscriber {
    type Listing = List;
    const PRIORITY: Priority = Priority::Low;

    fn endpoint(&self) -> Endpoint {
        requests::endpoint(&self.store.kind, "", "")
    }

    fn name(&self) -> (Text, Option<Text>) {
        (self.store.kind.name.clone(), None)
    }

    fn is_closed(&self) -> bool {
        self.store.shared.tx.is_closed()
    }

    async fn prepare(&mut self, request: ReadRequest) {
        self.is_live &= !matches!(request, ReadRequest::List(_));
        if request != ReadRequest::Watch {
            let turns = self.store.shared.requests.clone();
            self.permit = turns.acquire_owned().await.ok();
        }
    }

    async fn read_page(
        &mut self,
        list: &mut List,
        body: PageBody<'_>,
    ) -> Result<ListMeta, Interruption> {
        let body = body.bytes().await?;
        let kind = &self.store.kind;
        Ok(list.add_page(kind, &body, Limit::of(kind))?)
    }

    async fn finish_list(&mut self, list: List, _: &str) -> Result<(), Interruption> {
        self.store.replace(list).await?;
        self.is_live = true;
        Ok(())
    }

    async fn apply(&mut self, event: ObjectEvent) -> Result<Text, Interruption> {
        let mut object = event.json()?;
        let version = Json(&object).text("metadata.resourceVersion").into();
        if event.is_deletion {
            self.events.push(KindEvent::Deleted(key_of(&object)));
        } else {
            slim(&self.store.kind, &mut object);
            self.events.push(KindEvent::Put(object));
        }
        Ok(version)
    }

    async fn flush(&mut self) -> Result<(), Interruption> {
        if !self.events.is_empty() {
            self.store.apply(std::mem::take(&mut self.events)).await?;
        }
        Ok(())
    }

    async fn on_live(&mut self) -> Result<(), Interruption> {
        if !std::mem::replace(&mut self.is_live, true) {
            self.store.report_listed().await;
        }
        Ok(())
    }

    /// These kinds have no stale state, and one that is not read takes its incidents away. A single
    /// failed watch is therefore not reported: the next one catches up within seconds.
    async fn on_failure(&mut self, err: &ReadError, _: Duration) -> ControlFlow<()> {
        let is_outage = self.store.shared.health.borrow().outage().is_some();
        if !std::mem::take(&mut self.is_live) || is_outage {
            self.store.report_error(err.clone().into()).await;
        }
        ControlFlow::Continue(())
    }

    async fn on_too_large(&mut self) {
        tracing::warn!(kind = &*self.store.kind.name, "the list is too large");
        self.store.report_error(ListError::TooLarge).await;
    }

    async fn refresh(&mut self) -> Refresh {
        self.permit = None;
        if selection::is_essential(&self.store.kind) {
            return Refresh::Watch;
        }
        if self.store.is_empty().await {
            return Refresh::List(EMPTY_RELIST_INTERVAL);
        }
        self.permit = self.store.shared.watches.clone().try_acquire_owned().ok();
        match self.permit {
            Some(_) => Refresh::Watch,
            None => Refresh::ShortWatch(POLL_INTERVAL),
        }
    }
}

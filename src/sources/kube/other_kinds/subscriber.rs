//! Keeps the objects of one kind up to date.
//!
//! A kind without objects is listed again every minute. A kind with objects gets a long-running
//! watch. Once all watch slots are taken, it gets a one-second watch every 30 seconds instead,
//! which returns only the changes.

use std::{ops::ControlFlow, sync::Arc, time::Duration};

use tokio::{sync::OwnedSemaphorePermit, time::Instant};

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
            Attempt, Driver, Endpoint, Interruption, ListSource, NextStep, ObjectEvent, OnOutage,
            PageBody, Pause, ReadRequest, ReadStep, Subscriber,
        },
        wire::ListMeta,
    },
};

/// Interval between lists of a kind that has no objects.
const EMPTY_RELIST_INTERVAL: Duration = Duration::from_secs(60);
/// Interval between polls of a kind that has no open watch.
const POLL_INTERVAL: Duration = Duration::from_secs(30);
/// Delay before retrying a list that was forbidden or too large.
const REFUSED_RETRY_DELAY: Duration = Duration::from_secs(600);
/// A watch that ends sooner than this is not reopened immediately.
const MIN_WATCH_DURATION: Duration = Duration::from_secs(5);
const LIST: ReadRequest = ReadRequest::List(ListSource::Storage);

/// Lists and watches until the receiver is dropped.
pub(super) async fn follow(store: Arc<KindStore>) {
    let (getter, health) = (store.shared.getter.clone(), store.shared.health.clone());
    let subscriber = KindSubscriber {
        store,
        events: Vec::new(),
        permit: None,
        watch_planned: Instant::now(),
    };
    Driver::new(getter, health, subscriber).run(LIST).await;
}

struct KindSubscriber {
    store: Arc<KindStore>,
    /// Events that were not sent yet.
    events: Vec<KindEvent>,
    /// The turn or the watch slot of the current request.
    permit: Option<OwnedSemaphorePermit>,
    /// The start of the current watch, or of the pause before it.
    watch_planned: Instant,
}

/// A request for one of these kinds is cancelled only if the kind is too large.
impl From<ListError> for Interruption {
    fn from(err: ListError) -> Self {
        match err {
            ListError::TooLarge => Self::Cancelled,
            ListError::Read(err) => Self::Failed(err),
        }
    }
}

impl Subscriber for KindSubscriber {
    type Listing = List;

    fn endpoint(&self) -> Endpoint {
        requests::endpoint(&self.store.kind, "", "")
    }

    fn on_outage(request: ReadRequest) -> OnOutage {
        match request {
            ReadRequest::Watch => OnOutage::Fail,
            _ => OnOutage::Ignore,
        }
    }

    fn is_closed(&self) -> bool {
        self.store.shared.tx.is_closed()
    }

    async fn prepare(&mut self, request: ReadRequest) {
        if request != ReadRequest::Watch {
            let turns = self.store.shared.requests.clone();
            self.permit = turns.acquire_owned().await.ok();
        }
        tracing::debug!(
            kind = &*self.store.kind.name,
            ?request,
            "starting a request"
        );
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
        Ok(self.store.replace(list).await?)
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

    async fn next_step(&mut self, attempt: Attempt) -> NextStep {
        self.permit = None;
        let err = match attempt.result {
            Ok(()) | Err(Interruption::Recovered) => None,
            Err(Interruption::Cancelled) => Some(ListError::TooLarge),
            Err(Interruption::Failed(err) | Interruption::ErrorEvent(err)) => Some(err.into()),
        };
        ControlFlow::Continue(match (attempt.request, err) {
            (ReadRequest::List(_), None) => self.plan_watch().await,
            (ReadRequest::List(_), Some(err)) => self.after_failed_list(err).await,
            (_, err) => self.after_watch(err, attempt.is_outage).await,
        })
    }
}

impl KindSubscriber {
    async fn plan_watch(&mut self) -> ReadStep {
        self.watch_planned = Instant::now();
        if selection::is_essential(&self.store.kind) {
            return ReadStep::now(ReadRequest::Watch);
        }
        if self.store.is_empty().await {
            return poll(EMPTY_RELIST_INTERVAL, LIST);
        }
        self.permit = self.store.shared.watches.clone().try_acquire_owned().ok();
        match self.permit {
            Some(_) => ReadStep::now(ReadRequest::Watch),
            None => poll(POLL_INTERVAL, ReadRequest::ShortWatch),
        }
    }

    async fn after_failed_list(&self, err: ListError) -> ReadStep {
        if let ListError::Read(err) = &err
            && let Some(delay) = err.retry_after()
        {
            return poll(delay, LIST);
        }
        let delay = match err {
            ListError::TooLarge | ListError::Read(ReadError::Forbidden(..)) => REFUSED_RETRY_DELAY,
            ListError::Read(_) => POLL_INTERVAL,
        };
        self.store.report_list_error(err, delay).await;
        poll(delay, LIST)
    }

    /// A failed watch is not reported: listing again either recovers from the error or reports it
    /// in more detail.
    async fn after_watch(&mut self, err: Option<ListError>, is_outage: bool) -> ReadStep {
        if let Some(err) = &err {
            tracing::debug!(kind = &*self.store.kind.name, error = ?err.for_log(), "watch failed");
        }
        match err {
            Some(_) if is_outage => ReadStep::now(LIST),
            _ if self.watch_planned.elapsed() < MIN_WATCH_DURATION => poll(POLL_INTERVAL, LIST),
            Some(_) => ReadStep::now(LIST),
            None => self.plan_watch().await,
        }
    }
}

/// Adds jitter, so that the kinds do not all send requests in the same second.
fn poll(interval: Duration, request: ReadRequest) -> ReadStep {
    let interval = interval.mul_f64(1.0 - fastrand::f64() / 4.0);
    ReadStep::after(Pause::Poll(interval), request)
}

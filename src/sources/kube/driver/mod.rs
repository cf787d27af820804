//! Lists, watches and retries one resource, for built-in kinds, other kinds and server tables.
//!
//! The driver speaks the protocol: pages, streaming lists, frames, bookmarks, the resource version,
//! time-outs and outages. A [`Subscriber`] decodes and keeps the objects, and chooses the next
//! [`ReadStep`], because the cost of a request differs between them.
//!
//! The watcher of `kube-runtime` is not used because it has no protobuf support.

mod batching;
mod endpoint;
mod frames;
mod page;
mod stall;
mod step;
mod stream;
mod subscriber;

use std::ops::ControlFlow;

use tokio::{sync::watch, time::Instant};

use super::client::{
    health::Health,
    http::{Getter, ReadError},
};
pub(crate) use endpoint::ListSource;
pub(super) use endpoint::{Endpoint, Pages};
pub(super) use frames::{MAX_FRAME_BYTES, ObjectEvent};
pub(super) use page::PageBody;
use stall::StallDetector;
pub(super) use step::{Attempt, Interruption, NextStep, OnOutage, Pause, ReadRequest, ReadStep};
pub(super) use subscriber::Subscriber;

/// Keeps one subscriber up to date.
pub(super) struct Driver<S> {
    getter: Getter,
    health: watch::Receiver<Health>,
    endpoint: Endpoint,
    subscriber: S,
    /// The resource version that a watch resumes from. Empty until a list is complete.
    version: String,
}

impl<S: Subscriber> Driver<S> {
    pub(super) fn new(getter: Getter, health: watch::Receiver<Health>, subscriber: S) -> Self {
        Self {
            getter,
            health,
            endpoint: subscriber.endpoint(),
            subscriber,
            version: String::new(),
        }
    }

    /// Runs until the subscriber is closed (`None`), or gives up because of an error.
    pub(super) async fn run(mut self, first: ReadRequest) -> Option<ReadError> {
        let mut step = ReadStep::now(first);
        while step.pause.wait(&mut self.health).await && !self.subscriber.is_closed() {
            let attempt = self.attempt(step.request).await;
            step = match self.subscriber.next_step(attempt).await {
                ControlFlow::Continue(next) => next,
                ControlFlow::Break(err) => return err,
            };
        }
        None
    }

    async fn attempt(&mut self, request: ReadRequest) -> Attempt {
        self.subscriber.prepare(request).await;
        if matches!(request, ReadRequest::List(_) | ReadRequest::StreamingList) {
            self.version.clear();
        }
        let (result, open_for) = match request {
            ReadRequest::List(source) => (self.list(source).await, None),
            _ => match self.open_watch(request).await {
                Ok(stream) => {
                    let opened = Instant::now();
                    (self.follow(stream).await, Some(opened.elapsed()))
                }
                Err(interruption) => (Err(interruption), None),
            },
        };
        Attempt {
            request,
            result,
            open_for,
            can_resume: !self.version.is_empty(),
            is_outage: self.health.borrow().outage().is_some(),
        }
    }

    async fn list(&mut self, source: ListSource) -> Result<(), Interruption> {
        let on_outage = S::on_outage(ReadRequest::List(source));
        let accept = self.endpoint.list_accept;
        let mut pages = self.endpoint.pages(source);
        let mut listing = S::Listing::default();
        let mut version = String::new();
        while let Some(path) = pages.next_path() {
            let detector = StallDetector::new(on_outage);
            let body =
                PageBody::open(&self.getter, &mut self.health, detector, &path, accept).await?;
            let metadata = self.subscriber.read_page(&mut listing, body).await?;
            pages.continue_with(&metadata.next);
            version = metadata.resource_version;
        }
        self.version = version;
        self.subscriber.finish_list(listing, &self.version).await
    }
}

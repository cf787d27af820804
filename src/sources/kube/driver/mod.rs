//! Lists, watches and retries one resource, for built-in kinds, other kinds and server tables.
//!
//! The driver speaks the protocol: pages, streaming lists, frames, bookmarks, the resource version,
//! time-outs, outages and retries. A [`Subscriber`] decodes and keeps the objects, and reports their
//! freshness.
//!
//! The watcher of `kube-runtime` is not used because it has no protobuf support.

mod batching;
mod endpoint;
mod frames;
mod mode;
mod page;
mod retry;
mod retry_log;
mod stall;
mod step;
mod stream;
mod subscriber;

use tokio::{sync::watch, time::Instant};

use super::client::{
    health::Health,
    http::{Getter, ReadError},
};
pub(crate) use endpoint::ListSource;
pub(super) use endpoint::{Endpoint, Pages};
pub(super) use frames::{MAX_FRAME_BYTES, ObjectEvent};
pub use mode::ReadMode;
pub(super) use page::PageBody;
pub(super) use retry::Priority;
use retry::{Outcome, RetryPolicy};
use retry_log::RetryLog;
use step::{Attempt, Pause, ReadStep};
pub(super) use step::{Interruption, ReadRequest, Refresh};
pub(super) use subscriber::Subscriber;

/// Keeps one subscriber up to date.
pub(super) struct Driver<S> {
    getter: Getter,
    health: watch::Receiver<Health>,
    mode: ReadMode,
    endpoint: Endpoint,
    subscriber: S,
    /// The resource version that a watch resumes from. Empty until a list is complete.
    version: String,
    is_listed: bool,
    /// Whether a watch has been given up for its silence.
    is_quiet: bool,
    retry: RetryPolicy,
    log: RetryLog,
}

impl<S: Subscriber> Driver<S> {
    pub(super) fn new(
        getter: Getter,
        health: watch::Receiver<Health>,
        mode: ReadMode,
        subscriber: S,
    ) -> Self {
        let (kind, namespace) = subscriber.name();
        Self {
            getter,
            health,
            mode,
            endpoint: subscriber.endpoint(),
            subscriber,
            version: String::new(),
            is_listed: false,
            is_quiet: false,
            retry: RetryPolicy::new(S::PRIORITY),
            log: RetryLog::new(kind, namespace),
        }
    }

    /// Begins in the way that is fastest for a large resource: with a streaming list if a watch follows.
    pub(super) const fn with_fast_start(mut self) -> Self {
        self.retry
            .begin_with(self.mode.watches(), self.mode.first_list());
        self
    }

    /// Runs until the subscriber is closed (`None`), or gives up because of an error.
    pub(super) async fn run(mut self) -> Option<ReadError> {
        let mut step = ReadStep {
            pause: Pause::None,
            request: self.retry.list(),
        };
        while step.pause.wait(&mut self.health).await && !self.subscriber.is_closed() {
            let attempt = self.attempt(step.request).await;
            let outcome = self.retry.record(attempt, &mut self.log);
            match &outcome {
                Outcome::Current | Outcome::Relist => {}
                Outcome::NotWatchable => self.subscriber.on_polling().await,
                Outcome::TooLarge => self.subscriber.on_too_large().await,
                Outcome::Failed(err, delay) => {
                    self.log.failure(err, *delay, &self.health.borrow());
                    if self.subscriber.on_failure(err, *delay).await.is_break() {
                        return Some(err.clone());
                    }
                }
                Outcome::Shutdown => break,
            }
            let wish = self.subscriber.refresh().await;
            if self.is_listed && !self.mode.watches() {
                // A caller would take the end of this task for a reason to start another.
                return std::future::pending().await;
            }
            step = self.retry.next_step(&outcome, wish);
        }
        None
    }

    async fn attempt(&mut self, request: ReadRequest) -> Attempt {
        self.subscriber.prepare(request).await;
        self.log.start(request);
        if matches!(request, ReadRequest::List(_) | ReadRequest::StreamingList) {
            self.version.clear();
            self.is_listed = false;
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
            is_listed: self.is_listed,
            can_resume: !self.version.is_empty(),
            is_outage: self.health.borrow().outage().is_some(),
        }
    }

    async fn list(&mut self, source: ListSource) -> Result<(), Interruption> {
        let _turn = self.mode.turn(self.getter.timeout().get()).await;
        let accept = self.endpoint.list_accept;
        let mut pages = self.endpoint.pages(source);
        let mut listing = S::Listing::default();
        let mut version = String::new();
        while let Some(path) = pages.next_path() {
            let body = PageBody::open(&self.getter, &mut self.health, &path, accept).await?;
            let metadata = self.subscriber.read_page(&mut listing, body).await?;
            pages.continue_with(&metadata.next);
            version = metadata.resource_version;
        }
        self.subscriber.finish_list(listing, &version).await?;
        (self.version, self.is_listed) = (version, true);
        self.log.live();
        Ok(())
    }
}

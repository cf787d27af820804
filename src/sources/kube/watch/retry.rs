//! Chooses the next request for a built-in kind.
//!
//! A list can be very large, so a watch resumes whenever it can. Without streaming lists, the first
//! list may come from the API server's watch cache; later lists are consistent reads. An expired
//! resource version leads to a new list, after a backoff if that repeats.

use std::time::{Duration, Instant};

use super::retry_log::RetryLog;
use crate::sources::kube::{
    client::http::ReadError,
    driver::{Attempt, Interruption, ListSource, Pause, ReadRequest, ReadStep},
};

/// Initial delay between attempts. It doubles after each failure.
const INITIAL_BACKOFF: Duration = Duration::from_millis(250);
/// Maximum delay between attempts, so that watching resumes within ten seconds after a server
/// recovers.
const MAX_BACKOFF: Duration = Duration::from_secs(6);
/// If a resource version expires again within this time, the next list waits. Otherwise a server
/// whose history is shorter than a list takes would be listed without a pause.
const MIN_EXPIRY_INTERVAL: Duration = Duration::from_secs(30);
/// A watch that ends sooner than this ended abnormally.
const MIN_WATCH_DURATION: Duration = Duration::from_secs(1);
/// After this many consecutive watches end early although the server is reachable, the watcher
/// falls back to lists.
const MAX_EARLY_ENDS: u32 = 5;
/// Interval between lists when watching is not possible.
const RELIST_INTERVAL: Duration = Duration::from_secs(30);

/// The reaction to the end of a request.
pub(super) enum Reaction {
    /// Nothing has failed.
    Continue(ReadRequest),
    /// The kind can be listed but not watched.
    Poll(ReadStep),
    /// The data is stale until this request, which is sent after the delay, succeeds.
    Retry(ReadError, Duration, ReadRequest),
    /// The kind is forbidden or not found, or the program is exiting.
    Stop(Option<ReadError>),
}

/// The reason why a request ended.
enum WatchEnd {
    Shutdown,
    /// A paged list is complete.
    Listed,
    /// The request or the stream failed.
    Failed(ReadError),
    /// The watch ended normally, or can resume from the same resource version.
    Resume,
    /// The watch failed to start or ended immediately. Reopening it without a delay would loop
    /// forever.
    EndedEarly(ReadError),
    /// The server cannot stream lists.
    NoStream,
    /// The kind can be listed but not watched.
    NoWatch,
}

/// The history of a kind's requests.
pub(super) struct RetryPolicy {
    list_source: ListSource,
    /// Whether to try streaming lists.
    streams: bool,
    /// Whether the current watch directly follows a paged list.
    follows_list: bool,
    backoff: Duration,
    expired_at: Option<Instant>,
    /// Number of consecutive watches that ended early although the server was reachable.
    early_ends: u32,
}

impl RetryPolicy {
    pub(super) const fn new(first_list: ListSource) -> Self {
        Self {
            list_source: first_list,
            streams: true,
            follows_list: false,
            backoff: INITIAL_BACKOFF,
            expired_at: None,
            early_ends: 0,
        }
    }

    /// `is_listed` tells whether the last list, paged or streaming, was completed.
    pub(super) fn react(
        &mut self,
        attempt: Attempt,
        is_listed: bool,
        log: &mut RetryLog,
    ) -> Reaction {
        if is_listed {
            // A later list must not be older than what was shown.
            self.list_source = ListSource::Storage;
        }
        let can_resume = attempt.can_resume;
        let end = self.classify(attempt, is_listed);
        self.follows_list = matches!(end, WatchEnd::Listed);
        let resume = match can_resume {
            true => ReadRequest::Watch,
            false => self.list(),
        };
        match end {
            WatchEnd::Shutdown => Reaction::Stop(None),
            WatchEnd::Listed => Reaction::Continue(ReadRequest::Watch),
            WatchEnd::Resume => {
                log.resume();
                self.backoff = INITIAL_BACKOFF;
                self.early_ends = 0;
                Reaction::Continue(resume)
            }
            WatchEnd::EndedEarly(err) => {
                self.early_ends += 1;
                self.retry(err, resume)
            }
            WatchEnd::NoStream => {
                log.restart("falling back to a paged list");
                self.streams = false;
                Reaction::Continue(self.list())
            }
            WatchEnd::NoWatch => {
                log.restart("watching is not possible, so the kind is polled");
                self.backoff = INITIAL_BACKOFF;
                let interval = RELIST_INTERVAL.mul_f64(0.9 + fastrand::f64() / 5.0);
                Reaction::Poll(ReadStep::after(Pause::Poll(interval), self.list()))
            }
            WatchEnd::Failed(ReadError::Gone) => {
                log.restart("the resource version is too old");
                let before = self.expired_at.replace(Instant::now());
                match before.is_none_or(|at| at.elapsed() > MIN_EXPIRY_INTERVAL) {
                    true => Reaction::Continue(self.list()),
                    false => self.retry(ReadError::Gone, self.list()),
                }
            }
            WatchEnd::Failed(err @ (ReadError::Forbidden(..) | ReadError::NotFound(_))) => {
                Reaction::Stop(Some(err))
            }
            WatchEnd::Failed(err) => {
                self.early_ends = 0;
                self.retry(err, resume)
            }
        }
    }

    const fn list(&self) -> ReadRequest {
        match self.streams {
            true => ReadRequest::StreamingList,
            false => ReadRequest::List(self.list_source),
        }
    }

    fn retry(&mut self, err: ReadError, request: ReadRequest) -> Reaction {
        let backoff = self.backoff.mul_f64(0.75 + fastrand::f64() * 0.5);
        let delay = err.retry_after().unwrap_or(backoff);
        self.backoff = (self.backoff * 2).min(MAX_BACKOFF);
        Reaction::Retry(err, delay, request)
    }

    fn classify(&mut self, attempt: Attempt, is_listed: bool) -> WatchEnd {
        let is_paged = matches!(attempt.request, ReadRequest::List(_));
        let is_early = attempt
            .open_for
            .is_none_or(|time| time < MIN_WATCH_DURATION);
        let err = match attempt.result {
            Ok(()) if is_paged => return WatchEnd::Listed,
            Ok(()) if !is_listed => return WatchEnd::NoStream,
            Ok(()) if is_early => {
                ReadError::Transport("every watch closes immediately after it starts".into())
            }
            Ok(()) | Err(Interruption::Recovered) => return WatchEnd::Resume,
            Err(Interruption::Cancelled) => return WatchEnd::Shutdown,
            // etcd is too old for streaming lists. The server reports this inside the stream.
            Err(Interruption::ErrorEvent(ReadError::Server(500, message)))
                if !is_listed && message.contains("storage feature") =>
            {
                return WatchEnd::NoStream;
            }
            Err(Interruption::Failed(err) | Interruption::ErrorEvent(err)) => err,
        };
        match err {
            _ if is_paged => WatchEnd::Failed(err),
            // 422: the feature is disabled. 400: an older server does not know the parameters.
            ReadError::Refused(400 | 422, _) if !is_listed => WatchEnd::NoStream,
            // A proxy may hold back streams, and pass a paged list.
            ReadError::TimedOut(_) if !is_listed => {
                self.streams &= attempt.is_outage;
                WatchEnd::Failed(err)
            }
            // An early end is expected while the server is down.
            ReadError::Transport(_) | ReadError::TimedOut(_) if is_early && !attempt.is_outage => {
                match self.early_ends >= MAX_EARLY_ENDS {
                    true => self.fall_back(),
                    false => WatchEnd::EndedEarly(err),
                }
            }
            // Listing may still be allowed.
            ReadError::Forbidden(..) => self.fall_back(),
            _ => WatchEnd::Failed(err),
        }
    }

    const fn fall_back(&self) -> WatchEnd {
        match self.follows_list {
            true => WatchEnd::NoWatch,
            false => WatchEnd::NoStream,
        }
    }
}

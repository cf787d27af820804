//! Chooses the next request and the pause before it, for every subscriber.
//!
//! A list can be very large, so a watch resumes whenever it can. A resource version that the server
//! refuses leads to a new list. Each failure doubles the pause. A list that succeeds between two
//! failed watches does not shorten it.

use std::time::{Duration, Instant};

use super::{
    endpoint::ListSource,
    retry_log::RetryLog,
    step::{Attempt, Interruption, Pause, ReadRequest, ReadStep, Refresh},
};
use crate::{domain::Backoff, sources::kube::client::http::ReadError};

/// If a resource version is refused again within this time, the next list waits. Otherwise a server
/// whose history is shorter than a list takes would be listed without a pause.
const MIN_EXPIRY_INTERVAL: Duration = Duration::from_secs(30);
/// A watch that ends sooner than this ended abnormally.
const MIN_WATCH_DURATION: Duration = Duration::from_secs(1);
/// A watch that was open for this long ends a series of failures, however it ends.
const STABLE_WATCH_DURATION: Duration = Duration::from_secs(30);
/// After this many consecutive watches end early although the server is reachable, lists replace them.
const MAX_EARLY_ENDS: u32 = 5;
/// Interval between lists when watching is not possible.
const RELIST_INTERVAL: Duration = Duration::from_secs(30);

/// How much it matters that a resource is read again soon.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(in crate::sources::kube) enum Priority {
    /// It recovers within ten seconds of the server.
    High,
    /// It is one of hundreds. It sends nothing more during an outage.
    Low,
}

impl Priority {
    const fn backoff(self) -> Backoff {
        match self {
            Self::High => Backoff {
                first: Duration::from_millis(250),
                longest: Duration::from_secs(6),
            },
            Self::Low => Backoff::from_secs(2, 30),
        }
    }

    /// Returns the pause after a list that is forbidden or too large.
    const fn after_refusal(self) -> Duration {
        Duration::from_secs(match self {
            Self::High => 10,
            Self::Low => 600,
        })
    }
}

/// What the end of a request means.
pub(super) enum Outcome {
    /// The objects are up to date.
    Current,
    /// Only a new list can go on from here.
    Relist,
    /// The resource can be listed but not watched.
    NotWatchable,
    TooLarge,
    /// The objects are stale. Holds the pause.
    Failed(ReadError, Duration),
    Shutdown,
}

/// The history of a resource's requests.
pub(super) struct RetryPolicy {
    priority: Priority,
    list_source: ListSource,
    /// Whether to try streaming lists.
    streams: bool,
    /// Whether the last request was a paged list, and was completed.
    follows_list: bool,
    can_watch: bool,
    failures: u32,
    expired_at: Option<Instant>,
    /// Number of consecutive watches that ended early although the server was reachable.
    early_ends: u32,
}

impl RetryPolicy {
    pub(super) const fn new(priority: Priority) -> Self {
        Self {
            priority,
            list_source: ListSource::Storage,
            streams: false,
            follows_list: false,
            can_watch: false,
            failures: 0,
            expired_at: None,
            early_ends: 0,
        }
    }

    /// Sets whether to try streaming lists. Without them, the first list comes from `source`.
    pub(super) const fn begin_with(&mut self, streams: bool, source: ListSource) {
        (self.streams, self.list_source) = (streams, source);
    }

    pub(super) const fn list(&self) -> ReadRequest {
        if self.streams {
            ReadRequest::StreamingList
        } else {
            ReadRequest::List(self.list_source)
        }
    }

    /// Records the end of a request.
    pub(super) fn record(&mut self, attempt: Attempt, log: &mut RetryLog) -> Outcome {
        if attempt.is_listed {
            // A later list must not be older than what was shown.
            self.list_source = ListSource::Storage;
        }
        if attempt.open_for >= Some(STABLE_WATCH_DURATION) && attempt.is_listed {
            self.failures = 0;
        }
        let is_paged = matches!(attempt.request, ReadRequest::List(_));
        let is_complete_list = is_paged && attempt.result.is_ok();
        self.can_watch = attempt.can_resume || is_complete_list;
        let outcome = match &attempt.result {
            Ok(()) if is_paged => Outcome::Current,
            Ok(()) if !attempt.is_listed => self.use_paged_list(log),
            Ok(()) if is_early(&attempt) && attempt.request != ReadRequest::ShortWatch => {
                let reason = "every watch closes immediately after it starts";
                self.after_failed_watch(ReadError::Transport(reason.into()), &attempt, log)
            }
            Ok(()) | Err(Interruption::InDoubt) => {
                log.resume();
                (self.failures, self.early_ends) = (0, 0);
                Outcome::Current
            }
            Err(Interruption::Cancelled) => Outcome::Shutdown,
            Err(Interruption::TooLarge) => Outcome::TooLarge,
            Err(Interruption::Failed(err)) if err.refuses_version() => {
                log.restart("the server refuses the resource version");
                self.can_watch = false;
                let before = self.expired_at.replace(Instant::now());
                if before.is_none_or(|at| at.elapsed() > MIN_EXPIRY_INTERVAL) {
                    Outcome::Relist
                } else {
                    self.fail(err.clone())
                }
            }
            Err(Interruption::Failed(err)) if is_paged => self.fail(err.clone()),
            Err(Interruption::Failed(err)) => self.after_failed_watch(err.clone(), &attempt, log),
        };
        self.follows_list = is_complete_list;
        outcome
    }

    /// Returns the next step. The subscriber's wish never shortens the pause after a failure.
    pub(super) fn next_step(&mut self, outcome: &Outcome, wish: Refresh) -> ReadStep {
        let poll = |interval| Pause::Poll(jitter(interval));
        let (pause, request) = match wish {
            Refresh::Watch if self.can_watch => (Pause::None, ReadRequest::Watch),
            Refresh::Watch => (Pause::None, self.list()),
            Refresh::ShortWatch(interval) if self.can_watch => {
                (poll(interval), ReadRequest::ShortWatch)
            }
            Refresh::ShortWatch(interval) | Refresh::List(interval) => {
                (poll(interval), self.list())
            }
        };
        let is_polled = matches!(wish, Refresh::List(_));
        if self.follows_list && is_polled {
            self.failures = 0;
        }
        let (pause, request) = match (outcome, self.priority) {
            (Outcome::Current | Outcome::Shutdown, _) => (pause, request),
            (Outcome::Relist, _) => (Pause::None, self.list()),
            (Outcome::NotWatchable, _) if is_polled => (pause, request),
            (Outcome::NotWatchable, _) => (poll(RELIST_INTERVAL), self.list()),
            (Outcome::TooLarge, priority) => (poll(priority.after_refusal()), self.list()),
            (Outcome::Failed(_, delay), Priority::High) => (Pause::UntilRecovery(*delay), request),
            (Outcome::Failed(_, delay), Priority::Low) => (Pause::Poll(*delay), request),
        };
        ReadStep { pause, request }
    }

    fn fail(&mut self, err: ReadError) -> Outcome {
        let backoff = match err {
            ReadError::Forbidden(..) => self.priority.after_refusal(),
            ReadError::NotFound(_) | ReadError::Refused(405, _) => self.priority.backoff().longest,
            _ => self.priority.backoff().delay(self.failures),
        };
        self.failures = self.failures.saturating_add(1);
        let delay = jitter(backoff).max(err.retry_after().unwrap_or_default());
        Outcome::Failed(err, delay)
    }

    fn after_failed_watch(&mut self, err: ReadError, attempt: &Attempt, log: &RetryLog) -> Outcome {
        let is_unusable = match &err {
            // etcd is too old for streaming lists.
            ReadError::Server(500, message) if message.contains("storage feature") => true,
            // The server lacks streaming lists or watches, or only listing is allowed.
            ReadError::Refused(..) | ReadError::Forbidden(..) => true,
            // A server that ignores `watch` responds with a list, which is unreadable as an event.
            ReadError::Unreadable(_) | ReadError::NotFound(_)
                if self.follows_list && is_early(attempt) =>
            {
                true
            }
            // A proxy may hold back streams, and pass a paged list.
            ReadError::TimedOut(_) if !attempt.is_listed => {
                self.streams &= attempt.is_outage;
                false
            }
            // An early end is expected while the server is down.
            ReadError::Transport(_)
            | ReadError::TimedOut(_)
            | ReadError::Server(..)
            | ReadError::Unreadable(_)
                if is_early(attempt) && !attempt.is_outage =>
            {
                self.early_ends += 1;
                self.early_ends > MAX_EARLY_ENDS
            }
            _ => {
                self.early_ends = 0;
                false
            }
        };
        if !is_unusable {
            self.fail(err)
        } else if self.follows_list {
            log.restart("watching is not possible, so the kind is polled");
            self.failures = 0;
            Outcome::NotWatchable
        } else {
            self.use_paged_list(log)
        }
    }

    fn use_paged_list(&mut self, log: &RetryLog) -> Outcome {
        log.restart("falling back to a paged list");
        self.streams = false;
        Outcome::Relist
    }
}

fn is_early(attempt: &Attempt) -> bool {
    attempt.open_for < Some(MIN_WATCH_DURATION)
}

/// Keeps the resources from all sending their requests in the same second.
fn jitter(interval: Duration) -> Duration {
    interval.mul_f64(1.0 - fastrand::f64() / 4.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the requests of a minute in which every watch fails at once, and perhaps every list.
    fn minute(
        priority: Priority,
        err: &ReadError,
        lists_work: bool,
        can_resume: bool,
    ) -> Vec<ReadRequest> {
        let mut policy = RetryPolicy::new(priority);
        let mut log = RetryLog::new("Pod".into(), None);
        let mut request = policy.list();
        let mut sent = Vec::new();
        let mut time = Duration::ZERO;
        while time.as_secs() < 60 && sent.len() < 1000 {
            sent.push(request);
            let works = lists_work && request != ReadRequest::Watch;
            let result = works.then_some(()).ok_or_else(|| err.clone().into());
            let attempt = Attempt {
                request,
                result,
                open_for: None,
                is_listed: lists_work,
                can_resume,
                is_outage: false,
            };
            let outcome = policy.record(attempt, &mut log);
            let step = policy.next_step(&outcome, Refresh::Watch);
            if let Pause::UntilRecovery(pause) | Pause::Poll(pause) = step.pause {
                time += pause;
            }
            request = step.request;
        }
        sent
    }

    #[test]
    fn no_failure_is_repeated_without_a_growing_pause() {
        let text = || "no".into();
        let errors = [
            ReadError::Transport(text()),
            ReadError::Unauthorized(text()),
            ReadError::NotFound(text()),
            ReadError::Gone,
            ReadError::Busy(1),
            ReadError::Refused(400, text()),
            ReadError::Server(503, text()),
            ReadError::Unreadable(text()),
        ];
        for (priority, limit) in [(Priority::High, 40), (Priority::Low, 16)] {
            for err in &errors {
                for (lists_work, can_resume) in [(false, false), (true, false), (true, true)] {
                    let count = minute(priority, err, lists_work, can_resume).len();
                    assert!(count <= limit, "{err}: {count} requests");
                }
            }
        }
    }

    #[test]
    fn a_refused_version_is_never_sent_again() {
        let too_large = ReadError::Server(
            504,
            "Timeout: Too large resource version: 4489, current: 5".into(),
        );
        for err in [ReadError::Gone, too_large] {
            let sent = minute(Priority::High, &err, true, true);
            assert!(sent.windows(2).all(|pair| pair[0] != pair[1]), "{sent:?}");
        }
    }
}

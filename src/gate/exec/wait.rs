//! The one loop that waits for a condition.

use std::{
    sync::{Mutex, PoisonError},
    time::Duration,
};

use tokio::time::Instant;

use crate::gate::{Stop, model::outcome::ProgressFn};

/// The usual time between two reads.
const POLL_INTERVAL: Duration = Duration::from_millis(500);
/// The time after which an unchanged state is reported again, because a busy screen drops reports.
const REPEAT_INTERVAL: Duration = Duration::from_secs(10);
/// How long a controller may retry an error before the wait has failed.
const RETRY_TIMEOUT: Duration = Duration::from_secs(15);
/// How long a guest is watched that a disk error had paused. Its next write may fail too.
pub(in crate::gate) const RELAPSE_TIME: Duration = Duration::from_secs(8);
/// The usual limit for a server that cannot be read.
const UNREADABLE_TIMEOUT: Duration = Duration::from_secs(60);

/// What one read shows of a change. Each text describes the state that was read.
pub(in crate::gate) enum Progress<T = String> {
    Running(String),
    /// An error that its controller may still overcome. It is a failure if it lasts.
    Retrying(String),
    /// Held up, perhaps only temporarily. The reason is the result if the wait times out.
    Blocked {
        state: String,
        reason: String,
    },
    /// Held up until someone intervenes.
    Stuck(String),
    /// The read failed. The wait gives up if that lasts.
    Unreadable(String),
    Done(T),
    Failed(String),
}

impl Progress {
    /// A block whose reason says more than the state of the object.
    pub(in crate::gate) fn blocked_by(reason: String) -> Self {
        Self::Blocked {
            state: reason.clone(),
            reason,
        }
    }

    pub(in crate::gate) fn into_state(self) -> String {
        let (Self::Running(state)
        | Self::Retrying(state)
        | Self::Blocked { state, .. }
        | Self::Stuck(state)
        | Self::Unreadable(state)
        | Self::Done(state)
        | Self::Failed(state)) = self;
        state
    }
}

/// The end of a wait whose condition was not met.
#[derive(Debug)]
pub(in crate::gate) struct Unfinished {
    pub end: WaitEnd,
    /// The last state, or the reason of a block.
    pub state: String,
    pub waited: Duration,
}

/// Why a wait ended before its condition was met.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::gate) enum WaitEnd {
    Failed,
    Blocked,
    Stopped,
    TimedOut,
    /// The last read failed, so the state is not known. The user may also have stopped the wait.
    Unreadable,
}

/// The limits of a wait. Its time runs from its creation.
pub(in crate::gate) struct Wait<'a> {
    started: Instant,
    timeout: Mutex<Duration>,
    interval: Duration,
    retry_timeout: Duration,
    unreadable_timeout: Duration,
    stop: Option<&'a Stop>,
    on_progress: ProgressFn<'a>,
}

impl<'a> Wait<'a> {
    pub(in crate::gate) fn at_most(timeout: Duration) -> Self {
        Self {
            started: Instant::now(),
            timeout: Mutex::new(timeout),
            interval: POLL_INTERVAL,
            retry_timeout: RETRY_TIMEOUT,
            unreadable_timeout: UNREADABLE_TIMEOUT,
            stop: None,
            on_progress: &|_| {},
        }
    }

    pub(in crate::gate) fn every(self, interval: Duration) -> Self {
        Self { interval, ..self }
    }

    pub(in crate::gate) fn unreadable_for(self, unreadable_timeout: Duration) -> Self {
        Self {
            unreadable_timeout,
            ..self
        }
    }

    pub(in crate::gate) fn stopped_by(self, stop: &'a Stop) -> Self {
        Self {
            stop: Some(stop),
            ..self
        }
    }

    /// Has it report each new state.
    pub(in crate::gate) fn reporting_to(self, on_progress: ProgressFn<'a>) -> Self {
        Self {
            on_progress,
            ..self
        }
    }

    /// Raises the timeout, as when a read shows a long grace period.
    pub(in crate::gate) fn extend_to(&self, longer: Duration) {
        let mut timeout = self.timeout.lock().unwrap_or_else(PoisonError::into_inner);
        *timeout = longer.max(*timeout);
    }

    pub(in crate::gate) fn elapsed(&self) -> Duration {
        self.started.elapsed()
    }

    fn has_timed_out(&self) -> bool {
        self.elapsed() >= *self.timeout.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Lets its time pass, and reports the states that `read` returns meanwhile.
    pub(in crate::gate) async fn run_out<F: Future<Output = String>>(
        &self,
        read: impl Fn() -> F,
    ) -> Result<(), Unfinished> {
        let watched = self.until(|| async { Progress::<()>::Running(read().await) });
        match watched.await {
            Err(unfinished) if unfinished.end != WaitEnd::TimedOut => Err(unfinished),
            _ => Ok(()),
        }
    }

    /// Calls `read`, at least once, until it reports an end or a limit is reached.
    pub(in crate::gate) async fn until<T, F>(
        &self,
        mut read: impl FnMut() -> F,
    ) -> Result<T, Unfinished>
    where
        F: Future<Output = Progress<T>>,
    {
        let mut last_read = Instant::now();
        let mut failing_since = None;
        let mut reported: Option<(String, Instant)> = None;
        let (end, state) = loop {
            let progress = read().await;
            match progress {
                Progress::Unreadable(_) => {}
                Progress::Retrying(_) => {
                    last_read = Instant::now();
                    failing_since.get_or_insert(last_read);
                }
                _ => {
                    last_read = Instant::now();
                    failing_since = None;
                }
            }
            let is_stopped = self.stop.is_some_and(Stop::is_requested);
            let has_timed_out = self.has_timed_out();
            let keeps_failing = failing_since.is_some_and(|at| at.elapsed() >= self.retry_timeout);
            let stays_unreadable = last_read.elapsed() >= self.unreadable_timeout;
            let state = match progress {
                Progress::Done(result) => return Ok(result),
                Progress::Failed(state) => break (WaitEnd::Failed, state),
                Progress::Stuck(reason) => break (WaitEnd::Blocked, reason),
                Progress::Retrying(state) if keeps_failing => break (WaitEnd::Failed, state),
                Progress::Unreadable(state) if stays_unreadable || is_stopped || has_timed_out => {
                    break (WaitEnd::Unreadable, state);
                }
                Progress::Blocked { reason, .. } if has_timed_out && !is_stopped => {
                    break (WaitEnd::Blocked, reason);
                }
                Progress::Running(state)
                | Progress::Retrying(state)
                | Progress::Blocked { state, .. }
                | Progress::Unreadable(state) => state,
            };
            if is_stopped {
                break (WaitEnd::Stopped, state);
            }
            if has_timed_out {
                break (WaitEnd::TimedOut, state);
            }
            let is_news = reported
                .as_ref()
                .is_none_or(|(last, at)| *last != state || at.elapsed() >= REPEAT_INTERVAL);
            if is_news {
                (self.on_progress)(state.clone());
                reported = Some((state, Instant::now()));
            }
            tokio::time::sleep(self.interval).await;
        };
        Err(Unfinished {
            end,
            state,
            waited: self.elapsed(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    type Read = fn(String) -> Progress;

    const PENDING: [Read; 4] = [
        Progress::Running,
        Progress::blocked_by,
        Progress::Unreadable,
        Progress::Retrying,
    ];

    fn wait<'a>(timeout: Duration) -> Wait<'a> {
        Wait::at_most(timeout).every(Duration::ZERO)
    }

    /// The end of a wait that reads one state and then success. `None` if it gets that far.
    async fn end_of(wait: &Wait<'_>, first: Read) -> Option<WaitEnd> {
        let mut reads = [first, Progress::Done].into_iter();
        let read = || std::future::ready(reads.next().unwrap()("state".into()));
        wait.until(read).await.err().map(|last| last.end)
    }

    async fn ends_of_pending(wait: &Wait<'_>) -> Vec<Option<WaitEnd>> {
        futures::future::join_all(PENDING.map(|first| end_of(wait, first))).await
    }

    #[tokio::test]
    async fn only_a_final_state_ends_a_wait_within_its_limits() {
        let wait = wait(Duration::MAX);
        assert_eq!(ends_of_pending(&wait).await, [None; 4]);
        assert_eq!(end_of(&wait, Progress::Stuck).await, Some(WaitEnd::Blocked));
        assert_eq!(end_of(&wait, Progress::Failed).await, Some(WaitEnd::Failed));
    }

    #[tokio::test]
    async fn a_timeout_tells_a_block_from_a_state_that_was_not_read() {
        let expected = [
            WaitEnd::TimedOut,
            WaitEnd::Blocked,
            WaitEnd::Unreadable,
            WaitEnd::TimedOut,
        ];
        assert_eq!(
            ends_of_pending(&wait(Duration::ZERO)).await,
            expected.map(Some)
        );
    }

    #[tokio::test]
    async fn errors_have_limits_of_their_own() {
        let wait = Wait {
            retry_timeout: Duration::ZERO,
            ..wait(Duration::MAX).unreadable_for(Duration::ZERO)
        };
        let expected = [None, None, Some(WaitEnd::Unreadable), Some(WaitEnd::Failed)];
        assert_eq!(ends_of_pending(&wait).await, expected);
    }

    #[tokio::test]
    async fn a_timeout_is_extended_but_never_shortened() {
        let wait = wait(Duration::ZERO);
        wait.extend_to(Duration::MAX);
        wait.extend_to(Duration::ZERO);
        assert_eq!(end_of(&wait, Progress::Running).await, None);
    }

    #[tokio::test]
    async fn a_stop_ends_the_wait_but_does_not_hide_a_result() {
        let stop = Stop::default();
        stop.ask();
        let wait = wait(Duration::MAX).stopped_by(&stop);
        assert_eq!(
            end_of(&wait, Progress::Running).await,
            Some(WaitEnd::Stopped)
        );
        assert_eq!(end_of(&wait, Progress::Done).await, None);
    }

    #[tokio::test]
    async fn only_new_states_are_reported() {
        let reported = Mutex::new(Vec::new());
        let report = |state: String| reported.lock().unwrap().push(state);
        let mut states = ["a", "a", "b"].map(String::from).into_iter();
        let read =
            || std::future::ready(states.next().map_or(Progress::Done(()), Progress::Running));
        wait(Duration::MAX)
            .reporting_to(&report)
            .until(read)
            .await
            .unwrap();
        assert_eq!(*reported.lock().unwrap(), ["a", "b"]);
    }
}

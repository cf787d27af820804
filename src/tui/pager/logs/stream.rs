//! The log of one container, across connections and restarts.

use std::sync::Arc;

use jiff::SignedDuration;

use super::{
    cursor::{Cursor, split_stamp, written_time},
    failure::LogFailure,
    lifecycle::{Lifecycle, has_run, never_started},
    range::TimeRange,
};
use crate::{
    domain::{Backoff, ContainerState, Pod, Time},
    tui::pager::entry::{Entry, LineBuffer, Source},
};

/// Number of past lines that are fetched of each container when a log is opened.
pub(crate) const LOG_TAIL: u32 = 1000;
const BACKOFF: Backoff = Backoff::from_secs(1, 30);
/// A connection that lasts this long resets the delay between attempts.
const STABLE_AFTER: SignedDuration = SignedDuration::from_secs(10);
/// Number of attempts to read a log that cannot grow.
const MAX_ATTEMPTS: u32 = 3;

/// The options of a view that decide what is read.
#[derive(Clone, Copy, Default)]
pub(super) struct Mode {
    /// Whether logs are followed.
    pub is_live: bool,
    pub previous: bool,
    pub is_dump: bool,
    pub range: Option<TimeRange>,
    /// When the view was opened.
    pub opened: Time,
}

/// Where a read starts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LogStart {
    /// At the last [`LOG_TAIL`] lines.
    Tail,
    Beginning,
    Since(Time),
}

/// A request for the log.
pub(super) struct Read {
    pub id: u64,
    pub source: Arc<Source>,
    pub previous: bool,
    pub follow: bool,
    pub start: LogStart,
}

/// The state of the container.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Instance {
    restarts: i32,
    has_log: bool,
    is_running: bool,
    /// Whether the container will not run again.
    is_final: bool,
}

impl Instance {
    /// Without a status, the server is asked for the log unless the pod is pending.
    fn of(pod: &Pod, container: &str) -> Self {
        let status = pod.status_of(container);
        let state = status.map(|status| &status.state);
        let mut init = pod.spec.init_containers.iter();
        let runs_once = init.any(|init| *init.name == *container && !init.is_sidecar());
        let succeeded =
            matches!(state, Some(ContainerState::Terminated(end)) if end.exit_code == 0);
        Self {
            restarts: status.map_or(0, |status| status.restarts),
            has_log: status.map_or(&*pod.phase != "Pending", has_run),
            is_running: matches!(state, Some(ContainerState::Running(_))),
            is_final: pod.is_finished() || runs_once && succeeded,
        }
    }
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum State {
    /// To be read at this time, or once the container has started.
    Due(Time),
    Reading {
        id: u64,
        since: Time,
        /// The state of the container when the read began.
        instance: Instance,
    },
    /// Nothing more can be read until the container changes.
    Complete,
}

/// The reading of one container's log.
pub(super) struct Stream {
    pub source: Arc<Source>,
    pub lifecycle: Lifecycle,
    instance: Instance,
    state: State,
    /// Whether the end of the previous instance's log has yet to be read.
    is_behind: bool,
    first_start: LogStart,
    cursor: Cursor,
    partial: LineBuffer,
    /// The places of the first and the last line in the merged log.
    span: Option<(Time, Time)>,
    /// Number of lines that were written before the view was opened.
    past_lines: u32,
    /// Whether lines were kept that the time range could not be applied to.
    has_untimed_lines: bool,
    attempts: u32,
    error: Option<LogFailure>,
}

impl Stream {
    pub(super) fn new(source: Source, pod: &Pod, lifecycle: Lifecycle, start: LogStart) -> Self {
        Self {
            instance: Instance::of(pod, &source.container),
            source: Arc::new(source),
            lifecycle,
            state: State::Due(Time::MIN),
            is_behind: false,
            first_start: start,
            cursor: Cursor::default(),
            partial: LineBuffer::default(),
            span: None,
            past_lines: 0,
            has_untimed_lines: false,
            attempts: 0,
            error: None,
        }
    }

    /// Returns the ID of the read in progress.
    pub(super) const fn id(&self) -> Option<u64> {
        match self.state {
            State::Reading { id, .. } => Some(id),
            _ => None,
        }
    }

    /// Whether the stream will never need a connection again.
    pub(super) fn is_done(&self) -> bool {
        self.instance.is_final && (self.state == State::Complete || !self.instance.has_log)
    }

    /// Returns the place of the last line or marker.
    pub(super) fn last_order(&self) -> Option<Time> {
        let last_line = self.span.map(|(_, last)| last);
        last_line.max(self.lifecycle.last_order())
    }

    /// Returns why the log is missing or incomplete.
    pub(super) fn problem(&self, pod: &Pod) -> Option<LogFailure> {
        let status = pod.status_of(&self.source.container);
        let waiting = (!self.instance.has_log).then(|| LogFailure::new(never_started(pod, status)));
        let untimed = "lines without a time are shown whatever the time range";
        let untimed = self.has_untimed_lines.then(|| LogFailure::new(untimed));
        waiting.or_else(|| self.error.clone()).or(untimed)
    }

    /// Applies the pod's current status.
    pub(super) fn observe(&mut self, pod: &Pod) {
        let old = self.instance;
        let new = Instance::of(pod, &self.source.container);
        if old == new {
            return;
        }
        let restarts = new.restarts - old.restarts;
        let was_read = old.has_log && self.state == State::Complete;
        self.is_behind |= restarts > i32::from(was_read);
        if restarts > 0 || self.id().is_none() {
            (self.state, self.attempts) = (State::Due(Time::MIN), 0);
        }
        self.instance = new;
    }

    /// Starts a read if one is due.
    pub(super) fn poll(
        &mut self,
        mode: Mode,
        now: Time,
        next_id: &mut impl FnMut() -> u64,
    ) -> Option<Read> {
        if !self.instance.has_log || !matches!(self.state, State::Due(at) if at <= now) {
            return None;
        }
        let id = next_id();
        self.state = State::Reading {
            id,
            since: now,
            instance: self.instance,
        };
        self.partial = LineBuffer::default();
        Some(Read {
            id,
            source: self.source.clone(),
            previous: mode.previous || self.is_behind,
            follow: mode.is_live && !self.is_behind,
            start: self
                .cursor
                .rewind()
                .map_or(self.first_start, LogStart::Since),
        })
    }

    /// Returns the new lines in a chunk.
    pub(super) fn receive(&mut self, chunk: &str, mode: Mode) -> Vec<Entry> {
        self.error = None;
        let text = self.partial.push(chunk);
        self.entries(&text, mode)
    }

    fn entries(&mut self, text: &str, mode: Mode) -> Vec<Entry> {
        let mut entries = Vec::new();
        for line in text.lines() {
            let (stamp, text) = split_stamp(line, mode.is_dump);
            if !self.cursor.advance(stamp) {
                continue;
            }
            let time = match stamp {
                None if mode.is_dump => written_time(text, mode.opened),
                stamp => stamp,
            };
            // the lines of one container keep their order, whatever their times
            let last = self.span.map(|(_, last)| last);
            let order = time.max(last).unwrap_or(Time::MIN);
            self.span = Some((self.span.map_or(order, |(first, _)| first), order));
            if mode.range.is_some_and(|range| !self.admit(range, order)) {
                continue;
            }
            let is_past = stamp.is_some_and(|at| at.as_second() <= mode.opened.as_second() + 1);
            self.past_lines = self.past_lines.saturating_add(u32::from(is_past));
            entries.push(Entry {
                order,
                stamp: stamp.into(),
                source: Some(self.source.clone()),
                ..Entry::logged(text)
            });
        }
        entries
    }

    /// Returns whether a line of this time belongs to the range. The API has no parameter for its
    /// end, so the read stops once the log has passed it.
    fn admit(&mut self, range: TimeRange, time: Time) -> bool {
        if time == Time::MIN {
            self.has_untimed_lines = true;
            return true;
        }
        if range.until.is_some_and(|until| time >= until) {
            self.state = State::Complete;
        }
        range.contains(time)
    }

    /// Returns, once, a marker for the place above which the lines of this container are missing.
    pub(super) fn tail_marker(&mut self) -> Option<Entry> {
        if self.first_start != LogStart::Tail || self.past_lines < LOG_TAIL {
            return None;
        }
        self.first_start = LogStart::Beginning;
        let (oldest, _) = self.span?;
        let before = oldest.checked_sub(SignedDuration::from_nanos(1));
        let text = "earlier lines of this container are not loaded";
        Some(Entry::marker(&self.source, before.ok()?, text))
    }

    /// Handles the end of a read, and returns the last line if it had no line break.
    pub(super) fn end(&mut self, error: Option<LogFailure>, mode: Mode, now: Time) -> Vec<Entry> {
        let State::Reading {
            since, instance, ..
        } = self.state
        else {
            return Vec::new();
        };
        let is_stable = now.duration_since(since) >= STABLE_AFTER;
        self.attempts = if is_stable { 1 } else { self.attempts + 1 };
        let is_over = error.is_none() || self.attempts >= MAX_ATTEMPTS;
        self.state = if !mode.is_live {
            State::Complete
        } else if self.is_behind && is_over {
            (self.is_behind, self.attempts) = (false, 0);
            State::Due(Time::MIN)
        } else if instance != self.instance {
            State::Due(Time::MIN)
        } else if !instance.is_running && is_over {
            State::Complete
        } else {
            let due = now.checked_add(BACKOFF.delay(self.attempts - 1));
            State::Due(due.unwrap_or(now))
        };
        // a line that a lost connection cut is read again
        let partial = self.partial.take();
        let rest = error.is_none().then_some(partial);
        self.error = error;
        self.entries(&rest.unwrap_or_default(), mode)
    }
}

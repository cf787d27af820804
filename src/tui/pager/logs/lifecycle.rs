//! Turns changes of a container's status into marker lines.

use std::sync::Arc;

use jiff::SignedDuration;

use crate::{
    domain::{ContainerState, ContainerStatus, Pod, Terminated, Time},
    tui::pager::entry::{Entry, Source},
};

/// A status has whole seconds, and a container's last lines may be from the end of that second.
const REST_OF_SECOND: SignedDuration = SignedDuration::from_nanos(999_999_999);

/// The latest start and end of a container that need no marker.
#[derive(Default)]
pub(super) struct Lifecycle {
    started: Option<Time>,
    finished: Option<Time>,
}

impl Lifecycle {
    /// Starts after the events in a status. With `marks_failure`, the end of a container that is
    /// still down gets a marker.
    pub(super) fn after(status: &ContainerStatus, marks_failure: bool) -> Self {
        let end = status.last_termination();
        let finished = end.and_then(|end| end.finished);
        if let ContainerState::Running(since) = status.state {
            let started = since.time();
            return Self { started, finished };
        }
        let is_marked = marks_failure && end.is_some_and(|end| end.exit_code != 0);
        let before = status.last.as_ref().and_then(|last| last.finished);
        Self {
            started: end.and_then(|end| end.started),
            finished: if !is_marked {
                finished
            } else if before < finished {
                before
            } else {
                None
            },
        }
    }

    /// Returns the markers for the starts and ends that are new.
    pub(super) fn markers(&mut self, source: &Arc<Source>, pod: &Pod) -> Vec<Entry> {
        let Some(status) = pod.status_of(&source.container) else {
            return Vec::new();
        };
        let mut markers = Vec::new();
        let (end, running) = match &status.state {
            ContainerState::Terminated(end) => (Some(&**end), None),
            ContainerState::Running(since) => (None, since.time()),
            _ => (None, None),
        };
        for end in status.last.as_deref().into_iter().chain(end) {
            markers.extend(self.start(source, pod, end.started));
            markers.extend(self.end(source, end));
        }
        markers.extend(self.start(source, pod, running));
        markers
    }

    fn start(&mut self, source: &Arc<Source>, pod: &Pod, at: Option<Time>) -> Option<Entry> {
        if at <= self.started {
            return None;
        }
        let at = at?;
        let is_restart = self.started.replace(at).is_some();
        let text = match (is_restart, &pod.node) {
            (true, _) => "restarted".to_owned(),
            (false, Some(node)) => format!("started in {} on {node}", pod.meta.name()),
            (false, None) => format!("started in {}", pod.meta.name()),
        };
        let mut marker = Entry::marker(source, at, &format!("{} {text}", source.container));
        // a restart within one second follows the end
        marker.order = self.finished.map_or(at, |end| at.max(end_of_second(end)));
        Some(marker)
    }

    fn end(&mut self, source: &Arc<Source>, end: &Terminated) -> Option<Entry> {
        if end.finished <= self.finished {
            return None;
        }
        let at = end.finished?;
        self.finished = Some(at);
        let name = &source.container;
        let reason = end.word();
        let code = end.exit_code;
        let text = format!("{name} ended: {reason}, exit code {code}");
        let mut marker = Entry::marker(source, at, &text);
        marker.order = end_of_second(at);
        Some(marker)
    }

    /// Returns the place of the last marker.
    pub(super) fn last_order(&self) -> Option<Time> {
        self.started.max(self.finished.map(end_of_second))
    }
}

fn end_of_second(time: Time) -> Time {
    time.checked_add(REST_OF_SECOND).unwrap_or(time)
}

/// Whether a container has run, so that it has a log.
pub(super) fn has_run(status: &ContainerStatus) -> bool {
    status.last.is_some() || !matches!(status.state, ContainerState::Waiting { .. })
}

/// Explains why a container has not run.
pub(super) fn never_started(pod: &Pod, status: Option<&ContainerStatus>) -> String {
    match status.map(|status| &status.state) {
        Some(ContainerState::Waiting { reason, message }) if !message.is_empty() => {
            format!("never started ({reason}: {message})")
        }
        Some(ContainerState::Waiting { reason, .. }) if !reason.is_empty() => {
            format!("never started ({reason})")
        }
        _ if pod.node.is_none() => "not scheduled yet".into(),
        _ => "not started yet".into(),
    }
}

//! Decides which warnings about an object still count, and which one leads.

use std::sync::Arc;

use crate::{
    domain::{Conditions, ContainerStatus, Event, Kind, Meta, Pod, Text, Time},
    insight::diagnosis::{
        engine::{context::Context, signal::Signal},
        logs::retry::{Indirect, follows_from, is_conflict},
        lookup::success,
    },
};

/// An event that is this many seconds older than a newer one with the same reason is superseded.
/// This exceeds the longest backoff between retries.
const SUPERSEDED_AFTER_SECONDS: i64 = 1200;
/// The reasons of the events in which each attempt at an operation on a volume reports one error.
const ATTEMPTS: [&str; 5] = [
    "ProvisioningFailed",
    "FailedAttachVolume",
    "FailedMount",
    "VolumeResizeFailed",
    "VolumeFailedDelete",
];

impl<'a> Context<'a> {
    /// Returns the newest selected warning that still counts. One that gives a reason comes first.
    pub(crate) fn leading_error(
        &self,
        kind: &str,
        meta: &Meta,
        is_selected: impl Fn(&Event) -> bool,
    ) -> Option<&'a Event> {
        let events = self.inventory().events_about(kind, meta);
        let all = events.iter().copied().map(|event| &**event);
        all.filter(|event| event.warning && is_selected(event) && !self.is_past(event, &events))
            .max_by_key(|event| Indirect::from_error(&event.message).is_none())
    }

    /// Matches the selected events about an object against the runbooks, newest first. Skips an
    /// event that is much older than a matched event with the same reason.
    pub(crate) fn read_events(
        &mut self,
        kind: &str,
        meta: &Meta,
        is_selected: impl Fn(&Event) -> bool,
    ) -> usize {
        let mut hits = 0;
        let mut matched: Vec<(Text, Option<Time>)> = Vec::new();
        let events = self.inventory().events_about(kind, meta);
        for event in events.iter().copied().rev() {
            let superseded = matched.iter().any(|(reason, newer)| {
                *reason == event.reason
                    && newer.zip(event.last).is_some_and(|(newer, last)| {
                        newer.duration_since(last).as_secs() > SUPERSEDED_AFTER_SECONDS
                    })
            });
            if superseded || self.is_past(event, &events) || !is_selected(event) {
                continue;
            }
            let before = self.findings.mark();
            let hit = self.match_runbooks(&Signal::event(event));
            if let Some(retry) =
                other_attempts(event, &events).find(|other| is_retry_of(other, event))
            {
                self.support_since(before, Signal::event(retry).evidence());
            }
            if hit > 0 {
                matched.push((event.reason.clone(), event.last));
            }
            hits += hit;
        }
        hits
    }

    /// Whether the custom resource that an event is about has worked since.
    fn has_worked_since(&self, event: &Event) -> bool {
        let table = self.inventory().custom(&event.about_kind);
        let object = table.and_then(|table| table.get(&event.about));
        let success = object.and_then(|object| success::last_success(object));
        event.last.is_some() && event.last < success
    }

    /// Whether a failure event no longer counts: it is a conflict, another one among `events` reports success or says
    /// why the operation fails, or its object has got past that step. The success event may have expired.
    pub(crate) fn is_past(&self, event: &Event, events: &[&Arc<Event>]) -> bool {
        let pod = || {
            let pods = &self.inventory().pods;
            if event.about_kind != "Pod" {
                return None;
            }
            pods.get(&event.about)
        };
        let has_run = |pod: &Pod| {
            let mut ends = pod
                .statuses
                .iter()
                .filter_map(ContainerStatus::last_termination);
            pod.is_finished() && ends.any(|end| end.started.is_some())
        };
        is_resolved(event, events)
            || is_conflict(&event.message)
            || self.has_worked_since(event)
            || other_attempts(event, events)
                .any(|other| is_retry_of(event, other) || is_replaced_by(event, other))
            || match &*event.reason {
                "FailedScheduling" => pod().is_some_and(|pod| pod.node.is_some()),
                "NodeNotReady" => pod()
                    .and_then(|pod| self.inventory().nodes.find("", pod.node.as_ref()?))
                    .is_some_and(|node| node.conditions.as_slice().holds("Ready")),
                "FailedMount" | "FailedAttachVolume" | "FailedCreatePodSandBox" => {
                    pod().is_some_and(|pod| has_run(pod))
                }
                "SyncFailed" if event.about_kind == Kind::Vmi.as_str() => {
                    let vmi = self.inventory().vmis.get(&event.about);
                    let started = vmi.and_then(|vmi| vmi.running_since);
                    event.last.is_some() && event.last < started
                }
                _ => false,
            }
    }
}

/// Pairs of a failure reason and the success reason that resolves it.
const RESOLVED_BY: [(&str, &str); 6] = [
    ("FailedAttachVolume", "SuccessfulAttachVolume"),
    ("ProvisioningFailed", "ProvisioningSucceeded"),
    ("VolumeResizeFailed", "VolumeResizeSuccessful"),
    ("FileSystemResizeFailed", "FileSystemResizeSuccessful"),
    ("FailedScheduling", "Scheduled"),
    ("FailedCreatePodSandBox", "Started"),
];

/// Whether a later success event resolved a failure event. If the failure names a volume, the
/// success must name it too.
pub(crate) fn is_resolved(event: &Event, events: &[&Arc<Event>]) -> bool {
    let Some((_, success)) = RESOLVED_BY
        .iter()
        .find(|(failure, _)| *event.reason == **failure)
    else {
        return false;
    };
    let volume = volume_in(event);
    events.iter().any(|later| {
        *later.reason == **success
            && later.last.zip(event.last).is_some_and(|(a, b)| a >= b)
            && volume.is_none_or(|volume| later.message.contains(volume))
    })
}

/// Returns the volume that an event names.
pub(crate) fn volume_in(event: &Event) -> Option<&str> {
    let (_, rest) = event.message.split_once("volume \"")?;
    rest.split('"').next()
}

/// Returns the other errors of the operation that an event is about.
fn other_attempts<'e>(
    event: &'e Event,
    events: &'e [&Arc<Event>],
) -> impl Iterator<Item = &'e Event> {
    let is_answer = |event: &Event| event.message.contains("rpc error");
    events.iter().map(|other| &***other).filter(move |other| {
        other.reason == event.reason
            && ATTEMPTS.contains(&&*event.reason)
            && other.message != event.message
            && volume_in(other) == volume_in(event)
            && (other.reporter == event.reporter || is_answer(other) && is_answer(event))
    })
}

/// Whether an event only reports what a retry meets after the error in `first`.
fn is_retry_of(event: &Event, first: &Event) -> bool {
    first.first.or(first.last) <= event.first.or(event.last)
        && follows_from(&event.message, &first.message)
}

/// Whether an error has ended, and the attempts now fail for another reason. An error that occurred
/// only once may instead have caused the later ones.
fn is_replaced_by(event: &Event, later: &Event) -> bool {
    event.count > 1
        && later.count > 1
        && event.last.is_some()
        && event.last < later.first
        && Indirect::from_error(&later.message).is_none()
}

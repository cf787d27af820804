//! Weighs the log of a CSI driver for one operation on one volume.

use std::sync::Arc;

use crate::{
    domain::{Backend, Claim, LogKey, ObjectRef, Pod, Time, Volume},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{context::Context, findings::Mark, signal::Signal},
        logs::{
            csi::{self, Operation},
            digest::last_lines,
            error_text::has_word,
            retry::{Indirect, follows_from},
        },
        lookup::controller_logs,
        rules::resolve,
    },
    mask::{Masked, mask_across_lines},
    text::fit,
};

const TOPIC: &str = "log:driver";
/// The weight of an error that the log does not tie to the volume.
const UNTIED: f64 = 0.9;
/// Maximum number of records that are quoted.
const MAX_QUOTED: usize = 2;

/// Maximum number of lines in the record of an attempt, besides its error.
const MAX_RECORD_LINES: usize = 4;
/// Number of lines above an error in which its request is searched.
const SEARCHED_LINES: usize = 40;
/// Maximum length of a line of that record, in cells.
const MAX_RECORD_WIDTH: usize = 600;

/// An operation that a driver was asked for.
pub(super) struct Request<'a> {
    operation: Operation,
    /// The PVC, or the PV of a deleted one.
    object: ObjectRef,
    /// The names that the driver may have for the volume.
    ids: Vec<&'a str>,
    /// No record before this time can be about the request.
    since: Option<Time>,
}

/// The errors of a driver that can bear on a request, oldest first in each log.
#[derive(Default)]
pub(super) struct Errors {
    /// Those about its volume.
    own: Vec<Signal>,
    /// Those about the driver itself, or about such a request for an unknown volume.
    general: Vec<Signal>,
    /// The last error about the driver itself from before the request.
    pub earlier: Option<Signal>,
    /// The lines of the last attempt, from the request to its error.
    record: Vec<Evidence>,
}

impl<'a> Request<'a> {
    pub(super) fn create(claim: &'a Claim) -> Self {
        Self {
            operation: Operation::Create,
            object: claim.reference(),
            ids: vec![&claim.meta.uid],
            since: claim.meta.created.time(),
        }
    }

    pub(super) fn on(operation: Operation, volume: &'a Volume, object: ObjectRef) -> Self {
        let mut ids = vec![&**volume.meta.name()];
        if let Backend::Csi { handle, .. } = &volume.backend {
            ids.push(handle);
        }
        let since = volume.meta.created.time();
        Self {
            operation,
            object,
            ids,
            since,
        }
    }

    pub(super) fn since(self, since: Option<Time>) -> Self {
        Self { since, ..self }
    }

    fn is_named_in(&self, text: &str) -> bool {
        let is_named = |id: &&str| has_word(text, id) || has_word(text, &format!("pvc-{id}"));
        self.ids.iter().any(is_named) || has_word(text, &self.object.key.to_string())
    }

    /// Reads the logs of the running containers of a driver's pods, and requests the missing ones.
    pub(super) fn errors(&self, cx: &mut Context<'_>, pods: &[Arc<Pod>]) -> Errors {
        let mut errors = Errors::default();
        for pod in pods {
            for container in &pod.spec.containers {
                let status = pod.status_of(&container.name);
                if !status.map_or(pod.is_ready(), |status| status.ready)
                    || !super::controller::takes_part(container, self.operation)
                {
                    continue;
                }
                let key = LogKey::of(&pod.meta.key, &container.name, false);
                match cx.input.logs.at(&key) {
                    Some(Ok(_)) => self.read(cx, pod, &key, &mut errors),
                    Some(Err(reason)) => {
                        cx.unknown(
                            format!("the log of {} was not checked", key.container),
                            reason,
                        );
                    }
                    None => cx.wanted.push(key),
                }
            }
        }
        if let Some(first) = errors
            .own
            .iter()
            .find(|error| Indirect::from_error(&error.text).is_none())
        {
            let first = first.text.clone();
            errors
                .own
                .retain(|error| !follows_from(&error.text, &first));
        }
        errors
    }

    fn read(&self, cx: &Context<'_>, pod: &Pod, key: &LogKey, errors: &mut Errors) {
        let digest = cx.digest(key).unwrap_or_default();
        let signal = |text: &str| {
            let signal = Signal::line(&pod.reference(), TOPIC, key, text, None);
            match &*self.object.kind {
                "PersistentVolumeClaim" => signal.with("claim", &*self.object.key.name),
                _ => signal,
            }
        };
        for error in &digest.volume_errors {
            let is_earlier = error.time.is_some() && error.time < self.since;
            if is_earlier || error.operation.is_some_and(|other| other != self.operation) {
                continue;
            }
            if error
                .volume
                .iter()
                .chain([&error.text])
                .any(|text| self.is_named_in(text))
            {
                errors.own.push(signal(&error.text));
            } else if error.volume.is_none() && !controller_logs::names_an_object(&error.text) {
                errors.general.push(signal(&error.text));
            }
        }
        for entry in digest
            .errors()
            .filter(|entry| !csi::is_about_volume(&entry.text))
        {
            if controller_logs::is_outdated(entry, self.since) {
                if !controller_logs::names_an_object(&entry.text) {
                    errors.earlier = Some(signal(&entry.text));
                }
                continue;
            }
            if self.is_named_in(&entry.text) {
                errors.own.push(signal(&entry.text));
            } else if !controller_logs::names_an_object(&entry.text) {
                errors.general.push(signal(&entry.text));
            }
        }
        let last = errors
            .own
            .last()
            .filter(|last| last.log.as_ref() == Some(key));
        if let Some((last, Ok(log))) = last.zip(cx.input.logs.at(key)) {
            let lines = self.attempt(log, &last.text).into_iter();
            errors.record = lines.map(|line| signal(&line).evidence()).collect();
        }
    }

    /// Returns what a driver logged at any level from the last request for the volume to its error.
    fn attempt(&self, log: &str, error: &str) -> Vec<String> {
        let Some(end) = log.rfind(error) else {
            return Vec::new();
        };
        let above = mask_across_lines(last_lines(&log[..end], SEARCHED_LINES));
        let lines: Vec<&str> = above.lines().collect();
        let start = lines.iter().rposition(|line| self.is_named_in(line));
        let attempt = start.map_or(&[][..], |start| &lines[start..]);
        let quoted = attempt.iter().filter(|line| line.contains(' '));
        let quoted = quoted.map(|line| fit(&Masked::log_entry(line), MAX_RECORD_WIDTH));
        quoted.take(MAX_RECORD_LINES).collect()
    }
}

impl Errors {
    /// Returns the last errors about the volume, the rest of the last attempt, and what failed before.
    pub(super) fn quotes(&self) -> Vec<Evidence> {
        let newest = self.own.iter().rev().take(MAX_QUOTED).map(Signal::evidence);
        let earlier = self.earlier.iter().map(|error| Evidence {
            reference: format!("{}, before the request", error.reference),
            ..error.evidence()
        });
        newest.chain(self.record.clone()).chain(earlier).collect()
    }

    /// Looks for a cause, unless the object's own error has given one since `before`: then the records
    /// only support that. One that is not tied to the volume counts only if nothing else gives a reason.
    pub(super) fn weigh(&self, cx: &mut Context<'_>, own_error: Option<&str>, before: Mark) {
        let indirect = own_error.map_or(Some(Indirect::NoAnswer), Indirect::from_error);
        let is_known = cx.has_root_cause_since(before, confidence::SUPPORTED);
        let from_log = cx.findings.mark();
        for error in &self.own {
            if is_known && indirect != Some(Indirect::Exists) {
                cx.support_matches(error);
            } else {
                cx.match_runbooks(error);
            }
        }
        // The log may still have the first error, whose event has expired.
        cx.demote_if_deeper(causes::ORPHANED_BACKEND_VOLUME, from_log);
        let is_open = indirect.is_some() && !cx.has_root_cause_since(before, confidence::SUPPORTED);
        for error in &self.general {
            if is_open {
                cx.match_runbooks(&Signal {
                    weight: UNTIED,
                    ..error.clone()
                });
            } else {
                cx.support_matches(error);
            }
        }
        resolve::denial(cx, &self.general);
        if let Some(last) = self.own.last() {
            let pod = format!("pod {}", last.object.key.name);
            cx.fail("the CSI driver logs errors about the volume", pod);
        }
    }
}

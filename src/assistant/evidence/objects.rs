//! The drafts of the related objects: manifests, events, logs and differences from peers.

use std::{cmp::Reverse, collections::BTreeSet, iter::successors, sync::Arc};

use super::{
    Collector,
    draft::{Draft, Line},
    log, manifest,
    related::{Related, words},
};
use crate::{
    domain::{CompactSort, ContainerState, Event, Kind, LogKey, Object, ObjectRef, Pod},
    insight::{
        diagnosis::{Diagnosis, DiagnosisInput, trail},
        revisions::diff::changed_since,
        volumes::backup::describe_status,
    },
    inventory::Inventory,
};

/// Objects up to this distance are what the fault is about.
const CLOSE: u32 = 3;
/// A shorter word or name is found in too many lines to mark one.
const MIN_WORD_LEN: usize = 5;
/// The distance of the warnings about other objects in the subject's namespace.
const NEIGHBOURS: u32 = 5;

impl Collector {
    /// Returns the drafts of each object.
    pub(super) fn objects(&self, input: &DiagnosisInput<'_>, related: &[Related]) -> Vec<Draft> {
        let inventory = input.inventory;
        let mut drafts = Vec::new();
        let mut summaries = Vec::new();
        let mut writes = Vec::new();
        let quoted = self.quoted_words();
        let is_quoted = |line: &str| words(line).any(|word| quoted.contains(word));
        for found in related {
            let body = self.manifest(&found.object);
            let object = inventory.object(&found.object);
            let is_routine = |object: &&Object| self.is_routine(inventory, object, related);
            let routine = object.as_ref().filter(is_routine);
            let summary = |body| manifest::summary(&found.object, body);
            match routine.and(body).and_then(summary) {
                Some(text) => summaries.push(Line::about(found, &text)),
                None => drafts.extend(body.map(|body| Draft {
                    title: format!("Manifest ({})", found.reason),
                    distance: found.distance,
                    ..manifest::draft(&found.object, body, is_quoted)
                })),
            }
            let mut add = |part: &str, title: &str, texts: &[String]| {
                let lines = texts.iter().map(|text| Line::message(text, 0)).collect();
                drafts.push(Draft::about(found, part, title, lines));
            };
            if let Some((extract, body)) = self.extracts.get(&found.object).zip(body) {
                add("certificates", "Certificates", &extract.certificates);
                if let Some(applied) = &extract.applied {
                    add("edits", "Applied → live", &changed_since(applied, body));
                }
                // A controller as the only writer of its object says nothing.
                if extract.writes.len() > 1 || body["metadata"]["ownerReferences"].is_null() {
                    let line = |write: &String| Line::about(found, write);
                    writes.extend(extract.writes.iter().map(line));
                }
            }
            let Some(object) = &object else {
                continue;
            };
            if found.distance <= CLOSE {
                let backup = describe_status(inventory, input.profile, &found.object, input.now);
                add("backup", "Backup status", backup.as_slice());
            }
            if found.distance <= CLOSE || matches!(object, Object::Pod(_)) {
                let differences = trail::differences(input, object);
                add("differences", "Differences", &differences);
            }
            let events = inventory.events_about(object.kind(), object.meta());
            let is_quiet = !events.iter().any(|event| event.warning);
            if !is_quiet || routine.is_none_or(|object| object.meta().controller().is_none()) {
                let lines = events.iter().rev().map(|event| event_line(event, ""));
                drafts.push(Draft {
                    distance: found.distance + 2 * u32::from(is_quiet),
                    ..Draft::about(found, "events", "Events, the newest first", lines.collect())
                });
            }
        }
        let title = "Healthy and generated objects, without their manifests";
        drafts.push(Draft::text("summaries", title, 2, summaries));
        drafts.push(Draft::text("managers", "Field managers", 3, writes));
        drafts.extend(logs(input, related));
        drafts.push(other_warnings(inventory, &self.diagnosis, related));
        drafts
    }

    /// Returns the distinctive words of the evidence of all causes.
    pub(super) fn quoted_words(&self) -> BTreeSet<&str> {
        let causes = self.diagnosis.causes.iter();
        let quoted = causes.flat_map(|cause| &cause.evidence);
        let quoted = quoted.flat_map(|evidence| words(&evidence.quote));
        quoted.filter(|word| word.len() >= MIN_WORD_LEN).collect()
    }

    /// Whether an object has nothing wrong, or only repeats the template of a workload that is shown.
    fn is_routine(&self, inventory: &Inventory, object: &Object, related: &[Related]) -> bool {
        let own = object.reference();
        let subject = &self.diagnosis.subject;
        let owner = |child: &ObjectRef| {
            let child = inventory.object(child)?;
            let namespace = &own.key.namespace;
            Some(inventory.owner_reference(child.meta().controller()?, namespace))
        };
        let is_shown = |owner: ObjectRef| {
            let is_workload = ["Deployment", "StatefulSet", "DaemonSet"].contains(&&*owner.kind);
            is_workload && self.manifest(&owner).is_some()
        };
        let is_copy = successors(owner(&own), owner).take(2).any(is_shown);
        let is_well = match object {
            Object::Pod(pod) => is_copy && pod.is_ready() && pod.restarts() == 0,
            // Any field of a node can explain why a pod has none, or a fault of the whole cluster.
            Object::Node(node) => {
                !subject.key.namespace.is_empty()
                    && !node.conditions.iter().any(|condition| condition.is_bad())
                    && pods(inventory, related).all(|pod| pod.node.is_some())
            }
            Object::Workload(_) | Object::Revision(_) => is_copy,
            _ => true,
        };
        is_well && own != *subject && object.meta().deleting.time().is_none()
    }
}

pub(super) fn event_line(event: &Event, about: &str) -> Line {
    let time = event
        .last
        .map(|last| format!("{last:.0} "))
        .unwrap_or_default();
    let level = if event.warning { "Warning" } else { "Normal" };
    let mut text = format!("{time}{about}{level} {}: {}", event.reason, event.message);
    if event.count > 1
        && let Some(first) = event.first
    {
        text += &format!("  [{} times since {first:.0}]", event.count);
    }
    if !event.reporter.is_empty() {
        text += &format!("  [from {}]", event.reporter);
    }
    Line::message(&text, u8::from(!event.warning))
}

/// Returns the other warnings in the subject's namespace. Their objects may be gone.
fn other_warnings(inventory: &Inventory, diagnosis: &Diagnosis, related: &[Related]) -> Draft {
    let is_shown = |event: &Event| {
        let mut objects = related.iter().map(|found| &found.object);
        objects.any(|object| {
            object.kind == event.about_kind
                && object.key == event.about
                && inventory.object(object).is_some()
        })
    };
    let events = inventory
        .events
        .in_namespace(&diagnosis.subject.key.namespace);
    let mut events: Vec<_> = events
        .filter(|event| event.warning && !is_shown(event))
        .collect();
    events.compact_sort_by_key(|event| Reverse(event.last));
    let lines = events.iter().map(|event| {
        event_line(
            event,
            &format!("{} {} ", event.about_kind, event.about.name),
        )
    });
    Draft::text(
        "events:others",
        "Other warnings in the namespace",
        NEIGHBOURS,
        lines.collect(),
    )
}

/// Returns the logs of the related pods that were read. A previous log that equals the current one is
/// left out.
pub(super) fn logs(input: &DiagnosisInput<'_>, related: &[Related]) -> Vec<Draft> {
    let close = related.iter().filter(|found| found.distance <= 1);
    let names: Vec<&str> = close.map(|found| found.object.key.name.as_str()).collect();
    let mut drafts = Vec::new();
    for found in related
        .iter()
        .filter(|found| found.object.kind == Kind::Pod.as_str())
    {
        let pod = &found.object.key;
        // A program has its own name in most of its lines.
        let is_telling = |name: &&str| name.len() >= MIN_WORD_LEN && !pod.name.starts_with(*name);
        let names: Vec<&str> = names.iter().copied().filter(is_telling).collect();
        for (key, text) in input.logs.of_pod(&pod.namespace, &pod.name) {
            let other = LogKey::of(pod, &key.container, !key.previous);
            let has_twin = input.logs.at(&other) == Some(Ok(text));
            if has_twin && key.previous {
                continue;
            }
            let Some(mut draft) = log::draft(input.logs, key, &names) else {
                continue;
            };
            if has_twin {
                draft.title.push_str("; the previous log is the same");
            }
            // Errors say more than a manifest, and a log without any says less.
            let distance = if draft.has_decisive_line() || found.distance <= 1 {
                found.distance.saturating_sub(1)
            } else {
                found.distance + 1
            };
            drafts.push(Draft { distance, ..draft });
        }
    }
    drafts
}

/// Returns the logs that a pod has: those of its containers that have started, and of their previous
/// instances. Init containers that are done are left out.
pub(super) fn log_keys(pod: &Pod) -> Vec<LogKey> {
    let is_done = |state: &ContainerState| matches!(state, ContainerState::Terminated(end) if end.exit_code == 0);
    let inits = pod
        .init_statuses
        .iter()
        .filter(|status| !is_done(&status.state));
    let mut keys = Vec::new();
    for status in pod.statuses.iter().chain(inits) {
        let key = |previous| LogKey::of(&pod.meta.key, &status.name, previous);
        let is_waiting = matches!(status.state, ContainerState::Waiting { .. });
        keys.extend((!is_waiting).then(|| key(false)));
        keys.extend(status.last.is_some().then(|| key(true)));
    }
    keys
}

/// Returns the related pods.
pub(super) fn pods<'a>(
    inventory: &'a Inventory,
    related: &'a [Related],
) -> impl Iterator<Item = Arc<Pod>> {
    related
        .iter()
        .filter_map(|found| match inventory.object(&found.object)? {
            Object::Pod(pod) => Some(pod),
            _ => None,
        })
}

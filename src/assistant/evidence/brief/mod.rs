//! The evidence of a question to a model that can ask for more. It starts with the error, says each thing
//! once, and only lists the objects that work.

mod condense;

use std::collections::BTreeSet;

use super::{
    Collector, changes, coverage,
    draft::{Draft, Line},
    findings, manifest, objects,
    related::{Related, is_everywhere, words},
};
use crate::{
    domain::{Event, Kind, Object, ObjectRef, distinct, join_truncated},
    insight::{
        diagnosis::{Cause, DiagnosisInput, Evidence},
        timeline::TimedChange,
    },
    inventory::Inventory,
};

/// Objects that are further away are only listed.
const NEAR: u32 = 3;
/// The distance of what is sent even if the question becomes longer than it should be.
pub(super) const ESSENTIAL: u32 = 1;
/// Number of quotes from logs that the error's piece has. The logs themselves have the rest.
const LOG_QUOTES: usize = 2;
/// Number of the newest changes that are shown.
const MAX_CHANGES: usize = 4;
/// Maximum number of objects that are listed.
const MAX_LISTED: usize = 40;
/// The reasons of the events that every pod has, or that only repeat its state.
const ROUTINE: [&str; 9] = [
    "AddedInterface",
    "BackOff",
    "Created",
    "Pulled",
    "Pulling",
    "ScalingReplicaSet",
    "Scheduled",
    "Started",
    "SuccessfulCreate",
];
/// Kinds that a controller generates, and that repeat their source.
const GENERATED: [Kind; 3] = [Kind::ReplicaSet, Kind::Revision, Kind::EndpointSlice];

impl Collector {
    pub(super) fn brief(
        &self,
        input: &DiagnosisInput<'_>,
        related: &[Related],
        actions: &[TimedChange],
    ) -> Vec<Draft> {
        let inventory = input.inventory;
        let shown = self.shown(inventory, related);
        let mut drafts = vec![self.error(), self.reading()];
        drafts.extend(
            shown
                .iter()
                .flat_map(|found| self.manifest_and_events(inventory, found, &shown)),
        );
        drafts.extend(objects::logs(input, &shown));
        drafts.push(Draft {
            distance: 2,
            ..findings::checks(&self.diagnosis)
        });
        let histories = changes::histories(inventory, &shown);
        drafts.extend(histories.map(|(found, newest)| Draft {
            distance: 2,
            ..self.rollouts(found, &newest)
        }));
        let mut changes = self.timeline(input, &shown, actions);
        changes.lines.retain(|line| line.rank() == changes::CHANGE);
        changes.lines.truncate(MAX_CHANGES);
        changes.distance = ESSENTIAL;
        let [_, alerts] = findings::incidents_and_alerts(inventory, &[], &shown);
        drafts.extend([
            changes,
            alerts,
            coverage::empty(inventory, &shown),
            self.listed(inventory, related, &shown),
            Draft {
                distance: ESSENTIAL,
                ..coverage::not_read(input, &shown, self)
            },
        ]);
        drafts
    }

    /// Returns the state of the subject, and the evidence of the first cause.
    fn error(&self) -> Draft {
        let diagnosis = &self.diagnosis;
        let evidence = diagnosis
            .first()
            .into_iter()
            .flat_map(|cause| &cause.evidence);
        let mut logged = 0;
        let quotes = evidence.filter(|item| {
            logged += usize::from(item.log.is_some());
            (item.log.is_none() || logged <= LOG_QUOTES)
                && !item.quote.starts_with("CrashLoopBackOff: ")
        });
        let state = format!("{}: {}", diagnosis.subject.short(), diagnosis.state);
        let mut lines = vec![Line::message(&state, 0)];
        lines.extend(
            (0..)
                .zip(quotes)
                .map(|(nth, item)| Line::message(&quoted(item), u8::from(nth > 1))),
        );
        Draft::text("error", "The error, and the facts around it", 0, lines)
    }

    /// Returns a line for each cause, with its first quote unless the first cause has that.
    fn reading(&self) -> Draft {
        let mut said: BTreeSet<&str> = self.first_quotes().collect();
        let mut lines = Vec::new();
        for (rank, cause) in (0..).zip(&self.diagnosis.causes) {
            let text = format!(
                "{}, at {}: {}",
                cause.certainty(),
                cause.object.short(),
                cause.title
            );
            lines.push(Line::message(&text, rank));
            let new = cause
                .evidence
                .first()
                .filter(|item| said.insert(&item.quote));
            lines.extend(new.map(|item| Line::message(&format!("  {}", quoted(item)), rank)));
        }
        Draft::text("causes", "What the rules make of it", 0, lines)
    }

    fn first_quotes(&self) -> impl Iterator<Item = &str> {
        let evidence = self
            .diagnosis
            .first()
            .into_iter()
            .flat_map(|cause| &cause.evidence);
        evidence.map(|item| item.quote.as_str())
    }

    /// Returns the objects that are shown: those of the diagnosis, and the close ones that fail or that
    /// configure them. Of the pods of one workload, one is.
    fn shown(&self, inventory: &Inventory, related: &[Related]) -> Vec<Related> {
        let first = self.diagnosis.first();
        let leading = |cause: &Cause, object: &ObjectRef| {
            cause.object == *object
                || cause
                    .evidence
                    .first()
                    .is_some_and(|item| item.object == *object)
        };
        let mut workloads = BTreeSet::new();
        let shown = related.iter().filter_map(|found| {
            let own = &found.object;
            let is_central = found.distance == 0 || first.is_some_and(|cause| leading(cause, own));
            let is_quoted =
                first.is_some_and(|cause| cause.evidence.iter().any(|item| item.object == *own));
            let has_part =
                inventory
                    .object(own)
                    .map_or(own.kind != Kind::Secret.as_str(), |object| {
                        is_notable(&object)
                            || is_quoted && matches!(object, Object::Pod(_) | Object::Service(_))
                    });
            let is_shown = is_central || found.distance <= NEAR && has_part;
            let is_first = own.kind != Kind::Pod.as_str()
                || !is_shown
                || workloads.insert(inventory.workload_of(own));
            // A file that the failing pod reads is as telling as the pod.
            let is_input = own.kind == Kind::ConfigMap.as_str() && found.distance <= ESSENTIAL;
            let distance = if is_central || is_input {
                found.distance.min(ESSENTIAL)
            } else {
                found.distance.max(ESSENTIAL + 1)
            };
            (is_central || is_shown && is_first).then(|| Related {
                distance,
                ..found.clone()
            })
        });
        shown.collect()
    }

    fn manifest_and_events(
        &self,
        inventory: &Inventory,
        found: &Related,
        shown: &[Related],
    ) -> Vec<Draft> {
        let own = &found.object;
        let mut drafts = Vec::new();
        if let Some(body) = self.manifest(own) {
            let source = inventory.workload_of(own);
            let is_copy = source != *own && shown.iter().any(|other| other.object == source);
            let template = is_copy.then(|| self.manifest(&source)).flatten();
            let quoted = self.quoted_words();
            let is_quoted = |line: &str| words(line).any(|word| quoted.contains(word));
            let note = match template {
                Some(_) => ", without what equals its template",
                None => "",
            };
            drafts.push(Draft {
                title: format!("Manifest{note}"),
                distance: found.distance,
                ..manifest::draft(own, &condense::manifest(body, template), is_quoted)
            });
        }
        let Some(object) = inventory.object(own) else {
            return drafts;
        };
        let is_new = |event: &Event| {
            !ROUTINE.contains(&&*event.reason)
                && !self
                    .first_quotes()
                    .any(|quote| event.message.starts_with(quote.trim_end_matches(" …")))
        };
        let events = inventory.events_about(object.kind(), object.meta());
        let events = events.iter().rev().filter(|event| is_new(event));
        let lines = events.map(|event| objects::event_line(event, "")).collect();
        drafts.push(Draft {
            distance: found.distance.max(ESSENTIAL + 1),
            ..Draft::about(found, "events", "Other events, the newest first", lines)
        });
        let certificates = self
            .extracts
            .get(own)
            .into_iter()
            .flat_map(|extract| &extract.certificates);
        let lines = certificates.map(|text| Line::message(text, 0)).collect();
        drafts.push(Draft::about(found, "certificates", "Certificates", lines));
        drafts
    }

    /// Lists the other related objects and the rest of the subject's namespace.
    fn listed(&self, inventory: &Inventory, related: &[Related], shown: &[Related]) -> Draft {
        let namespace = &self.diagnosis.subject.key.namespace;
        let members = match namespace.as_str() {
            "" => &[],
            own => self.search.members(own),
        };
        let others =
            distinct(related.iter().map(|found| &found.object).chain(members)).filter(|object| {
                !GENERATED.iter().any(|kind| object.kind == kind.as_str())
                    && !is_everywhere(object)
                    && !shown.iter().any(|found| found.object == **object)
                    && (self.manifest(object).is_some() || inventory.object(object).is_some())
            });
        let is_affected = |object: &&ObjectRef| {
            self.incidents.iter().any(|incident| {
                incident.root == **object || incident.held_up().any(|blocked| blocked == *object)
            })
        };
        let (affected, quiet): (Vec<&ObjectRef>, Vec<_>) = others.partition(is_affected);
        let groups = [("part of an incident", affected), ("in no incident", quiet)].into_iter();
        let lines = groups
            .filter(|(_, group)| !group.is_empty())
            .map(|(label, group)| {
                let names: Vec<String> = group.iter().map(|object| object.short()).collect();
                Line::message(
                    &format!("{label}: {}", join_truncated(&names, MAX_LISTED)),
                    0,
                )
            });
        Draft::text(
            "others",
            "Other objects, which can be read",
            ESSENTIAL,
            lines.collect(),
        )
    }
}

fn quoted(item: &Evidence) -> String {
    format!("{}{}: {}", item.side(), item.reference, item.quote)
}

/// Whether an object fails, or is a setting that has no health of its own.
fn is_notable(object: &Object) -> bool {
    match object {
        Object::Pod(pod) => !pod.is_ready() && pod.phase != "Succeeded",
        Object::Workload(workload) => {
            object.kind() != Kind::ReplicaSet.as_str() && workload.ready < workload.desired
        }
        Object::Node(node) => node.unschedulable || node.conditions.iter().any(|own| own.is_bad()),
        // An Application and a Service fail with their pods, and add nothing to them.
        _ => ![
            "Application",
            "Service",
            "Namespace",
            "ServiceAccount",
            "Secret",
            "CSINode",
        ]
        .into_iter()
        .chain(GENERATED.map(Kind::as_str))
        .any(|kind| object.kind() == kind),
    }
}

//! The drafts of what changed: the timeline, old and new values, and the age of the configuration.

use super::{
    Collector,
    draft::{Draft, Line},
    objects,
    related::Related,
};
use crate::{
    domain::{CompactSort, ContainerState, Kind, Object, ObjectRef},
    insight::{
        diagnosis::DiagnosisInput,
        graph::config_of,
        revisions::{Revision, diff::changed_values, revisions, stored_template},
        timeline::{self, TimedChange},
    },
    inventory::{DetailKey, Inventory},
};

/// The rank of a change in the timeline. The suspect comes before it, and a symptom after it.
pub(super) const CHANGE: u8 = 1;
/// Maximum number of workloads whose rollouts are read.
const MAX_WORKLOADS: usize = 6;
/// The newest revisions of a workload that are compared. A revert takes three.
const MAX_REVISIONS: usize = 3;

/// Returns the related workloads that have had a rollout, each with its newest revisions.
pub(super) fn histories<'a>(
    inventory: &'a Inventory,
    related: &'a [Related],
) -> impl Iterator<Item = (&'a Related, Vec<Revision<'a>>)> {
    let is_workload =
        |found: &&Related| matches!(inventory.object(&found.object), Some(Object::Workload(_)));
    let histories = related.iter().filter(is_workload).filter_map(|found| {
        let mut newest = revisions(inventory, &found.object);
        newest.truncate(MAX_REVISIONS);
        (newest.len() > 1).then_some((found, newest))
    });
    histories.take(MAX_WORKLOADS)
}

impl Collector {
    /// Returns what changed around the subject and the object of its first cause, and in the
    /// workloads that they depend on.
    pub(super) fn timeline(
        &self,
        input: &DiagnosisInput<'_>,
        related: &[Related],
        actions: &[TimedChange],
    ) -> Draft {
        let of = |object: &ObjectRef| timeline::timeline(input.inventory, Some(object), actions);
        let mut all = of(&self.diagnosis.subject);
        let suspect = timeline::suspect(&all).map(|suspect| Line::message(&suspect.describe(), 0));
        all.extend(
            self.diagnosis
                .first()
                .into_iter()
                .flat_map(|cause| of(&cause.object)),
        );
        let others = histories(input.inventory, related).flat_map(|(found, _)| of(&found.object));
        all.extend(others.filter(|change| !change.kind.is_symptom()));
        let describe = |change: TimedChange| {
            let kind = change.kind.word();
            let object = change.object.short();
            let text = format!("{:.0} {kind} {object}: {}", change.at, change.what);
            (text, CHANGE + u8::from(change.kind.is_symptom()))
        };
        let mut changes: Vec<(String, u8)> = all.into_iter().map(describe).collect();
        changes.compact_sort();
        changes.dedup();
        let lines = changes
            .iter()
            .rev()
            .map(|(text, rank)| Line::message(text, *rank));
        let lines = suspect.into_iter().chain(lines).collect();
        Draft::text("changes", "What changed, the newest first", 2, lines)
    }

    /// Returns how the pod template of a workload differs from each revision to the next.
    pub(super) fn rollouts(&self, found: &Related, newest: &[Revision<'_>]) -> Draft {
        let template =
            |of: &Revision<'_>| stored_template(self.manifest(&of.kind.at(&of.meta.key))?);
        let name = |of: &Revision<'_>| format!("revision {} ({})", of.number, of.meta.name());
        let mut lines = Vec::new();
        for (rank, (new, old)) in (0..).zip(newest.iter().zip(newest.iter().skip(1))) {
            lines.push(Line::message(
                &format!("{} → {}", name(old), name(new)),
                rank,
            ));
            let values = match template(old).zip(template(new)) {
                Some((old, new)) => changed_values(&old, &new),
                None => vec!["their manifests were not read".into()],
            };
            lines.extend(
                values
                    .iter()
                    .map(|line| Line::message(&format!("  {line}"), rank)),
            );
        }
        let title = "Old → new values in the pod template, the newest first";
        Draft::about(found, "rollouts", title, lines)
    }
}

/// Returns for each pod whether its ConfigMaps and Secrets changed after its containers started.
pub(super) fn config_ages(inventory: &Inventory, related: &[Related]) -> Draft {
    let mut lines = Vec::new();
    for pod in objects::pods(inventory, related) {
        let starts = pod.statuses.iter().filter_map(|status| match status.state {
            ContainerState::Running(since) => since.time(),
            _ => status.last.as_ref()?.started,
        });
        let (Some(started), name) = (starts.min(), pod.reference().short()) else {
            continue;
        };
        for used in config_of(pod.meta.namespace(), &pod.spec) {
            let (object, changed) = match &used {
                DetailKey::ConfigMap(key) => (
                    Kind::ConfigMap.at(key),
                    inventory.config_data(key).map(|data| data.changed),
                ),
                DetailKey::Secret(key) => (
                    Kind::Secret.at(key),
                    inventory.secret_data(key).map(|data| data.changed),
                ),
                DetailKey::List { .. } => continue,
            };
            let (change, rank) = match changed.found().flatten() {
                Some(at) if at > started => (format!("later, at {at:.0}"), 0),
                Some(at) => (format!("earlier, at {at:.0}"), 1),
                None => ("not recorded".to_owned(), 2),
            };
            let object = object.short();
            let text = format!(
                "{name} started at {started:.0}; the last known change of {object} is {change}"
            );
            lines.push(Line::message(&text, rank));
        }
    }
    let title = "Age of the configuration; variables and subPath files change only by a restart";
    Draft::text("configuration", title, 2, lines)
}

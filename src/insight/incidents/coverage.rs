//! Coverage of a scan: what was checked, what was not, and findings that are only notes.

use std::collections::BTreeSet;

use super::Scan;
use crate::{
    domain::{Freshness, Kind, ObjectRef, Time, counted},
    insight::{
        alerts,
        diagnosis::{Cause, CheckResult, Diagnosis, awaited},
        health::status::{self, Status},
    },
    inventory::{Backend, Inventory},
};

/// The coverage of a scan.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Coverage {
    /// Number of objects that were checked.
    pub checked: usize,
    /// Items that were not checked, each with the reason; most important first.
    pub unchecked: Vec<(String, String)>,
}

fn checked_by_rules(inventory: &Inventory) -> usize {
    let tables = [
        inventory.nodes.len(),
        inventory.pods.len(),
        inventory.claims.len(),
        inventory.deployments.len(),
        inventory.stateful_sets.len(),
        inventory.daemon_sets.len(),
        inventory.jobs.len(),
        inventory.cron_jobs.len(),
        inventory.namespaces.len(),
        inventory.vms.len(),
        inventory.vmis.len(),
        inventory.data_volumes.len(),
        inventory.apps.len(),
        inventory.services.len(),
        inventory.ingresses.len(),
        inventory.volumes.len(),
    ];

    let proxmox = inventory.proxmox.values();
    let proxmox =
        proxmox.map(|state| state.guests.len() + state.nodes.len() + state.storages.len());
    tables.into_iter().chain(proxmox).sum()
}

impl Scan {
    /// Returns an entry for the unchecked list that counts pods that are not ready but have no
    /// fault yet, among those that `include` accepts.
    pub(crate) fn starting(
        &self,
        inventory: &Inventory,
        include: impl Fn(&ObjectRef) -> bool,
    ) -> Option<(String, String)> {
        let unready = inventory
            .indexes
            .unwell_pods
            .iter()
            .filter_map(|key| inventory.pods.get(key));
        let starting = unready.filter(|pod| {
            let object = pod.reference();
            let diagnosis = self.diagnoses.get(&object);
            let is_listed =
                diagnosis.is_some_and(|found| found.fault || found.has_unknown_age(inventory));
            !is_listed && !pod.is_finished() && pod.meta.deleting.is_none() && include(&object)
        });
        let count = starting.count();
        (count > 0).then(|| (counted(count, "pod"), "still starting".to_owned()))
    }

    /// Returns the objects that may be stuck or new, each with what it waits for.
    pub(crate) fn of_unknown_age<'a>(
        &'a self,
        inventory: &'a Inventory,
        now: Time,
    ) -> impl Iterator<Item = (&'a ObjectRef, String)> {
        let all = self.diagnoses.iter();
        all.filter(|(_, found)| found.has_unknown_age(inventory))
            .filter_map(move |(subject, _)| {
                Some((
                    subject,
                    awaited(inventory, &inventory.object(subject)?, now)?,
                ))
            })
    }

    /// Findings that are not incidents, each with its subject: the causes of diagnoses without a fault.
    pub(crate) fn notes(&self) -> Vec<(&ObjectRef, &Cause)> {
        let mut seen = BTreeSet::new();
        // A pod that is too new to count as failing may already wait for the cause of an incident.
        let is_listed = |cause: &Cause| {
            self.incidents
                .iter()
                .any(|incident| incident.root == cause.object && incident.cause == cause.id)
        };
        let diagnoses = self
            .diagnoses
            .iter()
            .filter(|(_, diagnosis)| !diagnosis.fault && !diagnosis.first().is_some_and(is_listed));
        diagnoses
            .flat_map(|(subject, diagnosis)| {
                diagnosis.causes.iter().map(move |cause| (subject, cause))
            })
            .filter(|(_, cause)| seen.insert((&cause.object, &cause.id)))
            .collect()
    }
}

impl Diagnosis {
    /// Whether any check has this result.
    pub(crate) fn has_check(&self, result: CheckResult) -> bool {
        self.checks.iter().any(|check| check.result == result)
    }

    /// Whether the subject may be stuck or new, because the dump has no clock.
    pub(crate) const fn has_unknown_age(&self, inventory: &Inventory) -> bool {
        self.on_its_way && inventory.lacks_clock()
    }

    /// Returns the outcome in one sentence, or `None` if there is a fault and its causes explain
    /// it. "No fault found" requires a check that passed, none that failed, and that every source was read.
    pub(crate) fn verdict(&self, inventory: &Inventory) -> Option<&'static str> {
        if self.fault {
            return self
                .causes
                .is_empty()
                .then_some("There is a fault, but its cause is unknown.");
        }
        if self.has_unknown_age(inventory) {
            return Some(
                "It may be stuck or only new: the dump does not show when it was saved. Give that time with --now.",
            );
        }
        let passed = self.has_check(CheckResult::Pass);
        Some(match (passed, self.has_check(CheckResult::Fail)) {
            (true, true) if !inventory.read_record().is_complete() => {
                "Not checked in full: a source could not be read. Of the rest, a check failed."
            }
            (true, true) => "A check failed, although there is no incident.",
            (true, false) if inventory.dump_gap().is_some() => {
                "Not checked in full: part of the dump could not be read."
            }
            (true, false) if !inventory.read_record().is_complete() => {
                "Not checked in full: a source could not be read. The rest shows no fault."
            }
            (true, false) => "No fault found.",
            (false, true) => "Not checked in full: no check has passed so far.",
            (false, false) if self.checks.is_empty() => "Not checked: no rule covers this object.",
            (false, false) => "Not checked: none of its checks could be run.",
        })
    }
}

/// Returns the coverage of a scan of this inventory.
pub(crate) fn coverage(inventory: &Inventory, now: Time) -> Coverage {
    if inventory.is_unapplied() {
        let reason = "they were never applied and have no state; `redbutton policy` checks them";
        return Coverage {
            checked: 0,
            unchecked: vec![("manifests".into(), reason.into())],
        };
    }
    if inventory.has_only_messages() {
        return Coverage {
            checked: 0,
            unchecked: vec![("objects".into(), "none were read, only messages".into())],
        };
    }
    let record = inventory.read_record();
    // kinds and alerts are listed below, with those that are forbidden or not configured
    let backends = record.unanswered.iter();
    let backends =
        backends.filter(|entry| matches!(entry.backend, Backend::Argo(_) | Backend::Proxmox(_)));
    let mut unchecked: Vec<_> = backends
        .map(|entry| (entry.name(), entry.reason.clone()))
        .collect();
    let no_cluster = if inventory.has_cluster() {
        record
            .cluster_failure()
            .map(|_| "the API server could not be read")
    } else {
        Some("no kubeconfig")
    };
    if let Some(reason) = no_cluster {
        unchecked.insert(0, ("Kubernetes objects".into(), reason.into()));
        return Coverage {
            checked: checked_by_rules(inventory),
            unchecked,
        };
    }
    let unread = inventory.unread_kinds().into_iter();
    let plural = |kind: &str| Kind::parse(kind).map_or_else(|| kind.to_owned(), Kind::plural_group);
    let of_alerts = alerts::gap(inventory).map(|(what, reason)| (what.to_owned(), reason));
    let unread = unread.map(|(kind, reason)| (plural(&kind), reason));
    unchecked.extend(of_alerts.into_iter().chain(unread));
    // an add-on that is absent from a dump is probably not installed
    let left_out = Kind::ALL.iter().filter(|kind| {
        kind.resource().builtin
            && inventory.is_dump()
            && *inventory.freshness(**kind) == Freshness::NotConfigured
    });
    unchecked.extend(left_out.map(|kind| {
        if inventory.is_only_described(*kind) {
            (
                format!("other {}", kind.plural_group()),
                "not collected".to_owned(),
            )
        } else {
            (kind.plural_group(), "not collected".to_owned())
        }
    }));
    let mut checked = checked_by_rules(inventory);
    let mut uncovered_kinds = BTreeSet::new();
    for object in inventory.custom_objects() {
        if status::of(inventory, object, now) != Status::Unreported {
            checked += 1;
        } else if object.at("status").is_some() {
            uncovered_kinds.insert(&object.kind);
        }
    }
    let reason = "no rule covers their status";
    unchecked.extend(
        uncovered_kinds
            .into_iter()
            .map(|kind| (plural(kind), reason.to_owned())),
    );
    Coverage { checked, unchecked }
}
#[cfg(test)]
mod tests {
    use super::*;
    use crate::insight::diagnosis::Check;

    #[test]
    fn no_fault_found_requires_a_passed_check_and_no_fault() {
        for (fault, result, start) in [
            (false, Some(CheckResult::Pass), "No fault found"),
            (false, Some(CheckResult::Unknown), "Not checked"),
            (false, Some(CheckResult::Fail), "Not checked"),
            (false, None, "Not checked"),
            (true, Some(CheckResult::Pass), "There is a fault"),
        ] {
            let check = result.map(|result| Check::new("a", result, ""));
            let diagnosis = Diagnosis {
                subject: ObjectRef::new("Pod", "a", "b"),
                state: String::new(),
                fault,
                on_its_way: false,
                causes: Vec::new(),
                checks: check.into_iter().collect(),
                wanted: Vec::new(),
            };
            assert!(
                diagnosis
                    .verdict(&Inventory::new())
                    .unwrap()
                    .starts_with(start),
                "{start}"
            );
        }
    }
}

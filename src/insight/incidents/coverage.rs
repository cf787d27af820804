//! Coverage of a survey: what was checked, what was not, and findings that are only notes.

use std::collections::BTreeSet;

use super::Survey;
use crate::{
    domain::{Freshness, Kind, ObjectRef},
    insight::diagnosis::{Cause, CheckResult, Diagnosis},
    inventory::{Inventory, Table},
};

/// What a survey covers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Coverage {
    /// Number of objects that were checked.
    pub checked: usize,
    /// What was not checked, and why; the most important first.
    pub unchecked: Vec<(String, String)>,
}

/// The coverage of a survey of this inventory.
pub(crate) fn coverage(inventory: &Inventory) -> Coverage {
    let mut kinds = Kind::ALL.to_vec();
    // A failed read matters more than a kind that a dump leaves out.
    kinds.sort_by_key(|kind| *inventory.freshness(*kind) == Freshness::NotConfigured);
    let unchecked = kinds.into_iter().filter_map(|kind| {
        let why = why_unchecked(kind, inventory.freshness(kind))?;
        Some((kind.plural_group(), why))
    });
    Coverage {
        checked: checked(inventory),
        unchecked: unchecked.collect(),
    }
}

fn checked(inventory: &Inventory) -> usize {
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
    ];
    let customs = inventory.customs.values().map(Table::len);
    let proxmox = inventory.proxmox.values();
    let proxmox =
        proxmox.map(|state| state.guests.len() + state.nodes.len() + state.storages.len());
    tables.into_iter().chain(customs).chain(proxmox).sum()
}

fn why_unchecked(kind: Kind, freshness: &Freshness) -> Option<String> {
    Some(match freshness {
        Freshness::Live(_) | Freshness::NotInstalled => return None,
        // An add-on that is absent from a dump is probably not installed.
        Freshness::NotConfigured if !kind.resource().builtin => return None,
        Freshness::NotConfigured => "not collected".into(),
        Freshness::Waiting | Freshness::Loading(..) => "not loaded".into(),
        Freshness::Stale { why, .. } => format!("stale: {why}"),
        Freshness::Unreachable { why, .. } => why.to_string(),
        Freshness::Forbidden(denial) => format!("forbidden: cannot {}", denial.verb),
        Freshness::Partial(namespaces, _) => format!("forbidden outside {}", namespaces.join(", ")),
    })
}

impl Survey {
    /// Findings that are not incidents, each with its subject: the causes of diagnoses without a fault.
    pub(crate) fn notes(&self) -> Vec<(&ObjectRef, &Cause)> {
        let mut seen = BTreeSet::new();
        let diagnoses = self.diagnoses.iter().filter(|(_, found)| !found.fault);
        diagnoses
            .flat_map(|(subject, found)| found.causes.iter().map(move |cause| (subject, cause)))
            .filter(|(_, cause)| seen.insert((&cause.object, &cause.id)))
            .collect()
    }
}

impl Diagnosis {
    /// Whether any check has this result.
    pub(crate) fn has_check(&self, result: CheckResult) -> bool {
        self.checks.iter().any(|check| check.result == result)
    }

    /// The outcome in one sentence; `None` if there is a fault and its causes say it.
    /// "No fault found" requires a check that passed.
    pub(crate) fn verdict(&self) -> Option<&'static str> {
        if self.fault {
            return (self.causes.is_empty())
                .then_some("There is a fault, but its cause is unknown.");
        }
        let passed = self.has_check(CheckResult::Pass);
        Some(match (passed, self.has_check(CheckResult::Fail)) {
            (true, false) => "No fault found.",
            (true, true) => "No fault found so far, though a check failed.",
            (false, true) => "Not checked in full: no check has passed so far.",
            (false, false) if self.checks.is_empty() => "Not checked: no rule covers this object.",
            (false, false) => "Not checked: none of its checks could be run.",
        })
    }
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
            assert!(diagnosis.verdict().unwrap().starts_with(start), "{start}");
        }
    }
}

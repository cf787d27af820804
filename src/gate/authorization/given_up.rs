//! Records in the journal whose data a confirmed change deletes, so that its end is not taken for a loss.

use std::collections::BTreeSet;

use super::summary::Summary;
use crate::{
    gate::{model::data_effect::DeletedBy, operation::Operation},
    journal::{EntryKind, Record},
};

/// The journal's prefix for a line with such a PVC or PV, and its UID.
pub(crate) const DELETES: &str = "deletes data: ";

/// Returns the lines for the intent of a change.
pub(super) fn lines(summary: &Summary) -> Vec<String> {
    let pvcs = summary.volumes.pvcs();
    let pvcs =
        pvcs.filter(|pvc| !matches!(pvc.by, DeletedBy::FileRemoval | DeletedBy::ReclaimPolicy));
    let mut lines: Vec<String> = pvcs
        .map(|pvc| format!("{DELETES}pvc/{} uid {}", pvc.pvc, pvc.uid))
        .collect();
    // A volume that is freed has no PVC.
    if summary.name == Operation::FREE_VOLUME.name() {
        let pvs = summary.targets.iter();
        lines.extend(pvs.map(|pv| format!("{DELETES}{} uid {}", pv.object.short(), pv.uid)));
    }
    lines
}

/// Returns the UIDs in those lines, except for the changes that are known to have failed.
pub(crate) fn given_up(records: &[Record]) -> BTreeSet<String> {
    let outcomes = records
        .iter()
        .filter(|record| record.kind == EntryKind::Outcome);
    let failed: BTreeSet<&str> = outcomes
        .filter(|outcome| outcome.result.starts_with("failed"))
        .map(|outcome| outcome.id.as_str())
        .collect();
    records
        .iter()
        .filter(|record| record.kind == EntryKind::Intent && !failed.contains(record.id.as_str()))
        .flat_map(|intent| &intent.plan)
        .filter_map(|line| line.strip_prefix(DELETES)?.rsplit_once(" uid "))
        .map(|(_, uid)| uid.to_owned())
        .filter(|uid| !uid.is_empty())
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_deletion_that_failed_gives_up_nothing() {
        let intent = |id: &str| Record {
            plan: vec![format!("{DELETES}pvc/shop/data uid {id}"), "a uid b".into()],
            ..Record::new(EntryKind::Intent, id, "t")
        };
        let outcome = |id: &str, result: &str| Record {
            result: result.into(),
            ..Record::new(EntryKind::Outcome, id, "t")
        };
        let records = [
            intent("1"),
            outcome("1", "failed: forbidden"),
            intent("2"),
            outcome("2", "done: deleted"),
            intent("3"),
        ];
        assert_eq!(Vec::from_iter(given_up(&records)), ["2", "3"]);
    }
}

//! Accounts for every changed file and every fate. Only that account can call a push green.

use super::report::CheckReport;
use crate::{
    check::rules::{CheckKind, Severity, Syncs},
    domain::{fate::Fate, join_truncated, label},
    gitops::comparison::{Destination, IfUnfollowed, Presence, RepoDiff},
};

/// The most files or objects that one line names.
const MAX_NAMES: usize = 5;

/// The proof that every changed file was rendered or is no manifest, that every fate is known, and that
/// nothing fails or stays OutOfSync. Its field is private, so only [`close`] can make one.
#[derive(Clone, Copy, Debug)]
pub(super) struct Green(());

impl Green {
    pub(super) const fn symbol(self) -> char {
        '●'
    }
}

/// Names what the report does not cover yet, and gives the verdict. Nothing may be added to it afterwards.
pub(super) fn close(report: &mut CheckReport, diff: &RepoDiff, syncs: &Syncs) {
    report.not_checked.extend(unaccounted_files(diff));
    report.not_checked.extend(unknown_fates(diff, syncs));
    let has_objection = report
        .findings
        .iter()
        .any(|finding| finding.severity > Severity::Note || finding.check == CheckKind::Pruning);
    report.green = (report.not_checked.is_empty() && !has_objection).then_some(Green(()));
}

fn unaccounted_files(diff: &RepoDiff) -> Vec<String> {
    let revisions = &diff.revisions;
    if let Destination::Unfollowed { tag_ranges } = &diff.destination
        && revisions.if_unfollowed == IfUnfollowed::Unchanged
    {
        let name = &revisions.branch.name;
        let gap = |range| {
            format!(
                "an Application follows the tags {range}, and what it deploys from {name} was not checked"
            )
        };
        return tag_ranges.first().map(gap).into_iter().collect();
    }
    let unclaimed = diff.unclaimed();
    if unclaimed.is_empty() {
        return Vec::new();
    }
    let mut gaps = vec![format!(
        "no known Application reads {}",
        join_truncated(&unclaimed, MAX_NAMES)
    )];
    if diff.apps.iter().all(|app| app.presence != Presence::Live) {
        let mistyped = diff.mistyped_applications().into_iter();
        gaps.extend(mistyped.map(|defect| {
            format!(
                "no Application could be read from {}:{}: {}",
                defect.file, defect.line, defect.message
            )
        }));
    }
    gaps
}

/// The gap of an Application that was not rendered whole already explains the fates of its objects.
fn unknown_fates(diff: &RepoDiff, syncs: &Syncs) -> Vec<String> {
    let mut gaps = Vec::new();
    for (app, sync) in diff.apps.iter().zip(&syncs.all) {
        if !sync.is_exact || app.has_unknown_change {
            continue;
        }
        let unknown = sync
            .fates
            .iter()
            .filter(|(_, fate)| **fate == Fate::Unknown);
        let (declared, undeclared): (Vec<_>, Vec<_>) = unknown
            .map(|(object, _)| object)
            .partition(|object| app.had_rendered(object));
        for (objects, reason) in [
            (
                declared,
                "only Argo CD 3.4 and later read Prune and Delete from an Application, and its version is not known",
            ),
            (undeclared, "Argo CD lists more than the checkout renders"),
        ] {
            if !objects.is_empty() {
                let names: Vec<String> = objects.into_iter().map(label).collect();
                gaps.push(format!(
                    "whether {} deletes {} is not known: {reason}",
                    app.name(),
                    join_truncated(&names, MAX_NAMES)
                ));
            }
        }
    }
    gaps
}

//! Accounts for every changed file, every changed object and every fate. Only that account can call a push
//! or an Application green.

use std::collections::{BTreeMap, BTreeSet};

use super::report::CheckReport;
use crate::{
    check::rules::{CheckKind, ObjectResult, Severity, Syncs},
    domain::{fate::Fate, join_truncated, label},
    gitops::comparison::{Destination, IfUnfollowed, Presence, RepoDiff},
    insight::admission::Admission,
};

/// The most files or objects that one line names.
const MAX_NAMES: usize = 5;

/// The proof that every changed file was rendered or is no manifest, that each changed object has passed a
/// check, that every fate is known, and that nothing fails or stays OutOfSync. Its field is private, so
/// only [`close`] can make one.
#[derive(Clone, Copy, Debug)]
pub(super) struct Green(());

impl Green {
    pub(super) const fn symbol(self) -> char {
        '●'
    }
}

/// Names what the report does not cover yet, and gives the verdict. Nothing may be added to it afterwards.
pub(super) fn close(report: &mut CheckReport, diff: &RepoDiff, syncs: &Syncs) {
    for gap in unaccounted_files(diff) {
        report.add_gap(gap);
    }
    add_unknown_fates(report, diff, syncs);
    let has_objection = report
        .findings
        .iter()
        .any(|finding| finding.severity > Severity::Note || finding.check == CheckKind::Pruning);
    for app in &mut report.applications {
        let mut gaps = report.not_checked.iter().chain(&report.suppressed);
        let affected = Vec::from_iter(with_changed_children(diff, app.index));
        let is_open = gaps.any(|gap| affected.iter().any(|at| gap.concerns(*at)));
        app.green = (!has_objection && !is_open).then_some(Green(()));
    }
    report.green = (!has_objection && report.not_checked.is_empty()).then_some(Green(()));
}

/// Returns the position of an Application, and those of the Applications that it changes.
fn with_changed_children(diff: &RepoDiff, index: usize) -> impl Iterator<Item = usize> {
    (0..diff.apps.len()).filter(move |at| {
        let app = &diff.apps[*at];
        *at == index || app.parent == Some(index) && app.old != app.new
    })
}

/// Returns a gap for each changed object that neither the server nor, without one, its type has judged.
pub(super) fn unjudged(results: &[ObjectResult], syncs: &Syncs) -> Vec<ObjectResult> {
    let is_verdict = |result: &&ObjectResult| match result.outcome {
        Admission::Passed(_) => matches!(result.check, CheckKind::DryRun | CheckKind::Validation),
        Admission::Open(_) => result.is_gap,
        Admission::Refused(_) => true,
    };
    let verdicts = results.iter().filter(is_verdict);
    let judged = BTreeSet::from_iter(verdicts.map(|result| (result.sync, &result.object)));
    syncs
        .changed()
        .filter(|change| !judged.contains(&(change.index, &change.object())))
        .map(|change| change.not_checked(CheckKind::DryRun, "no check has judged it"))
        .collect()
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
fn add_unknown_fates(report: &mut CheckReport, diff: &RepoDiff, syncs: &Syncs) {
    for (at, (app, sync)) in diff.apps.iter().zip(&syncs.all).enumerate() {
        let is_explained = !sync.is_exact || app.has_unknown_change;
        let mut by_reason = BTreeMap::<&str, Vec<String>>::new();
        for (object, _) in sync
            .fates
            .iter()
            .filter(|(_, fate)| **fate == Fate::Unknown)
        {
            let reason = match sync.doubts.get(object) {
                Some(reason) => reason,
                None if is_explained => continue,
                None => "Argo CD lists more than the checkout renders",
            };
            by_reason.entry(reason).or_default().push(label(object));
        }
        for (reason, names) in by_reason {
            let names = join_truncated(&names, MAX_NAMES);
            let gap = format!(
                "whether {} deletes {names} is not known: {reason}",
                app.name()
            );
            report.add_gap_of([at], gap);
        }
    }
}

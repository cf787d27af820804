//! Checks a fix that changes whole files: a revert, a repair of a build, or the user's own edit.

use super::{ends_cause, is_in_deleted_namespace, record, revisions_of};
use crate::{
    check::{
        Checker,
        rules::{CheckKind, Syncs},
    },
    domain::edit::PatchMethod,
    fix::{FixError, edits::with_harm},
    gate::git::PreparedFix,
    gitops::comparison::AppScope,
    insight::admission::Admission,
};

/// The name under which the result is recorded.
pub(in crate::fix) const PUSH_CHECK: &str = "check of the push";

/// Checks changed files as their push is checked, and records the results. Returns what they would break, and
/// their syncs.
pub(in crate::fix) async fn check_files(
    checker: &Checker,
    fix: &mut PreparedFix,
) -> Result<(Vec<String>, Syncs), FixError> {
    let (mut diff, _) = checker
        .compare(revisions_of(&fix.patch)?, AppScope::Everything)
        .await?;
    diff.forget_covered_kustomizations();
    let (report, syncs) = Box::pin(checker.findings(&mut diff)).await;
    if !fix.is_edited {
        let own = fix.app.as_ref();
        fix.proposal = with_harm(
            checker.inventory(),
            (&diff, &syncs),
            own,
            fix.proposal.clone(),
        );
    }
    let mut failures = Vec::new();
    for finding in &report.findings {
        // Such a PVC is Pending until its volume is rebound.
        if matches!(&fix.proposal.method, PatchMethod::Revert(revert) if finding.check == CheckKind::Diagnosis && revert.volumes.iter().any(|(pvc, _)| *pvc == finding.object))
        {
            continue;
        }
        let text = finding.place().map_or_else(
            || finding.message.clone(),
            |place| format!("{} ({place})", finding.message),
        );
        if is_in_deleted_namespace(checker.inventory(), &finding.object) && !fix.is_edited {
            let detail = format!(
                "namespace {} is being deleted, and nothing can be created in it until it is gone",
                finding.object.key.namespace
            );
            record(
                &mut fix.patch.checks,
                CheckKind::DryRun.name().into(),
                Admission::Open(detail),
            );
            continue;
        }
        let is_refused = if fix.is_edited {
            // The user may mean to recreate the object, and the push asks about that.
            finding.is_failure() && finding.check != CheckKind::Immutable
        } else if fix.proposal.method.repairs_build() {
            // These are the user's own manifests, and a warning would not have stopped their push.
            finding.is_failure()
        } else {
            finding.is_failure() || finding.check == CheckKind::Diagnosis
        };
        if is_refused {
            failures.push(text);
        } else {
            fix.patch.notes.push(format!("{text}."));
        }
    }
    if failures.is_empty() && report.not_checked.is_empty() && report.suppressed.is_empty() {
        let outcome = if report.still_fails || diff.apps.iter().any(|app| app.still_fails) {
            Admission::Open("a fault of an earlier commit remains".into())
        } else if diff.apps.iter().any(|app| app.builds.is_some()) {
            Admission::Passed(report.changes())
        } else {
            Admission::Open("no Application is known to read these files".into())
        };
        record(&mut fix.patch.checks, PUSH_CHECK.into(), outcome);
    }
    for gap in report.not_checked.into_iter().chain(report.suppressed) {
        record(
            &mut fix.patch.checks,
            PUSH_CHECK.into(),
            Admission::Open(gap.text),
        );
    }
    match ends_cause(checker, &syncs, fix).await {
        true => {}
        false if fix.is_edited => fix
            .patch
            .notes
            .push("With this edit, the objects still show the cause.".into()),
        false => return Err(FixError::CauseRemains(fix.proposal.summary.clone())),
    }
    Ok((failures, syncs))
}

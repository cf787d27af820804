//! Gives a patch the check of a push. A patch that makes it fail is an error.
//!
//! The fixed object is judged as an edit of the live one, because it need not have an Application.

use serde_json::Value;

use super::FixError;
use crate::{
    domain::{
        Kind, ObjectRef,
        declared::manifest::{namespace, object_of},
        distinct,
        edit::{EditError, PatchMethod, Proposal},
        join_truncated,
    },
    gitops::{
        Checkout, FileChange, Patch, PatchCheck, SourceError,
        comparison::{AppScope, Branch, IfUnfollowed, Presence, Revisions, Version},
    },
    insight::{
        admission::Admission,
        fix::LossCheck,
        push::{AppSync, CheckKind, ObjectResult, Severity, Syncs},
    },
    inventory::Inventory,
    push_check::Checker,
    redbutton::git::PreparedFix,
};

/// The most sources that one line names.
const MAX_NAMES: usize = 5;
pub(super) const OF_PUSH: &str = "check of the push";

fn own_sync(live: &Value, proposal: &Proposal) -> Result<AppSync, EditError> {
    let added = proposal.new_manifest.clone().map(|mut new| {
        if let Some(metadata) = new["metadata"]
            .as_object_mut()
            .filter(|_| !namespace(live).is_empty())
        {
            metadata
                .entry("namespace")
                .or_insert(namespace(live).into());
        }
        new
    });
    let after = [proposal.applied_to(live)?].into_iter().chain(added);
    Ok(AppSync {
        before: [(object_of(live), live.clone())].into(),
        after: after.map(|it| (object_of(&it), it)).collect(),
        is_here: true,
        is_exact: true,
        is_live: true,
        ..AppSync::default()
    })
}

/// Adds what its edits take away from the live object to a proposal.
pub(super) fn with_losses(inventory: &Inventory, live: &Value, proposal: Proposal) -> Proposal {
    let check = LossCheck::of_edits(inventory);
    let edited = proposal.applied_to(live);
    proposal.dropping(edited.map_or_else(|_| Vec::new(), |edited| check.of_object(live, &edited)))
}

/// Returns the error for a result about the fixed object. Pods must be admitted even where that is not certain.
fn refusal(result: &ObjectResult, proposal: &Proposal) -> Option<FixError> {
    let Admission::Refused(reason) = result.outcome.clone() else {
        return None;
    };
    let fix = proposal.summary.clone();
    match result.check {
        check if check.is_admission() => Some(FixError::PodsRefused {
            fix,
            check: check.name(),
            reason,
        }),
        CheckKind::Diagnosis if proposal.ends.is_some() => Some(FixError::NewFault { fix, reason }),
        _ if result.severity < Severity::Critical => None,
        CheckKind::Immutable => None,
        CheckKind::Diagnosis => Some(FixError::NewFault { fix, reason }),
        _ => Some(FixError::Rejected(reason)),
    }
}

/// Checks a proposal that is one of several, and has no patch yet.
pub(super) async fn of_proposal(
    checker: &Checker,
    live: &Value,
    proposal: &Proposal,
) -> Result<(), FixError> {
    let syncs = Syncs {
        all: own_sync(live, proposal).into_iter().collect(),
        ..Syncs::default()
    };
    checker
        .examine(&syncs)
        .await
        .iter()
        .find_map(|result| refusal(result, proposal))
        .map_or(Ok(()), Err)
}

/// Checks a patch and all else that its files reach, and records the results in it.
pub(super) async fn of_patch(
    checker: &Checker,
    live: &Value,
    fix: &mut PreparedFix,
) -> Result<(), FixError> {
    let location = fix.patch.location.clone();
    let (diff, unread) = checker
        .compare(revisions_of(&fix.patch)?, AppScope::Everything)
        .await?;
    let mut syncs = checker.syncs_of(&diff).await;
    let deleted = LossCheck::of_edits(checker.inventory()).deleted_by(&syncs);
    fix.proposal = fix.proposal.clone().dropping(deleted);
    let breaks = |other: String, reason| FixError::BreaksOther {
        file: location.file.clone(),
        other,
        reason,
    };
    let names: Vec<String> = diff
        .apps
        .iter()
        .map(|app| {
            if app.presence == Presence::Directory {
                app.name().into()
            } else {
                format!("Application {}", app.name())
            }
        })
        .collect();
    let mut others: Vec<(String, Admission)> = unread
        .iter()
        .map(|app| {
            (
                format!("Application {}", app.key.name),
                Admission::Open("rendering: its manifest was not read".into()),
            )
        })
        .collect();
    others.extend(
        checker
            .inventory()
            .why_incomplete(Kind::App.as_str(), None)
            .map(|reason| {
                (
                    "other Applications".into(),
                    Admission::Open(format!("rendering: {reason}")),
                )
            }),
    );
    for ((app, sync), title) in diff.apps.iter().zip(&mut syncs.all).zip(&names) {
        let is_own = app.is_redefined()
            || fix
                .app
                .as_ref()
                .is_some_and(|own| own.key.name == app.name());
        let is_covered = |after: &Value| {
            fix.patch
                .rendered
                .as_ref()
                .is_some_and(|own| is_same_manifest(own, after))
                && !sync.is_here
        };
        if is_own
            || sync
                .after
                .iter()
                .all(|(object, after)| sync.before.get(object) == Some(after) || is_covered(after))
        {
            *sync = AppSync::default();
        }
        let outcome = match (&app.builds, app.new_failure()) {
            _ if is_own => continue,
            (_, Some(defect)) => return Err(breaks(title.clone(), defect.message.clone())),
            (Some([_, Err(err)]), _) => Admission::Open(format!("rendering: {err}")),
            (Some([_, Ok(build)]), _)
                if !sync.after.is_empty()
                    || build.objects.is_empty() && build.approximation.is_some() =>
            {
                build.approximation.as_ref().map_or_else(
                    || Admission::Passed("rendered with the change too".into()),
                    |reason| Admission::Open(format!("rendering: {reason}")),
                )
            }
            _ => continue,
        };
        sync.is_exact |= app.presence != Presence::Live;
        others.push((title.clone(), outcome));
    }
    syncs.is_partial = false;
    match own_sync(live, &fix.proposal) {
        Ok(own) => syncs.all.push(own),
        Err(err) => record(
            &mut fix.patch.checks,
            CheckKind::DryRun.name().into(),
            Admission::Open(format!("the edit does not apply to the live object: {err}")),
        ),
    }
    if !ends_cause(checker, &syncs, fix).await {
        return Err(FixError::CauseRemains(fix.proposal.summary.clone()));
    }
    for result in checker.examine(&syncs).await {
        match (
            names.get(result.sync),
            refusal(&result, &fix.proposal),
            &result.outcome,
        ) {
            (Some(other), Some(_), _) => return Err(breaks(other.clone(), result.message())),
            (None, Some(err), _) => return Err(err),
            (Some(other), _, Admission::Open(reason))
                if result.check != CheckKind::DryRun || checker.has_server() =>
            {
                others.push((
                    other.clone(),
                    Admission::Open(format!("{}: {reason}", result.check.name())),
                ))
            }
            (None, ..) if result.check == CheckKind::Immutable => {
                fix.patch.notes.extend(recreation_note(&fix.proposal));
                record(
                    &mut fix.patch.checks,
                    result.check.name().into(),
                    Admission::Open("an immutable field cannot be changed in place".into()),
                );
            }
            (.., Admission::Refused(_)) => fix.patch.notes.push(format!("{}.", result.message())),
            (None, _, outcome) => record(
                &mut fix.patch.checks,
                result.check.name().into(),
                outcome.clone(),
            ),
            (Some(_), ..) => {}
        }
    }
    for (_, outcome) in &others {
        let alike: Vec<&str> = distinct(
            others
                .iter()
                .filter(|(_, other)| other == outcome)
                .map(|(name, _)| name.as_str()),
        )
        .collect();
        record(
            &mut fix.patch.checks,
            join_truncated(&alike, MAX_NAMES),
            outcome.clone(),
        );
    }
    Ok(())
}

fn revisions_of(
    Patch {
        location, files, ..
    }: &Patch,
) -> Result<Revisions, SourceError> {
    let name = Checkout::open(&location.checkout)?
        .branch()?
        .unwrap_or_else(|| location.revision.clone());
    Ok(Revisions {
        root: location.checkout.clone(),
        base: Version::WorkingTree(files.iter().map(FileChange::reversed).collect()),
        head: Version::WorkingTree(files.clone()),
        branch: Branch {
            urls: vec![location.repository.clone()],
            name,
            is_default: true,
        },
        if_unfollowed: IfUnfollowed::Adopted,
    })
}

/// Returns false if the objects would still show the cause of a fix. Records it if they would not.
async fn ends_cause(checker: &Checker, syncs: &Syncs, fix: &mut PreparedFix) -> bool {
    let Some((runbook, object)) = &fix.proposal.ends else {
        return true;
    };
    let ends = Box::pin(checker.ends(syncs, runbook, object)).await;
    if ends == Some(true) {
        record(
            &mut fix.patch.checks,
            CheckKind::Diagnosis.name().into(),
            Admission::Passed("the objects no longer show the cause".into()),
        );
    }
    ends != Some(false)
}

/// Checks changed files as their push is checked, and records the results. Returns what they would break, and
/// their syncs.
pub(super) async fn of_files(
    checker: &Checker,
    fix: &mut PreparedFix,
) -> Result<(Vec<String>, Syncs), FixError> {
    let (mut diff, _) = checker
        .compare(revisions_of(&fix.patch)?, AppScope::Everything)
        .await?;
    let (report, syncs) = Box::pin(checker.findings(&mut diff)).await;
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
    if failures.is_empty() && report.not_checked.is_empty() {
        let outcome = if report.still_fails || diff.apps.iter().any(|app| app.still_fails) {
            Admission::Open("a fault of an earlier commit remains".into())
        } else if diff.apps.iter().any(|app| app.builds.is_some()) {
            Admission::Passed(report.changes())
        } else {
            Admission::Open("no Application is known to read these files".into())
        };
        record(&mut fix.patch.checks, OF_PUSH.into(), outcome);
    }
    for gap in report.not_checked {
        record(&mut fix.patch.checks, OF_PUSH.into(), Admission::Open(gap));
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

/// Nothing can be created there for now, which says nothing about a patch.
pub(super) fn is_in_deleted_namespace(inventory: &Inventory, object: &ObjectRef) -> bool {
    let namespace = inventory.namespaces.find("", &object.key.namespace);
    namespace.is_some_and(|namespace| namespace.meta.deleting.is_some())
}

/// Whether two manifests differ in no more than the namespace.
fn is_same_manifest(left: &Value, right: &Value) -> bool {
    let [left, right] = [left, right].map(|manifest| {
        let mut manifest = manifest.clone();
        manifest["metadata"]["namespace"] = Value::Null;
        manifest
    });
    left == right
}

pub(super) fn record(checks: &mut Vec<PatchCheck>, name: String, outcome: Admission) {
    let ran = matches!(outcome, Admission::Passed(_));
    let (Admission::Passed(detail) | Admission::Open(detail) | Admission::Refused(detail)) =
        outcome;
    let check = PatchCheck { name, ran, detail };
    if !checks.contains(&check) {
        checks.push(check);
    }
}

/// Explains what an immutable field means for the sync, unless the proposal does.
fn recreation_note(proposal: &Proposal) -> Option<String> {
    if proposal.notes.iter().any(|note| note.contains("immutable")) {
        return None;
    }
    let warning = match Kind::parse(&proposal.object.kind) {
        Some(Kind::Claim) => " Deleting a bound PVC can delete its data: back it up first.",
        _ => "",
    };
    Some(format!(
        "The field is immutable, so the sync fails until {} is deleted and recreated.{warning}",
        proposal.object.short()
    ))
}

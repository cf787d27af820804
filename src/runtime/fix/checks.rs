//! Gives a patch the check of a push. A patch that makes it fail is an error.
//!
//! The fixed object is judged as an edit of the live one, because it need not have an Application.

use serde_json::Value;

use super::FixError;
use crate::{
    domain::{
        Kind,
        declared::manifest::{namespace, object_of},
        distinct,
        edit::{EditError, Proposal},
        join_truncated,
    },
    gitops::{
        Checkout, PatchCheck, SourceError,
        comparison::{AppScope, Branch, Presence, Revisions, Version},
    },
    insight::{
        admission::Admission,
        push::{AppSync, CheckKind, ObjectResult, Severity, Syncs},
    },
    redbutton::git::PreparedFix,
    runtime::check::Checker,
};

/// The most sources that one line names.
const MAX_NAMES: usize = 5;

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
    let revisions = Revisions {
        root: location.checkout,
        base: Version::WorkingTree(Vec::new()),
        head: Version::WorkingTree(fix.patch.files.clone()),
        branch: Branch {
            urls: vec![location.repository],
            name: Checkout::open(&fix.patch.location.checkout)
                .and_then(|it| it.branch())
                .map_err(SourceError::from)?
                .unwrap_or(location.revision),
            is_default: true,
        },
        may_be_merged: true,
    };
    let (diff, unread) = checker
        .compare(revisions, AppScope::Everything, false)
        .await?;
    let mut syncs = checker.syncs_of(&diff);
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
            (Some([_, Ok(build)]), _) if !sync.after.is_empty() => {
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

/// Whether two manifests differ in no more than the namespace.
fn is_same_manifest(left: &Value, right: &Value) -> bool {
    let [left, right] = [left, right].map(|manifest| {
        let mut manifest = manifest.clone();
        manifest["metadata"]["namespace"] = Value::Null;
        manifest
    });
    left == right
}

fn record(checks: &mut Vec<PatchCheck>, name: String, outcome: Admission) {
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

//! Checks a fix that edits one object. It is judged as an edit of the live object, because that need
//! not have an Application.

use serde_json::Value;

use super::{
    ends_cause,
    other_apps::{OtherApps, breaks},
    record, revisions_of,
};
use crate::{
    check::{
        Checker,
        rules::{CheckKind, ObjectResult, Severity, Syncs},
    },
    domain::{
        Kind,
        declared::manifest::{namespace, object_of},
        edit::{EditError, Proposal},
        fate::AppSync,
    },
    fix::{
        FixError,
        edits::{LossCheck, with_harm},
    },
    gate::git::PreparedFix,
    gitops::comparison::AppScope,
    insight::admission::Admission,
    inventory::Inventory,
};

/// Adds what its edits take away from the live object to a proposal.
pub(in crate::fix) fn with_losses(
    inventory: &Inventory,
    live: &Value,
    proposal: Proposal,
) -> Proposal {
    let check = LossCheck::of_edits(inventory);
    let edited = proposal.applied_to(live);
    proposal.dropping(edited.map_or_else(|_| Vec::new(), |edited| check.of_object(live, &edited)))
}

/// Checks a proposal that is one of several, and has no patch yet.
pub(in crate::fix) async fn check_proposal(
    checker: &Checker,
    live: &Value,
    proposal: &Proposal,
) -> Result<(), FixError> {
    let syncs = Syncs {
        all: edit_as_sync(live, proposal).into_iter().collect(),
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
pub(in crate::fix) async fn check_patch(
    checker: &Checker,
    live: &Value,
    fix: &mut PreparedFix,
) -> Result<(), FixError> {
    let revisions = revisions_of(&fix.patch)?;
    let (diff, unread_apps) = checker.compare(revisions, AppScope::Everything).await?;
    let mut syncs = checker.syncs_of(&diff).await;
    let deleted = LossCheck::of_edits(checker.inventory()).deleted_by(&syncs);
    let proposal = fix.proposal.clone().dropping(deleted);
    fix.proposal = with_harm(
        checker.inventory(),
        (&diff, &syncs),
        fix.app.as_ref(),
        proposal,
    );

    let mut other_apps = OtherApps::new(checker, &unread_apps);
    for (app, sync) in diff.apps.iter().zip(&mut syncs.all) {
        other_apps.add_build(app, sync, fix)?;
    }
    // `other_apps` has recorded what was not rendered.
    syncs.is_partial = false;
    match edit_as_sync(live, &fix.proposal) {
        Ok(edit) => syncs.all.push(edit),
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
        let refusal = refusal(&result, &fix.proposal);
        // Each Application has one sync, and the edit comes after them.
        match (diff.apps.get(result.sync), refusal) {
            (Some(app), Some(_)) => return Err(breaks(app, result.message(), fix)),
            (Some(app), None) => other_apps.add_result(app, &result, fix),
            (None, Some(err)) => return Err(err),
            (None, None) => record_result(&result, fix),
        }
    }
    other_apps.record_in(&mut fix.patch.checks);
    Ok(())
}

/// Returns a sync that applies a proposal to the live object, and creates the object that it adds.
fn edit_as_sync(live: &Value, proposal: &Proposal) -> Result<AppSync, EditError> {
    let mut after = vec![proposal.applied_to(live)?];
    if let Some(mut added) = proposal.new_manifest.clone() {
        if !namespace(live).is_empty()
            && let Some(metadata) = added["metadata"].as_object_mut()
        {
            metadata
                .entry("namespace")
                .or_insert(namespace(live).into());
        }
        after.push(added);
    }
    Ok(AppSync {
        before: [(object_of(live), live.clone())].into(),
        after: after
            .into_iter()
            .map(|manifest| (object_of(&manifest), manifest))
            .collect(),
        is_here: true,
        is_exact: true,
        is_live: true,
        ..AppSync::default()
    })
}

/// Returns the error for a result that rules out a fix. Pods must be admitted even where that is not certain.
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

/// Records a result for the fixed object that does not rule out the fix.
fn record_result(result: &ObjectResult, fix: &mut PreparedFix) {
    let name = result.check.name().into();
    if result.check == CheckKind::Immutable {
        fix.patch.notes.extend(recreation_note(&fix.proposal));
        let reason = "an immutable field cannot be changed in place";
        record(&mut fix.patch.checks, name, Admission::Open(reason.into()));
    } else if result.is_refusal() {
        fix.patch.notes.push(format!("{}.", result.message()));
    } else {
        record(&mut fix.patch.checks, name, result.outcome.clone());
    }
}

/// Explains what an immutable field means for the sync, unless the proposal does.
fn recreation_note(proposal: &Proposal) -> Option<String> {
    if proposal.explains_recreation {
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

//! Gives a patch the check of a push. A patch that makes it fail is an error.

mod edit;
mod files;
mod other_apps;

use crate::{
    check::{
        Checker,
        rules::{CheckKind, Syncs},
    },
    domain::ObjectRef,
    gate::git::PreparedFix,
    gitops::{
        Checkout, FileChange, Patch, PatchCheck, SourceError,
        comparison::{Branch, IfUnfollowed, Revisions, Version},
    },
    insight::admission::Admission,
    inventory::Inventory,
};

pub(super) use edit::{check_patch, check_proposal, with_losses};
pub(super) use files::{PUSH_CHECK, check_files};

/// Returns the working tree without a patch and with it.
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

/// Nothing can be created there for now, which says nothing about a patch.
pub(super) fn is_in_deleted_namespace(inventory: &Inventory, object: &ObjectRef) -> bool {
    let namespace = inventory.namespaces.find("", &object.key.namespace);
    namespace.is_some_and(|namespace| namespace.meta.deleting.is_some())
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

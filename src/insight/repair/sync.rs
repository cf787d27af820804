//! How far Argo CD has got with a pushed fix.

use super::{FixCommit, HoldUp, RepairStep};
use crate::{
    domain::{
        App, Object, ObjectRef, Operation, Phase, SyncResult, SyncStatus, label, short_revision,
    },
    inventory::Inventory,
    text::fit,
};

const MAX_ERROR: usize = 200;

/// Returns why the fix is not synced, or `None` if it is.
pub(super) fn hold_up(fix: &FixCommit, app: &App, inventory: &Inventory) -> Option<HoldUp> {
    let name = format!("Argo CD app {}", app.meta.name());
    let operation = app.operation.as_ref().filter(|sync| !sync.dry_run);
    let is_compared = fix.is_in(&app.revision) && !app.cannot_build();
    let is_running = |sync: &Operation| matches!(sync.phase, Phase::Running | Phase::Terminating);
    // A later commit or a drift does not undo its sync.
    if fix.synced_at(app).is_some() {
        return None;
    }
    let is_outdated = |sync: &Operation| app.is_retrying() && !fix.is_in(&sync.revision);
    Some(match operation {
        _ if !is_compared => match app.error() {
            Some(error) if fix.is_in(&app.revision) => HoldUp::fails(format!(
                "{name} reports: {}",
                fit(&error.message, MAX_ERROR)
            )),
            _ => HoldUp::waits(format!("{name} has not seen it"))
                .until(RepairStep::Refresh(app.reference())),
        },
        // The fix may have restored what the failing sync never changed.
        _ if app.sync == SyncStatus::Synced
            && operation.is_none_or(|sync| !is_running(sync) || is_outdated(sync)) =>
        {
            return None;
        }
        Some(older) if is_running(older) && !fix.is_in(&older.revision) => {
            let text = format!(
                "{name} is still syncing {}",
                short_revision(&older.revision)
            );
            if older.phase == Phase::Running
                && (app.is_retrying() || older.message.starts_with("waiting for"))
            {
                HoldUp::waits(text).until(RepairStep::Terminate(app.reference()))
            } else {
                HoldUp::waits(text)
            }
        }
        Some(own)
            if fix.is_in(&own.revision)
                && (app.is_retrying() || matches!(own.phase, Phase::Failed | Phase::Error)) =>
        {
            failed(app, own, inventory)
        }
        // Its manifests are applied, and Argo CD waits for them to work.
        Some(own) if is_running(own) && app.sync == SyncStatus::Synced => return None,
        Some(own) if is_running(own) => HoldUp::waits(format!("{name} is syncing")),
        _ if app.auto_sync.is_some() => HoldUp::waits(format!("{name} is about to sync")),
        _ => HoldUp::waits(format!("{name} syncs only by hand"))
            .until(RepairStep::Sync(app.reference())),
    })
}

/// Explains the failed sync of the fix.
fn failed(app: &App, sync: &Operation, inventory: &Inventory) -> HoldUp {
    let Some(result) = sync
        .results
        .iter()
        .find(|result| result.status == "SyncFailed")
    else {
        return HoldUp::fails(format!("its sync fails: {}", fit(&sync.message, MAX_ERROR)));
    };
    let object = ObjectRef::new(&result.kind, &result.namespace, &result.name);
    let name = label(&object);
    if !is_immutable(result) {
        return HoldUp::fails(format!(
            "its sync fails on {name}: {}",
            fit(&result.message, MAX_ERROR)
        ));
    }
    let immutable = HoldUp::fails(format!(
        "its sync fails: a changed field of {name} is immutable"
    ));
    match inventory.object(&object) {
        Some(found) if found.meta().deleting.is_some() => {
            HoldUp::waits(format!("{name} is being deleted"))
        }
        Some(found) if found.meta().created.time() > sync.started => {
            HoldUp::waits(format!("{name} was created again"))
        }
        Some(Object::Claim(pvc)) if pvc.volume.is_empty() => {
            immutable.until(RepairStep::DeletePvc(object))
        }
        Some(Object::Job(_)) => immutable.until(RepairStep::ReplaceJob(object)),
        Some(_) if object.kind == "StatefulSet" => {
            immutable.until(RepairStep::ReplaceStatefulSet(object))
        }
        None if inventory.exists(&object).is_absent() && app.is_retrying() => {
            HoldUp::waits(format!("Argo CD creates {name} again at its next attempt"))
        }
        None if inventory.exists(&object).is_absent() => {
            HoldUp::waits("Argo CD has given up its sync").until(RepairStep::Sync(app.reference()))
        }
        _ => immutable,
    }
}

fn is_immutable(result: &SyncResult) -> bool {
    [
        "immutable",
        "updates to statefulset spec for fields other than",
    ]
    .iter()
    .any(|phrase| result.message.contains(phrase))
}

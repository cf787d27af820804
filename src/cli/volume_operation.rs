//! Reads the volumes, and plans and performs an operation on them, for `volumes`, `init` and `doctor`.

use super::{checklist::Checklist, confirm::make_operation, output::reads};
use crate::{
    domain::{Kind, ObjectRef},
    insight::{
        Level,
        volumes::keeping::{class::describe_classes, describe_choice},
    },
    inventory::{Inventory, KeepChoice},
    redbutton::{
        OperationPlan,
        keep::SavedVolume,
        operation::{Inputs, Operation},
    },
    runtime::{
        context::Ctx,
        exit::Exit,
        keeping,
        print::complain,
        snapshot::{Snapshot, gather_cluster},
    },
    text::clean,
};

/// Reads the cluster or the dump. Fails unless its PVs and PVCs were read.
pub(super) async fn read(ctx: &Ctx) -> Result<Snapshot, Exit> {
    let snapshot = gather_cluster(ctx).await?;
    if let Some(reason) = snapshot.unread(&[Kind::Volume, Kind::Claim]) {
        complain!("redbutton: {}", clean(&reason));
        return Err(Exit::Unreadable);
    }
    reads::warn(&snapshot.inventory);
    Ok(snapshot)
}

/// Fails if part of the cluster has not answered. The reason why an operation is not possible may
/// then be untrue.
pub(super) fn check_answered(snapshot: &Snapshot) -> Result<(), Exit> {
    match snapshot.inventory.read_record().of_cluster().next() {
        Some(entry) => {
            complain!(
                "redbutton: nothing was done: {} could not be read",
                clean(&entry.name())
            );
            Err(Exit::Unreadable)
        }
        None => Ok(()),
    }
}

/// Reads the manifests of the cluster's kept PVs from the journal.
pub(super) fn saved(ctx: &Ctx, snapshot: &Snapshot) -> Result<Vec<SavedVolume>, Exit> {
    keeping::saved(ctx, &snapshot.inventory.identity.context).map_err(|err| {
        complain!("redbutton: cannot read the journal: {err}");
        Exit::Unreadable
    })
}

pub(super) fn inputs<'a>(
    ctx: &'a Ctx,
    snapshot: &'a Snapshot,
    saved: &'a [SavedVolume],
) -> Inputs<'a> {
    Inputs {
        inventory: &snapshot.inventory,
        profile: &ctx.profile,
        now: snapshot.now,
        missing_backups: None,
        silence: None,
        saved_volumes: saved,
    }
}

/// Prints why an operation is not possible, and returns the exit code.
pub(super) fn refuse(snapshot: &Snapshot, reason: &str) -> Exit {
    check_answered(snapshot).err().unwrap_or_else(|| {
        complain!("redbutton: nothing was done: {}", clean(reason));
        Exit::Critical
    })
}

/// Returns the ways to perform an operation, best first. If there is none, it prints why.
pub(super) fn plan_ways(
    ctx: &Ctx,
    snapshot: &Snapshot,
    operation: Operation,
    objects: &[ObjectRef],
) -> Result<Vec<OperationPlan>, Exit> {
    if let Some(reason) = ctx.read_only(&snapshot.inventory.identity.context) {
        complain!("redbutton: nothing was done: {reason}");
        return Err(Exit::Critical);
    }
    let saved = saved(ctx, snapshot)?;
    let offers = operation.offers(&inputs(ctx, snapshot, &saved), objects, &ctx.rules()?);
    if offers.plans.is_empty() {
        return Err(refuse(snapshot, &offers.obstacles.join("; ")));
    }
    Ok(offers.plans)
}

/// Performs an operation on one object in the best way.
pub(super) async fn make(
    ctx: &Ctx,
    operation: Operation,
    object: impl FnOnce(&Inventory) -> ObjectRef,
    yes: bool,
) -> Result<Exit, Exit> {
    let snapshot = read(ctx).await?;
    let objects = [object(&snapshot.inventory)];
    let plan = plan_ways(ctx, &snapshot, operation, &objects)?.remove(0);
    Ok(make_operation(ctx, &snapshot, plan, yes).await)
}

/// Says whether volumes outlive their PVCs. Not keeping them is a choice, and so only a note.
pub(super) fn report_keeping(inventory: &Inventory, checklist: &mut Checklist) {
    let (level, state) = describe_choice(inventory);
    match inventory.keeping().choice {
        KeepChoice::On if level == Level::Ok => checklist.pass(&state),
        KeepChoice::On => checklist.warn(&state, "a push that removes such a PVC deletes its data; run `redbutton volumes keep`"),
        KeepChoice::Off => checklist.note(&format!(
            "{state}; `redbutton volumes keep` lets the data outlive a deleted PVC"
        )),
        KeepChoice::Failing(_) => checklist.warn(
            &state,
            "it needs permission to list PVs and PVCs and to patch PVs; `redbutton volumes keep` tries again",
        ),
    }
    for class in describe_classes(inventory) {
        checklist.note(&class);
    }
}

//! Reads the volumes, and plans and performs an operation on them, for `volumes`, `init` and `doctor`.

use super::{checklist::Checklist, confirm::make_operation, output::reads};
use crate::{
    context::Ctx,
    domain::{Kind, ObjectRef},
    gate::{
        OperationPlan,
        operation::{Inputs, Operation},
    },
    insight::{Level, volumes::keeping::protection::Protection},
    inventory::{Inventory, KeepChoice},
    output::{exit::Exit, print::complain},
    snapshot::{Snapshot, gather_cluster},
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

/// Fails if the journal could not be read, which may be all that knows of a kept volume.
pub(super) fn check_journal(snapshot: &Snapshot) -> Result<(), Exit> {
    match &snapshot.inventory.keeping().journal_error {
        Some(reason) => {
            complain!("redbutton: cannot read the journal: {}", clean(reason));
            Err(Exit::Unreadable)
        }
        None => Ok(()),
    }
}

pub(super) fn inputs<'a>(ctx: &'a Ctx, snapshot: &'a Snapshot) -> Inputs<'a> {
    Inputs::new(&snapshot.inventory, &ctx.profile, snapshot.now)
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
    check_journal(snapshot)?;
    let offers = operation.offers(&inputs(ctx, snapshot), objects, &ctx.rules()?);
    if offers.plans.is_empty() {
        return Err(refuse(snapshot, &offers.obstacles.join("; ")));
    }
    Ok(offers.plans)
}

/// Performs an operation in the best way.
pub(super) async fn make(
    ctx: &Ctx,
    operation: Operation,
    objects: impl FnOnce(&Inventory) -> Vec<ObjectRef>,
    yes: bool,
) -> Result<Exit, Exit> {
    let snapshot = read(ctx).await?;
    let objects = objects(&snapshot.inventory);
    let plan = plan_ways(ctx, &snapshot, operation, &objects)?.remove(0);
    Ok(make_operation(ctx, &snapshot, plan, yes).await)
}

/// Says whether a deleted PVC would come back, now and for new ones, with the steps that are missing.
/// That changes the exit code only if the user has chosen to keep the volumes, and some are not.
pub(super) fn report_keeping(inventory: &Inventory, checklist: &mut Checklist) {
    let Protection { present, new } = Protection::of(inventory);
    let is_chosen = inventory.keeping().choice != KeepChoice::Off;
    for (answer, is_fault) in [(present, is_chosen), (new, false)] {
        let steps = answer.steps.join("\n");
        match answer.level {
            Level::Ok => checklist.pass(&answer.text),
            Level::Off => checklist.advise("?", &answer.text, &steps),
            _ if is_fault => checklist.warn(&answer.text, &steps),
            _ => checklist.advise("▲", &answer.text, &steps),
        }
    }
}

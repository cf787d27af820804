//! The part on volumes: keeping and guarding them, or else the patches that keep new ones.

use super::{InitError, Setup, heading};
use crate::{
    cli::{
        fix::{self, FixArgs},
        guard_in_git,
        volume_operation::{make, report_keeping},
    },
    domain::Kind,
    gate::{
        git::GitChange,
        operation::{Operation, keep::cluster},
    },
    insight::volumes::{
        guard::{Guard, holder},
        keeping::class::{deleting_classes, has_patch, is_left_forced, lacks_retain},
    },
    inventory::Inventory,
    output::exit::Exit,
    sources::config_data::SecretAccess,
};

const COST: &str = "a kept volume outlives its PVC. It then takes space until you free it with `redbutton volumes free`";
const GUARD: &str = "the guard makes the API server refuse to delete a PVC until its volume is kept. It is three admission policies, which are also committed and pushed if an Application may deploy them";

pub(super) async fn offer(setup: &mut Setup) -> Result<(), InitError> {
    let is_read = |inventory: &&Inventory| {
        [Kind::Volume, Kind::Claim]
            .into_iter()
            .all(|kind| inventory.freshness(kind).is_complete())
    };
    let Some(inventory) = &setup.inventory().filter(is_read).cloned() else {
        return Ok(());
    };
    heading("Volumes");
    report_keeping(inventory, &mut setup.checklist);
    if !setup.prompter.can_ask || setup.ctx.read_only(&inventory.identity.context).is_some() {
        return Ok(());
    }
    let guard = Guard::of(inventory);
    let can_guard = matches!(guard, Guard::Missing | Guard::Outdated);
    let can_keep = inventory.can_start_keeping();
    if can_keep {
        setup.checklist.note(COST);
    }
    if can_guard {
        setup.checklist.note(GUARD);
    }
    let question = if can_keep {
        "Keep them?"
    } else {
        "Install the guard?"
    };
    if (can_keep || can_guard) && !setup.prompter.confirm(question, true)? {
        return Ok(());
    }
    // it keeps the volumes too
    let is_installed = can_guard && perform(setup, Operation::GUARD_VOLUMES).await == Exit::Healthy;
    if can_keep && !is_installed {
        setup.exit = setup
            .exit
            .max(perform(setup, Operation::KEEP_VOLUMES).await);
    }
    let holds = is_installed || guard == Guard::Holds;
    if !holds {
        let finding =
            "the guard is not installed, so only Retain on its StorageClass protects a new volume";
        setup.checklist.advise("▲", finding, "");
    } else if is_installed || wants_guard_in_git(setup, inventory).await? {
        put_guard_in_git(setup, inventory).await;
    }
    offer_class_patches(setup, inventory, holds).await
}

/// Asks about a guard that an earlier run has left out of Git, if it can go there now.
async fn wants_guard_in_git(setup: &Setup, inventory: &Inventory) -> Result<bool, InitError> {
    Ok(holder(inventory).is_none()
        && guard_in_git::can_put(&setup.ctx).await
        && setup
            .prompter
            .confirm("Commit the guard to Git, and push it?", true)?)
}

async fn put_guard_in_git(setup: &mut Setup, inventory: &Inventory) {
    match guard_in_git::put(&setup.ctx).await {
        Ok(placed) => setup
            .checklist
            .pass(&format!("the guard is in Git: {placed}")),
        Err(reason) if holder(inventory).is_some() => setup.checklist.advise(
            "▲",
            &format!("Git keeps the former guard, which Argo CD may restore: {reason}"),
            "then run `redbutton volumes guard`",
        ),
        Err(reason) => setup
            .checklist
            .note(&format!("the guard holds, but is not in Git: {reason}")),
    }
}

/// Performs an operation on all volumes. The question was its confirmation.
async fn perform(setup: &Setup, operation: Operation) -> Exit {
    let ctx = setup.ctx.without_backends();
    let made = make(&ctx, operation, |inventory| vec![cluster(inventory)], true);
    let (Ok(exit) | Err(exit)) = made.await;
    exit
}

/// Shows the patch of each class that every sync recreates and, without the guard, of each that deletes its
/// volumes. Nothing is written unless the user says so.
async fn offer_class_patches(
    setup: &Setup,
    inventory: &Inventory,
    is_guarded: bool,
) -> Result<(), InitError> {
    let deleting = deleting_classes(inventory)
        .filter(|class| !is_guarded && lacks_retain(inventory, class))
        .map(|class| (class, "keeps the new volumes of"));
    let recreated = inventory.classes.iter().map(|class| &**class);
    let recreated = recreated
        .filter(|class| is_left_forced(class))
        .map(|class| (class, "stops every sync from recreating"));
    let classes = deleting.chain(recreated);
    for (class, purpose) in classes.filter(|(class, _)| has_patch(inventory, class)) {
        let name = class.meta.name();
        let question = format!("Show the patch that {purpose} StorageClass {name}?");
        if !setup.prompter.confirm(&question, true)? {
            continue;
        }
        let ctx = setup.ctx.without_backends();
        let secrets = &SecretAccess::NamesOnly;
        if fix::run(&FixArgs::of_class(name, None), &ctx, secrets).await != Exit::Healthy {
            continue;
        }
        let change = match setup
            .prompter
            .choose("Apply it?", &["no", "commit", "push"])?
        {
            "commit" => GitChange::Commit,
            "push" => GitChange::Push,
            _ => continue,
        };
        fix::run(&FixArgs::of_class(name, Some(change)), &ctx, secrets).await;
    }
    Ok(())
}

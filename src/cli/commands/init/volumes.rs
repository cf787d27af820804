//! The part on volumes: keeping those that exist, and the patches that keep new ones.

use super::{InitError, Setup, heading};
use crate::{
    cli::{
        fix::{self, FixArgs},
        volume_operation::{make, report_keeping},
    },
    domain::Kind,
    insight::volumes::keeping::class::{deleting_classes, has_patch, lacks_retain},
    inventory::Inventory,
    redbutton::{
        git::GitChange,
        operation::{Operation, keep::cluster},
    },
    runtime::exit::Exit,
    sources::config_data::SecretAccess,
};

const COST: &str = "a kept volume outlives its PVC. It then takes space until you free it with `redbutton volumes free`";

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
    if inventory.can_start_keeping() {
        setup.checklist.note(COST);
        if !setup.prompter.confirm("Keep them?", true)? {
            return Ok(());
        }
        let ctx = setup.ctx.without_backends();
        // the question was the confirmation
        let kept = make(
            &ctx,
            Operation::KEEP_VOLUMES,
            |inventory| vec![cluster(inventory)],
            true,
        );
        let (Ok(exit) | Err(exit)) = kept.await;
        setup.exit = setup.exit.max(exit);
    }
    offer_class_patches(setup, inventory).await
}

/// Shows the patch of each class that deletes its volumes. Nothing is written unless the user says so.
async fn offer_class_patches(setup: &Setup, inventory: &Inventory) -> Result<(), InitError> {
    let classes = deleting_classes(inventory);
    for class in
        classes.filter(|class| lacks_retain(inventory, class) && has_patch(inventory, class))
    {
        let name = class.meta.name();
        let question = format!("Show the patch that keeps the new volumes of StorageClass {name}?");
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

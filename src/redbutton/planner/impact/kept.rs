//! The PVCs to which the backup rule does not apply: those whose volume is kept, and temporary ones.

use std::sync::Arc;

use super::{
    backup::{of_backup, prefix, push, short_name, subject},
    cascade,
    context::ImpactContext,
    format::names,
};
use crate::{
    domain::{Claim, Volume, counted},
    insight::volumes::{
        backup::{BackupStatus, Coverage},
        keeping::{bound_pvc, is_kept, managing_app, temporary_use, why_left_alone},
        released::describe_use,
        terminating::is_being_deleted,
    },
    inventory::Inventory,
    redbutton::{
        DataAtRisk, ImpactLevel, ImpactLine, OperationPlan, Tier,
        model::{
            data_effect::{DeletedBy, DeletedPvc},
            plan::Certainty,
        },
    },
};

/// Whether keeping sets Retain on a PV.
fn can_be_kept(inventory: &Inventory, pv: &Volume) -> bool {
    let exclusions = &inventory.keeping().exclusions;
    bound_pvc(inventory, pv).is_some_and(|pvc| why_left_alone(pv, pvc, exclusions).is_none())
}

/// Whether a PV lacks Retain, and gets it before the next change.
pub(super) fn is_kept_first(inventory: &Inventory, pv: &Volume) -> bool {
    !is_kept(pv) && inventory.keeps_volumes() && can_be_kept(inventory, pv)
}

/// Whether a PV has Retain by the time that the change is sent. If that is the gate's doing, the plan
/// relies on it.
pub(super) fn will_be_kept(plan: &mut OperationPlan, inventory: &Inventory, pv: &Volume) -> bool {
    let is_new = is_kept_first(inventory, pv);
    plan.keeping.is_relied_on |= is_new;
    is_new || is_kept(pv)
}

fn has_kept_volume(plan: &mut OperationPlan, inventory: &Inventory, pvc: &Claim) -> bool {
    let pv = inventory.volumes.find("", &pvc.volume);
    pv.is_some_and(|pv| will_be_kept(plan, inventory, pv))
}

/// Notes whether keeping would spare a PVC the override.
pub(super) fn offer_for(plan: &mut OperationPlan, inventory: &Inventory, pvc: &Claim) {
    let is_unsaved =
        |it: &DeletedPvc| it.pvc == pvc.meta.key && it.is_unsaved() && !it.by.ignores_keeping();
    let is_unsaved = plan.deleted_pvcs().any(is_unsaved);
    let pv = inventory.volumes.find("", &pvc.volume);
    if is_being_deleted(inventory, pvc) {
        let can_be_kept = pv.is_some_and(|pv| {
            bound_pvc(inventory, pv).is_some() && managing_app(&pv.meta).is_none()
        });
        plan.set_deleted_by(&pvc.meta.key, DeletedBy::EarlierDeletion { can_be_kept });
    }
    plan.keeping.would_help |= is_unsaved
        && inventory.can_start_keeping()
        && pv.is_some_and(|pv| can_be_kept(inventory, pv));
}

fn record(cx: &ImpactContext<'_>, pvc: &Claim, data: DataAtRisk) -> DeletedPvc {
    DeletedPvc {
        pvc: pvc.meta.key.clone(),
        uid: pvc.meta.uid.clone(),
        data,
        backup: match data {
            DataAtRisk::Lost => cx
                .backups
                .check_after(pvc, &|key| cx.deletion.includes_snapshot(key)),
            DataAtRisk::Nothing | DataAtRisk::Stays => cx.backups.check(pvc),
        },
        with_namespace: cx.deletion.includes_namespace(pvc.meta.namespace()),
        by: DeletedBy::Change,
    }
}

/// Adds a deleted PVC whose volume is kept. `data` describes that volume.
pub(super) fn of_kept(plan: &mut OperationPlan, cx: &ImpactContext<'_>, pvc: &Claim, data: &str) {
    plan.raise_tier(Tier::Destroy);
    let text = format!("{data} stay (reclaim policy Retain), and can be brought back");
    let several = "leave their data (reclaim policy Retain), and can be brought back";
    push(
        plan,
        ImpactLine::new(ImpactLevel::Plain, text)
            .with_brief(format!(
                "{} leaves its data behind in a kept volume",
                subject(plan.operation, pvc)
            ))
            .listed(
                "the data of these PVCs stays in kept volumes",
                short_name(cx, pvc),
            ),
        several,
    );
    plan.add_volume(record(cx, pvc, DataAtRisk::Stays));
}

/// Says whether a kept PV can be created again after its deletion.
pub(super) fn of_manifest(plan: &mut OperationPlan, inventory: &Inventory) {
    if inventory.keeps_volumes() {
        plan.keeping.is_relied_on = true;
        let text = "the journal has its manifest, from which it can be created again";
        plan.add_impact(ImpactLevel::Plain, text);
        plan.undo = Some("bring it back with `redbutton volumes rebind`".into());
    } else if inventory.can_start_keeping() {
        let text =
            "only its manifest says where the data is: `redbutton volumes keep` journals that";
        plan.impact
            .push(ImpactLine::new(ImpactLevel::Caution, text).with_brief(
            "only the PV says where the data is. To save that first, run `redbutton volumes keep`",
        ));
    }
}

/// Adds a bound PVC if deleting it takes no typed text: it is temporary, or only within the reach of a
/// command while its volume is kept. Returns whether it was added.
pub(super) fn of_spared(plan: &mut OperationPlan, cx: &ImpactContext<'_>, pvc: &Claim) -> bool {
    let inventory = cx.inventory;
    if let Some(purpose) = temporary_use(pvc) {
        let line = temporary_line(
            inventory,
            pvc,
            &prefix(plan.operation, pvc),
            &purpose,
            plan.certainty,
        );
        push(plan, line, "are temporary, and need no backup");
        plan.add_spared(DeletedPvc {
            backup: Coverage::new(BackupStatus::None, format!("it is {purpose}")),
            ..record(cx, pvc, DataAtRisk::Nothing)
        });
        return true;
    }
    let is_spared = plan.certainty == Certainty::WithinReach
        && inventory.keeps_volumes()
        && has_kept_volume(plan, inventory, pvc);
    if is_spared {
        // the gate also keeps the volumes that are bound after this plan
        plan.keeping.is_relied_on = true;
        plan.add_spared(record(cx, pvc, DataAtRisk::Stays));
    }
    is_spared
}

fn temporary_line(
    inventory: &Inventory,
    pvc: &Claim,
    prefix: &str,
    purpose: &str,
    certainty: Certainty,
) -> ImpactLine {
    let pv = inventory.volumes.find("", &pvc.volume);
    let fate = match certainty {
        _ if pv.is_some_and(|pv| is_kept(pv)) => "stays until it is freed",
        Certainty::Known => "is deleted",
        Certainty::Possible | Certainty::WithinReach => "may be deleted",
    };
    let text = format!("{prefix}it is {purpose}: its data {fate}, and needs no backup");
    ImpactLine::new(ImpactLevel::Caution, text)
}

/// Adds a PVC that the user's keeping leaves alone, if the change is not known to delete it. Returns
/// whether it was added.
pub(super) fn of_left_alone(plan: &mut OperationPlan, cx: &ImpactContext<'_>, pvc: &Claim) -> bool {
    let inventory = cx.inventory;
    let pv = inventory.volumes.find("", &pvc.volume);
    let reason = pv
        .filter(|pv| !is_kept(pv))
        .filter(|_| plan.certainty > Certainty::Known && inventory.keeps_volumes())
        .and_then(|pv| why_left_alone(pv, pvc, &inventory.keeping().exclusions));
    let Some(reason) = reason else { return false };
    let text = format!(
        "PVC {} is not kept, and would lose its data: {reason}",
        pvc.meta.key
    );
    plan.add_impact(ImpactLevel::Loss, text);
    plan.keeping.is_relied_on = true;
    plan.add_volume(record(cx, pvc, DataAtRisk::Lost));
    true
}

/// Adds a bound PVC within the reach of a command.
pub(super) fn of_reached(plan: &mut OperationPlan, cx: &ImpactContext<'_>, pvc: &Claim) {
    if has_kept_volume(plan, cx.inventory, pvc) {
        let data = format!(
            "{}{} on {}",
            prefix(plan.operation, pvc),
            pvc.capacity.bytes(),
            pvc.volume
        );
        of_kept(plan, cx, pvc, &data);
    } else if !of_left_alone(plan, cx, pvc) {
        of_backup(plan, cx, pvc, DataAtRisk::Lost);
        offer_for(plan, cx.inventory, pvc);
    }
}

/// Adds the bound PVs that may be given another reclaim policy than Retain.
pub(super) fn of_retain_removed(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    pvs: &[&Arc<Volume>],
) {
    for pv in pvs {
        if let Some(pvc) = bound_pvc(cx.inventory, pv)
            && will_be_kept(plan, cx.inventory, pv)
        {
            let (name, key) = (pv.meta.name(), &pvc.meta.key);
            let text = format!("without Retain on PV {name}, its data is deleted with PVC {key}");
            plan.add_impact(ImpactLevel::Loss, text);
            of_backup(plan, cx, pvc, DataAtRisk::Lost);
            plan.set_deleted_by(key, DeletedBy::ReclaimPolicy);
        }
    }
}

/// Adds the PVs that may lose the `claimRef` which reserves their data.
pub(super) fn of_claim_ref_removed(plan: &mut OperationPlan, pvs: &[&Arc<Volume>]) {
    for pv in pvs {
        let Some((pvc, _)) = &pv.claim else { continue };
        let (name, class, used) = (pv.meta.name(), &pv.class, describe_use(pv));
        plan.require_override(DataAtRisk::Lost);
        let text = format!(
            "PV {name} holds the data of PVC {pvc} ({used}). Without that claimRef, any new PVC of the class \"{class}\" can take the volume and write to it"
        );
        plan.add_impact(ImpactLevel::Loss, text);
        let text = format!(
            "`redbutton volumes rebind {name}` gives it to its own PVC instead, or with --to to one that you name"
        );
        plan.add_impact(ImpactLevel::Caution, text);
    }
}

/// Names the kept PVCs within the reach of a command.
pub(super) fn name_spared(plan: &mut OperationPlan) {
    let kept = plan.spared_pvcs().filter(|it| it.is_kept());
    let keys: Vec<String> = kept.map(|it| it.pvc.to_string()).collect();
    if !keys.is_empty() {
        let text = format!(
            "its effect cannot be computed. It may delete {}, whose data stays and can be brought back: {}",
            counted(keys.len(), "kept PVC"),
            names(&keys)
        );
        plan.add_impact(ImpactLevel::Caution, text);
    }
}

/// Adds PVCs of this cluster that a change may delete, and that cannot be listed for this reason.
pub(in crate::redbutton) fn of_unlisted(
    plan: &mut OperationPlan,
    inventory: &Inventory,
    reason: &str,
) {
    if inventory.keeps_volumes() {
        plan.keeping.is_relied_on = true;
        let text = format!("which PVCs it deletes: {reason}. The data of kept volumes stays");
        plan.add_impact(ImpactLevel::Unknown, text);
    } else {
        plan.keeping.would_help |= inventory.can_start_keeping();
        cascade::of_unread(plan, reason);
    }
}

//! The PVCs to which the backup rule does not apply: those whose data stays, and temporary ones.

use std::sync::Arc;

use super::{
    backup::{of_backup, prefix, push, short_name, subject},
    cascade,
    context::ImpactContext,
    format::names,
};
use crate::{
    domain::{Claim, Key, Kind, Volume, counted},
    gate::{
        DataAtRisk, ImpactLevel, ImpactLine, OperationPlan, Tier,
        model::{
            data_effect::{DeletedBy, DeletedPvc, Exposure},
            plan::Certainty,
        },
    },
    insight::volumes::{
        backup::{BackupStatus, Coverage},
        guard,
        keeping::{
            BoundVolumes, LeftAlone, bound_pvc, is_kept, managing_app, temporary_use,
            why_left_alone,
        },
        released::describe_use,
        terminating::is_being_deleted,
    },
    inventory::{Inventory, KeepChoice, Keeping},
};

/// Whether keeping sets Retain on a PV.
fn can_be_kept(inventory: &Inventory, pv: &Volume) -> bool {
    let exclusions = &inventory.keeping().exclusions;
    bound_pvc(inventory, pv).is_some_and(|pvc| why_left_alone(pv, pvc, exclusions).is_none())
}

/// Returns the cluster as another client meets it, before whose change no gate sets Retain.
pub(crate) fn outside_the_gate(inventory: &Inventory) -> Inventory {
    let mut outside = inventory.clone();
    if inventory.keeps_volumes() {
        outside.set_keeping(Keeping {
            file: None,
            ..inventory.keeping().clone()
        });
    }
    outside
}

/// Whether the gate sends the change, and keeps the new volumes before that.
fn keeps_first(inventory: &Inventory) -> bool {
    inventory.keeps_volumes() && inventory.keeping().file.is_some()
}

/// Whether the data of a PVC that is not excluded stays, even if the PVC was not read.
pub(in crate::gate) fn protects_unlisted(inventory: &Inventory) -> bool {
    keeps_first(inventory) || guard::holds(inventory)
}

/// Records that a plan counts on the gate to keep the volumes that it does not name. The guard
/// protects them if that fails.
pub(super) fn rely_on_keeping(plan: &mut OperationPlan, inventory: &Inventory) {
    plan.keeping.is_relied_on |= !guard::holds(inventory);
}

/// Returns the exposure of a PV to a deletion of its PVC that is this certain.
pub(super) fn exposure_of(inventory: &Inventory, pv: &Volume, certainty: Certainty) -> Exposure {
    if is_kept(pv) {
        return Exposure::Kept;
    }
    let Some(pvc) = bound_pvc(inventory, pv) else {
        return Exposure::Exposed;
    };
    // the guard cannot take back a deletion that the server has accepted
    let is_guarded = pvc.meta.deleting.is_none() && guard::holds(inventory);
    match why_left_alone(pv, pvc, &inventory.keeping().exclusions) {
        None if keeps_first(inventory) => Exposure::KeptFirst,
        Some(LeftAlone::InGit(_))
            if is_guarded && certainty == Certainty::Known && keeps_first(inventory) =>
        {
            Exposure::KeptFirst
        }
        None | Some(LeftAlone::InGit(_)) if is_guarded => Exposure::Guarded,
        None | Some(_) => Exposure::Exposed,
    }
}

/// Returns the exposure of a PVC that a plan deletes, or may. If the gate's keeping decides it, the plan
/// relies on that.
pub(super) fn exposure_in(
    plan: &mut OperationPlan,
    inventory: &Inventory,
    pvc: &Claim,
) -> Exposure {
    let Some(pv) = inventory.volumes.find("", &pvc.volume) else {
        return Exposure::Exposed;
    };
    let exposure = exposure_of(inventory, pv, plan.certainty);
    if exposure == Exposure::KeptFirst {
        // the guard would refuse a known deletion, and does not stop one that has begun
        plan.keeping.is_relied_on |=
            plan.certainty == Certainty::Known || pvc.meta.deleting.is_some();
        rely_on_keeping(plan, inventory);
    }
    exposure
}

/// Whether a PV whose PVC stays has Retain by the time that the change is sent. If that is the gate's
/// doing, the plan relies on it.
pub(super) fn will_be_kept(plan: &mut OperationPlan, inventory: &Inventory, pv: &Volume) -> bool {
    let exposure = exposure_of(inventory, pv, Certainty::Possible);
    plan.keeping.is_relied_on |= exposure == Exposure::KeptFirst;
    exposure <= Exposure::KeptFirst
}

/// Notes whether keeping would spare a PVC the override.
pub(super) fn offer_for(plan: &mut OperationPlan, inventory: &Inventory, pvc: &Claim) {
    let is_unsaved = |deleted: &DeletedPvc| {
        deleted.pvc == pvc.meta.key && deleted.is_unsaved() && !deleted.by.ignores_keeping()
    };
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
        exposure: Exposure::Exposed,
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

fn staying(cx: &ImpactContext<'_>, pvc: &Claim, exposure: Exposure) -> DeletedPvc {
    DeletedPvc {
        exposure,
        ..record(cx, pvc, DataAtRisk::Stays)
    }
}

/// Adds a deleted PVC if its data stays. `data` describes its volume. Returns whether it was added.
pub(super) fn of_staying(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    pvc: &Claim,
    data: &str,
) -> bool {
    let subject = subject(plan.operation, pvc);
    let key = &pvc.meta.key;
    let exposure = exposure_in(plan, cx.inventory, pvc);
    let (line, list, several) = match exposure {
        Exposure::Kept => (
            ImpactLine::new(
                ImpactLevel::Plain,
                format!("{data} stay (reclaim policy Retain), and can be brought back"),
            )
            .with_brief(format!("{subject} leaves its data behind in a kept volume")),
            "the data of these PVCs stays in kept volumes",
            "leave their data (reclaim policy Retain), and can be brought back",
        ),
        Exposure::KeptFirst => (
            ImpactLine::new(
                ImpactLevel::Plain,
                format!(
                    "{data} stay, because redbutton sets Retain first, and can be brought back"
                ),
            )
            .with_brief(format!(
                "{subject} leaves its data behind, because redbutton sets Retain first"
            )),
            "the data of these PVCs stays, because redbutton sets Retain first",
            "leave their data, because redbutton sets Retain first",
        ),
        Exposure::Guarded => (
            ImpactLine::new(
                ImpactLevel::Caution,
                format!(
                    "{data} stay: the PV lacks Retain, so the guard refuses the deletion until you run `redbutton volumes keep {key}`"
                ),
            ),
            "the guard refuses to delete these PVCs until you run `redbutton volumes keep`",
            "lack Retain, so the guard refuses their deletion until you run `redbutton volumes keep`",
        ),
        Exposure::Exposed => return false,
    };
    plan.raise_tier(Tier::Destroy);
    push(plan, line.listed(list, short_name(cx, pvc)), several);
    plan.add_volume(staying(cx, pvc, exposure));
    true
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
/// command while its data stays. Returns whether it was added.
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
    if plan.certainty != Certainty::WithinReach || !is_protecting(inventory) {
        return false;
    }
    let exposure = exposure_in(plan, inventory, pvc);
    let is_spared = exposure != Exposure::Exposed;
    if is_spared {
        // the gate also keeps the volumes that are bound after this plan
        rely_on_keeping(plan, inventory);
        plan.add_spared(staying(cx, pvc, exposure));
    }
    is_spared
}

/// Adds the PVCs whose PV has Retain, without a line that promises that their data stays. Returns them.
pub(super) fn spare_retained<'a>(plan: &mut OperationPlan, cx: &ImpactContext<'a>) -> Vec<&'a Key> {
    let kept = cx.inventory.volumes.iter().filter(|pv| is_kept(pv));
    let pvcs = kept.filter_map(|pv| bound_pvc(cx.inventory, pv));
    let lasting = pvcs.filter(|pvc| temporary_use(pvc).is_none());
    let mut keys = Vec::new();
    for pvc in lasting {
        plan.add_spared(staying(cx, pvc, Exposure::Kept));
        keys.push(&pvc.meta.key);
    }
    keys
}

/// Whether the user has chosen to protect the volumes, by keeping or by the guard.
pub(super) fn is_protecting(inventory: &Inventory) -> bool {
    inventory.keeps_volumes() || guard::holds(inventory)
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
    if plan.certainty <= Certainty::Known || !is_protecting(inventory) {
        return false;
    }
    let reason = pv
        .filter(|pv| exposure_of(inventory, pv, plan.certainty) == Exposure::Exposed)
        .and_then(|pv| why_left_alone(pv, pvc, &inventory.keeping().exclusions));
    let Some(reason) = reason else { return false };
    let text = format!(
        "PVC {} is not kept, and would lose its data: {reason}",
        pvc.meta.key
    );
    plan.add_impact(ImpactLevel::Loss, text);
    rely_on_keeping(plan, inventory);
    plan.add_volume(record(cx, pvc, DataAtRisk::Lost));
    true
}

/// Adds a bound PVC within the reach of a command.
pub(super) fn of_reached(plan: &mut OperationPlan, cx: &ImpactContext<'_>, pvc: &Claim) {
    let data = format!(
        "{}{} on {}",
        prefix(plan.operation, pvc),
        pvc.capacity.bytes(),
        pvc.volume
    );
    if !of_staying(plan, cx, pvc, &data) && !of_left_alone(plan, cx, pvc) {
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
            let name = pv.meta.name();
            let key = &pvc.meta.key;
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
        let name = pv.meta.name();
        let class = &pv.class;
        let used = describe_use(pv);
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

/// Names the PVCs within the reach of a command whose data stays. That is not promised for a command
/// that `may_take_retain`.
pub(super) fn name_spared(plan: &mut OperationPlan, may_take_retain: bool) {
    if may_take_retain {
        let keys: Vec<String> = plan
            .spared_pvcs()
            .map(|spared| spared.pvc.to_string())
            .collect();
        if !keys.is_empty() {
            let text = format!(
                "what it does to {}: its manifests cannot be read here, and may change a PV. Within reach: {}",
                counted(keys.len(), "PVC"),
                names(&keys)
            );
            plan.add_impact(ImpactLevel::Unknown, text);
        }
        return;
    }
    for (exposure, noun, fate) in [
        (Exposure::Kept, "kept PVC", "and can be brought back"),
        (
            Exposure::KeptFirst,
            "PVC",
            "because redbutton sets Retain first",
        ),
        (
            Exposure::Guarded,
            "PVC",
            "because the guard refuses that without Retain",
        ),
    ] {
        let spared = plan
            .spared_pvcs()
            .filter(|spared| spared.exposure == exposure);
        let keys: Vec<String> = spared.map(|spared| spared.pvc.to_string()).collect();
        if !keys.is_empty() {
            let text = format!(
                "its effect cannot be computed. It may delete {}, whose data stays {fate}: {}",
                counted(keys.len(), noun),
                names(&keys)
            );
            plan.add_impact(ImpactLevel::Caution, text);
        }
    }
}

/// Has a command that may delete any PVC, such as a script, wait for the keeping. Once that has failed,
/// the command needs the override instead, because it may be the repair.
pub(in crate::gate) fn of_unknown_effect(plan: &mut OperationPlan, inventory: &Inventory) {
    let is_listed = |kind: Kind| inventory.is_listed(kind.as_str());
    let is_all_kept = || {
        is_listed(Kind::Claim)
            && is_listed(Kind::Volume)
            && BoundVolumes::of(inventory).to_keep.is_empty()
    };
    match &inventory.keeping().choice {
        KeepChoice::On => rely_on_keeping(plan, inventory),
        KeepChoice::Failing(reason) if !guard::holds(inventory) && !is_all_kept() => {
            plan.require_override(DataAtRisk::Lost);
            let text = format!(
                "keeping has failed, so a new PVC that it deletes loses its data: {reason}"
            );
            plan.add_impact(ImpactLevel::Loss, text);
        }
        KeepChoice::Off | KeepChoice::Failing(_) => {}
    }
}

/// Adds PVCs of this cluster that a change may delete, and that cannot be listed for this reason.
pub(in crate::gate) fn of_unlisted(plan: &mut OperationPlan, inventory: &Inventory, reason: &str) {
    if protects_unlisted(inventory) {
        rely_on_keeping(plan, inventory);
        let text = format!("which PVCs it deletes: {reason}. The data of kept volumes stays");
        plan.add_impact(ImpactLevel::Unknown, text);
    } else {
        plan.keeping.would_help |= inventory.can_start_keeping();
        cascade::of_unread(plan, reason);
    }
}

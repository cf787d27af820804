//! The impact of deleting the only backup of a volume.

use super::context::ImpactContext;
use crate::{
    domain::{Kind, counted},
    gate::{DataAtRisk, ImpactLevel, OperationPlan},
    insight::volumes::backup::BackupStatus,
};

/// Names the volumes whose every backup is deleted, which needs the override: even of a PVC that
/// exists, a backup may hold the only copy of a file. Call it after the deleted PVCs were added.
pub(in crate::gate::planner) fn of(plan: &mut OperationPlan, cx: &ImpactContext<'_>) {
    if !cx.deletion.may_include_backups() {
        return;
    }
    let missing = if cx.inventory.is_listed(Kind::Claim.as_str()) {
        "no longer exists"
    } else {
        "was not read"
    };
    for lost in cx.backups.lost_with(&|object| cx.deletion.includes(object)) {
        let volume = &lost.volume;
        let copies = lost.copies.join(", ");
        let deleted = plan
            .deleted_pvcs()
            .find(|deleted| lost.pvc.as_ref() == Some(&deleted.pvc))
            // a kept volume outlives its PVC and its copies
            .filter(|deleted| deleted.data != DataAtRisk::Stays);
        let state = match (deleted.map(|deleted| deleted.backup.status), &lost.pvc) {
            (Some(BackupStatus::Proven), _) => "is deleted too",
            // its own line reports the missing backup
            (Some(_), _) => continue,
            (None, None) if !lost.is_known => "is not known",
            (None, None) => missing,
            (None, Some(_)) => {
                plan.require_override(DataAtRisk::Lost);
                let text = format!("{volume} loses its only backup: {copies}");
                plan.add_impact(ImpactLevel::Loss, text);
                continue;
            }
        };
        plan.require_override(DataAtRisk::Lost);
        let text = format!("{volume} {state}, and the last copy of its data is deleted: {copies}");
        plan.add_impact(ImpactLevel::Loss, text);
    }
    for unknown in cx
        .backups
        .unknown_snapshots(&|object| cx.deletion.includes(object))
    {
        plan.require_override(DataAtRisk::Lost);
        let text = format!(
            "{} may hold the last copy of a deleted PVC: its {} counts {} of which the PVC is not known",
            unknown.backup,
            unknown.field,
            counted(unknown.count, "snapshot")
        );
        plan.add_impact(ImpactLevel::Loss, text);
    }
}

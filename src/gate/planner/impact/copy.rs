//! The copy that a deletion relies on: its age, its expiry, and whether it was ever restored.

use super::{backup::prefix, context::ImpactContext};
use crate::{
    domain::Claim,
    gate::{ImpactLevel, OperationPlan},
    insight::volumes::backup::{BackupStatus, Coverage},
};

/// Describes the copy of a PVC, if it has one.
pub(super) fn of(plan: &mut OperationPlan, cx: &ImpactContext<'_>, pvc: &Claim, backup: &Coverage) {
    if backup.status < BackupStatus::Likely {
        return;
    }
    let Some(history) = cx.backups.history(pvc, backup) else {
        return;
    };
    let prefix = prefix(plan.operation, pvc);
    let lifetime = history.lifetime;
    let restore = history.restore;
    let text = format!("{prefix}the copy was {lifetime}; later writes are lost; {restore}");
    plan.add_detail(text);
    for warning in history.warnings {
        plan.add_impact(ImpactLevel::Caution, format!("{prefix}{warning}"));
    }
}

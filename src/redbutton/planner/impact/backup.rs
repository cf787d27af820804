//! The rule "no backup, no delete": unless a PVC's backup is proven, deleting it needs the typed override.

use super::{context::ImpactContext, copy};
use crate::{
    domain::Claim,
    insight::backup::{BackupStatus, Coverage, phase},
    redbutton::{
        DataAtRisk, ImpactLevel, ImpactLine, OperationPlan,
        model::data_effect::DeletedPvc,
        operation::{Operation, StorageOperation},
    },
};

/// Adds the backup of a PVC whose data a change removes. `unsaved` is what happens to data without one.
pub(super) fn of_backup(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    pvc: &Claim,
    unsaved: DataAtRisk,
) {
    let backup = cx
        .backups
        .check_after(pvc, &|key| cx.deletion.includes_snapshot(key));
    let (weight, head, plural) = match backup.status {
        BackupStatus::Proven => (ImpactLevel::Plain, "backup proven", "have a proven backup"),
        BackupStatus::Likely => (
            ImpactLevel::Loss,
            "backup likely, not proven",
            "have a likely, but no proven backup",
        ),
        BackupStatus::Unknown => (ImpactLevel::Loss, "backup unknown", "have no known backup"),
        BackupStatus::None => (ImpactLevel::Loss, "no backup", "have no backup"),
    };
    if backup.status != BackupStatus::Proven {
        plan.require_override(unsaved);
    }
    let prefix = prefix(plan.operation, pvc);
    let newer = cx.backups.newest_incomplete(pvc).filter(|newest| {
        backup
            .source
            .as_ref()
            .is_none_or(|(_, name)| name != newest.meta.name())
    });
    if let Some(newest) = newer {
        let (name, phase) = (newest.meta.name(), phase(newest));
        plan.add_impact(
            ImpactLevel::Caution,
            format!("{prefix}the newest Velero backup, {name}, is {phase}"),
        );
    }
    let fact = ImpactLine::new(weight, format!("{prefix}{head}: {}", backup.reason));
    push(plan, fact, plural);
    copy::of(plan, cx, pvc, &backup);
    plan.add_volume(DeletedPvc {
        with_namespace: cx.deletion.includes_namespace(pvc.meta.namespace()),
        ..deleted(pvc, unsaved, backup)
    });
}

fn deleted(pvc: &Claim, data: DataAtRisk, backup: Coverage) -> DeletedPvc {
    DeletedPvc {
        pvc: pvc.meta.key.clone(),
        uid: pvc.meta.uid.clone(),
        data,
        backup,
        with_namespace: false,
    }
}

/// Adds a PVC that is deleted before it was ever bound.
pub(super) fn of_unbound(plan: &mut OperationPlan, pvc: &Claim) {
    let reason = "it is not bound to a PV, so no data is lost";
    let fact = ImpactLine::new(
        ImpactLevel::Plain,
        format!("{}{reason}", prefix(plan.operation, pvc)),
    );
    let backup = Coverage::new(BackupStatus::None, reason);
    push(plan, fact, "are not bound, so no data is lost");
    plan.add_volume(deleted(pvc, DataAtRisk::Nothing, backup));
}

/// Adds a line about a PVC. Lines about several PVCs merge only where the PVCs themselves are the targets.
pub(super) fn push(plan: &mut OperationPlan, fact: ImpactLine, plural: &str) {
    plan.impact.push(
        if plan.operation == Operation::Storage(StorageOperation::DeletePvc) {
            fact.with_plural(plural)
        } else {
            fact
        },
    );
}

/// The start of a line about a PVC that is not itself the target.
pub(super) fn prefix(operation: Operation, pvc: &Claim) -> String {
    if operation == Operation::Storage(StorageOperation::DeletePvc) {
        String::new()
    } else {
        format!("PVC {}: ", pvc.meta.key)
    }
}

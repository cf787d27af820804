//! The rule "no backup, no delete": unless a PVC's backup is proven, deleting it needs the typed override.

use super::{context::ImpactContext, copy};
use crate::{
    domain::{Claim, ago},
    gate::{
        DataAtRisk, ImpactLevel, ImpactLine, OperationPlan,
        model::{
            data_effect::{DeletedBy, DeletedPvc, Exposure},
            plan::Certainty,
        },
        operation::{Operation, StorageOperation},
    },
    insight::volumes::backup::{BackupStatus, Coverage, phase},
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
    of_coverage(plan, cx, pvc, unsaved, backup);
}

/// Like [`of_backup`], with the backup that outlives the change.
pub(super) fn of_coverage(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    pvc: &Claim,
    unsaved: DataAtRisk,
    backup: Coverage,
) {
    let (level, head, plural) = match backup.status {
        BackupStatus::Proven => (
            ImpactLevel::Plain,
            "backup proven",
            "have a proven backup, and lose what is newer",
        ),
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
        let name = newest.meta.name();
        let phase = phase(newest);
        plan.impact.push(
            ImpactLine::new(
                ImpactLevel::Caution,
                format!("{prefix}the newest Velero backup, {name}, is {phase}"),
            )
            .listed(
                &format!("the newest Velero backup, {name}, is {phase} for"),
                short_name(cx, pvc),
            ),
        );
    }
    let fact = ImpactLine::new(level, format!("{prefix}{head}: {}", backup.reason));
    let fact = with_first_view(fact, plan, cx, pvc, &backup);
    push(plan, fact, plural);
    copy::of(plan, cx, pvc, &backup);
    plan.add_volume(DeletedPvc {
        with_namespace: cx.deletion.includes_namespace(pvc.meta.namespace()),
        ..deleted(pvc, unsaved, backup)
    });
}

/// Says what a backup, or its lack, means for the data.
fn with_first_view(
    mut line: ImpactLine,
    plan: &OperationPlan,
    cx: &ImpactContext<'_>,
    pvc: &Claim,
    backup: &Coverage,
) -> ImpactLine {
    let subject = subject(plan.operation, pvc);
    let name = short_name(cx, pvc);
    let state = match backup.status {
        BackupStatus::None => "no backup",
        BackupStatus::Likely | BackupStatus::Unknown => "no proven backup",
        BackupStatus::Proven => {
            let age = backup.source.as_ref().map_or_else(
                || "an unknown time".into(),
                |(at, _)| ago(*at, cx.backups.now),
            );
            let is = if plan.certainty == Certainty::Known {
                "is"
            } else {
                "would be"
            };
            line.first_view.is_loss = true;
            return line
                .with_brief(format!(
                    "{subject} has a backup from {age}, and anything newer {is} lost"
                ))
                .listed(
                    &format!("these have a backup from {age}, and anything newer {is} lost"),
                    name,
                );
        }
    };
    line.with_brief(format!("{subject} has {state}: {}", backup.reason))
        .listed("these PVCs have no proven backup", name)
}

/// A PVC as the subject of a sentence.
pub(super) fn subject(operation: Operation, pvc: &Claim) -> String {
    if operation == Operation::Storage(StorageOperation::DeletePvc) {
        "it".into()
    } else {
        format!("PVC {}", pvc.meta.key)
    }
}

/// The name of a PVC in a list. It has no namespace if the only target says which that is.
pub(super) fn short_name(cx: &ImpactContext<'_>, pvc: &Claim) -> String {
    let key = &pvc.meta.key;
    let is_implied = cx.targets.len() == 1
        && cx
            .targets
            .iter()
            .all(|target| [&target.namespace, &target.name].contains(&&key.namespace));
    if is_implied {
        key.name.to_string()
    } else {
        key.to_string()
    }
}

fn deleted(pvc: &Claim, data: DataAtRisk, backup: Coverage) -> DeletedPvc {
    DeletedPvc {
        pvc: pvc.meta.key.clone(),
        uid: pvc.meta.uid.clone(),
        data,
        exposure: Exposure::Exposed,
        backup,
        with_namespace: false,
        by: DeletedBy::Change,
    }
}

/// Adds a PVC that is deleted before it was ever bound.
pub(super) fn of_unbound(plan: &mut OperationPlan, pvc: &Claim) {
    let reason = "it is not bound to a PV, so no data is lost";
    let fact = ImpactLine::new(
        ImpactLevel::Plain,
        format!("{}{reason}", prefix(plan.operation, pvc)),
    )
    .listed("these PVCs are not bound, and hold no data", &pvc.meta.key);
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

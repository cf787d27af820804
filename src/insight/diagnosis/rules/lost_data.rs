//! The rule for a PVC whose data was deleted. No object shows that: the history of incidents knows it.

use super::storage::predecessor::pvcs_of;
use crate::{
    domain::{Key, Kind, Object, ObjectRef},
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
        },
        volumes::{backup::origin::copies_before_loss, terminating::is_at_risk},
    },
};

/// Examines a PVC, unless the data that it has now is at risk: that can still be saved.
pub(crate) fn examine(cx: &mut Context<'_>, subject: &Object) -> bool {
    matches!(subject, Object::Claim(pvc) if !is_at_risk(cx.inventory(), pvc) && report(cx, &pvc.meta.key))
}

/// Examines the PVCs of a pod, a workload or a VM that has no other fault.
pub(crate) fn examine_user(cx: &mut Context<'_>, subject: &Object) -> bool {
    let is_user = matches!(
        subject,
        Object::Pod(_) | Object::Workload(_) | Object::Vm(_)
    );
    is_user
        && !cx.inventory().lost_volumes().is_empty()
        && pvcs_of(cx, subject).iter().any(|pvc| report(cx, pvc))
}

/// Reports the loss of a PVC's data, whether or not the PVC exists. Returns whether there is one.
pub(crate) fn report(cx: &mut Context<'_>, pvc: &Key) -> bool {
    let inventory = cx.inventory();
    let Some(lost) = inventory.lost_volume(pvc) else {
        return false;
    };
    let object = Kind::Claim.at(pvc);
    let seen = lost.seen.strftime("%F %R UTC").to_string();
    cx.fail(
        format!("the data of PVC {pvc} was deleted"),
        format!("PV {} no longer exists", lost.pv),
    );
    let record = format!(
        "PV {} with the reclaim policy Delete, last seen at {seen}",
        lost.pv
    );
    let former = inventory.exists(&ObjectRef::new(Kind::Volume.as_str(), "", &lost.pv));
    let record = field(&object, "the history of incidents", record);
    let values = Comparison::absent(record.clone(), &former);
    let name = pvc.to_string();
    let when = lost.when();
    let mut facts = vec![("pvc", &*name), ("former", &*lost.pv), ("when", &*when)];
    let copies = copies_before_loss(inventory, pvc, cx.input.now).unwrap_or_default();
    let copy = copies.first().map(|copy| match Kind::parse(&copy.kind) {
        Some(Kind::Backup) => ("backup", copy.meta.name().to_string()),
        Some(Kind::VolumeSnapshot) => ("snapshot", copy.meta.key.to_string()),
        _ => ("content", copy.meta.name().to_string()),
    });
    if let Some((kind, copy)) = &copy {
        facts.extend([(*kind, &**copy), ("copy", &**copy)]);
    }
    let finding = Finding::new(causes::DATA_LOST, &object, confidence::CERTAIN)
        .evidence([record])
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    true
}

//! StorageClass capacity and competing defaults, checked for every pending PVC.

use crate::{
    domain::{Claim, Kind, StorageCapacity},
    insight::diagnosis::{
        causes, confidence,
        engine::{context::Context, findings::Finding, signal::field},
    },
};

/// Checks the StorageClass of a pending PVC.
pub(super) fn examine(cx: &mut Context<'_>, claim: &Claim) {
    let is_waiting = claim.phase == "Pending" && claim.volume.is_empty();
    if is_waiting && let Some(class) = claim.class_name() {
        check_capacity(cx, claim, class);
        several_defaults(cx, class);
    }
}

/// Compares the request with the largest volume that CSIStorageCapacity reports anywhere.
fn check_capacity(cx: &mut Context<'_>, claim: &Claim, class: &str) {
    let largest = |report: &StorageCapacity| {
        if report.maximum.is_zero() {
            (report.capacity, "capacity")
        } else {
            (report.maximum, "maximumVolumeSize")
        }
    };
    let reports = cx.inventory().storage_capacities.iter();
    let Some(best) = reports
        .filter(|report| *report.class == *class)
        .max_by_key(|report| largest(report))
    else {
        return;
    };
    let (maximum_size, path) = largest(best);
    let detail = format!(
        "{} requested, the largest possible volume is {}",
        claim.requested.in_manifest(),
        maximum_size.in_manifest()
    );
    cx.expect(
        claim.requested <= maximum_size,
        format!("StorageClass {class} has enough capacity"),
        format!("StorageClass {class} does not have enough capacity"),
        detail.clone(),
    );
    if claim.requested > maximum_size {
        let evidence = vec![field(
            &Kind::StorageCapacity.at(&best.meta.key),
            path,
            detail,
        )];
        let finding = Finding::new(
            causes::BACKEND_OUT_OF_SPACE,
            &claim.reference(),
            confidence::WEAK,
        )
        .evidence(evidence);
        cx.report(finding);
    }
}

/// With several defaults, the API server silently assigns the newest to a PVC that names none.
fn several_defaults(cx: &mut Context<'_>, class: &str) {
    let inventory = cx.inventory();
    let defaults: Vec<_> = inventory
        .classes
        .iter()
        .filter(|storage_class| storage_class.is_default())
        .collect();
    let newest = inventory
        .default_class()
        .filter(|storage_class| **storage_class.meta.name() == *class);
    if defaults.len() <= 1 {
        return;
    }
    let Some(newest) = newest else {
        return;
    };
    let names: Vec<&str> = defaults
        .iter()
        .map(|storage_class| &**storage_class.meta.name())
        .collect();
    let names = names.join(", ");
    cx.fail("more than one StorageClass is the default", names.clone());
    let path = "metadata.annotations[storageclass.kubernetes.io/is-default-class]";
    let evidence = defaults
        .iter()
        .map(|storage_class| field(&storage_class.reference(), path, "true"));
    let finding = Finding::new(
        causes::SEVERAL_DEFAULT_STORAGECLASSES,
        &newest.reference(),
        confidence::WEAK,
    )
    .evidence(evidence)
    .fact("defaults", &names);
    cx.report(finding);
}

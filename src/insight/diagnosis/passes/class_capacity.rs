//! What the class of a stuck claim has to give, and whether it is the class that was meant.

use crate::{
    domain::{Claim, Kind, StorageCapacity},
    insight::diagnosis::engine::{context::Context, signal::field},
};

/// Below what a controller's own complaint counts: neither of these need be why the claim waits.
const MAYBE: f64 = 0.4;

/// Looks at the class of each claim that was met waiting.
pub(crate) fn examine(cx: &mut Context<'_>) {
    let waiting: Vec<&Claim> = cx.pending_claims().collect();
    for claim in waiting.into_iter().filter(|one| one.volume.is_empty()) {
        if let Some(class) = claim.class_name() {
            room(cx, claim, class);
            rival_defaults(cx, class);
        }
    }
}

/// Holds the claim against the largest volume that the driver says it can make anywhere.
fn room(cx: &mut Context<'_>, claim: &Claim, class: &str) {
    let largest = |one: &StorageCapacity| {
        if one.maximum.is_zero() {
            (one.capacity, "capacity")
        } else {
            (one.maximum, "maximumVolumeSize")
        }
    };
    let reports = cx.inventory().storage_capacities.iter();
    let Some(best) = reports
        .filter(|one| *one.class == *class)
        .max_by_key(|one| largest(one))
    else {
        return;
    };
    let (most, path) = largest(best);
    let words = format!(
        "{} wanted, at most {} in one place",
        claim.requested.in_manifest(),
        most.in_manifest()
    );
    cx.check(
        format!("class {class} has room"),
        claim.requested <= most,
        words.clone(),
    );
    if claim.requested > most {
        let proof = vec![field(
            &Kind::StorageCapacity.at(&best.meta.key),
            path,
            words,
        )];
        cx.report(
            "backend-out-of-space",
            &claim.reference(),
            MAYBE,
            proof,
            &[],
        );
    }
}

/// Of several defaults the server writes the newest into a claim that names none, and says nothing.
fn rival_defaults(cx: &mut Context<'_>, class: &str) {
    let inventory = cx.inventory();
    let defaults: Vec<_> = inventory
        .classes
        .iter()
        .filter(|one| one.is_default())
        .collect();
    let newest = inventory
        .default_class()
        .filter(|one| **one.meta.name() == *class);
    let Some(newest) = newest.filter(|_| defaults.len() > 1) else {
        return;
    };
    let names: Vec<&str> = defaults.iter().map(|one| &**one.meta.name()).collect();
    let names = names.join(", ");
    cx.check("one class is the default", false, names.clone());
    let path = "metadata.annotations[storageclass.kubernetes.io/is-default-class]";
    let proof = defaults
        .iter()
        .map(|one| field(&one.reference(), path, "true"));
    cx.report(
        "several-default-storageclasses",
        &newest.reference(),
        MAYBE,
        proof.collect(),
        &[("defaults", &names)],
    );
}

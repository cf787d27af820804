//! Claims that only an existing volume can satisfy: which volume nearly fits, and why not.

use crate::{
    domain::{Claim, Kind, ObjectRef, StorageClass, Volume},
    insight::diagnosis::{
        Evidence,
        engine::{
            context::Context,
            signal::{Signal, field},
        },
    },
};

/// Whether a class makes no volumes of its own.
pub(crate) fn is_static(class: &StorageClass) -> bool {
    &*class.provisioner == "kubernetes.io/no-provisioner"
}

/// A volume that the claim nearly could have.
struct Near {
    /// How near, from 0 to 1; as a cause, how sure.
    weight: f64,
    proof: Evidence,
    words: String,
    volume: ObjectRef,
    /// It would fit, and an old claim still has it.
    taken: bool,
}

/// Holds every volume against the claim.
pub(crate) fn examine(cx: &mut Context<'_>, claim: &Claim, class: Option<&StorageClass>) {
    let object = claim.reference();
    if !cx.readable(Kind::Volume) && cx.inventory().volumes.is_empty() {
        // without the right to see volumes only the event is left
        no_match(cx, claim, &object, 0.6, Vec::new());
        return;
    }
    let wanted = class.map_or_else(
        || claim.class_name().map_or("", |name| name),
        |class| &class.meta.key.name,
    );
    let mut near: Vec<Near> = cx
        .inventory()
        .volumes
        .iter()
        .filter(|volume| !is_wanted_back(cx, claim, volume))
        .filter_map(|volume| nearness(claim, volume, wanted))
        .collect();
    near.sort_by(|a, b| b.weight.total_cmp(&a.weight));
    for one in near.iter().take(4) {
        cx.check("a volume fits", false, one.words.clone());
    }
    if let Some(taken) = near.iter().position(|one| one.taken) {
        already_claimed(cx, claim, near.swap_remove(taken));
        return;
    }
    let proofs = near.into_iter().map(|one| one.proof).take(3).collect();
    no_match(cx, claim, &object, 0.93, proofs);
}

/// Whether a released volume is waited for by a new claim of its old claim's name: its data are not to be offered
/// to a stranger that merely fits.
fn is_wanted_back(cx: &Context<'_>, stranger: &Claim, volume: &Volume) -> bool {
    let heir = volume
        .claim
        .as_ref()
        .and_then(|(key, _)| cx.inventory().claims.get(key));
    &*volume.phase == "Released"
        && stranger.volume != volume.meta.key.name
        && heir.is_some_and(|heir| heir.meta.key != stranger.meta.key && &*heir.phase == "Pending")
}

/// How near a volume comes to what a claim wants; `None` where it has nothing to do with it.
fn nearness(claim: &Claim, volume: &Volume, wanted: &str) -> Option<Near> {
    let why = misfits(claim, volume, wanted);
    let place = volume.reference();
    let named = *claim.volume == *volume.meta.key.name;
    let reserved = volume
        .claim
        .as_ref()
        .is_some_and(|(key, _)| *key == claim.meta.key);
    let bound = &*volume.phase == "Bound";
    let left = matches!(&*volume.phase, "Released" | "Failed");
    let selected = !claim.selector.labels.is_empty() && claim.selector.matches(&volume.meta.labels);
    let taken = |weight: f64, path: &str, text: String| Near {
        weight,
        proof: field(&place, path, text),
        words: volume.meta.key.name.to_string(),
        volume: place.clone(),
        taken: true,
    };
    if left && (why.is_empty() || named || reserved || selected) {
        let weight = if why.is_empty() { 0.95 } else { 0.6 };
        return Some(taken(weight, "status.phase", volume.phase.to_string()));
    }
    if bound && named && !reserved {
        let holder = volume
            .claim
            .as_ref()
            .map_or(String::new(), |(key, _)| key.to_string());
        return Some(taken(0.93, "spec.claimRef", holder));
    }
    let (path, first) = why.first().filter(|_| !bound && !left)?;
    let weight = if named || selected || reserved {
        0.4
    } else {
        0.2 / why.len() as f64
    };
    let reasons: Vec<&str> = why.iter().map(|(_, text)| text.as_str()).collect();
    Some(Near {
        weight,
        proof: field(&place, path, first.clone()),
        words: format!("{}: {}", volume.meta.key.name, reasons.join(", ")),
        volume: place,
        taken: false,
    })
}

fn already_claimed(cx: &mut Context<'_>, claim: &Claim, near: Near) {
    let mut evidence = vec![near.proof];
    evidence.extend(said(cx, claim));
    let name = Evidence {
        quote: near.words.clone(),
        reference: format!("{} metadata.name", near.volume),
        ..evidence[0].clone()
    };
    evidence.push(name);
    cx.report(
        "static-pv-already-claimed",
        &near.volume,
        near.weight,
        evidence,
        &[("volume", &near.words), ("claim", &claim.meta.key.name)],
    );
}

fn said(cx: &Context<'_>, claim: &Claim) -> Vec<Evidence> {
    cx.events("PersistentVolumeClaim", claim)
        .iter()
        .filter(|event| {
            let reasons = ["FailedBinding", "ProvisioningFailed", "VolumeMismatch"];
            reasons.contains(&&*event.reason)
        })
        .map(|event| Signal::event(event).evidence())
        .collect()
}

fn no_match(
    cx: &mut Context<'_>,
    claim: &Claim,
    object: &ObjectRef,
    confidence: f64,
    near: Vec<Evidence>,
) {
    let mut evidence = said(cx, claim);
    let class = claim.class_name().map_or(
        "(not set)",
        |name| if name.is_empty() { "\"\"" } else { name },
    );
    if !claim.volume.is_empty() {
        evidence.push(field(object, "spec.volumeName", &*claim.volume));
    }
    evidence.push(field(object, "spec.storageClassName", class));
    evidence.extend(near);
    cx.check("a volume fits", false, "none of the available ones");
    cx.report(
        "no-matching-static-pv",
        object,
        confidence,
        evidence,
        &[
            ("class", class),
            ("size", &claim.requested.in_manifest()),
            ("modes", &claim.short_modes()),
        ],
    );
}

/// Why a volume does not fit: field and words.
fn misfits(claim: &Claim, volume: &Volume, class: &str) -> Vec<(String, String)> {
    let mut why = Vec::new();
    let mut add = |field: &str, text: String| why.push((field.to_owned(), text));
    if *volume.class != *class {
        add(
            "spec.storageClassName",
            format!("class is \"{}\", \"{class}\" is wanted", volume.class),
        );
    }
    if volume.capacity < claim.requested {
        add(
            "spec.capacity.storage",
            format!(
                "{} is less than {}",
                volume.capacity.in_manifest(),
                claim.requested.in_manifest()
            ),
        );
    }
    if let Some(mode) = claim.modes.iter().find(|mode| !volume.modes.contains(mode)) {
        add("spec.accessModes", format!("no {mode}"));
    }
    if volume.volume_mode != claim.volume_mode
        && !volume.volume_mode.is_empty()
        && !claim.volume_mode.is_empty()
    {
        add("spec.volumeMode", volume.volume_mode.to_string());
    }
    if claim.selector.present && !claim.selector.matches(&volume.meta.labels) {
        add("metadata.labels", "labels do not match the selector".into());
    }
    if let Some((key, _)) = volume
        .claim
        .as_ref()
        .filter(|(key, _)| *key != claim.meta.key && &*volume.phase == "Available")
    {
        add("spec.claimRef", format!("reserved for {key}"));
    }
    if !claim.volume.is_empty() && *claim.volume != *volume.meta.key.name {
        add("metadata.name", format!("the claim wants {}", claim.volume));
    }
    why
}

//! Static binding: finds the PVs that come closest to matching a PVC, and why they do not.

use crate::{
    domain::{Claim, CompactSort, Kind, ObjectRef, StorageClass, Volume},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
        },
        volumes::released::{describe_release, former_pvc},
    },
};

/// Whether a StorageClass has no dynamic provisioner.
pub(crate) fn is_static(class: &StorageClass) -> bool {
    &*class.provisioner == "kubernetes.io/no-provisioner"
}

/// A PV that nearly matches the PVC.
struct Candidate {
    /// Closeness from 0 to 1, also used as the confidence of the cause.
    weight: f64,
    evidence: Evidence,
    detail: String,
    volume: ObjectRef,
    /// It would match, but another PVC still has it in `claimRef`.
    taken: bool,
}

/// Compares every PV with the PVC.
pub(crate) fn examine(cx: &mut Context<'_>, claim: &Claim, class: Option<&StorageClass>) {
    let object = claim.reference();
    if cx.inventory().is_described(&object) {
        cx.unknown(
            "PVs were not compared with the PVC",
            "describe output lacks its size and access modes",
        );
        let evidence = binding_events(cx, claim);
        if !evidence.is_empty() {
            let finding = Finding::new(causes::NO_MATCHING_STATIC_PV, &object, confidence::LIKELY)
                .evidence(evidence);
            cx.report(finding);
        }
        return;
    }
    if !cx.is_read(Kind::Volume, "") && cx.inventory().volumes.is_empty() {
        // Without permission to list PVs, the event is the only evidence.
        no_match(cx, claim, &object, confidence::LIKELY, Vec::new());
        return;
    }
    let wanted = class.map_or_else(
        || claim.class_name().map_or("", |name| name),
        |class| &class.meta.key.name,
    );
    let has_available = cx
        .inventory()
        .volumes
        .iter()
        .any(|volume| volume.phase == "Available");
    let mut near: Vec<Candidate> = cx
        .inventory()
        .volumes
        .iter()
        .filter(|volume| !is_awaited_by_owner(cx, claim, volume))
        .filter_map(|volume| candidate(claim, volume, wanted, has_available))
        .collect();
    near.compact_sort_by(|a, b| b.weight.total_cmp(&a.weight));
    for candidate in near.iter().take(4) {
        cx.fail("no PV matches the PVC", candidate.detail.clone());
    }
    if let Some(taken) = near.iter().position(|candidate| candidate.taken) {
        already_claimed(cx, claim, near.swap_remove(taken));
        return;
    }
    no_match(cx, claim, &object, confidence::CERTAIN, near);
}

/// Whether a recreated PVC waits for this released PV. Its data must not be offered to another PVC
/// that merely matches.
fn is_awaited_by_owner(cx: &Context<'_>, pvc: &Claim, volume: &Volume) -> bool {
    let owner = volume
        .claim
        .as_ref()
        .and_then(|(key, _)| cx.inventory().claims.get(key));
    &*volume.phase == "Released"
        && pvc.volume != volume.meta.key.name
        && owner.is_some_and(|owner| owner.meta.key != pvc.meta.key && &*owner.phase == "Pending")
}

/// How closely a PV matches a PVC; `None` if it is unrelated.
fn candidate(claim: &Claim, volume: &Volume, wanted: &str, has_others: bool) -> Option<Candidate> {
    let mismatched = mismatches(claim, volume, wanted);
    let reference = volume.reference();
    let named = *claim.volume == *volume.meta.key.name;
    let reserved = volume
        .claim
        .as_ref()
        .is_some_and(|(key, _)| *key == claim.meta.key);
    let bound = &*volume.phase == "Bound";
    let released = matches!(&*volume.phase, "Released" | "Failed");
    let selected = !claim.selector.labels.is_empty() && claim.selector.matches(&volume.meta.labels);
    let taken = |weight: f64, path: &str, text: String| Candidate {
        weight,
        evidence: field(&reference, path, text),
        detail: volume.meta.key.name.to_string(),
        volume: reference.clone(),
        taken: true,
    };
    // Releasing a PV that would not match anyway helps only if no other PV is available.
    if released && (mismatched.is_empty() || named || (reserved || selected) && !has_others) {
        let weight = if mismatched.is_empty() {
            confidence::CERTAIN
        } else {
            confidence::LIKELY
        };
        return Some(taken(weight, "status.phase", volume.phase.to_string()));
    }
    if bound && named && !reserved {
        let holder = volume
            .claim
            .as_ref()
            .map_or(String::new(), |(key, _)| key.to_string());
        return Some(taken(confidence::CERTAIN, "spec.claimRef", holder));
    }
    if bound || released {
        return None;
    }
    let (path, first) = mismatched.first()?;
    let weight = if named || selected || reserved {
        confidence::WEAK
    } else {
        confidence::GUESS / mismatched.len() as f64
    };
    let reasons: Vec<&str> = mismatched.iter().map(|(_, text)| text.as_str()).collect();
    Some(Candidate {
        weight,
        evidence: field(&reference, path, first.clone()),
        detail: format!("{}: {}", volume.meta.key.name, reasons.join(", ")),
        volume: reference,
        taken: false,
    })
}

fn already_claimed(cx: &mut Context<'_>, claim: &Claim, near: Candidate) {
    let name = field(&near.volume, "metadata.name", &near.detail);
    let evidence = [vec![near.evidence], binding_events(cx, claim)].concat();
    let values = Comparison::against(evidence.first(), &name);
    let key = claim.meta.key.to_string();
    let mut facts = vec![("volume", &*near.detail), ("claim", claim.meta.name())];
    let pv = cx.inventory().volumes.get(&near.volume.key);
    let history = pv
        .filter(|pv| former_pvc(pv).is_some())
        .map(|pv| describe_release(pv, None));
    if let Some(history) = &history {
        facts.extend([("pvc", &*key), ("history", history)]);
    }
    let cause = causes::STATIC_PV_ALREADY_CLAIMED;
    let finding = Finding::new(cause, &near.volume, near.weight)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}

fn binding_events(cx: &Context<'_>, claim: &Claim) -> Vec<Evidence> {
    let reasons = ["FailedBinding", "ProvisioningFailed", "VolumeMismatch"];
    cx.quote_events(&claim.reference(), &claim.meta, |event| {
        reasons.contains(&&*event.reason)
    })
}

fn no_match(
    cx: &mut Context<'_>,
    claim: &Claim,
    object: &ObjectRef,
    confidence: f64,
    near: Vec<Candidate>,
) {
    let mut evidence = binding_events(cx, claim);
    let class = claim.class_name().map_or(
        "(not set)",
        |name| if name.is_empty() { "\"\"" } else { name },
    );
    if !claim.volume.is_empty() {
        evidence.push(field(object, "spec.volumeName", &*claim.volume));
    }
    evidence.push(field(object, "spec.storageClassName", class));
    let nearest = near.first().map_or_else(String::new, |candidate| {
        let path = candidate
            .evidence
            .reference
            .rsplit(' ')
            .next()
            .unwrap_or_default();
        format!("{} ({path})", candidate.detail)
    });
    let none = field(object, "(compared with the PVs)", "none is available");
    let offered = near.first().map_or(&none, |candidate| &candidate.evidence);
    let values = if confidence >= confidence::CONFIRMED {
        Comparison::against(evidence.last(), offered)
    } else {
        None
    };
    evidence.extend(near.into_iter().take(3).map(|candidate| candidate.evidence));
    cx.fail("no PV matches the PVC", "");
    let facts = [
        ("class", class),
        ("size", &claim.requested.in_manifest()),
        ("modes", &claim.short_modes()),
        ("nearest", &nearest),
    ];
    let cause = causes::NO_MATCHING_STATIC_PV;
    let finding = Finding::new(cause, object, confidence)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}

/// Why a PV does not match, as (field, reason) pairs.
fn mismatches(claim: &Claim, volume: &Volume, class: &str) -> Vec<(String, String)> {
    let mut mismatched = Vec::new();
    let mut add = |field: &str, text: String| mismatched.push((field.to_owned(), text));
    if *volume.class != *class {
        add(
            "spec.storageClassName",
            format!("StorageClass is \"{}\", not \"{class}\"", volume.class),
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
        add(
            "metadata.name",
            format!("the PVC requests PV {}", claim.volume),
        );
    }
    mismatched
}

/// Whether a PVC of this class can be bound to a PV. One that is reserved for it only has to be large enough.
pub(super) fn binds(claim: &Claim, volume: &Volume, class: &str) -> bool {
    let is_reserved = volume
        .claim
        .as_ref()
        .is_some_and(|(key, _)| *key == claim.meta.key);
    let is_named = claim.volume == volume.meta.key.name;
    let counts = |(path, _): &(String, String)| {
        !(is_named
            && (path == "metadata.labels"
                || path == "spec.storageClassName" && claim.class_name().is_none()))
    };
    is_reserved && (is_named || volume.capacity >= claim.requested)
        || volume.phase == "Available" && !mismatches(claim, volume, class).iter().any(counts)
}

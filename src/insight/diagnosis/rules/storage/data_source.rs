//! What a claim is to be filled from: another claim, or a snapshot.

use crate::{
    domain::{Claim, Custom, Kind, ObjectRef},
    insight::diagnosis::{
        Evidence,
        engine::{
            context::Context,
            signal::{Signal, field},
        },
        lookup::{csi_drivers, log_evidence},
        rules::storage::pvc::{failures, pending},
    },
};

/// What the claim is to be filled from.
pub(crate) fn examine(cx: &mut Context<'_>, claim: &Claim, object: &ObjectRef) {
    let Some(source) = &claim.source else { return };
    let namespace = claim.meta.key.namespace.clone();
    let proof = field(
        object,
        "spec.dataSource",
        format!("{} {}", source.kind, source.name),
    );
    match &*source.kind {
        "PersistentVolumeClaim" => {
            let there = cx
                .inventory()
                .claims
                .find(&namespace, &source.name)
                .is_some();
            let waits = cx.inventory().claims.find(&namespace, &source.name);
            if let Some(waits) = waits.filter(|one| &*one.phase == "Pending").cloned() {
                cx.descend(&waits.reference(), |cx| {
                    pending(cx, &waits);
                });
            }
            if cx.readable(Kind::Claim) {
                cx.check(format!("source claim {} exists", source.name), there, "");
                if !there {
                    let mut evidence = vec![proof];
                    evidence.extend(failures(cx, claim));
                    cx.report(
                        "clone-source-missing",
                        object,
                        0.95,
                        evidence,
                        &[("source", &source.name)],
                    );
                }
            }
        }
        "VolumeSnapshot" => snapshot(cx, claim, object, &source.name, proof),
        _ => {}
    }
}

/// Snapshots of a claim that never became ready keep it from going: which ones, and what the controller
/// says of it.
pub(crate) fn unfinished_snapshots(cx: &mut Context<'_>, claim: &Claim) -> Vec<Evidence> {
    let path = "spec.source.persistentVolumeClaimName";
    let name = claim.meta.name();
    let snapshots = cx.inventory().custom("VolumeSnapshot").into_iter();
    let beside = snapshots.flat_map(|table| table.in_namespace(claim.meta.namespace()));
    let unready = beside.filter(|one| one.text(path) == Some(name) && !is_ready(one));
    let mut proof: Vec<_> = unready
        .map(|one| field(&one.reference(), path, &**name))
        .collect();
    if !proof.is_empty() {
        let tells = |line: &str| csi_drivers::bears(line, name) && line.contains("snapshot");
        proof.extend(log_evidence::written_by(cx, "snapshot-controller", tells));
    }
    proof
}

fn is_ready(snapshot: &Custom) -> bool {
    let ready = snapshot.at("status.readyToUse");
    ready.and_then(serde_json::Value::as_bool).unwrap_or(false)
}

fn snapshot(cx: &mut Context<'_>, claim: &Claim, object: &ObjectRef, name: &str, proof: Evidence) {
    let table = cx.inventory().custom("VolumeSnapshot");
    let found = table.and_then(|table| table.find(&claim.meta.key.namespace, name).cloned());
    let Some(found) = found else {
        let said = failures(cx, claim);
        let told = said.iter().any(|one| one.quote.contains("not found"));
        if told || table.is_some() {
            let mut evidence = vec![proof];
            evidence.extend(said);
            cx.report(
                "snapshot-source-missing",
                object,
                if told { 0.95 } else { 0.8 },
                evidence,
                &[("source", name)],
            );
        }
        return;
    };
    let ready = is_ready(&found);
    cx.check(format!("snapshot {name} is ready"), ready, "");
    if ready {
        return;
    }
    let snapshot = found.reference();
    let mut evidence = failures(cx, claim);
    if let Some(message) = found.text("status.error.message") {
        evidence.insert(0, field(&snapshot, "status.error.message", message));
    }
    for event in cx
        .inventory()
        .events_about("VolumeSnapshot", &found.meta)
        .iter()
        .filter(|event| event.warning)
    {
        evidence.push(Signal::event(event).evidence());
    }
    evidence.push(field(&snapshot, "status.readyToUse", "false"));
    cx.report(
        "snapshot-not-ready",
        &snapshot,
        0.96,
        evidence,
        &[("source", name)],
    );
}

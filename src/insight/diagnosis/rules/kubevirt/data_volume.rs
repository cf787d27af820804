//! DataVolumes: what keeps an image from being fetched into its claim.

use std::sync::Arc;

use crate::{
    domain::{Claim, DataVolume, Key, Truth},
    insight::diagnosis::{
        engine::{
            context::Context,
            signal::{Signal, field},
        },
        rules::{
            pod::{self, containers},
            storage::pvc,
        },
    },
};

/// The importer may need so long to start, seconds.
const START_GRACE: i64 = 600;

/// Looks into a DataVolume. Says whether it is in trouble.
pub(crate) fn examine(cx: &mut Context<'_>, volume: &Arc<DataVolume>) -> bool {
    if &*volume.phase == "Succeeded" {
        return false;
    }
    let object = volume.reference();
    let before = cx.findings.len();
    let dv_facts = |signal: Signal| {
        signal
            .with("source", &*volume.source)
            .with("size", volume.size.in_manifest())
    };
    let events = cx.events("DataVolume", &**volume);
    for event in events.into_iter().filter(|event| event.warning) {
        cx.match_runbooks(&dv_facts(Signal::event(event)));
    }
    for one in volume
        .conditions
        .iter()
        .filter(|one| one.status != Truth::True && !one.message.is_empty())
    {
        cx.match_runbooks(&dv_facts(Signal::field(
            &object,
            format!("condition:{}", one.kind),
            &format!("status.conditions[{}]", one.kind),
            &*one.message,
        )));
    }
    importers(cx, &volume.meta.key);
    if let Some(claim) = cx
        .inventory()
        .claims
        .find(volume.meta.namespace(), &volume.claim)
        .filter(|claim| &*claim.phase != "Bound")
        .cloned()
        && !cx.knows(0.6)
    {
        let reference = claim.reference();
        cx.descend(&reference, |cx| {
            pvc::pending(cx, &claim);
        });
    }
    let complaint = cx
        .events("DataVolume", &**volume)
        .last()
        .filter(|event| event.warning)
        .map(|event| Signal::event(event).evidence());
    let failing = &*volume.phase == "Failed" || volume.restarts > 2 || complaint.is_some();
    if failing && cx.findings.len() == before {
        let phase = field(&object, "status.phase", &*volume.phase);
        let evidence = complaint.into_iter().chain([phase]).collect();
        cx.report(
            "datavolume-import-failed",
            &object,
            0.5,
            evidence,
            &[("source", &volume.source)],
        );
    }
    cx.check(
        format!("{} is filled", volume.meta.key),
        false,
        format!("{} {}", volume.phase, volume.progress),
    );
    let mut found = cx.findings[before..].iter();
    found.any(|found| &*found.cause != "wait-for-first-consumer") || is_late(cx, volume)
}

/// Whether it is to be filled since long, and nobody has begun.
fn is_late(cx: &Context<'_>, volume: &DataVolume) -> bool {
    let made = volume.meta.created.time();
    volume.phase.ends_with("Scheduled") && made.is_some_and(|made| cx.age(made) > START_GRACE)
}

/// Whether a claim is to be filled by an import that fails: it gets its volume only after that, so its
/// provisioner keeps it from nothing.
pub(crate) fn keeps_waiting(cx: &mut Context<'_>, claim: &Claim) -> bool {
    let volumes = &cx.inventory().data_volumes;
    let mut beside = volumes.in_namespace(claim.meta.namespace());
    let volume = beside.find(|one| one.claim == *claim.meta.name());
    let Some(volume) = volume.cloned() else {
        return false;
    };
    let before = cx.findings.len();
    let place = volume.reference();
    cx.descend(&place, |cx| {
        examine(cx, &volume);
    });
    cx.findings[before..]
        .iter()
        .any(|found| !found.symptom && found.confidence >= 0.6)
}

/// Looks into the pods that fill a claim: named after it, or after the claim that is primed for it.
pub(crate) fn importers(cx: &mut Context<'_>, claim: &Key) {
    let uid = cx
        .inventory()
        .claims
        .get(claim)
        .map(|claim| claim.meta.uid.clone());
    let pods: Vec<_> = cx
        .inventory()
        .pods
        .in_namespace(&claim.namespace)
        .filter(|one| {
            let name = &one.meta.key.name;
            let importer = name.starts_with("importer-")
                || name.starts_with("cdi-upload-")
                || name.contains("-source-pod");
            let own = name.contains(&*claim.name)
                || uid
                    .as_ref()
                    .is_some_and(|uid| !uid.is_empty() && name.contains(&**uid))
                || one
                    .meta
                    .annotations
                    .is("cdi.kubevirt.io/storage.import.importPvcName", &claim.name);
            importer && (own || name.starts_with("importer-prime-"))
        })
        .cloned()
        .collect();
    for one in pods {
        cx.descend(&one.reference(), |cx| {
            pod::examine(cx, &one);
            // a server that waits for an upload runs on, whatever it could not do
            for status in one.statuses.iter().filter(|status| status.ready) {
                containers::logs(cx, &one, status, None);
            }
        });
    }
}

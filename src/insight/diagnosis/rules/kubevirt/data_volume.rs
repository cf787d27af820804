//! DataVolume rules: why an image is not imported into its PVC.

use std::sync::Arc;

use crate::{
    domain::{Claim, ConditionStatus, DataVolume, Key},
    insight::diagnosis::{
        causes, confidence,
        engine::{
            context::Context,
            findings::Finding,
            signal::{Signal, field},
        },
        lookup::conditions,
        rules::{
            self,
            pod::{self, container_logs},
            storage::pvc,
        },
    },
};

/// Seconds that the importer may take to start.
const START_GRACE: i64 = 600;

/// Examines a DataVolume. Returns whether it has a fault.
pub(crate) fn examine(cx: &mut Context<'_>, volume: &Arc<DataVolume>) -> bool {
    if &*volume.phase == "Succeeded" {
        return false;
    }
    let object = volume.reference();
    let before = cx.findings.mark();
    let dv_facts = |signal: Signal| {
        signal
            .with("source", &*volume.source)
            .with("size", volume.size.in_manifest())
    };
    let events = cx.events("DataVolume", &**volume);
    for event in events.into_iter().filter(|event| event.warning) {
        cx.match_runbooks(&dv_facts(Signal::event(event)));
    }
    for condition in volume.conditions.iter().filter(|condition| {
        condition.status != ConditionStatus::True && !condition.message.is_empty()
    }) {
        cx.match_runbooks(&dv_facts(conditions::signal(&object, condition)));
    }
    importers(cx, &volume.meta.key);
    if let Some(claim) = cx
        .inventory()
        .claims
        .find(volume.meta.namespace(), &volume.claim)
        .filter(|claim| &*claim.phase != "Bound")
        .cloned()
        && !cx.has_root_cause(confidence::LIKELY)
    {
        let reference = claim.reference();
        cx.descend(&reference, |cx| {
            pvc::pending(cx, &claim);
        });
    }
    let last = cx.events("DataVolume", &**volume).pop();
    let warning = last
        .filter(|event| event.warning)
        .map(|event| Signal::event(event).evidence());
    let failing = &*volume.phase == "Failed" || volume.restarts > 2 || warning.is_some();
    if failing && !cx.findings.has_since(before) {
        let phase = field(&object, "status.phase", &*volume.phase);
        let evidence = warning.into_iter().chain([phase]);
        cx.report(
            Finding::new(
                causes::DATAVOLUME_IMPORT_FAILED,
                &object,
                confidence::POSSIBLE,
            )
            .evidence(evidence)
            .fact("source", &volume.source),
        );
    }
    cx.fail(
        format!("DataVolume {} is not populated", volume.meta.key),
        format!("{} {}", volume.phase, volume.progress),
    );
    let mut found = cx.findings.since(before);
    found.any(|finding| &*finding.cause != causes::WAIT_FOR_FIRST_CONSUMER) || is_late(cx, volume)
}

/// Whether the import was scheduled long ago and has not started.
fn is_late(cx: &Context<'_>, volume: &DataVolume) -> bool {
    let created = volume.meta.created.time();
    volume.phase.ends_with("Scheduled")
        && created.is_some_and(|created| cx.is_older_than(created, START_GRACE))
}

/// Whether a PVC waits for a failing import. It binds only afterwards, so its provisioner is not at
/// fault.
pub(crate) fn waits_for_failing_import(cx: &mut Context<'_>, claim: &Claim) -> bool {
    let volumes = &cx.inventory().data_volumes;
    let mut in_namespace = volumes.in_namespace(claim.meta.namespace());
    let volume = in_namespace.find(|volume| volume.claim == *claim.meta.name());
    let Some(volume) = volume else {
        return false;
    };
    let before = cx.findings.mark();
    rules::resource(cx, &volume.reference());
    cx.has_root_cause_since(before, confidence::LIKELY)
}

/// Examines the importer pods of a PVC, which are named after it or after its prime PVC.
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
        .filter(|pod| {
            let name = &pod.meta.key.name;
            let importer = name.starts_with("importer-")
                || name.starts_with("cdi-upload-")
                || name.contains("-source-pod");
            let own = name.contains(&*claim.name)
                || uid
                    .as_ref()
                    .is_some_and(|uid| !uid.is_empty() && name.contains(&**uid))
                || pod
                    .meta
                    .annotations
                    .is("cdi.kubevirt.io/storage.import.importPvcName", &claim.name);
            importer && (own || name.starts_with("importer-prime-"))
        })
        .cloned()
        .collect();
    for importer in pods {
        cx.descend(&importer.reference(), |cx| {
            pod::examine(cx, &importer);
            // An upload server keeps running after an error, so read its log too.
            for status in importer.statuses.iter().filter(|status| status.ready) {
                container_logs::read(cx, &importer, status, None);
            }
        });
    }
}

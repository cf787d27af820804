//! PVC rules, from a missing StorageClass to a volume that cannot be provisioned.

use crate::{
    domain::{Claim, Event, Key, Kind, Lookup, ObjectRef, StorageClass, Store},
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
            lookup::pod_stage::{self, Stage},
            rules::{
                self,
                kubevirt::data_volume,
                storage::{
                    class_capacity, data_source, filling, first_consumer, mount, provisioner,
                    resize, static_binding,
                },
            },
        },
        volumes::released::is_deleted_in_use,
    },
};

/// Title of the check that is skipped when no provisioner is involved.
const PROVISIONER: &str = "the provisioner was not checked";

/// Examines a PVC. Returns whether it has a fault.
pub(crate) fn examine(cx: &mut Context<'_>, claim: &Claim) -> bool {
    if super::terminating::with_namespace(cx, claim) {
        return true;
    }
    if let Some(since) = claim.meta.deleting.time() {
        return super::terminating::examine(cx, claim, since);
    }
    let volume = cx.inventory().volumes.find("", &claim.volume);
    if let Some(volume) = volume.filter(|pv| is_deleted_in_use(cx.inventory(), pv)) {
        return super::pv::deleted_in_use(cx, volume);
    }
    match &*claim.phase {
        "Bound" => bound(cx, claim),
        _ => pending(cx, claim),
    }
}

fn is_new(cx: &Context<'_>, claim: &Claim) -> bool {
    claim
        .meta
        .created
        .time()
        .is_some_and(|created| cx.is_newer_than(created, 30))
}

/// Examines an unbound PVC. Returns whether that is a fault.
pub(crate) fn pending(cx: &mut Context<'_>, claim: &Claim) -> bool {
    let fault = unbound(cx, claim);
    if fault {
        class_capacity::examine(cx, claim);
    }
    fault
}

fn unbound(cx: &mut Context<'_>, claim: &Claim) -> bool {
    let object = claim.reference();
    if &*claim.phase == "Lost" {
        lost(cx, claim, &object);
        return true;
    }
    let before = cx.findings.mark();
    data_source::examine(cx, claim, &object);
    if data_volume::waits_for_failing_import(cx, claim) {
        return true;
    }
    prime(cx, claim);
    // Warnings that precede a success are ignored.
    cx.read_events("PersistentVolumeClaim", &claim.meta, |event| {
        event.warning && &*event.reason != "FailedBinding"
    });
    let Some(class) = class_of(cx, claim, &object) else {
        cx.skip(PROVISIONER, "no StorageClass names one");
        return !is_new(cx, claim) || cx.findings.has_since(before);
    };
    let wanted = class.waits_for_consumer() && claim.volume.is_empty();
    if static_binding::is_static(&class) && wanted && !first_consumer::any(cx, claim) {
        return first_consumer::consumers(cx, claim, &object);
    }
    if static_binding::is_static(&class) || !claim.volume.is_empty() {
        cx.skip(PROVISIONER, "the PVC can only bind to an existing PV");
        static_binding::examine(cx, claim, Some(&class));
        return true;
    }
    // A provisioning error counts even while the PVC waits for a consumer.
    let refused = cx.has_root_cause_since(before, confidence::SUPPORTED);
    if class.waits_for_consumer() && claim.selected_node().is_none() {
        let fault = first_consumer::consumers(cx, claim, &object) || refused;
        if !cx.findings.has_since(before) || !fault {
            cx.skip(PROVISIONER, "provisioning starts once a node is selected");
            return fault;
        }
    }
    provisioner::examine(cx, claim, &class, before);
    !is_new(cx, claim) || cx.findings.has_since(before)
}

/// The CDI importer fills a "prime" PVC first and then hands over its volume.
fn prime(cx: &mut Context<'_>, claim: &Claim) {
    let claims = &cx.inventory().claims;
    if let Some(prime) = claims.find(claim.meta.namespace(), &claim.prime()).cloned()
        && &*prime.phase != "Bound"
    {
        cx.descend(&prime.reference(), |cx| {
            pending(cx, &prime);
        });
    }
}

fn lost(cx: &mut Context<'_>, claim: &Claim, object: &ObjectRef) {
    let mut evidence = cx.warnings(object, &claim.meta);
    evidence.push(field(object, "spec.volumeName", &*claim.volume));
    let key = Key::new("", &claim.volume);
    match cx.look_up(Kind::Volume, &cx.inventory().volumes, &key) {
        Lookup::Found(volume) => cx.pass(format!("PV {} exists", key.name), &*volume.phase),
        Lookup::Absent => cx.fail(format!("PV {} does not exist", key.name), ""),
        Lookup::NotRead(_) => {}
    }
    let values = Comparison::differs(field(object, "status.phase", "Lost"), "Bound");
    let cause = causes::PV_LOST;
    let facts = [("volume", &*claim.volume), ("claim", claim.meta.name())];
    let finding = Finding::new(cause, object, confidence::CERTAIN)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}

/// Returns the PVC's StorageClass, or reports why it has none.
fn class_of(
    cx: &mut Context<'_>,
    claim: &Claim,
    object: &ObjectRef,
) -> Option<std::sync::Arc<StorageClass>> {
    match claim.class_name().cloned() {
        Some(name) if name.is_empty() => {
            static_binding::examine(cx, claim, None);
            None
        }
        Some(name) => {
            let class = cx.inventory().classes.find("", &name).cloned();
            if class.is_none() && cx.is_read(Kind::StorageClass, "") {
                // Static PVs may use a class name that has no StorageClass object.
                let volumes = cx
                    .inventory()
                    .volumes
                    .iter()
                    .any(|volume| volume.class == name);
                if volumes {
                    let before = cx.findings.mark();
                    static_binding::examine(cx, claim, None);
                    cx.demote_if_deeper(causes::STORAGECLASS_MISSING, before);
                } else {
                    no_such_class(cx, claim, object, &name);
                }
            }
            if let Some(class) = &class {
                cx.pass(format!("StorageClass {name} exists"), &*class.provisioner);
            }
            class
        }
        None => {
            let class = cx.inventory().default_class().cloned();
            let mut evidence = Vec::from_iter(cx.last_event(object, &claim.meta, "FailedBinding"));
            // A default that was set later is not applied to every pending PVC.
            let unset = evidence
                .iter()
                .any(|item| item.quote.contains("no storage class is set"));
            if (class.is_none() || unset) && cx.is_read(Kind::StorageClass, "") {
                evidence.push(field(object, "spec.storageClassName", "(not set)"));
                let values =
                    Comparison::against(evidence.last(), &field(object, "status.phase", "Pending"));
                cx.fail(
                    "the PVC has no StorageClass",
                    "there was no default when it was created",
                );
                let cause = causes::NO_DEFAULT_STORAGECLASS;
                let finding = Finding::new(cause, object, confidence::CERTAIN)
                    .evidence(evidence)
                    .confirmed_by(values);
                cx.report(finding);
                // If an available PV has no StorageClass either, the PVC was meant for it.
                if cx
                    .inventory()
                    .volumes
                    .iter()
                    .any(|volume| volume.phase == "Available" && volume.class.is_empty())
                {
                    let before = cx.findings.mark();
                    static_binding::examine(cx, claim, None);
                    cx.demote_if_deeper(cause, before);
                }
            }
            class
        }
    }
}

fn no_such_class(cx: &mut Context<'_>, claim: &Claim, object: &ObjectRef, name: &str) {
    let names_it =
        |event: &Event| event.message.contains(name) && event.message.contains("not found");
    let evidence = cx.quote_events(object, &claim.meta, names_it);
    let available = cx.names(object).remove("classes");
    let detail = available.map_or_else(
        || "there are no StorageClasses".to_owned(),
        |names| format!("available: {names}"),
    );
    cx.fail(format!("StorageClass {name} does not exist"), detail);
    let class = cx.look_up(
        Kind::StorageClass,
        &cx.inventory().classes,
        &Key::new("", name),
    );
    let values = Comparison::absent(field(object, "spec.storageClassName", name), &class);
    let cause = causes::STORAGECLASS_MISSING;
    let facts = [("class", name)];
    let finding = Finding::new(cause, object, confidence::CERTAIN)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}

/// Examines a bound PVC: expansion, a missing PV, free space and mounts.
fn bound(cx: &mut Context<'_>, claim: &Claim) -> bool {
    let object = claim.reference();
    let before = cx.findings.mark();
    resize::resize(cx, claim, &object);
    if cx.inventory().volumes.find("", &claim.volume).is_none()
        && !cx.inventory().volumes.is_empty()
        && cx.is_read(Kind::Volume, "")
        && !claim.volume.is_empty()
    {
        cx.fail(format!("PV {} does not exist", claim.volume), "");
        let evidence = vec![field(&object, "spec.volumeName", &*claim.volume)];
        let finding = Finding::new(causes::PV_LOST, &object, confidence::SUPPORTED)
            .evidence(evidence)
            .fact("volume", &claim.volume)
            .fact("claim", &claim.meta.key.name);
        cx.report(finding);
    }
    resize::full(cx, claim, &object);
    if !cx.has_cause(causes::DISK_FULL) {
        filling::examine(cx, &Store::Claim(claim.meta.key.clone()), &object);
    }
    if claim
        .meta
        .annotations
        .is("cdi.kubevirt.io/storage.pod.phase", "Running")
    {
        data_volume::importers(cx, &claim.meta.key);
    }
    // Of a pod's failures, only one to attach or mount this volume is a fault of the PVC.
    let mut users = cx.inventory().pods_of_claim(&claim.meta.key);
    if let Some(pod) = users.find(|pod| {
        pod_stage::stage(cx, pod) == Stage::Starting && mount::failure(cx, pod, claim).is_some()
    }) {
        rules::resource(cx, &pod.reference());
    }
    let (mounted, detail) = mounts(cx, claim);
    cx.expect(
        mounted,
        "no pod is waiting to mount the PVC",
        "a pod that uses the PVC has not started",
        detail,
    );
    cx.pass("the PVC is bound", claim.volume.to_string());
    cx.findings.has_since(before)
}

/// Whether no scheduled pod is waiting for the PVC, and which pod to diagnose next.
fn mounts(cx: &Context<'_>, claim: &Claim) -> (bool, String) {
    let users = cx.inventory().pods_of_claim(&claim.meta.key);
    let unfinished = users.filter(|pod| !pod.is_finished());
    let users: Vec<_> = unfinished
        .map(|pod| (pod_stage::stage(cx, pod), pod))
        .collect();
    let in_stage = |stage| users.iter().find(|(current, _)| *current == stage);
    if let Some((_, pod)) = in_stage(Stage::Starting) {
        let name = pod.meta.name();
        return (false, format!("diagnose pod {name}"));
    }
    let crashing = in_stage(Stage::Running);
    let detail = crashing.map_or_else(String::new, |(_, pod)| {
        format!(
            "mounted by {}, which is in {}",
            pod.meta.name(),
            pod.status_word()
        )
    });
    (true, detail)
}

/// Examines a PVC that the volume controller has not seen yet.
pub(crate) fn before_creation(cx: &mut Context<'_>, claim: &Claim) {
    let inventory = cx.inventory();
    let class = claim
        .class_name()
        .or_else(|| Some(inventory.default_class()?.meta.name()));
    if inventory
        .volumes
        .iter()
        .any(|pv| static_binding::binds(claim, pv, class.map_or("", |name| name)))
    {
        return;
    }
    if inventory.volumes.find("", &claim.volume).is_some() {
        static_binding::examine(cx, claim, None);
    } else if cx.is_read(Kind::Volume, "") {
        if claim.volume.is_empty() {
            drop(class_of(cx, claim, &claim.reference()))
        } else {
            static_binding::examine(cx, claim, None)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::{
            ContainerState, ContainerStatus, Key, Object, Pod, PodSpec, PodVolume, VolumeSource,
        },
        insight::diagnosis::with_objects,
    };

    /// A pod that uses the PVC and has a waiting container.
    fn user(name: &str, node: Option<&str>, waits_for: &str) -> Object {
        let source = VolumeSource::Claim {
            name: "data".into(),
            read_only: false,
        };
        let volume = PodVolume {
            name: "data".into(),
            source,
        };
        let state = ContainerState::Waiting {
            reason: waits_for.into(),
            message: "".into(),
        };
        let mut pod = Pod {
            node: node.map(Into::into),
            spec: std::sync::Arc::new(PodSpec {
                volumes: vec![volume].into(),
                ..PodSpec::default()
            }),
            statuses: vec![ContainerStatus {
                state,
                ..ContainerStatus::default()
            }]
            .into(),
            ..Pod::default()
        };
        pod.meta.key = Key::new("a", name);
        Object::Pod(pod.into())
    }

    #[test]
    fn a_crashing_pod_does_not_hide_one_that_cannot_mount() {
        let mut claim = Claim::default();
        claim.meta.key = Key::new("a", "data");
        let unscheduled = user("a-0", None, "");
        let crashing = user("a-1", Some("n1"), "CrashLoopBackOff");
        let starting = user("a-2", Some("n2"), "ContainerCreating");
        for (pods, mounted, detail) in [
            (vec![unscheduled.clone()], true, ""),
            (vec![unscheduled, crashing.clone()], true, "mounted by a-1"),
            (vec![crashing, starting], false, "diagnose pod a-2"),
        ] {
            let (is_mounted, actual) = with_objects(pods, |cx| mounts(cx, &claim));
            assert_eq!(is_mounted, mounted, "{actual}");
            assert!(
                actual.starts_with(detail) && actual.is_empty() == detail.is_empty(),
                "{actual}"
            );
        }
    }
}

//! Claims: the whole tree from a class that is not there to a volume that cannot be made.

use crate::{
    domain::{Claim, Kind, ObjectRef, StorageClass, counted},
    insight::diagnosis::{
        Evidence,
        engine::{
            context::Context,
            signal::{Signal, field, uses},
        },
        lookup::pod_stage::{self, Stage},
        rules::{
            fallback,
            kubevirt::data_volume,
            storage::{data_source, first_consumer, provisioner, resize, static_binding},
        },
    },
};

/// Pods that use a claim may need so long to end before it can go, seconds.
const DELETION_GRACE: i64 = 90;

/// The check that is left out where no provisioner is asked.
const PROVISIONER: &str = "provisioner and its log";

/// Looks into a claim. Says whether it is in trouble.
pub(crate) fn examine(cx: &mut Context<'_>, claim: &Claim) -> bool {
    if let Some(since) = claim.meta.deleting.time() {
        let fresh = cx.age(since) < DELETION_GRACE;
        cx.check("it goes away in time", fresh, "");
        if !fresh {
            terminating(cx, claim);
        }
        return !fresh;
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
        .is_some_and(|created| cx.age(created) < 30)
}

/// A claim that is not bound. Says whether that is a fault.
pub(crate) fn pending(cx: &mut Context<'_>, claim: &Claim) -> bool {
    let object = claim.reference();
    if &*claim.phase == "Lost" {
        lost(cx, claim, &object);
        return true;
    }
    let before = cx.findings.len();
    data_source::examine(cx, claim, &object);
    if data_volume::keeps_waiting(cx, claim) {
        return true;
    }
    prime(cx, claim);
    // the newest word counts: what was complained about before a success is over
    cx.read_events("PersistentVolumeClaim", &claim.meta, |event| {
        event.warning && &*event.reason != "FailedBinding"
    });
    let Some(class) = class_of(cx, claim, &object) else {
        cx.skip(PROVISIONER, "no class is known that names one");
        return !is_new(cx, claim) || cx.findings.len() > before;
    };
    let wanted = class.waits_for_consumer() && claim.volume.is_empty();
    if static_binding::is_static(&class) && wanted && !first_consumer::any(cx, claim) {
        return first_consumer::consumers(cx, claim, &object);
    }
    if static_binding::is_static(&class) || !claim.volume.is_empty() {
        cx.skip(PROVISIONER, "only a volume that exists will do");
        static_binding::examine(cx, claim, Some(&class));
        return true;
    }
    // what the provisioner complained of stands, whoever may wait for whom
    let refused = cx.findings[before..]
        .iter()
        .any(|found| !found.symptom && found.confidence >= 0.7);
    if class.waits_for_consumer() && claim.selected_node().is_none() {
        let fault = first_consumer::consumers(cx, claim, &object) || refused;
        if cx.findings.len() == before || !fault {
            cx.skip(PROVISIONER, "it is asked once a node is chosen");
            return fault;
        }
    }
    provisioner::examine(cx, claim, &class);
    if cx.findings.len() == before {
        fallback::claim(cx, claim);
    }
    !is_new(cx, claim) || cx.findings.len() > before
}

/// The importer of KubeVirt fills another claim first, and hands its volume over.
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
    let mut evidence = failures(cx, claim);
    evidence.push(field(object, "status.phase", "Lost"));
    evidence.push(field(object, "spec.volumeName", &*claim.volume));
    let gone = cx.inventory().volumes.find("", &claim.volume).is_none();
    cx.check(format!("volume {} exists", claim.volume), !gone, "");
    cx.report(
        "pv-lost",
        object,
        0.96,
        evidence,
        &[("volume", &claim.volume), ("claim", &claim.meta.key.name)],
    );
}

/// The class, after saying what is wrong with it. `None` ends the inquiry.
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
            if class.is_none() && cx.readable(Kind::StorageClass) {
                // a class that exists nowhere may still name static volumes
                let volumes = cx
                    .inventory()
                    .volumes
                    .iter()
                    .any(|volume| volume.class == name);
                if volumes {
                    let before = cx.findings.len();
                    static_binding::examine(cx, claim, None);
                    cx.demote_if_deeper("storageclass-missing", before);
                } else {
                    no_such_class(cx, claim, object, &name);
                }
            }
            if class.is_some() {
                cx.check(format!("class {name} exists"), true, "");
            }
            class
        }
        None => {
            let class = cx.inventory().default_class().cloned();
            let events = cx.events("PersistentVolumeClaim", claim);
            let refusals = events.iter().filter(|one| &*one.reason == "FailedBinding");
            let mut evidence: Vec<_> = refusals.map(|one| Signal::event(one).evidence()).collect();
            // one that was marked later is not given to every claim that waits
            let told = evidence
                .iter()
                .any(|one| one.quote.contains("no storage class is set"));
            if (class.is_none() || told) && cx.readable(Kind::StorageClass) {
                evidence.push(field(object, "spec.storageClassName", "(not set)"));
                cx.check("a default class was set", false, "the claim got none");
                let names: Vec<String> = cx
                    .inventory()
                    .classes
                    .iter()
                    .map(|class| class.meta.key.name.to_string())
                    .collect();
                cx.report(
                    "no-default-storageclass",
                    object,
                    0.94,
                    evidence,
                    &[("classes", &names.join(", "))],
                );
            }
            class
        }
    }
}

fn no_such_class(cx: &mut Context<'_>, claim: &Claim, object: &ObjectRef, name: &str) {
    let mut evidence: Vec<_> = cx
        .events("PersistentVolumeClaim", claim)
        .iter()
        .filter(|event| event.message.contains(name) && event.message.contains("not found"))
        .map(|event| Signal::event(event).evidence())
        .collect();
    evidence.push(field(object, "spec.storageClassName", name));
    let names: Vec<String> = cx
        .inventory()
        .classes
        .iter()
        .map(|class| class.meta.key.name.to_string())
        .collect();
    cx.check(
        format!("class {name} exists"),
        false,
        format!("there are {}", names.join(", ")),
    );
    cx.report(
        "storageclass-missing",
        object,
        0.95,
        evidence,
        &[("class", name), ("classes", &names.join(", "))],
    );
}

/// What was complained about a claim.
pub(crate) fn failures(cx: &Context<'_>, claim: &Claim) -> Vec<Evidence> {
    cx.events("PersistentVolumeClaim", claim)
        .iter()
        .filter(|event| event.warning)
        .map(|event| Signal::event(event).evidence())
        .collect()
}

fn terminating(cx: &mut Context<'_>, claim: &Claim) {
    let object = claim.reference();
    // those that ended hold it all the same, until somebody deletes them
    let users: Vec<_> = cx
        .inventory()
        .pods_of_claim(&claim.meta.key)
        .filter(|one| one.node.is_some())
        .cloned()
        .collect();
    let finalizers: Vec<&str> = claim.meta.finalizers.iter().map(|one| &**one).collect();
    let mut evidence = vec![field(&object, "metadata.finalizers", finalizers.join(", "))];
    if let Some(since) = claim.meta.deleting.time() {
        evidence.push(field(
            &object,
            "metadata.deletionTimestamp",
            since.to_string(),
        ));
    }
    cx.check(
        "no pod uses the claim",
        users.is_empty(),
        counted(users.len(), "pod"),
    );
    let names: Vec<String> = users
        .iter()
        .map(|one| one.meta.key.name.to_string())
        .collect();
    evidence.extend(users.iter().map(|one| uses(one, claim.meta.name())));
    if users.is_empty() {
        evidence.extend(data_source::unfinished_snapshots(cx, claim));
        cx.report(
            "finalizer-stuck",
            &object,
            0.7,
            evidence,
            &[("finalizer", &finalizers.join(", "))],
        );
    } else {
        cx.report(
            "pvc-protection-in-use",
            &users[0].reference(),
            0.95,
            evidence,
            &[("pods", &names.join(", ")), ("claim", &claim.meta.key.name)],
        );
    }
}

/// A bound claim: growing, or its volume gone, or its pods cannot mount it.
fn bound(cx: &mut Context<'_>, claim: &Claim) -> bool {
    let object = claim.reference();
    let before = cx.findings.len();
    resize::resize(cx, claim, &object);
    if cx.inventory().volumes.find("", &claim.volume).is_none()
        && !cx.inventory().volumes.is_empty()
        && !claim.volume.is_empty()
    {
        cx.check(format!("volume {} exists", claim.volume), false, "");
        let evidence = vec![field(&object, "spec.volumeName", &*claim.volume)];
        cx.report(
            "pv-lost",
            &object,
            0.7,
            evidence,
            &[("volume", &claim.volume), ("claim", &claim.meta.key.name)],
        );
    }
    resize::full(cx, claim, &object);
    if claim
        .meta
        .annotations
        .is("cdi.kubevirt.io/storage.pod.phase", "Running")
    {
        data_volume::importers(cx, &claim.meta.key);
    }
    // what its pods suffer from is theirs: the claim itself is in order
    let (mounted, words) = mounts(cx, claim);
    cx.check("its pods can mount it", mounted, words);
    cx.check("the claim is bound", true, claim.volume.to_string());
    cx.findings.len() > before
}

/// Whether no pod waits for the claim on its node, and the pod that one should ask about.
fn mounts(cx: &Context<'_>, claim: &Claim) -> (bool, String) {
    let users = cx.inventory().pods_of_claim(&claim.meta.key);
    let unfinished = users.filter(|one| !one.is_finished());
    let users: Vec<_> = unfinished
        .map(|one| (pod_stage::stage(cx, one), one))
        .collect();
    let in_stage = |stage| users.iter().find(|(held, _)| *held == stage);
    if let Some((_, one)) = in_stage(Stage::Starting) {
        let name = one.meta.name();
        return (false, format!("{name} does not start: ask about the pod"));
    }
    let crashing = in_stage(Stage::Running);
    let words = crashing.map_or_else(String::new, |(_, one)| {
        format!(
            "{} has it, and is in {}",
            one.meta.name(),
            one.status_word()
        )
    });
    (true, words)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::{
            ContainerState, ContainerStatus, Key, Object, Pod, PodSpec, PodVolume, VolumeSource,
        },
        insight::diagnosis::among,
    };

    /// A pod that uses the claim and has a container that waits.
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
    fn a_pod_that_crashes_hides_none_that_cannot_mount() {
        let mut claim = Claim::default();
        claim.meta.key = Key::new("a", "data");
        let homeless = user("a-0", None, "");
        let crashing = user("a-1", Some("n1"), "CrashLoopBackOff");
        let starting = user("a-2", Some("n2"), "ContainerCreating");
        for (pods, mounted, words) in [
            (vec![homeless.clone()], true, ""),
            (vec![homeless, crashing.clone()], true, "a-1 has it"),
            (vec![crashing, starting], false, "a-2 does not start"),
        ] {
            let (good, told) = among(pods, |cx| mounts(cx, &claim));
            assert_eq!(good, mounted, "{told}");
            assert!(
                told.starts_with(words) && told.is_empty() == words.is_empty(),
                "{told}"
            );
        }
    }
}

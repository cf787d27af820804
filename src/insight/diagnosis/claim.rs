//! Claims: the whole tree from a class that is not there to a volume that cannot be made.

use super::{
    Inquiry, claim_static, consumers, data_volume, growth, pod, provisioner,
    sign::{Sign, field, uses},
    source, unexplained,
};
use crate::domain::{Claim, Kind, ObjectRef, StorageClass, counted};

/// Pods that use a claim may need so long to end before it can go, seconds.
const DELETION_GRACE: i64 = 90;

/// The check that is left out where no provisioner is asked.
const PROVISIONER: &str = "provisioner and its log";

/// Looks into a claim. Says whether it is in trouble.
pub(super) fn examine(look: &mut Inquiry<'_>, claim: &Claim) -> bool {
    if let Some(since) = claim.meta.deleting.time() {
        let fresh = look.age(since) < DELETION_GRACE;
        look.check("it goes away in time", fresh, "");
        if !fresh {
            terminating(look, claim);
        }
        return !fresh;
    }
    match &*claim.phase {
        "Bound" => bound(look, claim),
        _ => pending(look, claim),
    }
}

fn is_new(look: &Inquiry<'_>, claim: &Claim) -> bool {
    claim
        .meta
        .created
        .time()
        .is_some_and(|created| look.age(created) < 30)
}

/// A claim that is not bound. Says whether that is a fault.
pub(super) fn pending(look: &mut Inquiry<'_>, claim: &Claim) -> bool {
    let object = claim.reference();
    if &*claim.phase == "Lost" {
        lost(look, claim, &object);
        return true;
    }
    let before = look.findings.len();
    source::examine(look, claim, &object);
    if data_volume::keeps_waiting(look, claim) {
        return true;
    }
    prime(look, claim);
    // the newest word counts: what was complained about before a success is over
    look.read_events("PersistentVolumeClaim", &claim.meta, |event| {
        event.warning && &*event.reason != "FailedBinding"
    });
    let Some(class) = class_of(look, claim, &object) else {
        look.skip(PROVISIONER, "no class is known that names one");
        return !is_new(look, claim) || look.findings.len() > before;
    };
    let wanted = class.waits_for_consumer() && claim.volume.is_empty();
    if claim_static::is_static(&class) && wanted && !consumers::any(look, claim) {
        return consumers::consumers(look, claim, &object);
    }
    if claim_static::is_static(&class) || !claim.volume.is_empty() {
        look.skip(PROVISIONER, "only a volume that exists will do");
        claim_static::examine(look, claim, Some(&class));
        return true;
    }
    // what the provisioner complained of stands, whoever may wait for whom
    let refused = look.findings[before..]
        .iter()
        .any(|found| !found.symptom && found.confidence >= 0.7);
    if class.waits_for_consumer() && claim.selected_node().is_none() {
        let fault = consumers::consumers(look, claim, &object) || refused;
        if look.findings.len() == before || !fault {
            look.skip(PROVISIONER, "it is asked once a node is chosen");
            return fault;
        }
    }
    provisioner::examine(look, claim, &class);
    if look.findings.len() == before {
        unexplained::claim(look, claim);
    }
    !is_new(look, claim) || look.findings.len() > before
}

/// The importer of KubeVirt fills another claim first, and hands its volume over.
fn prime(look: &mut Inquiry<'_>, claim: &Claim) {
    let claims = &look.inventory().claims;
    if let Some(prime) = claims.find(claim.meta.namespace(), &claim.prime()).cloned()
        && &*prime.phase != "Bound"
    {
        look.descend(&prime.reference(), |look| {
            pending(look, &prime);
        });
    }
}

fn lost(look: &mut Inquiry<'_>, claim: &Claim, object: &ObjectRef) {
    let mut evidence = failures(look, claim);
    evidence.push(field(object, "status.phase", "Lost"));
    evidence.push(field(object, "spec.volumeName", &*claim.volume));
    let gone = look.inventory().volumes.find("", &claim.volume).is_none();
    look.check(format!("volume {} exists", claim.volume), !gone, "");
    look.find(
        "pv-lost",
        object,
        0.96,
        evidence,
        &[("volume", &claim.volume), ("claim", &claim.meta.key.name)],
    );
}

/// The class, after saying what is wrong with it. `None` ends the inquiry.
fn class_of(
    look: &mut Inquiry<'_>,
    claim: &Claim,
    object: &ObjectRef,
) -> Option<std::sync::Arc<StorageClass>> {
    match claim.class_name().cloned() {
        Some(name) if name.is_empty() => {
            claim_static::examine(look, claim, None);
            None
        }
        Some(name) => {
            let class = look.inventory().classes.find("", &name).cloned();
            if class.is_none() && look.readable(Kind::StorageClass) {
                // a class that exists nowhere may still name static volumes
                let volumes = look
                    .inventory()
                    .volumes
                    .iter()
                    .any(|volume| volume.class == name);
                if volumes {
                    let before = look.findings.len();
                    claim_static::examine(look, claim, None);
                    look.gives_way("storageclass-missing", before);
                } else {
                    no_such_class(look, claim, object, &name);
                }
            }
            if class.is_some() {
                look.check(format!("class {name} exists"), true, "");
            }
            class
        }
        None => {
            let class = look.inventory().default_class().cloned();
            let events = look.events("PersistentVolumeClaim", claim);
            let refusals = events.iter().filter(|one| &*one.reason == "FailedBinding");
            let mut evidence: Vec<_> = refusals.map(|one| Sign::event(one).evidence()).collect();
            // one that was marked later is not given to every claim that waits
            let told = evidence
                .iter()
                .any(|one| one.quote.contains("no storage class is set"));
            if (class.is_none() || told) && look.readable(Kind::StorageClass) {
                evidence.push(field(object, "spec.storageClassName", "(not set)"));
                look.check("a default class was set", false, "the claim got none");
                let names: Vec<String> = look
                    .inventory()
                    .classes
                    .iter()
                    .map(|class| class.meta.key.name.to_string())
                    .collect();
                look.find(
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

fn no_such_class(look: &mut Inquiry<'_>, claim: &Claim, object: &ObjectRef, name: &str) {
    let mut evidence: Vec<_> = look
        .events("PersistentVolumeClaim", claim)
        .iter()
        .filter(|event| event.message.contains(name) && event.message.contains("not found"))
        .map(|event| Sign::event(event).evidence())
        .collect();
    evidence.push(field(object, "spec.storageClassName", name));
    let names: Vec<String> = look
        .inventory()
        .classes
        .iter()
        .map(|class| class.meta.key.name.to_string())
        .collect();
    look.check(
        format!("class {name} exists"),
        false,
        format!("there are {}", names.join(", ")),
    );
    look.find(
        "storageclass-missing",
        object,
        0.95,
        evidence,
        &[("class", name), ("classes", &names.join(", "))],
    );
}

/// What was complained about a claim.
pub(super) fn failures(look: &Inquiry<'_>, claim: &Claim) -> Vec<super::Evidence> {
    look.events("PersistentVolumeClaim", claim)
        .iter()
        .filter(|event| event.warning)
        .map(|event| Sign::event(event).evidence())
        .collect()
}

fn terminating(look: &mut Inquiry<'_>, claim: &Claim) {
    let object = claim.reference();
    // those that ended hold it all the same, until somebody deletes them
    let users: Vec<_> = look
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
    look.check(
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
        evidence.extend(source::unfinished_snapshots(look, claim));
        look.find(
            "finalizer-stuck",
            &object,
            0.7,
            evidence,
            &[("finalizer", &finalizers.join(", "))],
        );
    } else {
        look.find(
            "pvc-protection-in-use",
            &users[0].reference(),
            0.95,
            evidence,
            &[("pods", &names.join(", ")), ("claim", &claim.meta.key.name)],
        );
    }
}

/// A bound claim: growing, or its volume gone, or its pods cannot mount it.
fn bound(look: &mut Inquiry<'_>, claim: &Claim) -> bool {
    let object = claim.reference();
    let before = look.findings.len();
    growth::resize(look, claim, &object);
    if look.inventory().volumes.find("", &claim.volume).is_none()
        && !look.inventory().volumes.is_empty()
        && !claim.volume.is_empty()
    {
        look.check(format!("volume {} exists", claim.volume), false, "");
        let evidence = vec![field(&object, "spec.volumeName", &*claim.volume)];
        look.find(
            "pv-lost",
            &object,
            0.7,
            evidence,
            &[("volume", &claim.volume), ("claim", &claim.meta.key.name)],
        );
    }
    growth::full(look, claim, &object);
    if claim
        .meta
        .annotations
        .is("cdi.kubevirt.io/storage.pod.phase", "Running")
    {
        data_volume::importers(look, &claim.meta.key);
    }
    // what its pods suffer from is theirs: the claim itself is in order
    let (mounted, words) = mounts(look, claim);
    look.check("its pods can mount it", mounted, words);
    look.check("the claim is bound", true, claim.volume.to_string());
    look.findings.len() > before
}

/// Whether no pod waits for the claim on its node, and the pod that one should ask about.
fn mounts(look: &Inquiry<'_>, claim: &Claim) -> (bool, String) {
    let users = look.inventory().pods_of_claim(&claim.meta.key);
    let unfinished = users.filter(|one| !one.is_finished());
    let users: Vec<_> = unfinished.map(|one| (pod::stage(look, one), one)).collect();
    let in_stage = |stage| users.iter().find(|(held, _)| *held == stage);
    if let Some((_, one)) = in_stage(pod::Stage::Starting) {
        let name = one.meta.name();
        return (false, format!("{name} does not start: ask about the pod"));
    }
    let crashing = in_stage(pod::Stage::Running);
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
            let (good, told) = among(pods, |look| mounts(look, &claim));
            assert_eq!(good, mounted, "{told}");
            assert!(
                told.starts_with(words) && told.is_empty() == words.is_empty(),
                "{told}"
            );
        }
    }
}

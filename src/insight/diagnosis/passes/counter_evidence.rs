//! Counter-evidence: something works that would fail if a suspected cause were right.

use crate::{
    domain::{Conditions, Pod},
    insight::diagnosis::{
        Evidence,
        engine::{
            context::Context,
            signal::{Finding, field},
        },
        lookup::log_tail,
    },
};

/// Factor applied to the confidence of a cause that has counter-evidence.
const LEFT: f64 = 0.85;

/// Looks for counter-evidence to each finding and lowers the confidence of those that have some.
pub(crate) fn weigh(cx: &mut Context<'_>) {
    let objections: Vec<_> = cx
        .findings
        .iter()
        .map(|found| objection(cx, found))
        .collect();
    for (found, objection) in cx.findings.iter_mut().zip(objections) {
        let Some(objection) = objection else { continue };
        found.confidence *= LEFT;
        // Insert it right after the best evidence, where it is visible without scrolling.
        let at = found.evidence.len().min(1);
        found.evidence.insert(
            at,
            Evidence {
                supports: false,
                ..objection
            },
        );
    }
}

fn objection(cx: &Context<'_>, found: &Finding) -> Option<Evidence> {
    let pod = || {
        cx.inventory()
            .pods
            .get(&found.object.key)
            .filter(|_| &*found.object.kind == "Pod")
    };
    match &*found.cause {
        "provisioner-not-running"
        | "provisioner-name-mismatch"
        | "provisioner-unreachable-backend"
        | "provisioner-auth"
        | "provisioner-api-version-mismatch" => younger_claim(cx),
        "app-config-error" | "missing-env" | "db-auth-failed" | "command-not-found"
        | "image-not-found" => younger_replica(cx, pod()?),
        "liveness-probe-kill" | "startup-probe-kill" => {
            killed_for_memory(pod()?, found.facts.get("container")?)
        }
        _ => None,
    }
}

/// Finds a newer PVC of the same StorageClass that was provisioned successfully.
fn younger_claim(cx: &Context<'_>) -> Option<Evidence> {
    let stuck = cx.pending_claims().next()?;
    let (class, since) = (stuck.class_name()?, stuck.meta.created.time()?);
    let served = cx.inventory().claims.iter().find(|one| {
        &*one.phase == "Bound"
            && one.class_name() == Some(class)
            && one.meta.created.time() > Some(since)
            && one.provisioner().is_some()
    })?;
    let words = format!("Bound, although created later with the same StorageClass {class}");
    Some(field(&served.reference(), "status.phase", words))
}

/// Finds a newer, ready pod from the same template. An older pod proves nothing: it may have read
/// its configuration before that was broken.
fn younger_replica(cx: &Context<'_>, pod: &Pod) -> Option<Evidence> {
    let set = pod
        .meta
        .controller()
        .filter(|one| &*one.kind == "ReplicaSet")?;
    let ready = pod.conditions.as_slice().condition("Ready");
    let since = ready
        .and_then(|one| one.since.time())
        .or(pod.meta.created.time())?;
    let well = cx.inventory().pods_owned_by(&set.uid).find(|one| {
        one.meta.created.time() > Some(since)
            && one.restarts() == 0
            && one.conditions.as_slice().holds("Ready")
    })?;
    let words = "True, although created later from the same template";
    Some(field(&well.reference(), "status.conditions[Ready]", words))
}

/// Returns evidence that the container was last terminated by the OOM killer, not by a probe.
fn killed_for_memory(pod: &Pod, container: &str) -> Option<Evidence> {
    let end = log_tail::ended(pod.status_of(container)?)?;
    let path = format!("status.containerStatuses[{container}].lastState.terminated.reason");
    (&*end.reason == "OOMKilled").then(|| field(&pod.reference(), &path, &*end.reason))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::{ContainerStatus, Terminated, Which};

    #[test]
    fn only_the_kernels_word_speaks_against_a_probe() {
        for (reason, objects) in [("OOMKilled", true), ("Error", false)] {
            let end = Terminated {
                reason: reason.into(),
                exit_code: 137,
                ..Terminated::default()
            };
            let status = ContainerStatus {
                which: Which {
                    name: "app".into(),
                    ..Which::default()
                }
                .into(),
                last: Some(end.into()),
                ..ContainerStatus::default()
            };
            let pod = Pod {
                statuses: vec![status].into(),
                ..Pod::default()
            };
            assert_eq!(killed_for_memory(&pod, "app").is_some(), objects);
        }
    }
}

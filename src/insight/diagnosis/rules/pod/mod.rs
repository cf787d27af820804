//! Pod rules, chosen by the stage that the pod is stuck in.

pub(crate) mod config_refs;
pub(crate) mod container_logs;
pub(crate) mod containers;
pub(crate) mod errors;
pub(crate) mod fuse;
pub(crate) mod probes;
pub(crate) mod recent_crash;
pub(crate) mod recurring_errors;
pub(crate) mod restart;
pub(crate) mod throttling;
mod waiting;

use crate::{
    domain::{Container, ContainerState, ContainerStatus, Key, Kind, Lookup, Pod, VolumeSource},
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{
                comparison::Comparison,
                context::Context,
                findings::Finding,
                signal::{Signal, field},
            },
            lookup::{
                pod_stage::{Stage, flaps, is_main, stage},
                similar,
            },
            rules::{
                fallback,
                kubevirt::guest,
                lost_data, node,
                resolve::{self, call::unlogged},
                scheduling,
                storage::{attach, mount, pvc, restore},
            },
        },
        health::reboot,
    },
};

/// Seconds after which a starting pod with no findings and no warnings counts as failing.
const START_GRACE: i64 = 300;

/// Examines a pod. Returns whether it is failing.
pub(crate) fn examine(cx: &mut Context<'_>, pod: &Pod) -> bool {
    let stage = stage(cx, pod);
    let state = match stage {
        Stage::Healthy if pod.is_finished() => "has ended",
        Stage::Healthy if pod.meta.deleting.is_some() => "is being deleted",
        Stage::Healthy if cx.inventory().hosts_paused_guest(pod) => "runs a paused guest",
        Stage::Healthy => "is running and ready",
        Stage::WithinGrace => "is still starting",
        Stage::Returning => "is not ready yet after its node",
        Stage::Unscheduled => "is not scheduled",
        Stage::Starting => "does not start",
        Stage::Running if pod.is_ready() => "keeps being restarted",
        Stage::Running => "is not ready",
        Stage::Failed => "has failed",
        Stage::Stuck => "is stuck terminating",
    };
    cx.check(
        format!("Pod {} {state}", pod.meta.key),
        stage == Stage::Healthy,
        pod.status_word(),
    );
    let before = cx.findings.mark();
    match stage {
        Stage::Healthy | Stage::WithinGrace => return false,
        Stage::Returning => node::awaits(cx, pod),
        Stage::Unscheduled => {
            scheduling::examine(cx, pod);
            cx.skip("Images, mounts and logs", "the pod has no node yet");
        }
        Stage::Starting => starting(cx, pod),
        Stage::Running => running(cx, pod),
        Stage::Failed => failed(cx, pod),
        Stage::Stuck => stuck(cx, pod),
    }
    if !matches!(stage, Stage::Returning | Stage::Unscheduled | Stage::Stuck) {
        resolve::limits::unit(cx, pod);
    }
    if stage == Stage::Starting && !cx.findings.has_since(before) {
        fallback::pod(cx, pod);
    }
    let is_explained = cx.findings.has_since(before);
    // An init container may have logged an error that it has since outlived.
    let is_aside = |found: &Finding| {
        let first = found.evidence.first();
        found.confidence < confidence::POSSIBLE && first.is_some_and(|item| item.log.is_some())
    };
    let lacks_reason = cx.findings.since(before).all(is_aside);
    match stage {
        Stage::Starting if lacks_reason => waiting::stage(cx, pod),
        Stage::Running if !is_explained => waiting::readiness_gate(cx, pod),
        _ => {}
    }
    stage != Stage::Starting
        || is_explained
        || cx.events("Pod", pod).iter().any(|event| event.warning)
        || pod
            .meta
            .created
            .time()
            .is_none_or(|created| cx.is_older_than(created, START_GRACE))
}

/// Examines the scheduling of a pod that has no node yet and is too new to count as failing.
pub(crate) fn waits_for(cx: &mut Context<'_>, pod: &Pod) {
    if stage(cx, pod) == Stage::WithinGrace && pod.node.is_none() {
        scheduling::examine(cx, pod);
    }
}

fn starting(cx: &mut Context<'_>, pod: &Pod) {
    node::under(cx, pod);
    cx.read_events("Pod", &pod.meta, |event| {
        event.warning && &*event.reason != "FailedScheduling"
    });
    for status in pod.all_statuses() {
        let container = pod.spec.container(&status.name);
        let is_init = !is_main(pod, &status.name) && !container.is_some_and(Container::is_sidecar);
        match &status.state {
            ContainerState::Terminated(end) if end.exit_code != 0 => {
                containers::examine(cx, pod, status);
            }
            ContainerState::Waiting { .. } => {
                let waiting = errors::waiting(pod, status);
                if let Some(signal) = &waiting {
                    cx.match_runbooks(signal);
                }
                let refused = waiting.filter(errors::is_runtime_error);
                resolve::errors(cx, pod, &status.name, refused.as_slice());
            }
            // Its log may show what it is waiting for.
            ContainerState::Running(_) if is_init => {
                container_logs::read(cx, pod, status, None);
                if !resolve::errors(cx, pod, &status.name, &errors::of(cx, pod, status)) {
                    unlogged::awaited(cx, pod, status);
                }
            }
            _ => {}
        }
    }
    if cx.has_cause(causes::INIT_CONTAINER_FAILING) {
        unlogged::dependencies(cx, pod);
    }
    config_refs::examine(cx, pod);
    claims(cx, pod);
    for claim in pod.claims() {
        if let Some(claim) = cx.inventory().claims.get(&claim) {
            attach::examine(cx, pod, claim);
        }
    }
    restore::waiting_pod(cx, pod);
    waiting::pvc_in_two_volumes(cx, pod);
}

fn running(cx: &mut Context<'_>, pod: &Pod) {
    node::under(cx, pod);
    let before = cx.findings.mark();
    for status in pod.all_statuses() {
        let succeeded = matches!(&status.state, ContainerState::Terminated(end) if end.exit_code == 0)
            && !is_main(pod, &status.name);
        let crashed = flaps(cx, pod, status);
        if !succeeded && (!status.ready || crashed) {
            containers::examine(cx, pod, &own_status(cx, pod, status));
        }
    }
    fuse::examine(cx, pod, before);
    config_refs::examine(cx, pod);
    if !cx.findings.iter().any(|finding| {
        finding.confirmed
            && finding.confidence >= confidence::CONFIRMED
            && finding.cause != causes::SERVICE_NOT_FOUND
    }) {
        unlogged::declared(cx, pod);
    }
    unlogged::dependencies(cx, pod);
}

/// Returns the status of a container without a run that ended with its node, which says nothing about it.
fn own_status(cx: &Context<'_>, pod: &Pod, status: &ContainerStatus) -> ContainerStatus {
    let mut own = status.clone();
    if reboot::ended_with_node(cx.inventory(), pod, status) {
        own.last = None;
        own.restarts = 0;
    }
    own
}

fn failed(cx: &mut Context<'_>, pod: &Pod) {
    let object = pod.reference();
    let topic = format!("pod:{}", pod.reason);
    let text = errors::or_reason(&pod.message, &pod.reason);
    let signal = Signal::field(&object, topic, "status.message", text);
    cx.match_runbooks(&signal.with("node", pod.node.as_deref().unwrap_or_default()));
    cx.read_events("Pod", &pod.meta, |event| event.warning);
    node::under(cx, pod);
    for status in pod.all_statuses() {
        if matches!(&status.state, ContainerState::Terminated(end) if end.exit_code != 0) {
            containers::examine(cx, pod, status);
        }
    }
}

fn stuck(cx: &mut Context<'_>, pod: &Pod) {
    let object = pod.reference();
    node::under(cx, pod);
    cx.read_events("Pod", &pod.meta, |event| event.warning);
    fuse::teardown::examine(cx, pod);
    if !pod.meta.finalizers.is_empty() {
        let finalizers = pod.meta.finalizers.join(", ");
        let finding = Finding::new(causes::FINALIZER_STUCK, &object, confidence::SUPPORTED)
            .evidence([field(&object, "metadata.finalizers", finalizers.clone())])
            .fact("finalizer", &finalizers);
        cx.report(finding);
    }
    mount::unmount(cx, pod);
}

/// Examines the PVCs of a pod that are missing, not bound or being deleted.
pub(crate) fn claims(cx: &mut Context<'_>, pod: &Pod) {
    for key in pod.claims() {
        let claim = cx.look_up(Kind::Claim, &cx.inventory().claims, &key);
        let Lookup::Found(claim) = claim else {
            if !lost_data::report(cx, &key) {
                missing_claim(cx, pod, &key, &claim);
            }
            continue;
        };
        let reference = claim.reference();
        if &*claim.phase != "Bound" {
            cx.descend(&reference, |cx| {
                pvc::pending(cx, claim);
            });
        } else if claim.meta.deleting.is_some() {
            cx.fail(
                format!("PVC {key} is being deleted"),
                claim.meta.finalizers.join(", "),
            );
            cx.descend(&reference, |cx| {
                pvc::examine(cx, claim);
            });
        }
    }
}

/// Reports a PVC that is known to be absent. That of an ephemeral volume is created by a controller,
/// whose event explains why it is missing.
fn missing_claim<T>(cx: &mut Context<'_>, pod: &Pod, key: &Key, claim: &Lookup<T>) {
    let volume = pod.spec.volumes.iter().find(
        |volume| matches!(&volume.source, VolumeSource::Claim { name, .. } if **name == *key.name),
    );
    if !claim.is_absent() {
        return;
    }
    let Some(volume) = volume else {
        return;
    };
    let object = pod.reference();
    let volume = &volume.name;
    let path = format!("spec.volumes[{volume}].persistentVolumeClaim.claimName");
    let others = cx.inventory().claims.in_namespace(&key.namespace);
    let near = similar::nearest(&key.name, others.map(|other| other.meta.name().to_string()));
    let hint = near.map_or_else(String::new, |near| format!("; did you mean {near}?"));
    cx.fail(
        format!("PVC {key} does not exist"),
        hint.trim_start_matches("; "),
    );
    let values = Comparison::absent(field(&object, &path, &*key.name), claim);
    let cause = causes::PVC_MISSING;
    let facts = [("claim", &*key.name), ("hint", &hint)];
    let finding = Finding::new(cause, &object, confidence::CONFIRMED)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}

/// Checks for problems that a ready pod can still have. Returns whether it is failing.
pub(crate) fn while_ready(cx: &mut Context<'_>, pod: &Pod) -> bool {
    // The logs of a launcher are about its guest.
    if let Some(vmi) = cx.inventory().vmi_controlling(pod) {
        return pod.is_ready() && guest::examine_hang(cx, vmi);
    }
    let before = cx.findings.mark();
    pod.is_ready()
        && pod.meta.deleting.is_none()
        && unlogged::declared(cx, pod)
            | recurring_errors::examine(cx, pod)
            | fuse::examine(cx, pod, before)
}

//! Evidence from the objects between a subject and its most likely cause. It shows the path from
//! the symptom to the fix and does not change any confidence.

use super::distinct;
use crate::{
    domain::{Condition, ContainerState, ContainerStatus, Object, ObjectRef, Phase, Pod},
    insight::diagnosis::{
        Cause, Evidence,
        engine::{
            context::Context,
            signal::{Signal, field},
        },
        lookup::{
            conditions, log_tail,
            pod_stage::{self, Stage},
            workloads,
        },
        rules::argocd::sync,
    },
};

/// Maximum number of evidence items to add to a cause.
const MAX_EVIDENCE: usize = 12;
/// Maximum number of evidence items from one object.
const MAX_EVIDENCE_PER_OBJECT: usize = 8;
/// Number of log lines to quote per container.
const MAX_LOG_LINES: usize = 3;
/// Exit code of a process that received SIGKILL, usually from the OOM killer.
const EXIT_SIGKILL: i32 = 137;
/// Parts of the reasons of those Normal events that say what an object waits for, or why it ended.
const TELLING_REASONS: [&str; 9] = [
    "Reboot", "Wait", "External", "Fail", "Not", "Evict", "Preempt", "Required", "Killing",
];
/// Maximum number of events to quote per object, each with a different reason.
const MAX_EVENTS: usize = 3;

/// Adds evidence from the subject and the related objects to a cause.
pub(crate) fn complete(cx: &Context<'_>, subject: &ObjectRef, cause: &mut Cause) {
    let mut objects = vec![subject.clone(), cause.object.clone()];
    objects.extend(
        cause
            .evidence
            .iter()
            .map(|evidence| evidence.object.clone()),
    );

    let mut visited: Vec<ObjectRef> = Vec::new();
    let mut remaining = MAX_EVIDENCE;
    let objects = objects
        .iter()
        .filter_map(|object| cx.inventory().object(object));
    for object in objects.flat_map(|object| [vec![object.clone()], behind(cx, &object)].concat()) {
        let reference = object.reference();
        if visited.contains(&reference) {
            continue;
        }
        let mut remaining_for_object = remaining.min(MAX_EVIDENCE_PER_OBJECT);
        for evidence in state(cx, &object) {
            let is_duplicate = |existing: &Evidence| existing.quote.contains(&*evidence.quote);
            if remaining_for_object > 0
                && !evidence.quote.is_empty()
                && !cause.evidence.iter().any(is_duplicate)
            {
                cause.evidence.push(evidence);
                remaining_for_object -= 1;
                remaining -= 1;
            }
        }
        visited.push(reference);
    }
    cause.evidence = distinct(std::mem::take(&mut cause.evidence));
}

/// Returns the objects that hold an object up.
fn behind(cx: &Context<'_>, object: &Object) -> Vec<Object> {
    let inventory = cx.inventory();
    let pods = match object {
        Object::Pod(pod) => {
            let claims = pod.claims().filter_map(|key| inventory.claims.get(&key));
            let pending = claims.filter(|claim| claim.phase == "Pending");
            let node = pod
                .node
                .as_ref()
                .and_then(|name| inventory.nodes.find("", name));
            let mut ends = pod
                .all_statuses()
                .filter_map(ContainerStatus::last_termination);
            let was_killed = ends.any(|end| end.exit_code == EXIT_SIGKILL);
            let node =
                node.filter(|node| was_killed || node.conditions.iter().any(|own| own.is_bad()));
            let pending = pending.cloned().map(Object::Claim);
            return pending.chain(node.cloned().map(Object::Node)).collect();
        }
        Object::Workload(workload) => workloads::pods_of(cx, workload),
        Object::Service(service) => workloads::pods_behind(cx, &service.meta.key),
        Object::Claim(claim) if claim.phase == "Pending" => {
            inventory.pods_of_claim(&claim.meta.key).cloned().collect()
        }
        _ => inventory
            .pods_owned_by(&object.meta().uid)
            .cloned()
            .collect(),
    };
    // The newest pod is the one that should be working now.
    let unhealthy = pods
        .into_iter()
        .filter(|pod| pod_stage::stage(cx, pod) != Stage::Healthy);
    Vec::from_iter(
        unhealthy
            .max_by_key(|pod| pod.meta.created.time())
            .map(Object::Pod),
    )
}

/// Returns the problems that an object reports.
fn state(cx: &Context<'_>, object: &Object) -> Vec<Evidence> {
    let reference = object.reference();
    let mut evidence = Vec::new();
    let conditions: &[Condition] = match object {
        Object::DataVolume(data_volume) => &data_volume.conditions,
        Object::Job(job) => &job.conditions,
        Object::Node(node) => &node.conditions,
        Object::Namespace(namespace) => &namespace.conditions,
        Object::Claim(claim) => &claim.conditions,
        Object::Custom(custom) => &custom.conditions,
        _ => &[],
    };
    match object {
        Object::Pod(pod) => evidence.extend(pod_evidence(cx, pod)),
        Object::Vmi(vmi) if vmi.phase != "Running" => {
            let vm = cx.inventory().vms.get(&vmi.meta.key);
            evidence
                .extend(vm.map(|vm| field(&vm.reference(), "status.printableStatus", &*vm.status)));
        }
        Object::App(app) => {
            evidence.extend(
                app.conditions
                    .iter()
                    .filter(|own| !sync::is_outdated(app, own))
                    .map(|own| conditions::signal(&reference, own).evidence()),
            );
            // Its last sync and the events are of an older commit.
            if app.cannot_build() {
                return evidence;
            }
            let failed = app
                .operation
                .iter()
                .filter(|op| matches!(op.phase, Phase::Failed | Phase::Error));
            evidence.extend(
                failed.map(|op| field(&reference, "status.operationState.message", &*op.message)),
            );
        }
        Object::Claim(claim) => evidence.extend([
            field(
                &reference,
                "spec.storageClassName",
                claim.class_name().map_or("", |name| name),
            ),
            field(&reference, "spec.volumeName", &*claim.volume),
        ]),
        Object::Custom(custom) if conditions.iter().any(|own| own.is_bad()) => {
            evidence.extend(conditions::status_evidence(custom))
        }
        _ => {}
    }
    let failing = conditions
        .iter()
        .filter(|own| own.is_bad() && !own.message.is_empty());
    let failing: Vec<&Condition> = match object {
        Object::Vm(vm) => vm.complaints().collect(),
        Object::Vmi(vmi) => vmi.complaints().collect(),
        _ => failing.collect(),
    };
    let failing = failing.into_iter();
    evidence.extend(failing.map(|own| conditions::signal(&reference, own).evidence()));
    evidence.extend(events(cx, object, &reference));
    evidence
}

/// Returns the state and the last log lines of a pod's unhealthy containers.
fn pod_evidence(cx: &Context<'_>, pod: &Pod) -> Vec<Evidence> {
    let object = pod.reference();
    let mut evidence = Vec::new();
    for status in pod.all_statuses().filter(|status| !status.ready) {
        let path = |rest: &str| format!("status.containerStatuses[{}].{rest}", status.name);
        match &status.state {
            ContainerState::Terminated(end) if end.exit_code == 0 => continue,
            ContainerState::Waiting { reason, message }
                if !matches!(&**reason, "ContainerCreating" | "PodInitializing") =>
            {
                let text = format!("{reason}: {message}");
                let text = text.trim_end_matches([':', ' ']);
                evidence.push(field(&object, &path("state.waiting"), text));
            }
            _ => {}
        }
        if let Some(end) = status.last_termination() {
            let text = format!("{} (exit code {})", end.reason, end.exit_code);
            evidence.push(field(&object, &path("lastState.terminated"), text));
            let container = pod.spec.container(&status.name);
            let limit = container.and_then(|container| container.limits.get("memory"));
            if end.exit_code == EXIT_SIGKILL
                && let Some(limit) = limit
            {
                let path = format!("spec.containers[{}].resources.limits.memory", status.name);
                evidence.push(field(&object, &path, limit.in_manifest()));
            }
        }
        let lines = log_tail::last_lines(cx, pod, status);
        evidence.extend(lines.iter().take(MAX_LOG_LINES).map(Signal::evidence));
    }
    evidence
}

/// Returns the newest relevant events of an object: warnings first, one per reason, and none that a
/// later success superseded.
fn events(cx: &Context<'_>, object: &Object, reference: &ObjectRef) -> Vec<Evidence> {
    let events = cx.inventory().events_about(&reference.kind, object.meta());
    let mut reasons = Vec::new();
    let mut evidence = Vec::new();
    let newest = || events.iter().rev();
    let warnings = newest().filter(|event| event.warning);
    for event in warnings.chain(newest().filter(|event| !event.warning)) {
        let routine = if event.warning {
            event.reason == "BackOff"
        } else {
            !TELLING_REASONS
                .iter()
                .any(|part| event.reason.contains(part))
                || event.message.starts_with("Stopping container")
        };
        if routine || reasons.contains(&&event.reason) || cx.is_past(event, &events) {
            continue;
        }
        reasons.push(&event.reason);
        evidence.push(Signal::event(event).evidence());
        if evidence.len() == MAX_EVENTS {
            break;
        }
    }
    evidence
}

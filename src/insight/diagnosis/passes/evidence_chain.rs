//! Evidence from the objects between a subject and its most likely cause. It shows the path from
//! the symptom to the fix and does not change any confidence.

use std::sync::Arc;

use crate::{
    domain::{
        App, AppResource, Claim, Condition, ContainerState, ContainerStatus, Health, Key, Object,
        ObjectRef, Operation, Phase, Pod, Vmi,
    },
    insight::diagnosis::{
        Cause, Evidence,
        engine::{
            context::{Context, is_ended},
            rank::distinct,
            signal::{Signal, field, uses},
        },
        lookup::{
            hostnames, log_tail,
            pod_stage::{self, Stage},
            workloads::{self, pods_of},
        },
        rules::scheduling,
    },
};

/// Maximum number of evidence items to add to a cause.
const MOST: usize = 12;
/// Maximum number of evidence items from one object.
const MOST_OF_ONE: usize = 8;
/// Number of log lines to quote per container.
const LAST_WORDS: usize = 3;
/// Exit code of a process that received SIGKILL, usually from the OOM killer.
const KILLED: i32 = 137;
/// Reasons of events that only report normal operation.
const ROUTINE: [&str; 14] = [
    "RegisteredNode",
    "BackOff",
    "Scheduled",
    "Pulling",
    "Pulled",
    "Created",
    "Started",
    "AddedInterface",
    "SuccessfulCreate",
    "SuccessfulDelete",
    "SuccessfulAttachVolume",
    "Provisioning",
    "ProvisioningSucceeded",
    "OperationStarted",
];
/// Maximum number of events to quote per object, each with a different reason.
const MOST_EVENTS: usize = 3;

/// Maximum number of an Application's resources to quote.
const MOST_PARTS: usize = 2;

/// Adds evidence from the subject and the related objects to a cause.
pub(crate) fn complete(cx: &Context<'_>, subject: &ObjectRef, cause: &mut Cause) {
    let mut places = vec![subject.clone(), cause.object.clone()];
    places.extend(cause.evidence.iter().map(|one| one.object.clone()));
    places.extend(other_side(cx, subject, cause));
    let mut told: Vec<ObjectRef> = Vec::new();
    let mut room = MOST;
    for place in places {
        if told.contains(&place) {
            continue;
        }
        let mut own = room.min(MOST_OF_ONE);
        for one in said_by(cx, &place) {
            let known = |held: &Evidence| held.quote.contains(&*one.quote);
            if own > 0 && !one.quote.is_empty() && !cause.evidence.iter().any(known) {
                cause.evidence.push(one);
                own -= 1;
                room -= 1;
            }
        }
        told.push(place);
    }
    cause.evidence = distinct(std::mem::take(&mut cause.evidence));
}

/// Returns the Service that the cause's log line names. The server may have logged why it refused.
fn other_side(cx: &Context<'_>, subject: &ObjectRef, cause: &Cause) -> Option<ObjectRef> {
    let refused = ["auth", "dependency"]
        .iter()
        .any(|word| cause.id.contains(word));
    let line = cause
        .evidence
        .iter()
        .find(|one| one.log.is_some() && refused)?;
    let service = hostnames::service_in(cx, &subject.key.namespace, &line.quote)?;
    Some(service.reference())
}

/// Returns the problems reported by an object or by the pods that it owns.
fn said_by(cx: &Context<'_>, place: &ObjectRef) -> Vec<Evidence> {
    let Some(object) = cx.inventory().object(place) else {
        return Vec::new();
    };
    let mut said = Vec::new();
    match &object {
        Object::Pod(one) => {
            said.extend(of_pod(cx, one));
            said.extend(unbound(cx, one));
            said.extend(kept(cx, one));
        }
        Object::Claim(claim) => said.extend(of_claim(cx, claim, place)),
        Object::App(app) => said.extend(of_app(app, place)),
        Object::Service(service) => said.extend(behind(cx, &service.meta.key)),
        Object::Vmi(vmi) => said.extend(of_machine(cx, vmi)),
        _ => {}
    }
    said.extend(complaints(conditions(&object), place));
    said.extend(events(cx, &object, place));
    let made: Vec<Arc<Pod>> = match &object {
        Object::Workload(one) => pods_of(cx, one),
        _ => (cx.inventory().pods_owned_by(&object.meta().uid).cloned()).collect(),
    };
    // The newest pod is the one that should be working now, and its events show what blocks it.
    let sick = made
        .iter()
        .filter(|one| !matches!(pod_stage::stage(cx, one), Stage::Well));
    if let Some(one) = sick.max_by_key(|one| (one.meta.created.time(), &one.meta.key)) {
        said.extend(of_pod(cx, one));
        said.extend(events(cx, &Object::Pod(one.clone()), &one.reference()));
    }
    said
}

/// Returns evidence of the other pods that use this pod's terminating PVCs.
fn kept(cx: &Context<'_>, one: &Pod) -> Vec<Evidence> {
    let claims = one
        .claims()
        .filter_map(|key| cx.inventory().claims.get(&key));
    let going = claims.filter(|claim| claim.meta.deleting.time().is_some());
    let users = going.flat_map(|claim| {
        let users = cx.inventory().pods_of_claim(&claim.meta.key);
        users.map(move |user| (claim, user))
    });
    let others = users.filter(|(_, user)| user.meta.key != one.meta.key && !user.is_finished());
    others
        .map(|(claim, user)| uses(user, claim.meta.name()))
        .collect()
}

/// Returns evidence from one of the pods behind a Service, preferring an unhealthy one.
fn behind(cx: &Context<'_>, service: &Key) -> Vec<Evidence> {
    let mut pods = workloads::pods_behind(cx, service);
    pods.sort_by_key(|one| matches!(pod_stage::stage(cx, one), Stage::Well));
    let Some(one) = pods.first() else {
        return Vec::new();
    };
    let said = of_pod(cx, one);
    if !said.is_empty() {
        return said;
    }
    // The pod is ready, but its log may show why it was not a moment ago.
    let statuses = one.all_statuses();
    let words = statuses.flat_map(|status| log_tail::last_lines(cx, one, status));
    words
        .take(LAST_WORDS)
        .map(|signal| signal.evidence())
        .collect()
}

/// Returns evidence for a VM that is not running: its KubeVirt status, its pending PVCs and the
/// other pods that use its disks.
fn of_machine(cx: &Context<'_>, vmi: &Vmi) -> Vec<Evidence> {
    if &*vmi.phase == "Running" {
        return Vec::new();
    }
    let state = cx.inventory().vms.get(&vmi.meta.key).map(|machine| {
        let path = "status.printableStatus";
        field(&machine.reference(), path, &*machine.status)
    });
    let disks = vmi.spec.disks.iter().filter_map(|disk| disk.source.claim());
    let claims = disks.filter_map(|name| cx.inventory().claims.find(vmi.meta.namespace(), name));
    let disks = claims.flat_map(|claim| {
        let waits = &*claim.phase == "Pending";
        let phase = field(&claim.reference(), "status.phase", "Pending");
        let users = cx.inventory().pods_of_claim(&claim.meta.key);
        let others = users.filter(|one| {
            !one.is_finished() && !one.meta.labels.is("vm.kubevirt.io/name", vmi.meta.name())
        });
        let others = others.map(|one| uses(one, claim.meta.name()));
        waits.then_some(phase).into_iter().chain(others)
    });
    state.into_iter().chain(disks).collect()
}

/// Returns evidence about the pending PVCs of a pod.
fn unbound(cx: &Context<'_>, one: &Pod) -> Vec<Evidence> {
    let claims = one
        .claims()
        .filter_map(|key| cx.inventory().claims.get(&key));
    let pending = claims.filter(|claim| &*claim.phase == "Pending");
    pending
        .flat_map(|claim| {
            let named = uses(one, claim.meta.name());
            let object = Object::Claim(claim.clone());
            let told = events(cx, &object, &claim.reference());
            std::iter::once(named).chain(told)
        })
        .collect()
}

/// Returns the state and the last log lines of a pod's unhealthy containers.
fn of_pod(cx: &Context<'_>, one: &Pod) -> Vec<Evidence> {
    let object = one.reference();
    let mut said = Vec::new();
    for status in one.all_statuses().filter(|status| is_ill(status)) {
        let place = format!("status.containerStatuses[{}]", status.name);
        if let ContainerState::Waiting { reason, message } = &status.state
            && !matches!(&**reason, "ContainerCreating" | "PodInitializing")
        {
            let path = format!("{place}.state.waiting");
            let text = format!("{reason}: {message}");
            let text = text.trim_end_matches([':', ' ']);
            said.push(field(&object, &path, text));
        }
        let Some(end) = log_tail::ended(status) else {
            let words = log_tail::last_lines(cx, one, status);
            said.extend(words.iter().take(LAST_WORDS).map(Signal::evidence));
            continue;
        };
        let path = format!("{place}.lastState.terminated");
        let text = format!("{} (exit code {})", end.reason, end.exit_code);
        said.push(field(&object, &path, text));
        let container = one.spec.container(&status.name);
        let limit = container.and_then(|one| one.limits.get("memory"));
        if let Some(limit) = limit.filter(|_| end.exit_code == KILLED) {
            let path = format!("spec.containers[{}].resources.limits.memory", status.name);
            said.push(field(&object, &path, limit.in_manifest()));
        }
        let words = log_tail::last_lines(cx, one, status);
        said.extend(words.iter().take(LAST_WORDS).map(Signal::evidence));
    }
    let node = one.node.as_ref();
    if let Some(node) = node.and_then(|name| cx.inventory().nodes.find("", name)) {
        said.extend(complaints(&node.conditions, &node.reference()));
        let mut ends = one.all_statuses().filter_map(log_tail::ended);
        if ends.any(|end| end.exit_code == KILLED) {
            let events = cx.inventory().events_about("Node", &node.meta);
            let killer = events.iter().rfind(|event| event.reason.contains("OOM"));
            said.extend(killer.map(|event| Signal::event(event).evidence()));
        }
    }
    said
}

/// Whether a container is not ready and has not exited successfully.
fn is_ill(status: &ContainerStatus) -> bool {
    let ended_well = matches!(&status.state, ContainerState::Terminated(end) if end.exit_code == 0);
    !status.ready && !ended_well
}

/// Returns an Application's conditions, its failed operation and its unhealthy resources.
fn of_app(app: &App, place: &ObjectRef) -> Vec<Evidence> {
    let errors = app.conditions.iter().map(|one| {
        let path = format!("status.conditions[{}]", one.kind);
        field(place, &path, &*one.message)
    });
    let failed = |op: &&Operation| matches!(op.phase, Phase::Failed | Phase::Error);
    let operation = app.operation.as_ref().filter(failed).map(|op| {
        let path = "status.operationState.message";
        field(place, path, &*op.message)
    });
    let sick = |one: &&AppResource| one.health.is_some_and(|health| health != Health::Healthy);
    let sick = app.resources.iter().filter(sick);
    let parts = sick
        .filter(|one| !one.health_message.is_empty())
        .map(|one| {
            let path = format!("status.resources[{}/{}].health", one.kind, one.name);
            field(place, &path, &*one.health_message)
        });
    errors
        .chain(operation)
        .chain(parts.take(MOST_PARTS))
        .collect()
}

/// Returns an object's conditions, for the kinds whose conditions are not handled separately here.
fn conditions(object: &Object) -> &[Condition] {
    match object {
        Object::Vm(one) => &one.conditions,
        Object::Vmi(one) => &one.conditions,
        Object::DataVolume(one) => &one.conditions,
        Object::Job(one) => &one.conditions,
        Object::Node(one) => &one.conditions,
        Object::Namespace(one) => &one.conditions,
        Object::Claim(one) => &one.conditions,
        Object::Custom(one) => &one.conditions,
        _ => &[],
    }
}

/// Returns the conditions that report a problem and have a message.
fn complaints<'a>(
    all: &'a [Condition],
    place: &'a ObjectRef,
) -> impl Iterator<Item = Evidence> + 'a {
    all.iter()
        .filter(|one| one.is_bad() && !one.message.is_empty())
        .map(move |one| {
            let path = format!("status.conditions[{}]", one.kind);
            let text = format!("{}: {}", one.reason, one.message);
            field(place, &path, text)
        })
}

/// Returns the StorageClass and PV that a PVC requests, and why its pod cannot be scheduled.
fn of_claim(cx: &Context<'_>, claim: &Claim, place: &ObjectRef) -> Vec<Evidence> {
    let class = claim.class_name().map_or("", |name| name);
    let mut users = cx.inventory().pods_of_claim(&claim.meta.key);
    let waiting = users.find(|one| pod_stage::stage(cx, one) == Stage::Unscheduled);
    let refused = waiting.and_then(|one| scheduling::sentence(cx, one));
    let asked = [
        field(place, "spec.storageClassName", class),
        field(place, "spec.volumeName", &*claim.volume),
    ];
    asked
        .into_iter()
        .chain(refused.map(|signal| signal.evidence()))
        .collect()
}

/// Returns the newest relevant events of an object: warnings first, one per reason, and none that a
/// later success superseded.
fn events(cx: &Context<'_>, object: &Object, place: &ObjectRef) -> Vec<Evidence> {
    let events = cx.inventory().events_about(&place.kind, object.meta());
    let mut reasons = Vec::new();
    let mut said = Vec::new();
    let newest = || events.iter().rev();
    let warnings = newest().filter(|event| event.warning);
    for event in warnings.chain(newest().filter(|event| !event.warning)) {
        let routine = ROUTINE.contains(&&*event.reason);
        if routine || reasons.contains(&&event.reason) || is_ended(event, &events) {
            continue;
        }
        reasons.push(&event.reason);
        said.push(Signal::event(event).evidence());
        if said.len() == MOST_EVENTS {
            break;
        }
    }
    said
}

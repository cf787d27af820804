//! The stage of a pod: starting, unscheduled, crashing or healthy.

use std::sync::Arc;

use crate::{
    domain::{
        Claim, Conditions, ContainerState, ContainerStatus, HealthProbe, Kind, Pod, Time, Truth,
    },
    insight::{
        diagnosis::{engine::context::Context, lookup::workloads, rules::pod::probes},
        superseded,
    },
};

/// A pod may be on its way for so long without being a fault, seconds.
const GRACE: i64 = 90;
/// A pod that crashed less than this ago and runs now is still in trouble, seconds.
const FLAPPING: i64 = 900;
/// The kubelet waits at most so long before it restarts a container, seconds.
const LONGEST_BACKOFF: i64 = 300;
/// A running scheduler has answered within so many seconds.
const SCHEDULER_DELAY: i64 = 30;
/// An image may take so long to fetch, seconds.
const LONGEST_PULL: i64 = 900;
/// The longest start-up time that a pod's probes can allow, seconds.
const LONGEST_START: i64 = 1800;

/// What stage a pod is in, as far as faults go.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    /// In order.
    Well,
    /// On its way, for less than the grace.
    Young,
    /// Waits for a node.
    Unscheduled,
    /// Has a node, its containers do not start.
    Starting,
    /// Its containers crash, or run and are not ready.
    Running,
    /// Ended as a failure.
    Failed,
    /// Does not go away.
    Stuck,
}

/// The stage of a pod.
pub(crate) fn stage(cx: &Context<'_>, pod: &Pod) -> Stage {
    let age = |since: Option<_>| since.map_or(i64::MAX, |since| cx.age(since));
    if let Some(since) = pod.meta.deleting.time() {
        let grace = pod.spec.grace_seconds.unwrap_or(30);
        return if cx.age(since) > grace + GRACE {
            Stage::Stuck
        } else {
            Stage::Well
        };
    }
    if &*pod.phase == "Succeeded" {
        return Stage::Well;
    }
    if &*pod.phase == "Failed" {
        return if has_moved_on(cx, pod) || superseded::pod(cx.inventory(), pod) {
            Stage::Well
        } else {
            Stage::Failed
        };
    }
    let young = age(pod.meta.created.time()) < GRACE;
    if pod.node.is_none() {
        return if young && awaits_scheduler(cx, pod) {
            Stage::Young
        } else {
            Stage::Unscheduled
        };
    }
    if crashes(cx, pod) {
        return Stage::Running;
    }
    if waits_badly(pod) || young && cannot_start(cx, pod) {
        return Stage::Starting;
    }
    let started = pod.statuses.iter().any(|status| {
        matches!(
            status.state,
            ContainerState::Running(_) | ContainerState::Terminated(_)
        )
    });
    let ready = pod.conditions.as_slice().condition("Ready").map_or_else(
        || started && pod.statuses.iter().all(|status| status.ready),
        |ready| ready.status == Truth::True,
    );
    // a container that has done its work is never ready again, and need not be
    let working = &*pod.spec.restart_policy != "Always"
        && pod.statuses.iter().all(|status| {
            status.ready
                || matches!(&status.state, ContainerState::Terminated(end) if end.exit_code == 0)
        });
    let ready = ready || started && working;
    match (started, ready) {
        (_, true) => Stage::Well,
        (true, false)
            if running_since(pod).is_some_and(|since| cx.age(since) < startup_allowance(pod))
                && !keeps_failing_readiness(cx, pod) =>
        {
            Stage::Young
        }
        (true, false) => Stage::Running,
        (false, false) if young || is_pulling(cx, pod) => Stage::Young,
        (false, false) => Stage::Starting,
    }
}

/// How long a container may run without being ready: as long as its own probes give it.
fn startup_allowance(pod: &Pod) -> i64 {
    let budget = |probe: &HealthProbe| {
        i64::from(probe.delay) + i64::from(probe.period) * i64::from(probe.failures)
    };
    pod.statuses
        .iter()
        .filter(|status| status.restarts == 0)
        .filter_map(|status| pod.spec.container(&status.name))
        .filter_map(|one| one.startup.as_ref().or(one.readiness.as_ref()))
        .map(budget)
        .max()
        .unwrap_or_default()
        .clamp(GRACE, LONGEST_START)
}

/// The newest word about the pod is that its image is being fetched: large ones take minutes.
fn is_pulling(cx: &Context<'_>, pod: &Pod) -> bool {
    cx.inventory()
        .events_about("Pod", &pod.meta)
        .last()
        .is_some_and(|event| {
            &*event.reason == "Pulling"
                && event.last.is_some_and(|since| cx.age(since) < LONGEST_PULL)
        })
}

fn running_since(pod: &Pod) -> Option<Time> {
    pod.statuses
        .iter()
        .filter_map(|status| match &status.state {
            ContainerState::Running(since) => since.time(),
            _ => None,
        })
        .max()
}

/// A container crashes: it waits after a crash, ended badly, or crashed moments ago again and again.
fn crashes(cx: &Context<'_>, pod: &Pod) -> bool {
    pod.all_statuses().any(|status| match &status.state {
        ContainerState::Waiting { reason, .. } if &**reason == "CrashLoopBackOff" => true,
        ContainerState::Waiting { .. } => status.last.as_ref().is_some_and(|last| {
            last.exit_code != 0 && status.restarts > 0 && !last.reason.is_empty()
        }),
        ContainerState::Terminated(end) => {
            end.exit_code != 0
                || (&*pod.spec.restart_policy == "Always" && is_main(pod, &status.name))
        }
        ContainerState::Running(_) | ContainerState::Unknown => flaps(cx, pod, status),
    })
}

/// Whether a container is one of those that make the pod what it is.
pub(crate) fn is_main(pod: &Pod, container: &str) -> bool {
    pod.spec
        .containers
        .iter()
        .any(|one| *one.name == *container)
}

/// A container waits for something that does not come by itself.
fn waits_badly(pod: &Pod) -> bool {
    pod.all_statuses().any(|status| {
        matches!(&status.state, ContainerState::Waiting { reason, .. }
            if !matches!(&**reason, "" | "ContainerCreating" | "PodInitializing"))
    })
}

/// Whether a pod is left over of a VM that runs in another one: how its helpers ended when it moved
/// away is nobody's trouble.
pub(crate) fn has_moved_on(cx: &Context<'_>, pod: &Pod) -> bool {
    let owner = pod.meta.controller();
    let owner = owner.filter(|owner| &*owner.kind == "VirtualMachineInstance");
    let vmis = &cx.inventory().vmis;
    let vmi = owner.and_then(|owner| vmis.find(pod.meta.namespace(), &owner.name));
    vmi.is_some_and(|vmi| {
        let pods = workloads::launcher_pods(cx, vmi);
        pods.iter().any(|one| &*one.phase == "Running")
    })
}

/// Whether a running container keeps being restarted: its probes kill it, or it ended several times and has not
/// yet run much longer than the last time.
pub(crate) fn flaps(cx: &Context<'_>, pod: &Pod, status: &ContainerStatus) -> bool {
    let has_events = || {
        !cx.inventory()
            .indexes
            .events_by_object
            .get(&(Kind::Pod.as_str().into(), pod.meta.key.clone()))
            .is_empty()
    };
    if has_events() && probes::fail_for_good(cx, pod, status) {
        return true;
    }
    // `Unknown` is how a container ends with its node
    let Some(last) = status
        .last
        .as_ref()
        .filter(|last| status.restarts >= 2 && last.reason != "Unknown")
    else {
        return false;
    };
    let Some(end) = last.finished else {
        return false;
    };
    let uptime = cx.age(end);
    let lived = last
        .started
        .map(|start| end.duration_since(start).as_secs());
    let is_short = lived.is_some_and(|seconds| seconds < FLAPPING);
    match (status.restarts, lived) {
        (_, _) if last.reason == "OOMKilled" => {
            uptime < lived.map_or(FLAPPING, |lived| (2 * lived).clamp(FLAPPING, 86_400))
        }
        (2, _) => last.exit_code != 0 && is_short && uptime < lived.unwrap_or_default().max(30),
        (_, None) => last.exit_code != 0 && uptime < FLAPPING,
        (_, Some(lived)) if last.exit_code != 0 => {
            lived < 86_400 && uptime < (2 * lived).max(LONGEST_BACKOFF)
        }
        (_, Some(_)) => is_main(pod, &status.name) && is_short && uptime < FLAPPING,
    }
}

/// Whether a new pod may still get a node by itself: the scheduler has not answered yet, or it waits for a PVC
/// that is being provisioned.
fn awaits_scheduler(cx: &Context<'_>, pod: &Pod) -> bool {
    let refused = pod
        .conditions
        .as_slice()
        .condition("PodScheduled")
        .filter(|one| one.reason == "Unschedulable");
    let event = || {
        cx.events("Pod", pod)
            .into_iter()
            .rfind(|event| event.reason == "FailedScheduling")
    };
    let Some(message) = refused
        .map(|one| &one.message)
        .or_else(|| Some(&event()?.message))
    else {
        return !pod.spec.gates.is_empty()
            || pod
                .meta
                .created
                .time()
                .is_some_and(|at| cx.age(at) < SCHEDULER_DELAY);
    };
    let mut claims = pod
        .claims()
        .filter_map(|key| cx.inventory().claims.get(&key));
    let is_refused = |claim: &Arc<Claim>| {
        let events = cx.events("PersistentVolumeClaim", &**claim);
        let is_static = claim.class_name().is_some_and(|name| name.is_empty());
        let complains = events
            .iter()
            .any(|event| event.warning || event.reason == "FailedBinding");
        claim.phase == "Pending"
            && (complains
                || is_static
                    && claim
                        .meta
                        .created
                        .time()
                        .is_some_and(|at| cx.age(at) > SCHEDULER_DELAY))
    };
    (message.contains("unbound immediate") || message.contains("waiting for ephemeral volume"))
        && !claims.any(is_refused)
}

/// Whether the kubelet has failed to set a new pod up in a way that is more than a race at its start.
fn cannot_start(cx: &Context<'_>, pod: &Pod) -> bool {
    const RACES: [&str; 4] = [
        "failed to sync",
        "not registered",
        "Multi-Attach",
        "timed out waiting for the condition",
    ];
    let events = cx.events("Pod", pod);
    let Some(last) = events.last().filter(|_| pod.phase == "Pending") else {
        return false;
    };
    let failure = events.iter().rfind(|event| {
        event.warning && event.reason.starts_with("Failed") && event.reason != "FailedScheduling"
    });
    failure.is_some_and(|event| {
        let is_definite = event.count >= 3
            || event.message.contains("OOM")
            || event.count >= 2 && event.message.contains("not found");
        (last.warning || last.reason == "SandboxChanged")
            && is_definite
            && !RACES.iter().any(|words| event.message.contains(words))
    })
}

/// Whether a readiness probe has been failing for longer than any start would take, by the kubelet's own count.
fn keeps_failing_readiness(cx: &Context<'_>, pod: &Pod) -> bool {
    cx.events("Pod", pod).iter().any(|event| {
        let answered = event.message.contains("statuscode") || !event.message.contains("connect");
        event.reason == "Unhealthy"
            && event.message.starts_with("Readiness")
            && answered
            && event.count >= 6
            && event
                .first
                .zip(event.last)
                .is_some_and(|(first, last)| last.duration_since(first).as_secs() >= 60)
    })
}

//! The stage of a pod: starting, unscheduled, crashing or healthy.

use std::sync::Arc;

use crate::{
    domain::{
        Claim, ConditionStatus, Conditions, ContainerState, ContainerStatus, Kind, Pod, Time,
    },
    insight::{
        diagnosis::{
            engine::context::Context,
            lookup::{probe_failures, stopping},
        },
        health::{reboot, superseded},
        upgrades::node_update,
        volumes::backup::restores::{self, TransferState},
    },
};

/// Seconds that a pod may take to start before that counts as a fault.
const GRACE_SECONDS: i64 = 90;
/// A running pod that crashed less than this many seconds ago is still unhealthy.
const FLAPPING_SECONDS: i64 = 900;
/// The kubelet's maximum restart backoff, in seconds.
const MAX_BACKOFF_SECONDS: i64 = 300;
/// A working scheduler responds within this many seconds.
const SCHEDULER_DELAY: i64 = 30;
/// Seconds that an image pull may take.
const MAX_PULL_SECONDS: i64 = 900;
/// Upper limit of the startup time that a pod's probes can allow, in seconds.
const MAX_STARTUP_SECONDS: i64 = 1800;

/// The stage of a pod, for the purpose of diagnosis.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Stage {
    /// No problem.
    Healthy,
    /// Still starting, within the grace period.
    WithinGrace,
    /// Not ready yet after its node has come back.
    Returning,
    /// Waiting to be scheduled.
    Unscheduled,
    /// Scheduled, but its containers do not start.
    Starting,
    /// Its containers crash, or run without becoming ready.
    Running,
    /// Terminated with a failure.
    Failed,
    /// Stuck terminating.
    Stuck,
}

/// Returns the stage of a pod.
pub(crate) fn stage(cx: &Context<'_>, pod: &Pod) -> Stage {
    if returning_since(cx, pod).is_some() {
        return Stage::Returning;
    }
    if let Some(since) = pod.meta.deleting.time() {
        let grace = pod.spec.grace_seconds.unwrap_or(30);
        return if cx.is_older_than(since, grace + GRACE_SECONDS)
            || stopping::is_late_with_mounts(cx, pod)
        {
            Stage::Stuck
        } else {
            Stage::Healthy
        };
    }
    if &*pod.phase == "Succeeded" {
        return Stage::Healthy;
    }
    if &*pod.phase == "Failed" {
        return if superseded::pod(cx.inventory(), pod, cx.input.now) {
            Stage::Healthy
        } else {
            Stage::Failed
        };
    }
    if node_update::explains(cx.inventory(), pod, cx.input.now)
        || pod.phase == "Pending" && stopping::awaits_predecessor(cx, pod)
    {
        return Stage::WithinGrace;
    }
    let created = pod.meta.created.time();
    let is_new = created.is_some_and(|created| cx.is_newer_than(created, GRACE_SECONDS));
    if pod.node.is_none() {
        return if is_new && awaits_scheduler(cx, pod) {
            Stage::WithinGrace
        } else {
            Stage::Unscheduled
        };
    }
    if crashes(cx, pod) {
        return Stage::Running;
    }
    if is_blocked(pod) || is_new && cannot_start(cx, pod) {
        return Stage::Starting;
    }
    if let Some(stage) = while_restored(cx, pod) {
        return stage;
    }
    let started = pod.statuses.iter().any(|status| {
        matches!(
            status.state,
            ContainerState::Running(_) | ContainerState::Terminated(_)
        )
    });
    let ready = pod.conditions.as_slice().condition("Ready").map_or_else(
        || started && pod.statuses.iter().all(|status| status.ready),
        |ready| ready.status == ConditionStatus::True,
    );
    // A container that has completed is never ready again, and does not need to be.
    let working = &*pod.spec.restart_policy != "Always"
        && pod.statuses.iter().all(|status| {
            status.ready
                || matches!(&status.state, ContainerState::Terminated(end) if end.exit_code == 0)
        });
    let ready = ready || started && (working || cx.inventory().hosts_paused_guest(pod));
    match (started, ready) {
        (_, true) => Stage::Healthy,
        (true, false)
            if running_since(pod)
                .is_some_and(|since| cx.is_newer_than(since, startup_allowance(cx, pod)))
                && !keeps_failing_readiness(cx, pod) =>
        {
            Stage::WithinGrace
        }
        (true, false) => Stage::Running,
        (false, false) if is_new || is_pulling(cx, pod) => Stage::WithinGrace,
        (false, false) => Stage::Starting,
    }
}

/// Returns when the node of a pod came back, if the pod still has time to follow it.
pub(crate) fn returning_since(cx: &Context<'_>, pod: &Pod) -> Option<Time> {
    let inventory = cx.inventory();
    let now = cx.input.now;
    let back = reboot::returning_since(inventory, pod, |at, time| cx.is_newer_than(at, time))?;
    let is_expected =
        node_update::explains(inventory, pod, now) || superseded::pod(inventory, pod, now);
    (!is_expected).then_some(back)
}

/// Velero may copy a pod's files for hours, but it does not repeat a copy that has failed.
fn while_restored(cx: &Context<'_>, pod: &Pod) -> Option<Stage> {
    restores::awaited_by(pod)?;
    let states = || restores::transfers_into(cx.inventory(), pod).map(TransferState::of);
    if states().any(|state| state == TransferState::Failed) {
        Some(Stage::Starting)
    } else {
        states()
            .any(|state| state == TransferState::Copying)
            .then_some(Stage::WithinGrace)
    }
}

/// Returns the seconds that a container may run without being ready, based on its probes.
fn startup_allowance(cx: &Context<'_>, pod: &Pod) -> i64 {
    pod.statuses
        .iter()
        .filter(|status| {
            status.restarts == 0 || reboot::ended_with_node(cx.inventory(), pod, status)
        })
        .filter_map(|status| pod.spec.container(&status.name))
        .filter_map(|container| container.startup.as_ref().or(container.readiness.as_ref()))
        .map(|probe| probe.allowance())
        .max()
        .unwrap_or_default()
        .clamp(GRACE_SECONDS, MAX_STARTUP_SECONDS)
}

/// Whether the pod's latest event is an image pull in progress. Large images take minutes.
fn is_pulling(cx: &Context<'_>, pod: &Pod) -> bool {
    cx.inventory()
        .events_about("Pod", &pod.meta)
        .last()
        .is_some_and(|event| {
            &*event.reason == "Pulling"
                && event
                    .last
                    .is_some_and(|since| cx.is_newer_than(since, MAX_PULL_SECONDS))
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

/// Whether a container is waiting after a crash, terminated with an error, or crashed repeatedly
/// just now.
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

/// Whether a container is a regular container of the pod, not an init container.
pub(crate) fn is_main(pod: &Pod, container: &str) -> bool {
    pod.spec
        .containers
        .iter()
        .any(|candidate| *candidate.name == *container)
}

/// Whether a container is waiting for a reason that does not resolve by itself.
fn is_blocked(pod: &Pod) -> bool {
    pod.all_statuses().any(|status| {
        matches!(&status.state, ContainerState::Waiting { reason, .. }
            if !matches!(&**reason, "" | "ContainerCreating" | "PodInitializing"))
    })
}

/// Whether a running container keeps restarting: its probes kill it, or it terminated several times
/// and has not yet run much longer than last time.
pub(crate) fn flaps(cx: &Context<'_>, pod: &Pod, status: &ContainerStatus) -> bool {
    if status.restarts > 0 && reboot::explains_restart(cx.inventory(), pod, status) {
        return false;
    }
    let has_events = || {
        !cx.inventory()
            .indexes
            .events_by_object
            .get(&(Kind::Pod.as_str().into(), pod.meta.key.clone()))
            .is_empty()
    };
    if has_events() && probe_failures::fail_permanently(cx, pod, status) {
        return true;
    }
    let (Some(last), 2..) = (&status.last, status.restarts) else {
        return false;
    };
    let Some(end) = last.finished else {
        return false;
    };
    let ended_within = |seconds| cx.is_newer_than(end, seconds);
    let lived = last
        .started
        .map(|start| end.duration_since(start).as_secs());
    let is_short = lived.is_some_and(|seconds| seconds < FLAPPING_SECONDS);
    match (status.restarts, lived) {
        (_, _) if last.reason == "OOMKilled" => {
            ended_within(lived.map_or(FLAPPING_SECONDS, |lived| {
                (2 * lived).clamp(FLAPPING_SECONDS, 86_400)
            }))
        }
        (2, _) => {
            last.exit_code != 0 && is_short && ended_within(lived.unwrap_or_default().max(30))
        }
        (_, None) => last.exit_code != 0 && ended_within(FLAPPING_SECONDS),
        (_, Some(lived)) if last.exit_code != 0 => {
            lived < 86_400 && ended_within((2 * lived).max(MAX_BACKOFF_SECONDS))
        }
        (_, Some(_)) => is_main(pod, &status.name) && is_short && ended_within(FLAPPING_SECONDS),
    }
}

/// Whether a new pod may still be scheduled without intervention: the scheduler has not responded
/// yet, or the pod waits for a PVC that is being provisioned.
fn awaits_scheduler(cx: &Context<'_>, pod: &Pod) -> bool {
    let unschedulable = pod
        .conditions
        .as_slice()
        .condition("PodScheduled")
        .filter(|condition| condition.reason == "Unschedulable");
    let event = || {
        cx.events("Pod", pod)
            .into_iter()
            .rfind(|event| event.reason == "FailedScheduling")
    };
    let Some(message) = unschedulable
        .map(|condition| &condition.message)
        .or_else(|| Some(&event()?.message))
    else {
        return !pod.spec.gates.is_empty()
            || pod
                .meta
                .created
                .time()
                .is_some_and(|at| cx.is_newer_than(at, SCHEDULER_DELAY));
    };
    let mut claims = pod
        .claims()
        .filter_map(|key| cx.inventory().claims.get(&key));
    let is_failing = |claim: &Arc<Claim>| {
        let events = cx.events("PersistentVolumeClaim", &**claim);
        let is_static = claim.class_name().is_some_and(|name| name.is_empty());
        let has_warning = events
            .iter()
            .any(|event| event.warning || event.reason == "FailedBinding");
        claim.phase == "Pending"
            && (has_warning
                || is_static
                    && claim
                        .meta
                        .created
                        .time()
                        .is_some_and(|at| cx.is_older_than(at, SCHEDULER_DELAY)))
    };
    // The scheduler's last word may be older than the deletion of a PVC.
    let is_absent = |key| cx.inventory().exists(&Kind::Claim.at(&key)).is_absent();
    let is_provisioned = message.contains("unbound immediate") && !pod.claims().any(is_absent);
    (is_provisioned || message.contains("waiting for ephemeral volume")) && !claims.any(is_failing)
}

/// Whether the kubelet failed to set up a new pod for a reason other than a startup race.
fn cannot_start(cx: &Context<'_>, pod: &Pod) -> bool {
    const RACES: [&str; 4] = [
        "failed to sync",
        "not registered",
        "Multi-Attach",
        "timed out waiting for the condition",
    ];
    let events = cx.events("Pod", pod);
    if pod.phase != "Pending" {
        return false;
    }
    let Some(last) = events.last() else {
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
            && !RACES.iter().any(|phrase| event.message.contains(phrase))
    })
}

/// Whether the kubelet's event count shows that a readiness probe has been failing for longer than
/// any startup takes.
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

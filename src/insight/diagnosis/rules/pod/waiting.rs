//! Rules for a pod that waits without a warning. Its conditions and its normal events say at which stage.

use crate::{
    domain::{
        Conditions, Container, ContainerState, Event, Pod, PodVolume, VolumeSource, join_truncated,
    },
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{
                comparison::Comparison,
                context::Context,
                events::volume_in,
                findings::Finding,
                signal::{Signal, field},
            },
            lookup::{conditions, settings},
            spec::mounts::describe_source,
        },
        volumes::fs_group,
    },
    mask::Masked,
};

/// The condition that holds once the volumes are mounted and the sandbox has its network.
const HAS_SANDBOX: &str = "PodReadyToStartContainers";
/// The reasons of the events that come after that. The kubelet updates no condition while it pulls an
/// image or runs a hook, so they are newer than the conditions.
const PROGRESS: [&str; 4] = ["Pulling", "Pulled", "Created", "Started"];
const MAX_VOLUMES: usize = 8;

/// Reports the stage at which a pod waits to start.
pub(super) fn stage(cx: &mut Context<'_>, pod: &Pod) {
    let progress = last_progress(cx, pod);
    let has_sandbox = pod.conditions.as_slice().holds(HAS_SANDBOX);
    let finding = if let Some(container) = running_init(pod) {
        let command = Vec::from_iter(settings::command(container));
        let path = format!("spec.initContainers[{}].command", container.name);
        let quote = field(
            &pod.reference(),
            &path,
            Masked::command(&command.join(" ")).into_string(),
        );
        let state = pod.conditions.as_slice().condition("Initialized");
        let state = state.map(|own| conditions::signal(&pod.reference(), own).evidence());
        Finding::new(
            causes::POD_WAITS_FOR_INIT,
            &pod.reference(),
            confidence::POSSIBLE,
        )
        .fact("container", &container.name)
        .evidence(state)
        .evidence((!command.is_empty()).then_some(quote))
    } else if progress.is_some() || has_sandbox {
        for_container(pod, progress)
    } else if pod.all_statuses().next().is_none() {
        let quote = field(&pod.reference(), "status.containerStatuses", "none");
        waits(causes::POD_WAITS_FOR_KUBELET, pod).evidence([quote])
    } else {
        for_volumes(cx, pod)
    };
    cx.report(finding);
}

fn waits(runbook: &str, pod: &Pod) -> Finding {
    Finding::new(runbook, &pod.reference(), confidence::WEAK)
}

fn last_progress<'a>(cx: &Context<'a>, pod: &Pod) -> Option<&'a Event> {
    let mut events = cx.events("Pod", pod).into_iter();
    let last = events.rfind(|event| PROGRESS.contains(&&*event.reason));
    last.map(|event| &**event)
}

fn running_init(pod: &Pod) -> Option<&Container> {
    let statuses = pod.init_statuses.iter();
    let running = statuses.filter(|own| matches!(own.state, ContainerState::Running(_)));
    let mut containers = running.filter_map(|own| pod.spec.container(&own.name));
    containers.find(|container| !container.is_sidecar())
}

/// Returns the first container that has a `postStart` hook and has not started, and quotes the hook.
fn pending_hook(pod: &Pod) -> Option<(&Container, Evidence)> {
    let statuses = pod.all_statuses();
    let waiting = statuses.filter(|own| matches!(own.state, ContainerState::Waiting { .. }));
    let mut containers = waiting.filter_map(|own| pod.spec.container(&own.name));
    let container = containers.find(|container| !container.post_start.is_empty())?;
    let path = format!("spec.containers[{}].lifecycle.postStart", container.name);
    let command = Masked::command(&container.post_start.join(" ")).into_string();
    Some((container, field(&pod.reference(), &path, command)))
}

/// Describes a pod that has its sandbox.
fn for_container(pod: &Pod, progress: Option<&Event>) -> Finding {
    let reached = progress.map_or_else(
        || condition(pod, HAS_SANDBOX),
        |event| Signal::event(event).evidence(),
    );
    let finding = match (progress, pending_hook(pod)) {
        (Some(event), _) if event.reason == "Pulling" => {
            waits(causes::POD_WAITS_FOR_IMAGE, pod).fact("message", &event.message)
        }
        (_, Some((container, hook))) => {
            let has_started = progress.is_some_and(|event| {
                event.field.contains(&format!("{{{}}}", container.name))
                    && matches!(&*event.reason, "Created" | "Started")
            });
            let level = if has_started {
                confidence::STRONG
            } else {
                confidence::POSSIBLE
            };
            Finding::new(causes::POST_START_HOOK_BLOCKS, &pod.reference(), level)
                .fact("container", &container.name)
                .evidence([hook])
        }
        _ => waits(causes::POD_WAITS_FOR_RUNTIME, pod),
    };
    finding.evidence([reached])
}

/// Describes a pod that has no sandbox yet, with the volumes that it may wait for.
fn for_volumes(cx: &Context<'_>, pod: &Pod) -> Finding {
    let volumes = pod.spec.volumes.iter();
    let own = Vec::from_iter(volumes.filter(|own| !own.name.starts_with("kube-api-access-")));
    let mut finding = waits(causes::POD_WAITS_FOR_SANDBOX, pod)
        .evidence([condition(pod, HAS_SANDBOX)])
        .evidence(own.iter().take(MAX_VOLUMES).map(|own| quote(pod, own)));
    if !own.is_empty() {
        let names = Vec::from_iter(own.iter().map(|own| &*own.name));
        finding = finding.fact("volumes", &join_truncated(&names, MAX_VOLUMES));
    }
    let security = &pod.spec.security;
    let gets_group =
        |own: &&&PodVolume| fs_group::applies(cx.inventory(), pod, &own.name) == Some(true);
    if security.fs_group.is_some()
        && !security.skips_matching_root
        && let Some(volume) = own.iter().find(gets_group)
    {
        finding = finding.fact("gets_group", &describe_source(&volume.name, &volume.source));
    }
    match pending_hook(pod) {
        Some((container, hook)) => finding.fact("hooked", &container.name).evidence([hook]),
        None => finding,
    }
}

/// Quotes a condition, or the phase of a pod that lacks it.
fn condition(pod: &Pod, kind: &str) -> Evidence {
    let object = pod.reference();
    match pod.conditions.as_slice().condition(kind) {
        Some(own) => {
            let text = format!("{kind} is {}", own.status.as_str());
            field(&object, &format!("status.conditions[{kind}]"), text)
        }
        None => field(&object, "status.phase", &*pod.phase),
    }
}

fn quote(pod: &Pod, volume: &PodVolume) -> Evidence {
    let name = &volume.name;
    let text = format!("{name}: {}", describe_source(name, &volume.source));
    field(&pod.reference(), &format!("spec.volumes[{name}]"), text)
}

/// Reports a PVC that two volumes of a pod name, if the pod waits for its volumes.
pub(super) fn pvc_in_two_volumes(cx: &mut Context<'_>, pod: &Pod) {
    let claims = pod.spec.volumes.iter().filter_map(|own| match &own.source {
        VolumeSource::Claim { name, .. } => Some((own, name)),
        _ => None,
    });
    let claims = Vec::from_iter(claims);
    let pair = claims.iter().enumerate().find_map(|(at, (second, name))| {
        let (first, _) = claims[..at].iter().find(|(_, other)| other == name)?;
        Some((*first, *second, *name))
    });
    let Some((first, second, claim)) = pair else {
        return;
    };
    let is_refused = |event: &Event| event.warning && volume_in(event).is_some();
    if pod.conditions.as_slice().holds(HAS_SANDBOX)
        || last_progress(cx, pod).is_some()
        || cx.has_root_cause(confidence::SUPPORTED)
        || cx.leading_error("Pod", &pod.meta, is_refused).is_some()
    {
        return;
    }
    let values = Comparison::between(quote(pod, first), quote(pod, second));
    let facts = [
        ("claim", &**claim),
        ("first", &first.name),
        ("second", &second.name),
    ];
    let cause = causes::PVC_IN_TWO_VOLUMES;
    let finding = Finding::new(cause, &pod.reference(), confidence::CONFIRMED)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}

/// Reports a pod whose containers are ready, and whose readiness gate is not.
pub(super) fn readiness_gate(cx: &mut Context<'_>, pod: &Pod) {
    let ready = pod.conditions.as_slice().condition("Ready");
    let Some(ready) = ready.filter(|ready| ready.reason == "ReadinessGatesNotReady") else {
        return;
    };
    // The gate of a launcher is about its guest.
    if cx.inventory().vmi_controlling(pod).is_some() {
        return;
    }
    let finding = waits(causes::POD_WAITS_FOR_GATE, pod)
        .evidence([conditions::signal(&pod.reference(), ready).evidence()])
        .fact(
            "gate",
            ready.message.split('"').nth(1).unwrap_or("its condition"),
        );
    cx.report(finding);
}

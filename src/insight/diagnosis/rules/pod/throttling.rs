//! Rules for containers that their CPU limit slows down.

use crate::{
    domain::{
        Container, ContainerKey, ContainerStatus, HEAVY_THROTTLING, Object, Pod, THROTTLING_MINUTES,
    },
    insight::diagnosis::{
        causes, confidence,
        engine::{
            context::Context,
            findings::Finding,
            signal::{Signal, field},
        },
        lookup::{probe_failures::FailingProbe, workloads},
    },
    inventory::SourceState,
};

/// Phrases in the message of a probe that got no response in time.
const TIMED_OUT: [&str; 3] = ["Client.Timeout", "timed out", "deadline exceeded"];

/// Reports throttling as the cause of a probe that times out, or that fails because the container
/// `is_starting` and does not listen yet. `probe_cause` is the finding that it then outranks.
pub(crate) fn behind_probe(
    cx: &mut Context<'_>,
    pod: &Pod,
    status: &ContainerStatus,
    failure: &FailingProbe<'_>,
    is_starting: bool,
    probe_cause: &str,
) {
    let (Some(event), Some(container)) = (failure.unhealthy, pod.spec.container(&status.name))
    else {
        return;
    };
    let says = |phrase: &&str| event.message.contains(phrase);
    let (effect, confidence) = if TIMED_OUT.iter().any(says) {
        ("its probe times out", confidence::STRONG)
    } else if is_starting && says(&"connection refused") {
        ("it starts too slowly", confidence::SUPPORTED)
    } else {
        return;
    };
    if report(cx, pod, container, Some((effect, confidence))) {
        cx.support(causes::CPU_THROTTLED, &[Signal::event(event).evidence()]);
        cx.cap_confidence_at(&pod.reference(), probe_cause, confidence::POSSIBLE);
    }
}

/// Notes the heavily throttled containers of a pod or workload that has no fault.
pub(crate) fn note(cx: &mut Context<'_>, object: &Object) {
    let history = cx.inventory().monitoring().history.as_ref();
    if history.is_none_or(|history| history.throttling.is_empty()) {
        return;
    }
    let pods = match object {
        Object::Pod(pod) => vec![pod.clone()],
        Object::Workload(workload) => workloads::pods_of(cx, workload),
        _ => return,
    };
    for pod in pods.iter().filter(|pod| pod.is_ready()) {
        let mut containers = pod.spec.all_containers();
        if containers.any(|container| report(cx, pod, container, None)) {
            return;
        }
    }
}

/// Reports a container if it has a CPU limit and is heavily throttled: as the cause of `fault`, an
/// effect with a confidence, or else as a note. Returns whether it did.
fn report(
    cx: &mut Context<'_>,
    pod: &Pod,
    container: &Container,
    fault: Option<(&str, f64)>,
) -> bool {
    let Some((limit, share)) = container.limits.get("cpu").zip(share(cx, pod, container)) else {
        return false;
    };
    let object = pod.reference();
    let name = &container.name;
    let limit = limit.to_string();
    let percent = format!("{:.0}", share * 100.0);
    let measured = format!(
        "{name} was throttled in {percent}% of its CPU periods in the last {THROTTLING_MINUTES} min"
    );
    let path = format!("spec.containers[{name}].resources.limits.cpu");
    let evidence = vec![
        field(
            &object,
            "Prometheus container_cpu_cfs_throttled_periods_total",
            &*measured,
        ),
        field(&object, &path, &*limit),
    ];
    let mut facts = vec![
        ("container", &**name),
        ("limit", &*limit),
        ("percent", &*percent),
    ];
    if let Some((effect, _)) = fault {
        facts.push(("effect", effect));
        cx.fail(
            format!("Container {name} is throttled by its CPU limit"),
            measured,
        );
    }
    let cause = causes::CPU_THROTTLED;
    match fault {
        Some((_, confidence)) => cx.report(
            Finding::new(cause, &object, confidence)
                .evidence(evidence)
                .facts(&facts),
        ),
        None => cx.report(
            Finding::note(cause, &object)
                .evidence(evidence)
                .facts(&facts),
        ),
    }
    true
}

/// Returns the throttled share of a container's CPU periods, if it is heavy and was read recently.
fn share(cx: &Context<'_>, pod: &Pod, container: &Container) -> Option<f64> {
    let monitoring = cx.inventory().monitoring();
    let key = ContainerKey {
        pod: pod.meta.key.clone(),
        container: container.name.clone(),
    };
    let share = *monitoring.history.as_ref()?.throttling.get(&key)?;
    let is_recent = match monitoring.prometheus.as_ref().map(|status| &status.state) {
        Some(SourceState::Stale { since, .. }) => {
            cx.is_newer_than(*since, i64::from(THROTTLING_MINUTES) * 60)
        }
        Some(SourceState::Unreachable { .. } | SourceState::Refused { .. }) => false,
        _ => true,
    };
    (is_recent && share >= HEAVY_THROTTLING).then_some(share)
}

//! Rules for containers that crash or run without becoming ready, based on exit code, events and
//! logs.

use crate::{
    domain::{ContainerStatus, Pod, Terminated, counted},
    insight::diagnosis::{
        causes, confidence,
        engine::{
            context::Context,
            findings::Finding,
            signal::{Signal, field},
        },
        lookup::{log_tail, workloads::image_of},
        rules::{
            pod::{container_logs, errors, probes},
            resolve,
        },
    },
};

/// Examines a failing container.
pub(crate) fn examine(cx: &mut Context<'_>, pod: &Pod, status: &ContainerStatus) {
    let object = pod.reference();
    let name = &status.name;
    let end = status.last_termination();
    let exit = end.map(|end| end.exit_code);
    for signal in [errors::waiting(pod, status), errors::ended(pod, status)]
        .iter()
        .flatten()
    {
        cx.match_runbooks(signal);
    }
    if let Some(Terminated {
        reason, exit_code, ..
    }) = end
    {
        let restarts = counted(status.restarts, "restart");
        cx.expect(
            *exit_code == 0,
            format!("Container {name} exited normally"),
            format!("Container {name} failed"),
            format!("{reason} with exit code {exit_code}, {restarts}"),
        );
    }
    cx.read_events("Pod", &pod.meta, |event| {
        (event.warning && !matches!(&*event.reason, "FailedScheduling" | "FailedMount"))
            && (event.field.is_empty() || event.field.contains(&format!("{{{name}}}")))
    });
    let is_matched = container_logs::read(cx, pod, status, exit);
    let is_resolved = resolve::errors(cx, pod, name, &errors::of(cx, pod, status));
    probes::examine(cx, pod, status, is_matched || is_resolved);
    let was_stopped = cx.has_any_cause(&[causes::LIVENESS_PROBE_KILL, causes::STARTUP_PROBE_KILL]);
    let fatal = if was_stopped {
        None
    } else {
        container_logs::fatal_error(cx, pod, status)
    };
    cx.fatal_errors.extend(fatal.as_ref().map(Signal::evidence));
    let is_explained = is_resolved
        || was_stopped
        || exit.is_some_and(|code| resolve::exit(cx, pod, name, code, is_matched));
    if let Some(end) = end.filter(|end| end.exit_code == 0 && !is_explained && fatal.is_none()) {
        clean_exit(cx, pod, status, end);
    }
    let is_own_cause = |found: &Finding| {
        !found.symptom
            && found.confidence >= confidence::WEAK
            && (found.object == object || found.quotes(&object))
    };
    if !cx.findings.iter().any(is_own_cause) {
        container_logs::unexplained(cx, pod, status, exit);
    }
    resolve::variable::defined_later(cx, pod, name);
}

/// Adds facts about the container to a signal.
pub(crate) fn with_container_facts(
    mut signal: Signal,
    pod: &Pod,
    status: &ContainerStatus,
) -> Signal {
    let container = pod.spec.container(&status.name);
    if let Some(limit) = container.and_then(|container| container.limits.get("memory")) {
        signal = signal.with("limit", limit.in_manifest());
    }
    if status.restarts > 1 {
        signal = signal.with("restarts", status.restarts.to_string());
    }
    signal
        .with("container", &*status.name)
        .with("image", image_of(&pod.spec, &status.name))
        .with("node", pod.node.as_deref().unwrap_or_default())
}

/// Reports a process that exits with 0 although it should keep running.
fn clean_exit(cx: &mut Context<'_>, pod: &Pod, status: &ContainerStatus, end: &Terminated) {
    let is_init = pod
        .init_statuses
        .iter()
        .any(|init| init.name == status.name);
    if is_init || &*pod.spec.restart_policy != "Always" || status.restarts == 0 {
        return;
    }
    let path = format!("{}.reason", log_tail::termination_path(status));
    let object = pod.reference();
    let lines = log_tail::last_lines(cx, pod, status);
    let mut evidence = vec![field(&object, &path, &*end.reason)];
    evidence.extend(lines.iter().map(Signal::evidence));
    // A program stopped after a failed probe also exits with 0. Only events distinguish the two
    // cases.
    let container = pod.spec.container(&status.name);
    let is_probed = container.is_some_and(|own| own.liveness.is_some() || own.startup.is_some());
    let lacks_events = is_probed && cx.events("Pod", pod).is_empty();
    // Some programs log an error and exit with 0 anyway.
    let level = if lacks_events || cx.has_root_cause(confidence::SUPPORTED) {
        confidence::SUPPORTED
    } else {
        confidence::STRONG
    };
    let cause = causes::PROCESS_EXITS_CLEANLY;
    let facts = [("container", &*status.name)];
    cx.report(
        Finding::new(cause, &object, level)
            .evidence(evidence)
            .facts(&facts),
    );
}

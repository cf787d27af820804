//! Examines the Service that was called, the pods that it selects, and their logs.

use std::{collections::BTreeSet, sync::Arc};

use super::callee::{Call, Tie};
use crate::{
    domain::{CompactSort, Conditions, ContainerState, Kind, ObjectRef, Pod, Service, Text},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::{Finding, Mark, Remark},
            signal::{Signal, field},
        },
        logs::{
            call::Fault,
            digest::{Entry, Repeated},
            wording::{Sense, Wording},
        },
        lookup::{
            log_tail,
            pod_stage::{Stage, stage},
            repeated_errors, workloads,
        },
        rules::{
            network::{network_policy, selector, service},
            pod::{self, recurring_errors},
            resolve, workload,
        },
        spec::ports,
    },
};

/// Maximum number of pods to examine per Service.
const MAX_PODS: usize = 3;
/// Maximum number of a server's errors to resolve.
const MAX_ERRORS: usize = 5;
/// An error of the server that nothing explains must occur this often to be quoted.
const MIN_REPEATS: usize = 3;
/// Two messages are about the same failure if they have this many words in a row in common.
const SHARED_WORDS: usize = 4;

/// Examines the Services of a call. Returns whether one of them cannot take it.
pub(super) fn any_down(cx: &mut Context<'_>, call: &Call<'_>) -> bool {
    let mut found = false;
    for target in &call.targets {
        if let Some(service) = &target.service {
            found |= is_down(cx, call, service, target.at.port);
        }
    }
    found
}

/// Examines one Service. Returns whether it cannot take the call.
pub(super) fn is_down(
    cx: &mut Context<'_>,
    call: &Call<'_>,
    service: &Service,
    port: Option<i32>,
) -> bool {
    let client = call.failure.pod;
    let line = call.failure.signal.evidence();
    let object = service.reference();
    let key = &service.meta.key;
    let before = cx.findings.mark();
    if service.selector.is_empty() || !cx.is_read(Kind::Pod, &key.namespace) {
        return false;
    }
    let mut backends = service::live_pods(cx, service);
    let is_own = backends.iter().any(|pod| pod.meta.key == client.meta.key);
    backends.retain(|pod| pod.meta.key != client.meta.key);
    if is_own && (backends.is_empty() || call.tie != Tie::Named) {
        return false;
    }
    let ready = backends.iter().filter(|pod| pod.is_ready()).count();
    let state = format!("{ready} of {} pods ready", backends.len());
    let some = if ready > 0 { "a" } else { "no" };
    cx.check(
        format!("Service {key} has {some} ready pod"),
        ready > 0,
        &state,
    );
    if let Some(since) = recovery(call, &backends)
        && call.server().is_some()
    {
        let cause = causes::DEPENDENCY_IS_BACK;
        let facts = [("service", &*key.name)];
        let values = Comparison::between(line, since);
        let own = client.reference();
        let finding = Finding::new(cause, &own, confidence::CONFIRMED)
            .facts(&facts)
            .confirmed_by(values);
        cx.report(finding);
        return true;
    }
    cx.descend(&object, |cx| {
        service::configuration(cx, service);
    });
    if explain(cx, call, std::slice::from_ref(&object), before)
        || network_policy::blocks(cx, client, service, port, line.clone(), call.confidence())
    {
        return true;
    }
    // A pod that is not ready gets no traffic, unless a headless Service names it. One that is
    // ready between its restarts does.
    let may_be_called = ready == 0 || service.cluster_ip == "None" && call.tie == Tie::Named;
    let suspects = backends.iter().filter(|pod| {
        if pod.is_ready() {
            stage(cx, pod) == Stage::Running
        } else {
            may_be_called
        }
    });
    let mut objects = Vec::new();
    for backend in suspects.take(MAX_PODS).collect::<Vec<_>>() {
        objects.push(backend.reference());
        cx.descend(&backend.reference(), |cx| {
            pod::examine(cx, backend);
        });
    }
    let owners = workloads::backing_workloads(cx, service).into_iter();
    if backends.is_empty() {
        for owner in owners {
            objects.push(owner.reference());
            cx.descend(&owner.reference(), |cx| match owner.desired {
                0 => selector::report_stopped(
                    cx,
                    service,
                    &owner,
                    vec![line.clone()],
                    call.confidence(),
                ),
                _ => _ = workload::examine(cx, &owner),
            });
        }
    }
    let is_explained = explain(cx, call, &objects, before);
    if ready == 0 {
        let values = Comparison::between(line, field(&object, "endpoints", state));
        let confidence = if is_explained {
            confidence::GUESS
        } else {
            call.confidence().min(confidence::CONFIRMED)
        };
        let cause = causes::DEPENDENCY_REFUSED;
        let facts = [("service", &*key.name)];
        let finding = Finding::new(cause, &object, confidence)
            .facts(&facts)
            .confirmed_by(values);
        cx.report(finding);
    }
    is_explained || ready == 0
}

/// Quotes when the backends became ready, if that was after the client's container had ended.
fn recovery(call: &Call<'_>, backends: &[Arc<Pod>]) -> Option<Evidence> {
    let status = call.failure.pod.status_of(&call.failure.container.name)?;
    let is_running = matches!(status.state, ContainerState::Running(_));
    if is_running {
        return None;
    }
    let ended = status.last_termination()?.finished?;
    let ready = backends.iter().filter(|pod| pod.is_ready()).map(|pod| {
        let condition = pod.conditions.as_slice().condition("Ready");
        (condition.and_then(|ready| ready.since.time()), pod)
    });
    let (since, first) = ready.min_by_key(|(since, _)| *since)?;
    let text = format!("True since {}", since.filter(|since| *since > ended)?);
    Some(field(&first.reference(), "status.conditions[Ready]", text))
}

/// Makes the client's error an effect of what was found since a mark, or earlier about some
/// objects. Returns whether there is such a finding.
pub(super) fn explain(
    cx: &mut Context<'_>,
    call: &Call<'_>,
    objects: &[ObjectRef],
    before: Mark,
) -> bool {
    let client = call.failure.pod.reference();
    let signal = call.failure.signal;
    let is_about = |found: &&Finding| {
        let mut objects = objects.iter();
        found.cause != causes::DEPENDENCY_REFUSED
            && objects.any(|object| found.object == *object || found.quotes(object))
    };
    let earlier = cx.findings.iter().filter(is_about);
    let deeper: BTreeSet<Text> = cx
        .findings
        .since(before)
        .chain(earlier)
        .filter(|found| !found.is_note && found.confidence >= confidence::WEAK)
        .filter(|found| found.object != client)
        .map(|found| found.cause.clone())
        .collect();
    if deeper.is_empty() {
        return false;
    }
    for cause in &deeper {
        cx.support(cause, &[signal.evidence()]);
    }
    let is_effect = |found: &Finding| {
        let is_same = found.cause == causes::DEPENDENCY_REFUSED || deeper.contains(&found.cause);
        found.object == client && (is_same || resolve::quotes(found, signal))
    };
    cx.findings
        .remark(Mark::START, is_effect, Remark::AtMost(confidence::GUESS));
    true
}

/// Reports a client that cannot reach a Service although its pods are ready.
pub(super) fn reachable(cx: &mut Context<'_>, call: &Call<'_>) -> bool {
    let client = call.failure.pod.reference();
    let signal = call.failure.signal;
    let Some(service) = call.server() else {
        return false;
    };
    if ready_pods(cx, call, service).is_empty() {
        return false;
    }
    let is_named = call.tie == Tie::Named;
    // An error that a runbook knows is the server's answer.
    let is_answer = cx
        .findings
        .root_causes(Mark::START, confidence::STRONG)
        .any(|found| found.cause != causes::DEPENDENCY_REFUSED && resolve::quotes(found, signal));
    let level = if is_named {
        confidence::STRONG
    } else {
        confidence::POSSIBLE
    };
    if !is_answer && selector::selects_others(cx, service, signal, level) {
        return true;
    }
    if is_answer || !is_named {
        return false;
    }
    let ports = ports::format_service_ports(service);
    let served = field(&service.reference(), "spec.ports[].port", &ports);
    let cause = causes::DEPENDENCY_UNREACHABLE;
    let evidence = vec![signal.evidence(), served];
    let facts = [("host", &**service.meta.name()), ("ports", &*ports)];
    let finding = Finding::new(cause, &client, confidence::SUPPORTED)
        .evidence(evidence)
        .facts(&facts);
    cx.report(finding);
    false
}

/// Returns some ready pods of a Service, those that keep failing first, and requests their logs.
pub(super) fn ready_pods(
    cx: &mut Context<'_>,
    call: &Call<'_>,
    service: &Service,
) -> Vec<Arc<Pod>> {
    let mut pods = service::live_pods(cx, service);
    pods.retain(|pod| pod.is_ready() && pod.meta.key != call.failure.pod.meta.key);
    pods.compact_sort_by_cached_key(|pod| !repeated_errors::keeps_failing(cx, pod));
    pods.truncate(MAX_PODS);
    if call.is_certain()
        && let Some(pod) = pods.first()
    {
        for container in &pod.spec.containers {
            cx.request_log(pod, &container.name);
        }
    }
    pods
}

/// Looks for the reason of a server's answer. Returns whether it is on the server's side.
pub(super) fn answered(cx: &mut Context<'_>, call: &Call<'_>) -> bool {
    let signal = call.failure.signal;
    let may_be_down = call.tie == Tie::Named || call.status >= Some(500);
    if may_be_down && any_down(cx, call) {
        return true;
    }
    // A request that the server rejects is the client's to change.
    if Wording::of(&signal.text).has(Sense::Rejection) && call.status.is_none() {
        return false;
    }
    let server = if call.is_certain() {
        call.server()
    } else {
        None
    };
    let confidence = match call.fault {
        Fault::ReadOnlyServer => confidence::STRONG,
        _ => confidence::POSSIBLE,
    };
    let before = cx.findings.mark();
    let is_mixed =
        server.is_some_and(|server| selector::selects_others(cx, server, signal, confidence));
    if is_mixed && cx.has_root_cause_since(before, confidence::STRONG) {
        return explain(cx, call, &[], before);
    }
    for service in call.services() {
        for pod in ready_pods(cx, call, service) {
            let object = pod.reference();
            let before = cx.findings.mark();
            let logs = repeated_errors::running_logs(cx, &pod);
            let mut failures = logs.iter().flat_map(|log| log.failures(cx));
            let is_failing = failures.any(|own| accounts_for(call, own));
            drop(failures);
            let has_answered = call.status.is_some() || matches!(call.fault, Fault::Limit(_));
            if is_failing || has_answered && server.is_some() {
                cx.descend(&object, |cx| {
                    if is_failing {
                        _ = recurring_errors::examine(cx, &pod)
                    } else {
                        last_errors(cx, call, &pod)
                    }
                });
                if explain(cx, call, &[object], before) {
                    return true;
                }
            }
        }
    }
    is_mixed
}

/// Whether an ongoing failure of a server accounts for a client's error.
fn accounts_for(call: &Call<'_>, own: &Repeated) -> bool {
    let words = |text: &str| -> Vec<String> {
        let words = text.split(|c: char| !c.is_alphanumeric());
        let words = words.filter(|word| !word.is_empty() && word.chars().all(char::is_alphabetic));
        words.map(str::to_owned).collect()
    };
    let theirs = words(&own.entry.message());
    let ours = words(&call.failure.signal.text);
    let is_shared = |run: &[String]| ours.windows(SHARED_WORDS).any(|same| same == run);
    match call.status {
        Some(500..) => own.course.template.is_request || call.tie == Tie::Named,
        None if call.server().is_some() && call.is_certain() => true,
        _ => theirs.windows(SHARED_WORDS).any(is_shared),
    }
}

/// Resolves the last errors of a server. It often says why only once, or in words that alone would
/// blame the client.
fn last_errors(cx: &mut Context<'_>, call: &Call<'_>, server: &Pod) {
    let status = call.status.unwrap_or_default().to_string();
    let client = cx.inventory().workload_of(&call.failure.pod.reference());
    for log in repeated_errors::running_logs(cx, server) {
        let is_request = |entry: &&Entry| entry.text.contains(&format!("\" {status} "));
        let errors = log.digest.errors().rev().filter(|entry| !is_request(entry));
        let errors: Vec<&Entry> = errors.take(MAX_ERRORS).collect();
        let signal = |entry: &&Entry| Signal::entry("log:app", &log.key, entry, None);
        let signals: Vec<Signal> = errors.iter().map(signal).collect();
        if resolve::errors(cx, server, &log.key.container, &signals) {
            return;
        }
        let has_sent = |line: &String| line.contains(&format!(" {status} "));
        let repeated = errors.iter().find(|entry| entry.count >= MIN_REPEATS);
        if let Some(entry) = repeated
            && log.digest.tail.iter().any(has_sent)
        {
            let facts = [
                ("container", &*log.key.container),
                ("client", &*client.key.name),
                ("status", &*status),
                ("error", &*entry.message()),
            ];
            let cause = causes::SERVER_ANSWERS_ERROR;
            let evidence = vec![signal(entry).evidence()];
            return cx.report(
                Finding::new(cause, &server.reference(), confidence::POSSIBLE)
                    .evidence(evidence)
                    .facts(&facts),
            );
        }
    }
}

/// Returns the newest line in which a server logs its own side of a fault.
pub(super) fn line_with(
    cx: &Context<'_>,
    server: &Pod,
    is_same: impl Fn(&str) -> bool,
) -> Option<Evidence> {
    let containers = server.spec.containers.iter();
    let mut logs = containers.flat_map(|container| log_tail::digests(cx, server, &container.name));
    logs.find_map(|(key, digest)| {
        let entry = digest.entries.iter().rfind(|entry| is_same(&entry.text))?;
        Some(Signal::entry("log:app", &key, entry, None).evidence())
    })
}

//! Rules for a Service that selects no pod: its workload is scaled to zero, its selector is wrong,
//! or it is unused.

use std::sync::Arc;

use crate::{
    domain::{Service, SyncStatus, Text, Workload, WorkloadKind},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            context::Context,
            findings::Finding,
            signal::{Signal, field},
        },
        lookup::{similar, workloads},
        rules::{
            network::{report_pair, service, usage},
            workload,
        },
        spec::ports,
    },
};

/// Substrings of label keys that a controller sets on running pods, so that no template has them.
const RUNTIME_LABELS: [&str; 7] = [
    "role",
    "active",
    "leader",
    "pod-name",
    "pod-index",
    "hash",
    "status",
];
/// Values of such labels that one pod should always have.
const PRIMARY: [&str; 4] = ["primary", "leader", "master", "true"];

/// Whether a workload is known that a Service selects or is meant to select.
pub(crate) fn knows_backend(cx: &Context<'_>, service: &Service) -> bool {
    !workloads::selected_by(cx, service.meta.namespace(), &service.selector).is_empty()
        || !intended_workloads(cx, service).is_empty()
}

/// Finds out why a Service selects no pod. Returns whether that is a fault of its own.
pub(crate) fn without_pods(cx: &mut Context<'_>, service: &Service) -> bool {
    let selected = workloads::selected_by(cx, service.meta.namespace(), &service.selector);
    if selected
        .iter()
        .any(|workload| workload.desired > 0 || workload.kind == WorkloadKind::DaemonSet)
    {
        return false;
    }
    if let Some(stopped) = selected.first() {
        return scaled_to_zero(cx, service, stopped);
    }
    if is_for_vm_or_job(cx, service) {
        cx.skip(
            &format!("Pods of Service {}", service.meta.key),
            "they exist only while a VM or a Job runs",
        );
        return false;
    }
    let selector = service::format_selector(&service.selector);
    cx.fail(
        format!("Service {} selects no pod", service.meta.key),
        selector.clone(),
    );
    let usage = usage::of(cx, service);
    let object = service.reference();
    let used = usage.is_used();
    let mut evidence = vec![field(&object, "spec.selector", selector.clone())];
    let Some(intended) = intended_workloads(cx, service).pop() else {
        let needed = usage.error_line.is_some() || usage.route.is_some();
        evidence.extend(usage.evidence());
        let finding = Finding::new(causes::SERVICE_WITHOUT_PODS, &object, confidence::SUPPORTED)
            .evidence(evidence)
            .fact("selector", &selector)
            .noted_unless(needed);
        cx.report(finding);
        return needed;
    };
    let differing = service
        .selector
        .iter()
        .filter(|(key, value)| !intended.template_labels.is(key, value));
    let differing: Vec<_> = differing.collect();
    let labels = service::format_selector(&intended.template_labels);
    evidence.push(field(
        &intended.reference(),
        "spec.template.metadata.labels",
        labels,
    ));
    evidence.extend(usage.evidence());
    let wanted: Vec<String> = differing
        .iter()
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    let actual: Vec<String> = differing
        .iter()
        .map(|(key, _)| {
            intended.template_labels.get(key).map_or_else(
                || format!("no {key} label"),
                |value| format!("{key}={value}"),
            )
        })
        .collect();
    let wanted = wanted.join(",");
    let actual = actual.join(",");
    let backend = intended.reference().short();
    let facts = [
        ("selector", &*selector),
        ("wanted", &*wanted),
        ("actual", &*actual),
        ("backend", &*backend),
    ];
    let at_runtime = |(key, _): &(&Text, &Text)| {
        !intended.template_labels.has(key)
            && RUNTIME_LABELS
                .iter()
                .any(|word| key.to_lowercase().contains(word))
    };
    if differing.iter().all(at_runtime) {
        let primary = differing
            .iter()
            .any(|(_, value)| PRIMARY.contains(&value.as_str()));
        let before = cx.findings.mark();
        cx.descend(&intended.reference(), |cx| {
            workload::examine(cx, &intended);
        });
        let fault = primary && intended.desired > 0 && !workload::is_starting(cx, &intended);
        let finding = Finding::new(causes::SERVICE_ROLE_VACANT, &object, confidence::SUPPORTED)
            .evidence(evidence)
            .facts(&facts)
            .noted_unless(fault);
        cx.report(finding);
        cx.demote_if_deeper(causes::SERVICE_ROLE_VACANT, before);
        return fault;
    }
    let same_name = intended.meta.name() == service.meta.name();
    let index = cx.index(service.meta.namespace());
    let unserved = index.services(&intended.template_labels).next().is_none();
    let mistyped = differing.iter().all(|(key, value)| {
        intended
            .template_labels
            .get(key)
            .is_some_and(|own| similar::is_typo(own, value))
    });
    let confidence = if same_name || used && unserved {
        confidence::CERTAIN
    } else {
        confidence::STRONG
    };
    let fault = intended.desired > 0 && (same_name || used || unserved || mistyped);
    let cause = causes::SERVICE_SELECTOR_MISMATCH;
    let confidence = fault.then_some(confidence);
    report_pair(cx, cause, &object, confidence, evidence, &facts)
}

/// Reports a Service whose calls fail and that selects the pods of another workload than its own.
/// One that looks like its own may be a canary, and is suspected with `confidence`.
pub(crate) fn selects_others(
    cx: &mut Context<'_>,
    service: &Service,
    error: &Signal,
    confidence: f64,
) -> bool {
    let index = cx.index(service.meta.namespace());
    let selected = || {
        index
            .workloads(&service.selector)
            .filter(|workload| workload.ready > 0)
    };
    let is_selected = |workload: &Workload| workload.template_labels.contains(&service.selector);
    let named = index.all_workloads().iter().find(|workload| {
        workload.meta.key == service.meta.key
            && (is_selected(workload)
                || workload.ready > 0 && index.services(&workload.template_labels).next().is_none())
    });
    let Some(own) = named.or_else(|| selected().max_by_key(|workload| serves(workload, service)))
    else {
        return false;
    };
    let Some(other) = selected().find(|workload| workload.meta.key != own.meta.key) else {
        return false;
    };
    let program = |workload: &Workload| {
        let image = &workload.template.containers.first()?.image;
        Some(
            image
                .rsplit('/')
                .next()?
                .split([':', '@'])
                .next()?
                .to_owned(),
        )
    };
    let differs = !is_selected(own)
        || program(own) != program(other)
        || serves(own, service) != serves(other, service);
    let object = service.reference();
    let selector = service::format_selector(&service.selector);
    let labels = |workload: &Workload| {
        let labels = service::format_selector(&workload.template_labels);
        field(
            &workload.reference(),
            "spec.template.metadata.labels",
            labels,
        )
    };
    let declared = field(&object, "spec.selector", &selector);
    let evidence = vec![declared, labels(other), labels(own), error.evidence()];
    let own = own.reference().short();
    let other = other.reference().short();
    let facts = [
        ("selector", &*selector),
        ("backend", &*own),
        ("other", &*other),
    ];
    let confidence = if differs {
        confidence::STRONG
    } else {
        confidence
    };
    let finding = Finding::new(causes::SERVICE_SELECTS_OTHER_PODS, &object, confidence)
        .evidence(evidence)
        .facts(&facts);
    cx.report(finding);
    true
}

/// Whether a selector is for the pods of a stopped VM or of a Job.
fn is_for_vm_or_job(cx: &Context<'_>, service: &Service) -> bool {
    let mut vms = cx.inventory().vms.in_namespace(service.meta.namespace());
    let names_vm = vms.any(|vm| {
        service
            .selector
            .iter()
            .any(|(_, value)| value == vm.meta.name())
    });
    let of_kind = |key: &str| key.contains("kubevirt.io") || key.ends_with("job-name");
    names_vm || service.selector.iter().any(|(key, _)| of_kind(key))
}

/// Returns the workloads that a selector was most likely written for: the one with the Service's
/// name, otherwise those whose labels differ least.
pub(crate) fn intended_workloads(cx: &Context<'_>, service: &Service) -> Vec<Arc<Workload>> {
    let index = cx.index(service.meta.namespace());
    let name = service.meta.name();
    let scored = index.all_workloads().iter().filter_map(|workload| {
        let labels = &workload.template_labels;
        let equal = service
            .selector
            .iter()
            .filter(|(key, value)| labels.is(key, value))
            .count();
        let near = service.selector.iter().filter(|(key, value)| {
            labels.get(key).map_or_else(
                || labels.iter().any(|(_, other)| other == *value),
                |other| {
                    other != *value
                        && (similar::is_typo(value, other) || similar::extends(value, other))
                },
            )
        });
        let near = near.count();
        let all = service.selector.iter().count();
        let same_name = workload.meta.name() == name;
        let related = similar::extends(name, workload.meta.name());
        let close = equal + near == all || equal > 0 && equal + 1 == all;
        let fits = same_name
            || close && (related || serves(workload, service))
            || related && equal > 0 && serves(workload, service);
        fits.then_some(((same_name, equal + near, related), workload))
    });
    let scored: Vec<_> = scored.collect();
    let best = scored.iter().map(|(score, _)| *score).max();
    let closest = scored.into_iter().filter(|(score, _)| Some(*score) == best);
    closest.map(|(_, workload)| workload.clone()).collect()
}

/// Whether a workload declares a port that a Service forwards to.
fn serves(workload: &Workload, service: &Service) -> bool {
    let containers = workload.template.all_containers();
    let mut declared = containers.flat_map(|container| &container.ports);
    declared.any(|port| ports::is_target(service, port))
}

/// A workload with no replicas is a fault where a client needs it, unless an autoscaler will start it.
fn scaled_to_zero(cx: &mut Context<'_>, service: &Service, stopped: &Workload) -> bool {
    let object = stopped.reference();
    let title = format!("{} is scaled to zero", object.short());
    if starts_on_demand(cx, stopped) {
        cx.pass(title, "an autoscaler starts it on demand");
        return false;
    }
    let usage = usage::of(cx, service);
    let managed = cx.inventory().apps_managing(&object.kind, &stopped.meta);
    let as_in_git = managed.iter().any(|app| app.sync == SyncStatus::Synced);
    let confidence = match (&usage.error_line, &usage.client) {
        (Some(_), _) => confidence::CERTAIN,
        _ if idled_since(service).is_some() => 0.0,
        (None, Some(_)) if !as_in_git => confidence::SUPPORTED,
        _ if usage.is_used() || was_just_scaled(cx, stopped) => 0.0,
        _ => {
            cx.pass(title, "it has no known client");
            return false;
        }
    };
    report_stopped(cx, service, stopped, usage.evidence().collect(), confidence);
    confidence > 0.0
}

/// Reports a workload without replicas that is needed. With a confidence of 0, it is only a note.
pub(crate) fn report_stopped(
    cx: &mut Context<'_>,
    service: &Service,
    stopped: &Workload,
    mut need: Vec<Evidence>,
    confidence: f64,
) {
    let object = stopped.reference();
    need.insert(0, field(&object, "spec.replicas", "0"));
    let facts = [
        ("service", &**service.meta.name()),
        ("stopped", &**stopped.meta.name()),
        ("idled", idled_since(service).unwrap_or_default()),
    ];
    if confidence > 0.0 {
        cx.overrule(
            format!("{} is scaled to zero", object.short()),
            "a client needs it",
        );
        report_pair(
            cx,
            causes::DEPENDENCY_SCALED_DOWN,
            &object,
            Some(confidence),
            need,
            &facts,
        );
    } else {
        let finding = Finding::note(causes::SCALED_TO_ZERO, &object)
            .evidence(need)
            .facts(&facts);
        cx.report(finding);
    }
}

fn was_just_scaled(cx: &Context<'_>, stopped: &Workload) -> bool {
    let events = cx.events(stopped.kind.kind().as_str(), stopped);
    events
        .iter()
        .any(|event| event.last.is_some_and(|at| cx.is_newer_than(at, 3600)))
}

fn starts_on_demand(cx: &Context<'_>, stopped: &Workload) -> bool {
    let marks = [
        "idling.alpha.openshift.io",
        "serving.knative.dev",
        "downscaler/",
        "sablier.",
    ];
    let keys = stopped
        .meta
        .annotations
        .iter()
        .chain(stopped.meta.labels.iter());
    let marked = keys
        .into_iter()
        .any(|(key, _)| marks.iter().any(|mark| key.starts_with(mark)));
    let scalers = ["ScaledObject", "HTTPScaledObject"]
        .into_iter()
        .filter_map(|kind| cx.inventory().custom(kind));
    let mut scalers = scalers.flat_map(|table| table.in_namespace(stopped.meta.namespace()));
    marked
        || scalers
            .any(|scaler| scaler.text("spec.scaleTargetRef.name") == Some(stopped.meta.name()))
}

/// Returns when `oc idle` stopped the workloads of a Service. Its next request starts them again.
fn idled_since(service: &Service) -> Option<&str> {
    Some(
        service
            .meta
            .annotations
            .get("idling.alpha.openshift.io/idled-at")?,
    )
}

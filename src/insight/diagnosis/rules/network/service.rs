//! Service rules: checks that the selector matches pods and that they serve the ports the Service
//! forwards to.

use std::sync::Arc;

use crate::{
    domain::{Conditions, Kind, Labels, Pod, Service, Text, Time, Workload, counted},
    insight::diagnosis::{
        causes, confidence,
        engine::{context::Context, findings::Finding, signal::field},
        logs::call::Fault,
        lookup::{hostnames, workloads},
        rules::{
            argocd::exclusions,
            network::{load_balancer, selector, target_port},
            pod, workload,
        },
    },
};

/// Maximum number of pods to examine per Service.
const MAX_PODS: usize = 4;
/// Seconds that the EndpointSlice controller is given to list a ready pod.
const SLICE_DELAY: i64 = 120;

/// Examines a Service and its backends. Returns whether it is failing.
pub(crate) fn examine(cx: &mut Context<'_>, service: &Service) -> bool {
    let misconfigured = configuration(cx, service);
    let pods = live_pods(cx, service);
    let mut failing = false;
    // One ready pod keeps a Service up. The others are left to the rules for their workload.
    if !pods.iter().any(|pod| pod.is_ready()) {
        for backend in pods.iter().take(MAX_PODS) {
            cx.descend(&backend.reference(), |cx| {
                failing |= pod::examine(cx, backend)
            });
        }
    }
    if pods.is_empty() {
        for backend in workloads::selected_by(cx, service.meta.namespace(), &service.selector) {
            cx.descend(&backend.reference(), |cx| {
                failing |= workload::examine(cx, &backend)
            });
        }
    }
    misconfigured | failing | load_balancer::examine(cx, service)
}

/// Examines the pods of a Service that an event or a condition reports as unreachable. Returns
/// whether it has pods and none is ready.
pub(crate) fn examine_unreachable(cx: &mut Context<'_>, namespace: &str, text: &str) -> bool {
    let is_unreachable = Fault::of_text(text) == Fault::Unreachable;
    let service = is_unreachable.then(|| hostnames::service_in(cx, namespace, text));
    let pods = service.flatten().map(|service| live_pods(cx, &service));
    let pods = pods.filter(|pods| !pods.iter().any(|pod| pod.is_ready()));
    for backend in pods.iter().flatten().take(MAX_PODS) {
        cx.descend(&backend.reference(), |cx| {
            pod::examine(cx, backend);
        });
    }
    pods.is_some_and(|pods| !pods.is_empty())
}

/// Checks the Services in front of a workload: those that select it, and the one with the same
/// name.
pub(crate) fn in_front_of(cx: &mut Context<'_>, workload: &Workload) -> bool {
    let index = cx.index(workload.meta.namespace());
    let named = cx.inventory().services.get(&workload.meta.key);
    let named = named.filter(|service| index.pods(&service.selector).next().is_none());
    let mut failing = false;
    for service in index.services(&workload.template_labels).chain(named) {
        cx.descend(&service.reference(), |cx| {
            failing |= configuration(cx, service)
        });
    }
    failing
}

/// Compares a Service with its pods and EndpointSlices. Returns whether they disagree so that traffic is lost.
pub(crate) fn configuration(cx: &mut Context<'_>, service: &Service) -> bool {
    let name = &service.meta.key;
    if service.selector.is_empty() && exclusions::examine(cx, service) {
        return true;
    }
    if service.selector.is_empty() || &*service.kind == "ExternalName" {
        cx.skip(&format!("Pods of Service {name}"), "it has no selector");
        return false;
    }
    if !cx.is_read(Kind::Pod, service.meta.namespace()) {
        return cx.inventory().is_described(&service.reference()) && described(cx, service);
    }
    let pods = live_pods(cx, service);
    if pods.is_empty() {
        // A dump may contain the Service without its pods.
        return endpoints(cx, service).is_empty() && selector::without_pods(cx, service);
    }
    cx.pass(
        format!("Service {name} selects {}", counted(pods.len(), "pod")),
        format_selector(&service.selector),
    );
    target_port::examine(cx, service, &pods)
        || stale_slices(cx, service, &pods)
        || super::network_policy::closes_port(cx, service, &pods[0])
}

/// Checks a described Service, of whose pods some or none are known. Returns whether traffic is lost.
fn described(cx: &mut Context<'_>, service: &Service) -> bool {
    let name = &service.meta.key;
    let pods = live_pods(cx, service);
    let addresses = endpoints(cx, service).join(", ");
    let has_endpoints = !addresses.is_empty();
    cx.expect(
        has_endpoints,
        format!("Service {name} has endpoints"),
        format!("Service {name} has no endpoints"),
        addresses,
    );
    if !pods.is_empty() {
        return target_port::examine(cx, service, &pods)
            || !has_endpoints && pods.iter().any(|pod| pod.is_ready());
    }
    if has_endpoints {
        return false;
    }
    !selector::knows_backend(cx, service) || selector::without_pods(cx, service)
}

/// Returns the pods that a Service selects and that have not finished.
pub(crate) fn live_pods(cx: &Context<'_>, service: &Service) -> Vec<Arc<Pod>> {
    let mut pods = workloads::pods_behind(cx, &service.meta.key);
    pods.retain(|pod| !pod.is_finished());
    pods
}

/// Returns the addresses of the ready endpoints whose pods are not known to be deleted or
/// relabelled.
fn endpoints(cx: &Context<'_>, service: &Service) -> Vec<Text> {
    let namespace = service.meta.namespace();
    let index = cx.index(namespace);
    let all = index
        .slices(service.meta.name())
        .iter()
        .flat_map(|slice| &slice.endpoints);
    let unseen = |pod: &str| cx.inventory().pods.find(namespace, pod).is_none();
    all.filter(|(_, ready, pod)| *ready && unseen(pod))
        .map(|(address, ..)| address.clone())
        .collect()
}

/// Reports EndpointSlices that list no endpoint although a pod has long been ready.
fn stale_slices(cx: &mut Context<'_>, service: &Service, pods: &[Arc<Pod>]) -> bool {
    let index = cx.index(service.meta.namespace());
    let slices = index.slices(service.meta.name());
    let Some(slice) = slices.first() else {
        return false;
    };
    if !slices.iter().all(|slice| slice.endpoints.is_empty()) {
        return false;
    }
    let settled = |at: Option<Time>| at.is_some_and(|at| cx.is_older_than(at, SLICE_DELAY));
    let ready = pods.iter().find(|pod| {
        let since = pod
            .conditions
            .as_slice()
            .condition("Ready")
            .and_then(|condition| condition.since.time());
        pod.is_ready() && !pod.ip.is_empty() && settled(since)
    });
    let Some(ready) = ready else {
        return false;
    };
    if !settled(service.meta.created.time()) {
        return false;
    }
    let evidence = vec![
        field(
            &Kind::EndpointSlice.at(&slice.meta.key),
            "endpoints",
            "none",
        ),
        field(&ready.reference(), "status.conditions[Ready]", "True"),
    ];
    cx.fail(
        format!("Service {} has no endpoints", service.meta.key),
        "its pods are ready",
    );
    let finding = Finding::new(
        causes::ENDPOINTS_NOT_UPDATED,
        &service.reference(),
        confidence::LIKELY,
    )
    .evidence(evidence);
    cx.report(finding);
    true
}

/// Formats a selector as `oc get -l` accepts it.
pub(crate) fn format_selector(labels: &Labels) -> String {
    let pairs: Vec<String> = labels
        .iter()
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    pairs.join(",")
}

//! The changes that admission made to a pod: the differences from its template, and their author.

use super::{
    difference::{Area, Delta, Difference},
    pod_spec, revision,
};
use crate::{
    domain::{Pod, PodSpec},
    inventory::Inventory,
};

/// Parts of the annotation keys by which webhooks mark the pods that they change.
const WEBHOOK_MARKS: [&str; 4] = ["inject", "sidecar", "mutat", "patch"];
/// The namespace annotations that add a node selector to every pod.
const NAMESPACE_SELECTORS: [&str; 2] = [
    "openshift.io/node-selector",
    "scheduler.alpha.kubernetes.io/node-selector",
];

/// Returns what admission changed in a pod. `None` if the template that the pod was created from is
/// not known.
pub(crate) fn changes(inventory: &Inventory, pod: &Pod) -> Option<Vec<Difference>> {
    let template = revision::template_of(inventory, pod)?;
    let mut all = pod_spec::differences(template, &pod.spec);
    all.retain(|difference| !is_routine(template, difference));
    Some(all)
}

/// Whether controllers and the API server make such a change on their own.
fn is_routine(template: &PodSpec, difference: &Difference) -> bool {
    match (difference.area, &difference.change) {
        (Area::Storage | Area::Network, _) | (Area::Placement, Delta::Changed) => true,
        // A missing request defaults to the limit.
        (Area::Resources, Delta::Values(None, _)) => {
            let container = difference.container.as_deref();
            let container = container.and_then(|name| template.container(name));
            let resource = difference.field.strip_suffix(" request");
            container
                .zip(resource)
                .is_some_and(|(own, name)| own.limits.get(name).is_some())
        }
        _ => false,
    }
}

/// Names what changed an area of a pod, from the marks that admission plugins leave.
pub(crate) fn author(inventory: &Inventory, pod: &Pod, area: Area) -> String {
    let annotations = &pod.meta.annotations;
    let named = |key, noun| Some(format!("{noun} {}", annotations.get(key)?));
    let plugin = match area {
        Area::Security => named("openshift.io/scc", "SCC")
            .or_else(|| named("kubernetes.io/psp", "PodSecurityPolicy")),
        Area::Resources if annotations.has("vpaUpdates") => Some("a VerticalPodAutoscaler".into()),
        Area::Resources if annotations.has("kubernetes.io/limit-ranger") => {
            Some("the LimitRange of the namespace".into())
        }
        Area::Placement => namespace_selector(inventory, pod),
        _ => None,
    };
    let webhook = || {
        let mut keys = annotations.iter().map(|(key, _)| key);
        let key = keys.find(|key| WEBHOOK_MARKS.iter().any(|mark| key.contains(mark)))?;
        Some(format!("a webhook (see annotation {key})"))
    };
    plugin
        .or_else(webhook)
        .unwrap_or_else(|| "admission".into())
}

fn namespace_selector(inventory: &Inventory, pod: &Pod) -> Option<String> {
    let namespace = inventory.namespaces.find("", pod.meta.namespace())?;
    let mut keys = NAMESPACE_SELECTORS.into_iter();
    let key = keys.find(|key| namespace.meta.annotations.has(key))?;
    Some(format!("annotation {key} of the namespace"))
}

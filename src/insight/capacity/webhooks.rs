//! Finds the admission webhooks that would refuse new pods, because nothing is left to answer for them.

use std::sync::Arc;

use serde_json::Value;

use crate::{
    domain::{
        Labels, Pod, Selector,
        json::{items, text, texts},
    },
    inventory::Inventory,
};

const KINDS: [&str; 2] = [
    "MutatingWebhookConfiguration",
    "ValidatingWebhookConfiguration",
];

/// Returns each webhook that may keep the replacement of one of these pods from being created, with that pod.
pub(super) fn unanswered<'a>(
    inventory: &'a Inventory,
    pods: &[&'a Pod],
) -> Vec<(&'a str, &'a Pod)> {
    let tables = KINDS.iter().filter_map(|kind| inventory.custom(kind));
    let configurations = tables.flat_map(|table| table.iter());
    let hooks = configurations.flat_map(|configuration| configuration.list("webhooks"));
    let mut found = Vec::new();
    for hook in hooks.filter(|hook| must_admit_pods(hook) && stays_down(inventory, hook, pods)) {
        let refused = pods.iter().filter(|pod| selects(inventory, hook, pod));
        found.extend(refused.map(|pod| (text(&hook["name"]), *pod)));
    }
    found
}

fn must_admit_pods(hook: &Value) -> bool {
    let is_for_pods = |rule: &Value| {
        let has = |list: &str, wanted: &str| {
            let mut all = texts(&rule[list]).into_iter();
            all.any(|item| item == wanted || item == "*" || item == "*/*")
        };
        has("operations", "CREATE") && has("apiGroups", "") && has("resources", "pods")
    };
    hook["failurePolicy"] != "Ignore" && items(&hook["rules"]).iter().any(is_for_pods)
}

/// Whether a webhook has no ready pod but those that stop, and would have to admit their replacements.
fn stays_down(inventory: &Inventory, hook: &Value, stopping: &[&Pod]) -> bool {
    let named = &hook["clientConfig"]["service"];
    let namespace = text(&named["namespace"]);
    let service = inventory.services.find(namespace, text(&named["name"]));
    let Some(service) = service.filter(|service| !service.selector.is_empty()) else {
        return false;
    };
    let pods = inventory.pods.in_namespace(namespace).map(Arc::as_ref);
    let mut ready =
        pods.filter(|pod| pod.is_ready() && pod.meta.labels.contains(&service.selector));
    ready.all(|pod| {
        stopping.iter().any(|other| other.meta.key == pod.meta.key) && selects(inventory, hook, pod)
    })
}

/// Whether the selectors of a webhook match a pod. A namespace that was not read has only its name.
fn selects(inventory: &Inventory, hook: &Value, pod: &Pod) -> bool {
    let name = pod.meta.namespace();
    let namespace = inventory.namespaces.find("", name).map_or_else(
        || Labels::new(vec![("kubernetes.io/metadata.name".into(), name.clone())]),
        |namespace| namespace.meta.labels.clone(),
    );
    Selector::of_json(&hook["namespaceSelector"]).matches(&namespace)
        && Selector::of_json(&hook["objectSelector"]).matches(&pod.meta.labels)
}

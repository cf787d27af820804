//! The defaults and bounds that LimitRanges give the resources of a pod.

use serde_json::{Value, json};

use super::{
    Admission,
    template::{CONTAINER_LISTS, containers, quantity},
    validation::requests_above_limits,
};
use crate::domain::{
    BeforeAfter, Quantity,
    json::{items, name, printed, text},
};

/// Judges a change to a pod by the manifests of its namespace's LimitRanges.
pub(crate) fn check(ranges: &[Value], pods: BeforeAfter<&Value>) -> Admission {
    let BeforeAfter { before, after } =
        pods.map(|pod| violations(ranges, &with_defaults(ranges, pod)));
    Admission::of_violations(&before, &after, "the pod is within the bounds".into())
}

/// Fills in requests and limits. A container's own limit is its request before any default is.
pub(super) fn with_defaults(ranges: &[Value], pod: &Value) -> Value {
    let rules = || {
        ranges
            .iter()
            .flat_map(|range| items(&range["spec"]["limits"]))
            .filter(|rule| rule["type"] == "Container")
    };
    // The last value of a resource wins.
    let merged = |defaults: &str, own: &[&Value]| -> Value {
        let lists = rules()
            .map(|rule| &rule[defaults])
            .chain(own.iter().copied());
        lists
            .filter_map(Value::as_object)
            .flat_map(Clone::clone)
            .collect()
    };
    let mut pod = pod.clone();
    for list in CONTAINER_LISTS {
        for container in pod["spec"][list]
            .as_array_mut()
            .into_iter()
            .flatten()
            .filter(|container| container.is_object())
        {
            let [limits, requests] = ["limits", "requests"].map(|key| &container["resources"][key]);
            container["resources"] = json!({
                "limits": merged("default", &[limits]),
                "requests": merged("defaultRequest", &[limits, requests]),
            });
        }
    }
    pod
}

/// Returns the `requests` or `limits` of a whole pod. Init containers run one at a time, beside the
/// sidecars that started before them.
pub(super) fn total(pod: &Value, list: &str, resource: &str) -> Quantity {
    let amount =
        |container: &Value| quantity(&container["resources"][list][resource]).unwrap_or_default();
    let mut sidecars = Quantity::ZERO;
    let mut peak = Quantity::ZERO;
    for container in items(&pod["spec"]["initContainers"]) {
        peak = peak.max(sidecars + amount(container));
        if container["restartPolicy"] == "Always" {
            sidecars = sidecars.plus(amount(container));
        }
    }
    peak.max(sidecars + items(&pod["spec"]["containers"]).iter().map(amount).sum())
}

fn violations(ranges: &[Value], pod: &Value) -> Vec<String> {
    let mut found: Vec<String> = containers(pod).flat_map(requests_above_limits).collect();
    for range in ranges {
        let mut add = |subject: &str, broken: Vec<String>| {
            found.extend(broken.iter().map(|bound| {
                format!("{subject} would have {bound} in LimitRange {}", name(range))
            }));
        };
        for rule in items(&range["spec"]["limits"]) {
            if rule["type"] == "Pod" {
                add(
                    "the pod",
                    broken_bounds(rule, &|list, resource| total(pod, list, resource)),
                );
            }
            if rule["type"] == "Container" {
                for container in containers(pod) {
                    let amount = |list: &str, resource: &str| {
                        quantity(&container["resources"][list][resource]).unwrap_or_default()
                    };
                    add(text(&container["name"]), broken_bounds(rule, &amount));
                }
            }
        }
    }
    found
}

fn broken_bounds(rule: &Value, amount: &dyn Fn(&str, &str) -> Quantity) -> Vec<String> {
    let mut broken = Vec::new();
    for key in ["min", "max", "maxLimitRequestRatio"] {
        for (resource, value) in rule[key].as_object().into_iter().flatten() {
            let request = amount("requests", resource);
            let limit = amount("limits", resource);
            let bound = quantity(value).unwrap_or_default();
            let problem = match key {
                "min" if request < bound => "request below the minimum",
                "max" if limit > bound => "limit above the maximum",
                "maxLimitRequestRatio"
                    if limit
                        .share_of(request)
                        .is_some_and(|ratio| ratio > bound.as_f64()) =>
                {
                    "limit that exceeds its request by more than the ratio"
                }
                _ => continue,
            };
            broken.push(format!("a {resource} {problem} of {}", printed(value)));
        }
    }
    broken
}

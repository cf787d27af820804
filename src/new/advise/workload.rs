//! The placeholders and the manifest of scheduling advice.

use serde_json::Value;

use super::{Place, Target, facts, scalar};
use crate::{
    domain::{Profile, Quantity, Workload},
    new::scaffold::{self, AppOptions, IngressOptions, ScaffoldError, Site},
    yaml,
};

/// The image of a workload that does not exist yet.
pub(crate) const EXAMPLE_IMAGE: &str = "registry.example/app:1.0";

/// Returns the kind, container and resources of a workload, and the node constraints to remove.
pub(super) fn places(profile: &Profile, workload: Option<&Workload>, name: &str) -> Place {
    let spec = workload.map(|workload| &*workload.template);
    let containers = spec.into_iter().flat_map(|spec| &spec.containers);
    let device = spec.and_then(facts::device_of).unwrap_or_default();
    let with_device = containers
        .clone()
        .find(|container| container.limits.get(device).is_some());
    let container = with_device.or_else(|| containers.clone().next());
    let existing = |resource: &str| {
        container.map_or([None; 2], |container| {
            [
                container.requests.get(resource),
                container.limits.get(resource),
            ]
        })
    };
    let small = profile.sizes.get("small").cloned().unwrap_or_default();
    let policy = &profile.policy;
    let ratio = i64::from(policy.limit_ratio.max(1));
    let [cpu, cpu_limit] = complete(
        existing("cpu"),
        [&small.cpu, &small.cpu_limit].map(|text| text.parse().ok()),
        Quantity::from_milli(100),
        ratio,
        policy.large_cpu.to_string().parse().ok(),
    );
    let [memory, memory_limit] = complete(
        existing("memory"),
        [&small.memory, &small.memory_limit].map(|text| text.parse().ok()),
        Quantity::whole(128 << 20),
        ratio,
        format!("{}Gi", policy.large_memory_gib).parse().ok(),
    );
    let devices = existing(device)[1].unwrap_or(Quantity::whole(1));
    let selector = spec.into_iter().flat_map(facts::node_constraints);
    let is_required = spec.is_some_and(|spec| !spec.affinity.node_required.is_empty());
    let kind = workload.map_or("Deployment", |workload| workload.kind.kind().as_str());
    Place::from([
        ("kind", vec![kind.to_owned()]),
        (
            "container",
            vec![scalar(container.map_or(name, |container| &container.name))],
        ),
        ("cpu", vec![scalar(&cpu.to_string())]),
        ("memory", vec![exact(memory)]),
        ("cpu-limit", vec![scalar(&cpu_limit.to_string())]),
        ("memory-limit", vec![exact(memory_limit)]),
        ("device-count", vec![devices.to_string()]),
        (
            "removed-selector",
            selector
                .map(|(key, _)| format!("{}: null", scalar(key)))
                .collect(),
        ),
        (
            "removed-affinity",
            is_required.then(|| "null".to_owned()).into_iter().collect(),
        ),
    ])
}

/// Formats bytes without rounding, which could put a limit below its request.
pub(super) fn exact(bytes: Quantity) -> String {
    let short = Some(bytes.in_manifest());
    let short = short.filter(|text| text.parse().is_ok_and(|parsed: Quantity| parsed == bytes));
    short.unwrap_or_else(|| bytes.to_string())
}

/// Returns a request and a limit that is not below it. Existing values stay. A missing limit is
/// `ratio` times the request, up to `ceiling`.
fn complete(
    existing: [Option<Quantity>; 2],
    defaults: [Option<Quantity>; 2],
    fallback: Quantity,
    ratio: i64,
    ceiling: Option<Quantity>,
) -> [Quantity; 2] {
    let existing = existing.map(|amount| amount.filter(|amount| !amount.is_zero()));
    let [request, limit] = if existing == [None; 2] {
        defaults
    } else {
        existing
    };
    // as in Kubernetes, a missing request equals the limit
    let request = request.or(limit).unwrap_or(fallback);
    let scaled = request.times(ratio);
    let limit = limit.unwrap_or_else(|| ceiling.map_or(scaled, |ceiling| scaled.min(ceiling)));
    [request, limit.max(request)]
}

/// The reason why the manifests of a new workload cannot be generated.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ManifestError {
    #[error(transparent)]
    Scaffold(#[from] ScaffoldError),
    #[error("the advice is not valid YAML: {0}")]
    Parse(#[from] Box<yaml::Error>),
    #[error("the manifest cannot be written as YAML: {0}")]
    Write(#[from] serde_saphyr::SerializeError),
}

/// Applies the patch of scheduling advice to the manifests of a new application. A patch alone
/// cannot create a workload.
pub(crate) fn new_workload(
    site: Site<'_>,
    target: &Target,
    patch: &str,
) -> Result<String, ManifestError> {
    let options = AppOptions {
        image: EXAMPLE_IMAGE.into(),
        size: "small".into(),
        replicas: 1,
        ingress: IngressOptions {
            disabled: true,
            ..IngressOptions::default()
        },
        ..AppOptions::default()
    };
    let mut objects = scaffold::app_objects(site, &target.name, &target.namespace, &options)?;
    if let Some(deployment) = objects.first_mut() {
        merge(deployment, yaml::value(patch).map_err(Box::new)?);
    }
    let documents = objects.iter().map(yaml::to_string);
    let text = documents.collect::<Result<Vec<_>, _>>()?.join("---\n");
    Ok(text.trim_end().to_owned())
}

/// Merges maps by key and lists by position.
fn merge(target: &mut Value, patch: Value) {
    match (target, patch) {
        (Value::Object(fields), Value::Object(patch)) => {
            for (key, value) in patch {
                merge(fields.entry(key).or_insert(Value::Null), value);
            }
        }
        (Value::Array(items), Value::Array(patch)) => {
            for (item, value) in items.iter_mut().zip(patch) {
                merge(item, value);
            }
        }
        (target, patch) => *target = patch,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_limit_is_never_below_its_request() {
        let amounts = |texts: [&str; 2]| texts.map(|text| text.parse::<Quantity>().ok());
        for (existing, expected) in [
            (["", ""], ["100m", "500m"]),
            (["750m", ""], ["750m", "3"]),
            (["2", ""], ["2", "4"]),
            (["6", ""], ["6", "6"]),
            (["", "50m"], ["50m", "50m"]),
            (["1", "8"], ["1", "8"]),
        ] {
            let defaults = amounts(["100m", "500m"]);
            let ceiling = Some(Quantity::whole(4));
            let found = complete(amounts(existing), defaults, Quantity::ZERO, 4, ceiling);
            assert_eq!(found.map(Some), amounts(expected), "{existing:?}");
        }
    }
}

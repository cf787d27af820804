//! Compares manifests as the API server and kustomize treat them.

use serde_json::Value;

use crate::{
    domain::{
        Quantity,
        edit::{FieldPath, PathStep},
        json::items,
    },
    gitops::source::target::{group, kind},
};

/// Keys whose values are quantities, which the server rewrites: `1024Mi` becomes `1Gi`.
const QUANTITIES: [&str; 6] = [
    "cpu",
    "memory",
    "storage",
    "ephemeral-storage",
    "sizeLimit",
    "guest",
];

/// Returns the last mapping key of a path.
pub(in crate::gitops) fn last_key(steps: &[PathStep]) -> &str {
    let key = steps.iter().rev().find_map(|step| match step {
        PathStep::Key(key) => Some(&**key),
        _ => None,
    });
    key.unwrap_or_default()
}

/// Returns the field by which a strategic merge patch identifies the items of the list `key`.
/// Without one the list is replaced, as are all lists of custom resources.
pub(crate) fn merge_key(manifest: &Value, key: &str) -> Option<&'static str> {
    let group = group(manifest);
    let is_built_in = !group.contains('.') || group == "admissionregistration.k8s.io";
    match key {
        _ if !is_built_in => None,
        "containers" | "initContainers" | "env" | "volumes" | "secrets" | "webhooks" => {
            Some("name")
        }
        "imagePullSecrets" if kind(manifest) != "ServiceAccount" => Some("name"),
        "ports" if kind(manifest) == "Service" => Some("port"),
        "ports" => Some("containerPort"),
        "volumeMounts" => Some("mountPath"),
        "volumeDevices" => Some("devicePath"),
        "hostAliases" => Some("ip"),
        "topologySpreadConstraints" => Some("topologyKey"),
        _ => None,
    }
}

/// Whether the server leaves this value out.
pub(crate) fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null | Value::Bool(false) => true,
        Value::Bool(true) => false,
        Value::Number(number) => number.as_i64() == Some(0),
        Value::String(text) => text.is_empty(),
        Value::Array(items) => items.is_empty(),
        Value::Object(fields) => fields.values().all(is_empty),
    }
}

/// Whether `live` says all that `declared` says. It may have more fields, which are defaults.
pub(in crate::gitops) fn covers(key: &str, live: &Value, declared: &Value) -> bool {
    match (live, declared) {
        (_, Value::Null) => true,
        (Value::Null, _) => is_empty(declared),
        (Value::Object(_), Value::Object(fields)) => {
            let mut fields = fields.iter();
            fields.all(|(key, field)| covers(key, &live[key], field))
        }
        (Value::Array(live), Value::Array(declared)) => {
            same_items(live, declared, |live, declared| covers(key, live, declared))
        }
        _ => same_scalar(key, live, declared),
    }
}

/// Whether two values are equal, apart from the spelling of quantities and the order of objects in
/// a list.
pub(in crate::gitops) fn same(key: &str, left: &Value, right: &Value) -> bool {
    difference(key, left, right).is_none()
}

/// Returns the path of the first difference.
pub(in crate::gitops) fn difference(key: &str, left: &Value, right: &Value) -> Option<FieldPath> {
    let below = |step, mut path: FieldPath| {
        path.0.insert(0, step);
        path
    };
    match (left, right) {
        (Value::Object(ours), Value::Object(theirs)) => {
            ours.keys().chain(theirs.keys()).find_map(|key| {
                let path = difference(key, &left[key], &right[key])?;
                Some(below(PathStep::Key(key.clone()), path))
            })
        }
        (Value::Array(ours), Value::Array(theirs)) if ours.len() == theirs.len() => {
            if same_items(ours, theirs, |ours, theirs| same(key, ours, theirs)) {
                return None;
            }
            (0..ours.len()).find_map(|index| {
                let path = difference(key, &ours[index], &theirs[index])?;
                Some(below(PathStep::Index(index), path))
            })
        }
        // Removing the last entry leaves an empty collection or nothing.
        (Value::Null, other) | (other, Value::Null) if is_hollow(other) => None,
        _ => (!same_scalar(key, left, right)).then(FieldPath::default),
    }
}

fn is_hollow(value: &Value) -> bool {
    match value {
        Value::Object(fields) => fields.is_empty(),
        Value::Array(_) | Value::Null => items(value).is_empty(),
        _ => false,
    }
}

/// A strategic merge patch moves the objects that it names to the front, so their order is ignored.
fn same_items(left: &[Value], right: &[Value], equal: impl Fn(&Value, &Value) -> bool) -> bool {
    let in_order = || {
        left.iter()
            .zip(right)
            .all(|(left, right)| equal(left, right))
    };
    let in_any_order = || {
        let mut unmatched: Vec<&Value> = left.iter().collect();
        right.iter().all(|item| {
            let found = unmatched.iter().position(|other| equal(other, item));
            item.is_object() && found.map(|index| unmatched.remove(index)).is_some()
        })
    };
    left.len() == right.len() && (in_order() || in_any_order())
}

fn same_scalar(key: &str, left: &Value, right: &Value) -> bool {
    let quantity = |value: &Value| match value {
        Value::String(text) => text.parse::<Quantity>().ok(),
        other => other.to_string().parse().ok(),
    };
    let resource = key
        .trim_start_matches("requests.")
        .trim_start_matches("limits.");
    let is_quantity = QUANTITIES.contains(&resource) || key.ends_with("/gpu") || key == "pods";
    left == right || (is_quantity && quantity(left).is_some_and(|own| quantity(right) == Some(own)))
}

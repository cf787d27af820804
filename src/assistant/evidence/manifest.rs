//! Turns a masked manifest into a draft: YAML without boilerplate, with a rank for each line.

use serde_json::Value;

use super::{
    Format,
    draft::{Draft, Line},
};
use crate::{domain::ObjectRef, yaml};

/// Fields of `metadata` that only the API server needs.
const BOOKKEEPING: [&str; 5] = [
    "uid",
    "resourceVersion",
    "selfLink",
    "generateName",
    "managedFields",
];
/// Fields that never explain a fault, at any depth.
const NOISE: [&str; 9] = [
    "containerID",
    "lastProbeTime",
    "lastHeartbeatTime",
    "blockOwnerDeletion",
    "bootID",
    "caBundle",
    "openAPIV3Schema",
    "terminationMessagePath",
    "terminationMessagePolicy",
];
/// Fields with the values that the API server gives them by default.
const DEFAULTS: [(&str, &str); 5] = [
    ("schedulerName", "default-scheduler"),
    ("preemptionPolicy", "PreemptLowerPriority"),
    ("sessionAffinity", "None"),
    ("protocol", "TCP"),
    ("dnsPolicy", "ClusterFirst"),
];
/// The start of the name of the token volume that every pod has.
const TOKEN_VOLUME: &str = "kube-api-access-";
/// The tolerations that every pod gets, for five minutes.
const DEFAULT_TOLERATIONS: [&str; 2] = [
    "node.kubernetes.io/not-ready",
    "node.kubernetes.io/unreachable",
];
/// A line with more bytes is split at its escaped line breaks.
const LONG_LINE: usize = 1_000;
/// Fields that state what is wrong.
const COMPLAINTS: [&str; 6] = [
    "message",
    "reason",
    "error",
    "phase",
    "exitCode",
    "failureReason",
];

/// The kinds that one line can describe, each with the fields of that line.
#[rustfmt::skip]
const SUMMARIES: [(&str, &[&str]); 8] = [
    ("Pod", &["/status/phase", "/metadata/labels", "/spec/nodeName", "/status/podIP", "/status/startTime"]),
    ("ReplicaSet", &["/metadata/creationTimestamp", "/spec/replicas", "/status/readyReplicas", "/status/conditions"]),
    ("ControllerRevision", &["/metadata/creationTimestamp", "/revision"]),
    ("EndpointSlice", &["/ports", "/endpoints"]),
    ("Node", &["/spec", "/status/addresses", "/status/allocatable", "/status/nodeInfo/kubeletVersion", "/status/nodeInfo/osImage", "/status/nodeInfo/kernelVersion", "/metadata/labels"]),
    ("CSINode", &["/spec/drivers"]),
    ("Namespace", &["/metadata/labels", "/metadata/annotations"]),
    ("ServiceAccount", &["/metadata/annotations", "/imagePullSecrets", "/automountServiceAccountToken"]),
];

/// Describes an object in one line, if its kind has such a form.
pub(super) fn summary(object: &ObjectRef, manifest: &Value) -> Option<String> {
    let (_, paths) = SUMMARIES.iter().find(|(kind, _)| object.kind == *kind)?;
    let field = |path: &&str| {
        Some(format!(
            "{} {}",
            path.rsplit('/').next()?,
            manifest.pointer(path)?
        ))
    };
    Some(Vec::from_iter(paths.iter().filter_map(field)).join("  "))
}

/// Returns a manifest without the fields that never explain a fault.
pub(super) fn without_boilerplate(manifest: &Value) -> Value {
    let mut manifest = manifest.clone();
    if let Some(metadata) = manifest.get_mut("metadata").and_then(Value::as_object_mut) {
        metadata.retain(|name, _| !BOOKKEEPING.contains(&name.as_str()));
    }
    if manifest["kind"] == "Node"
        && let Some(status) = manifest.get_mut("status").and_then(Value::as_object_mut)
    {
        status.shift_remove("images");
    }
    for (name, part) in manifest.as_object_mut().into_iter().flatten() {
        // These keys are the user's own.
        if name != "data" {
            prune(part);
        }
    }
    manifest
}

fn prune(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|name, value| {
                let is_default =
                    |(field, default): &(&str, &str)| name == field && value == default;
                // Another null may be the fault, such as a node without CSI drivers.
                let is_unset_time = value.is_null() && name.contains("Time");
                !(is_unset_time
                    || NOISE.contains(&name.as_str())
                    || DEFAULTS.iter().any(is_default))
            });
            fields.values_mut().for_each(prune);
        }
        Value::Array(items) => {
            items.retain(|item| !is_injected(item));
            items.iter_mut().for_each(prune);
        }
        _ => {}
    }
}

/// Whether an item of a list is one that admission adds to every pod.
fn is_injected(item: &Value) -> bool {
    let text = |field: &str| item[field].as_str().unwrap_or_default();
    text("name").starts_with(TOKEN_VOLUME)
        || (DEFAULT_TOLERATIONS.contains(&text("key")) && item["tolerationSeconds"] == 300)
}

/// Whether a line is all Base64, as those of a certificate are.
fn is_encoded(line: &str) -> bool {
    line.len() >= 64
        && line
            .bytes()
            .all(|byte| byte.is_ascii_alphanumeric() || b"+/=".contains(&byte))
}

/// Creates the draft of a manifest. Lines for which `is_named` holds are kept the longest.
pub(super) fn draft(
    object: &ObjectRef,
    manifest: &Value,
    is_named: impl Fn(&str) -> bool,
) -> Draft {
    let text = yaml::to_string(manifest).unwrap_or_else(|_| format!("{manifest:#}"));
    let mut lines = Vec::new();
    // The lines above that enclose the current one, each with its depth and its key.
    let mut path: Vec<(usize, usize, &str)> = Vec::new();
    for line in text.lines().filter(|line| !line.trim().is_empty()) {
        let content = line.trim_start();
        let item = content.strip_prefix("- ");
        // A list is not indented, so an item is half a level below its key.
        let depth = 2 * (line.len() - content.len()) + usize::from(item.is_some());
        path.retain(|(_, above, _)| *above < depth);
        let parent = path.last().map(|(at, ..)| *at);
        let key = item
            .unwrap_or(content)
            .split(':')
            .next()
            .unwrap_or_default();
        path.push((lines.len(), depth, key));
        let keys: Vec<&str> = path.iter().map(|(.., key)| *key).collect();
        let rank = match keys[..] {
            ["kind"] | ["metadata", "name" | "namespace" | "deletionTimestamp"] => 0,
            ["status", ..] if keys.iter().any(|key| COMPLAINTS.contains(key)) => 1,
            ["status", "conditions", .., "type" | "status"] => 1,
            _ if is_named(content) => 2,
            ["metadata", "annotations", ..] | ["status", ..] => 4,
            ["data", _, ..] if content.starts_with('#') || is_encoded(content) => 4,
            _ => 3,
        };
        // A file with carriage returns is one quoted line, whose middle must not be cut.
        let parts = line.split_inclusive(if line.len() > LONG_LINE { "\\n" } else { "\n" });
        lines.extend(parts.map(|part| Line::masked(part, rank, parent)));
    }
    Draft {
        id: format!("object:{}", object.short()),
        title: object.to_string(),
        object: Some(object.clone()),
        format: Format::Yaml,
        distance: 0,
        lines,
    }
}

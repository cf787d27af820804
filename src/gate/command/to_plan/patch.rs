//! Computes the result of a patch for the few fields that guard data, so that its spelling does not matter.

use serde_json::{Value, json};

use crate::{
    domain::{
        Object,
        json::{items, text},
    },
    insight::volumes::keeping::RETAIN,
};

pub(super) const FINALIZERS: &str = "/metadata/finalizers";
pub(super) const RECLAIM_POLICY: &str = "/spec/persistentVolumeReclaimPolicy";
pub(super) const CLAIM_REF: &str = "/spec/claimRef";

/// Returns the guarding fields of a PVC or a PV, with a stand-in for each that it lacks or that was not
/// read. The policy is always Retain, because the gate may keep the volume before the command runs.
pub(super) fn guards_of(object: Option<&Object>) -> Value {
    let finalizers = object
        .into_iter()
        .flat_map(|object| object.meta().finalizers.iter());
    let mut finalizers: Vec<&str> = finalizers.map(|name| &**name).collect();
    if finalizers.is_empty() {
        finalizers.push("unknown");
    }
    let claim = match object {
        Some(Object::Volume(pv)) => pv.claim.as_ref(),
        _ => None,
    };
    let (namespace, name, uid) = claim.map_or(("", "", ""), |(key, uid)| {
        (key.namespace.as_str(), key.name.as_str(), uid.as_str())
    });
    let claim_ref = json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "namespace": namespace, "name": name, "uid": uid, "resourceVersion": ""});
    json!({
        "metadata": {"finalizers": finalizers},
        "spec": {"persistentVolumeReclaimPolicy": RETAIN, "claimRef": claim_ref},
    })
}

/// Applies a patch to an object of which only the field at `pointer` is complete. Returns `None` if what
/// becomes of that field cannot be computed.
pub(super) fn apply(
    mut object: Value,
    pointer: &str,
    patch: &Value,
    is_strategic: bool,
) -> Option<Value> {
    if patch.is_array() {
        let operations = items(patch)
            .iter()
            .filter(|operation| may_write(operation, pointer));
        let operations: json_patch::Patch =
            serde_json::from_value(operations.cloned().collect()).ok()?;
        json_patch::patch(&mut object, &operations).ok()?;
        return Some(object);
    }
    let mut patch = patch.clone();
    if is_strategic {
        if has_directive(&patch, pointer) {
            return None;
        }
        // A strategic patch adds its finalizers to the others. An empty list is meant to remove them.
        if let Some(Value::Array(added)) = patch.pointer_mut(FINALIZERS)
            && !added.is_empty()
        {
            added.extend_from_slice(items(&object["metadata"]["finalizers"]));
        }
    }
    json_patch::merge(&mut object, &patch);
    Some(object)
}

/// Whether an operation of a JSON patch writes to a field, into it, or to an object that has it.
fn may_write(operation: &Value, pointer: &str) -> bool {
    let overlaps = |path: &str| {
        let mut steps = path.split('/').zip(pointer.split('/'));
        steps.all(|(own, wanted)| own == wanted)
    };
    match text(&operation["op"]) {
        "test" => false,
        "move" => overlaps(text(&operation["path"])) || overlaps(text(&operation["from"])),
        _ => overlaps(text(&operation["path"])),
    }
}

/// Whether a strategic patch has a key such as `$patch` on the way to a field, or in it.
fn has_directive(patch: &Value, pointer: &str) -> bool {
    let ends = pointer
        .match_indices('/')
        .map(|(at, _)| at)
        .chain([pointer.len()]);
    let levels = ends.filter_map(|end| patch.pointer(&pointer[..end])?.as_object());
    levels.flatten().any(|(key, _)| match key.split_once('/') {
        Some(("$deleteFromPrimitiveList", list)) => pointer.ends_with(list),
        _ => key == "$patch" || key == "$retainKeys",
    })
}

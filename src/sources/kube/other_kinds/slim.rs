//! Removes secrets and large fields from objects whose schema is unknown.

use serde_json::Value;

use super::selection;
use crate::{domain::ApiKind, mask::without_secrets};

/// Maximum bytes of JSON kept for `spec`, and for `status` not counting its conditions.
const MAX_PART_BYTES: usize = 8 << 10;
/// Fields that are of no use to diagnosis, at any depth: certificates, and Helm values as text.
const UNUSED: [&str; 3] = ["caBundle", "valuesContent", "openAPIV3Schema"];

/// The fields that are kept of Velero's records of volumes, of which there can be thousands.
const RECORD_SPEC: [&str; 5] = [
    "pod",
    "volume",
    "sourceNamespace",
    "sourcePVC",
    "targetVolume",
];
const RECORD_STATUS: [&str; 3] = ["phase", "message", "completionTimestamp"];

/// Prepares an object for storage: drops unused and large fields and masks secrets.
pub(super) fn slim(kind: &ApiKind, object: &mut Value) {
    if is_guard(kind, object) {
        return;
    }
    drop_unused(object);
    if selection::is_backup_record(kind) {
        keep_only(object.get_mut("spec"), &RECORD_SPEC);
        keep_only(object.get_mut("status"), &RECORD_STATUS);
    }
    if let Some(spec) = object.get_mut("spec").and_then(Value::as_object_mut) {
        // Helm values can contain anything under any name.
        spec.shift_remove("values");
    }
    for part in ["spec", "status"] {
        if let Some(part) = object.get_mut(part) {
            shrink(part);
        }
    }
    without_secrets(kind, object);
}

/// Whether it is a policy of the guard. Those hold no secret, and are compared whole with their manifests.
fn is_guard(kind: &ApiKind, object: &Value) -> bool {
    let name = object["metadata"]["name"].as_str().unwrap_or_default();
    kind.name == "ValidatingAdmissionPolicy" && name.starts_with("redbutton-guard-")
}

fn keep_only(part: Option<&mut Value>, names: &[&str]) {
    if let Some(fields) = part.and_then(Value::as_object_mut) {
        fields.retain(|name, _| names.contains(&name.as_str()));
    }
}

fn drop_unused(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            fields.retain(|name, _| !UNUSED.contains(&name.as_str()));
            fields.values_mut().for_each(drop_unused);
        }
        Value::Array(items) => items.iter_mut().for_each(drop_unused),
        _ => {}
    }
}

/// Drops the largest fields until the rest is small enough. Always keeps `conditions` and
/// `message`, which describe health.
fn shrink(part: &mut Value) {
    let Some(fields) = part.as_object_mut() else {
        return;
    };
    let mut sizes: Vec<(usize, String)> = fields
        .iter()
        .filter(|(name, _)| !["conditions", "message"].contains(&name.as_str()))
        .map(|(name, value)| (value.to_string().len(), name.clone()))
        .collect();
    sizes.sort_unstable();
    let mut kept = 0;
    for (size, name) in sizes {
        kept += size;
        if kept > MAX_PART_BYTES {
            fields.shift_remove(&name);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn slimmed(name: &str, group: &str, mut object: Value) -> Value {
        slim(&ApiKind::guessed(name, group), &mut object);
        object
    }

    #[test]
    fn drops_large_fields_and_keeps_conditions() {
        let long = "x".repeat(MAX_PART_BYTES);
        let object = json!({
            "spec": {"install": long, "replaces": "a.v1", "hook": {"caBundle": "AAAA"}},
            "status": {"phase": "Failed", "conditions": [{"message": long}]},
        });
        let kept = slimmed(
            "ClusterServiceVersion",
            "operators.coreos.com",
            object.clone(),
        );
        assert_eq!(kept["spec"], json!({"replaces": "a.v1", "hook": {}}));
        assert_eq!(kept["status"], object["status"]);
    }

    #[test]
    fn masks_secrets_and_keeps_references_to_them() {
        let reference = json!({"name": "vault-token", "key": "token"});
        let object = json!({
            "spec": {
                "auth": {"tokenSecretRef": reference, "password": "hunter2"},
                "credentials": {"admin": "hunter2"},
                "values": {"anything": "hunter2"},
                "config": "[db]\npass = hunter2\n",
                "template": {"stringData": {"any": "hunter2"}},
                "url": "https://me:hunter2@vault:8200",
            },
            "status": {"token": "hunter2"},
        });
        let kept = slimmed("SecretStore", "external-secrets.io", object);
        assert!(!kept.to_string().contains("hunter2"), "{kept}");
        assert_eq!(kept["spec"]["auth"]["tokenSecretRef"], reference);
        let client = json!({"metadata": {"name": "console"}, "anything": "hunter2"});
        let kept = slimmed("OAuthClient", "oauth.openshift.io", client);
        assert_eq!(kept["metadata"]["name"], "console");
        assert!(!kept.to_string().contains("hunter2"), "{kept}");
    }
}

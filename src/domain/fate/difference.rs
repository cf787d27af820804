//! Whether Argo CD finds a live object OutOfSync, which is what starts an automatic sync.

use serde_json::Value;

use crate::domain::{declared::manifest::annotation, json::items};

const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// What Argo CD adds to a manifest before it applies it.
const TRACKING: [(&str, &str); 2] = [
    ("/metadata/annotations", "argocd.argoproj.io/tracking-id"),
    ("/metadata/labels", "app.kubernetes.io/instance"),
];

/// Whether Argo CD is sure to see no difference between a live object and its manifest.
///
/// It notices a field that has left Git only in the record of the last apply. An object that it has replaced has
/// no such record. That of a server-side apply is not compared here, so such an object may always differ.
pub(crate) fn is_in_sync(live: &Value, manifest: &Value) -> bool {
    let mut managers = items(&live["metadata"]["managedFields"]).iter();
    if managers.any(|manager| manager["operation"] == "Apply") || !contains(live, manifest) {
        return false;
    }
    match annotation(live, LAST_APPLIED) {
        "" => true,
        record => serde_json::from_str(record)
            .is_ok_and(|applied| contains(manifest, &without_tracking(applied))),
    }
}

fn without_tracking(mut applied: Value) -> Value {
    for (pointer, key) in TRACKING {
        if let Some(Value::Object(pairs)) = applied.pointer_mut(pointer) {
            pairs.shift_remove(key);
        }
    }
    applied
}

/// Whether `whole` has every value of `part`, and its lists have no further items.
fn contains(whole: &Value, part: &Value) -> bool {
    match part {
        Value::Object(fields) => fields
            .iter()
            .all(|(key, value)| contains(&whole[key], value)),
        Value::Array(parts) => {
            let wholes = items(whole);
            wholes.len() == parts.len()
                && wholes
                    .iter()
                    .zip(parts)
                    .all(|(whole, part)| contains(whole, part))
        }
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => whole == part,
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn service(ports: &[u16], labels: &Value) -> Value {
        let ports: Vec<Value> = ports.iter().map(|port| json!({"port": port})).collect();
        json!({"metadata": {"name": "web", "labels": labels}, "spec": {"ports": ports}})
    }

    #[test]
    fn defaults_are_no_difference_and_other_values_are() {
        let labels = json!({"team": "a"});
        let mut live = service(&[80, 443], &labels);
        live["spec"]["ports"][0]["protocol"] = "TCP".into();
        assert!(is_in_sync(&live, &service(&[80, 443], &labels)));
        assert!(!is_in_sync(&live, &service(&[80], &labels)));
        assert!(!is_in_sync(&live, &service(&[80, 8443], &labels)));
    }

    #[test]
    fn a_removed_field_shows_only_in_a_record_of_the_last_apply() {
        let manifest = service(&[80], &json!({"team": "a"}));
        let without_label = service(&[80], &json!({}));
        assert!(is_in_sync(&manifest, &without_label));

        let mut applied = manifest.clone();
        applied["metadata"]["annotations"]["argocd.argoproj.io/tracking-id"] = "shop".into();
        let mut live = applied.clone();
        live["metadata"]["annotations"][LAST_APPLIED] = applied.to_string().into();
        assert!(is_in_sync(&live, &manifest));
        assert!(!is_in_sync(&live, &without_label));

        let mut live = manifest.clone();
        live["metadata"]["managedFields"] = json!([{"operation": "Apply"}]);
        assert!(!is_in_sync(&live, &without_label));
    }
}

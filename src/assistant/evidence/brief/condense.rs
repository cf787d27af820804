//! Removes from a manifest what the heading of its piece, its template or its other fields say.

use serde_json::{Map, Value};

/// Fields that only keep the books, at any depth outside the user's own data.
const BOOKKEEPING: [&str; 10] = [
    "argocd.argoproj.io/tracking-id",
    "deployment.kubernetes.io/revision",
    "imageID",
    "lastUpdateTime",
    "pod-template-hash",
    "progressDeadlineSeconds",
    "revisionHistoryLimit",
    "hostIPs",
    "podIPs",
    "uid",
];
/// The conditions that only sum up other fields.
const REPEATED: [&str; 5] = [
    "Available",
    "ContainersReady",
    "Initialized",
    "PodReadyToStartContainers",
    "Ready",
];

/// Returns a shorter manifest. That of a pod keeps only what differs from the `workload` that made it.
pub(super) fn manifest(full: &Value, workload: Option<&Value>) -> Value {
    let mut short = full.clone();
    let Some(fields) = short.as_object_mut() else {
        return short;
    };
    fields.shift_remove("apiVersion");
    if let Some(Value::Object(metadata)) = fields.get_mut("metadata") {
        metadata.retain(|name, _| !["name", "namespace"].contains(&name.as_str()));
        if let Some(Value::Array(owners)) = metadata.get_mut("ownerReferences") {
            for owner in owners {
                let part = |name: &str| owner[name].as_str().unwrap_or_default().to_owned();
                *owner = format!("{}/{}", part("kind"), part("name")).into();
            }
        }
    }
    if let Some(workload) = workload {
        for part in ["metadata", "spec"] {
            if let Some(Value::Object(own)) = fields.get_mut(part) {
                drop_equal(own, &workload["spec"]["template"][part]);
            }
        }
    }
    if ["Pod", "Deployment"]
        .iter()
        .any(|kind| full["kind"] == *kind)
        && let Some(Value::Object(status)) = fields.get_mut("status")
    {
        status.retain(|name, value| match value {
            Value::Array(conditions) if name == "conditions" => {
                conditions.retain(says_more);
                !conditions.is_empty()
            }
            _ => true,
        });
    }
    for (name, part) in short.as_object_mut().into_iter().flatten() {
        if name != "data" {
            drop_bookkeeping(part);
        }
    }
    short
}

/// Whether a condition says more than the states of the containers or the numbers of replicas.
fn says_more(condition: &Value) -> bool {
    let is_bad = condition["status"] != "True"
        || condition["type"] == "ReplicaFailure"
        || condition["type"] == "DisruptionTarget";
    is_bad && !REPEATED.iter().any(|kind| condition["type"] == *kind)
}

/// Removes the fields that a template has too. An item of a list keeps its name.
fn drop_equal(own: &mut Map<String, Value>, template: &Value) {
    own.retain(|name, value| {
        let theirs = &template[name];
        if let Value::Array(items) = &mut *value
            && let Value::Array(others) = theirs
        {
            items.retain_mut(|item| {
                let twin = others
                    .iter()
                    .find(|other| !item["name"].is_null() && other["name"] == item["name"]);
                match (twin, item) {
                    (Some(twin), Value::Object(fields)) => {
                        drop_equal(fields, twin);
                        let differs = !fields.is_empty();
                        fields.insert("name".into(), twin["name"].clone());
                        differs
                    }
                    (_, item) => !others.contains(item),
                }
            });
            return !items.is_empty();
        }
        value != theirs
    });
}

fn drop_bookkeeping(value: &mut Value) {
    match value {
        Value::Object(fields) => fields.retain(|name, inner| {
            let had_fields = inner.as_object().is_some_and(|own| !own.is_empty());
            drop_bookkeeping(inner);
            let is_emptied = had_fields && inner.as_object().is_some_and(Map::is_empty);
            !is_emptied && !BOOKKEEPING.contains(&name.as_str())
        }),
        Value::Array(items) => items.iter_mut().for_each(drop_bookkeeping),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn a_pod_keeps_what_admission_changed_and_an_empty_selector_stays() {
        let template = json!({"containers": [{"name": "a", "image": "a:1"}, {"name": "b"}]});
        let pod = json!({"kind": "Pod", "spec": {"nodeName": "n", "selector": {}, "containers": [
            {"name": "a", "image": "a:1", "securityContext": {"runAsUser": 9}}, {"name": "b"}]}});
        let workload = json!({"spec": {"template": {"spec": template}}});
        assert_eq!(
            manifest(&pod, Some(&workload))["spec"],
            json!({"nodeName": "n", "selector": {}, "containers": [{"securityContext": {"runAsUser": 9}, "name": "a"}]})
        );
    }
}

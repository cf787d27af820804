//! Merge patch, strategic merge patch and JSON patch.

pub(crate) use json_patch::merge;
use json_patch::{PatchErrorKind, PatchOperation};
use serde_json::Value;

/// Applies a strategic merge patch, as far as kubectl needs it: lists of named items are merged by
/// name.
pub(crate) fn strategic(target: &mut Value, patch: &Value) {
    match (target, patch) {
        (Value::Object(target), Value::Object(patch)) => {
            for (key, value) in patch {
                if key.starts_with("$setElementOrder") || key == "$retainKeys" {
                    continue;
                }
                if value.is_null() {
                    target.remove(key);
                } else {
                    strategic(target.entry(key.clone()).or_insert(Value::Null), value);
                }
            }
        }
        (Value::Array(target), Value::Array(patch)) => merge_lists(target, patch),
        (target, patch) => *target = patch.clone(),
    }
}

fn merge_lists(target: &mut Vec<Value>, patch: &[Value]) {
    const KEYS: [&str; 5] = ["name", "type", "key", "mountPath", "ip"];
    let key = KEYS
        .into_iter()
        .find(|key| !patch.is_empty() && patch.iter().all(|item| item[*key].is_string()));
    let Some(key) = key else {
        *target = patch.to_vec();
        return;
    };
    for item in patch {
        let at = target
            .iter()
            .position(|existing| existing[key] == item[key]);
        if item["$patch"] == "delete" {
            if let Some(at) = at {
                target.remove(at);
            }
            continue;
        }
        match at {
            Some(at) => strategic(&mut target[at], item),
            None => target.push(item.clone()),
        }
    }
}

/// A JSON patch that cannot be applied.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PatchError {
    #[error(transparent)]
    Malformed(#[from] serde_json::Error),
    /// The message is that of the API server.
    #[error("testing value {} failed", .0.path)]
    TestFailed(#[source] json_patch::PatchError),
    #[error(transparent)]
    Failed(json_patch::PatchError),
}

/// Applies a JSON patch (RFC 6902).
///
/// # Errors
/// Fails at the first operation that cannot be applied.
pub(crate) fn json(target: &mut Value, operations: &Value) -> Result<(), PatchError> {
    for operation in serde_json::from_value::<Vec<PatchOperation>>(operations.clone())? {
        // For the API server, a missing value equals null.
        if let PatchOperation::Test(test) = &operation
            && test.value.is_null()
            && target.pointer(test.path.as_str()).is_none()
        {
            continue;
        }
        json_patch::patch(target, &[operation]).map_err(|err| match err.kind {
            PatchErrorKind::TestFailed => PatchError::TestFailed(err),
            _ => PatchError::Failed(err),
        })?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json as value;

    #[test]
    fn strategic_merges_named_lists() {
        let mut pod = value!({"spec": {"containers": [{"name": "a", "image": "1"}, {"name": "b", "image": "1"}]}});
        strategic(
            &mut pod,
            &value!({"spec": {"containers": [{"name": "b", "image": "2"}]}}),
        );
        assert_eq!(
            pod["spec"]["containers"],
            value!([{"name": "a", "image": "1"}, {"name": "b", "image": "2"}])
        );
    }

    #[test]
    fn test_for_null_passes_on_a_missing_field() {
        let mut app = value!({"metadata": {"name": "a"}});
        let start = value!([{"op": "test", "path": "/operation", "value": null}, {"op": "add", "path": "/operation", "value": {"sync": {}}}]);
        json(&mut app, &start).unwrap();
        assert!(app["operation"]["sync"].is_object());
        assert!(json(&mut app, &start).is_err());
    }

    #[test]
    fn json_patch_adds_replaces_and_removes() {
        let mut pod = value!({"metadata": {"finalizers": ["x"]}, "spec": {"n": 1}});
        json(&mut pod, &value!([{"op": "remove", "path": "/metadata/finalizers"}, {"op": "replace", "path": "/spec/n", "value": 2}])).unwrap();
        assert_eq!(pod, value!({"metadata": {}, "spec": {"n": 2}}));
        assert!(json(&mut pod, &value!([{"op": "remove", "path": "/spec/q"}])).is_err());
    }
}

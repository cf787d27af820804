//! One operation of a JSON patch (RFC 6902).

use json_patch::PatchOperation;
use serde_json::{Value, json};

use crate::domain::json::text;

/// Applies an operation and returns the steps of the changed path, with a position in place of `-`.
pub(in crate::gitops) fn apply(root: &mut Value, operation: &Value) -> Option<Vec<String>> {
    let path = text(&operation["path"]);
    let (parent, last) = path.rsplit_once('/')?;
    let op = match text(&operation["op"]) {
        // kustomize lets `replace` add a key.
        "replace" if root.pointer(path).is_none() => "add",
        op => op,
    };
    let complete =
        json!({"op": op, "path": path, "from": operation["from"], "value": operation["value"]});
    let operation: PatchOperation = serde_json::from_value(complete).ok()?;
    let tokens = operation.path().tokens();
    let mut steps: Vec<String> = tokens.map(|token| token.decoded().into_owned()).collect();
    json_patch::patch(root, &[operation]).ok()?;
    if last == "-"
        && let Some(Value::Array(items)) = root.pointer(parent)
    {
        *steps.last_mut()? = items.len().checked_sub(1)?.to_string();
    }
    Some(steps)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn operations_apply_as_in_kustomize() {
        let mut root = json!({"list": [1], "map": {}});
        for (operation, expected) in [
            (
                json!({"op": "add", "path": "/list/-", "value": 2}),
                Some("list 1"),
            ),
            (
                json!({"op": "replace", "path": "/list/0", "value": 3}),
                Some("list 0"),
            ),
            (
                json!({"op": "replace", "path": "/map/a~1b", "value": 4}),
                Some("map a/b"),
            ),
            (
                json!({"op": "move", "from": "/list/1", "path": "/moved"}),
                Some("moved"),
            ),
            (
                json!({"op": "replace", "path": "/no/key", "value": 5}),
                None,
            ),
            (json!({"op": "remove", "path": "/list/1"}), None),
        ] {
            let steps = apply(&mut root, &operation).map(|steps| steps.join(" "));
            assert_eq!(steps.as_deref(), expected, "{operation}");
        }
        assert_eq!(root, json!({"list": [3], "map": {"a/b": 4}, "moved": 2}));
    }
}

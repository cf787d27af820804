//! The fields in which Argo CD ignores differences.

use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::{Settings, project::matches};
use crate::domain::{
    declared::manifest::{group, kind, namespace},
    edit::{FieldPath, PathStep},
    json::{items, name, text},
};

/// An entry of an Application's `ignoreDifferences`, or a customization in `argocd-cm`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, rename_all = "camelCase")]
pub(crate) struct IgnoreRule {
    pub group: String,
    pub kind: String,
    name: String,
    namespace: String,
    json_pointers: Vec<String>,
    jq_path_expressions: Vec<String>,
    managed_fields_managers: Vec<String>,
}

/// The rules that apply to one manifest.
pub(crate) struct Ignores<'a> {
    rules: Vec<IgnoreRule>,
    manifest: &'a Value,
    /// Null if it was not read. Then no field is known to belong to another manager.
    live: &'a Value,
}

impl<'a> Ignores<'a> {
    pub(crate) fn of(
        app: &Value,
        settings: &Settings,
        manifest: &'a Value,
        live: &'a Value,
    ) -> Self {
        let own = items(&app["spec"]["ignoreDifferences"]).iter();
        let own = own.filter_map(|rule| IgnoreRule::deserialize(rule).ok());
        let applies = |rule: &IgnoreRule| {
            matches(&rule.group, group(manifest))
                && matches(&rule.kind, kind(manifest))
                && ["", name(manifest)].contains(&&*rule.name)
                && ["", namespace(manifest)].contains(&&*rule.namespace)
        };
        let all = own.chain(settings.ignored.iter().cloned());
        Self {
            rules: all.filter(applies).collect(),
            manifest,
            live,
        }
    }

    pub(crate) const fn is_empty(&self) -> bool {
        self.rules.is_empty()
    }

    /// Whether a field is ignored. `None` if a jq expression that is not understood may select it.
    pub(crate) fn covers(&self, field: &FieldPath) -> Option<bool> {
        let mut answers = Vec::new();
        for rule in &self.rules {
            let pointers = rule.json_pointers.iter();
            answers.extend(pointers.map(|pointer| Some(pointer_covers(pointer, &field.0))));
            let expressions = rule.jq_path_expressions.iter();
            answers.extend(expressions.map(|jq| jq_covers(jq, self.manifest, &field.0)));
            let trusted = items(&self.live["metadata"]["managedFields"])
                .iter()
                .filter(|entry| {
                    rule.managed_fields_managers
                        .iter()
                        .any(|one| entry["manager"] == **one)
                });
            answers.extend(
                trusted.map(|entry| Some(owns(&entry["fieldsV1"], self.manifest, &field.0))),
            );
        }
        if answers.contains(&Some(true)) {
            Some(true)
        } else {
            (!answers.contains(&None)).then_some(false)
        }
    }
}

fn child<'v>(value: &'v Value, step: &PathStep) -> &'v Value {
    FieldPath(vec![step.clone()]).get(value).unwrap_or_default()
}

fn is_step(step: &PathStep, written: &str) -> bool {
    match step {
        PathStep::Key(key) => key == written,
        PathStep::Index(index) => written.parse() == Ok(*index),
        PathStep::Item { .. } => false,
    }
}

fn pointer_covers(pointer: &str, field: &[PathStep]) -> bool {
    let mut steps = field.iter();
    pointer.starts_with('/')
        && pointer.split('/').skip(1).all(|token| {
            let token = token.replace("~1", "/").replace("~0", "~");
            steps.next().is_some_and(|step| is_step(step, &token))
        })
}

/// Follows the keys, indexes, `[]` and `select(.FIELD == VALUE)` of a jq expression along a field.
fn jq_covers(jq: &str, value: &Value, field: &[PathStep]) -> Option<bool> {
    let jq = jq.trim_start_matches([' ', '\n', '|', '?']);
    if matches!(jq.trim_end(), "" | ".") {
        return Some(true);
    }
    if let Some(call) = jq.strip_prefix("select(") {
        let (condition, rest) = call.split_once(')')?;
        let (path, wanted) = condition.split_once("==")?;
        let path: FieldPath = path.trim().strip_prefix('.')?.parse().ok()?;
        let wanted: Value = serde_json::from_str(wanted).ok()?;
        return match path.get(value) == Some(&wanted) {
            true => jq_covers(rest, value, field),
            false => Some(false),
        };
    }
    let (written, rest) = jq_step(jq)?;
    match field.split_first() {
        Some((step, below)) if written.is_empty() || is_step(step, written) => {
            jq_covers(rest, child(value, step), below)
        }
        // What follows a comma is another expression.
        _ => match rest.split_once(',') {
            Some(_) => None,
            None => Some(false),
        },
    }
}

/// Splits off one of `.key`, `."key"`, `["key"]`, `[0]` and `[]`, for which the key is empty.
fn jq_step(jq: &str) -> Option<(&str, &str)> {
    if let Some(bracket) = jq.trim_start_matches('.').strip_prefix('[') {
        let (inside, rest) = bracket.split_once(']')?;
        return Some((inside.trim_matches('"'), rest));
    }
    let key = jq.strip_prefix('.')?;
    if let Some(quoted) = key.strip_prefix('"') {
        return quoted.split_once('"');
    }
    let end = key.find(|c: char| !c.is_alphanumeric() && c != '_');
    Some(key.split_at(end.unwrap_or(key.len()))).filter(|(key, _)| !key.is_empty())
}

/// Whether the `fieldsV1` of a manager has a field, or a whole collection above it.
fn owns(fields: &Value, value: &Value, field: &[PathStep]) -> bool {
    let Some(owned) = fields.as_object() else {
        return false;
    };
    if owned.is_empty() {
        return true;
    }
    let Some((step, below)) = field.split_first() else {
        return true;
    };
    let item = child(value, step);
    let is_it = |entry: &str| match (entry.split_once(':'), step) {
        (Some(("f", name)), PathStep::Key(key)) => name == key,
        (Some(("k", keys)), PathStep::Index(_)) => {
            let keys: Value = serde_json::from_str(keys).unwrap_or_default();
            let mut keys = keys.as_object().into_iter().flatten();
            keys.all(|(key, own)| item[key] == *own || item[key].is_null() && text(own) == "TCP")
        }
        _ => false,
    };
    owned
        .iter()
        .any(|(entry, inner)| is_it(entry) && owns(inner, item, below))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn covers(rule: &Value, field: &str) -> Option<bool> {
        let mut rule = rule.clone();
        json_patch::merge(&mut rule, &json!({"group": "apps", "kind": "Deployment"}));
        let app = json!({"spec": {"ignoreDifferences": [rule]}});
        let manifest = json!({"apiVersion": "apps/v1", "kind": "Deployment", "spec": {
            "replicas": 2, "a/b": 1, "containers": [{"name": "app", "image": "a"}, {"name": "side", "image": "b"}],
        }});
        let fields = json!({"f:spec": {"f:replicas": {}, "f:containers": {"k:{\"name\":\"side\"}": {"f:image": {}}}}});
        let live =
            json!({"metadata": {"managedFields": [{"manager": "scaler", "fieldsV1": fields}]}});
        Ignores::of(&app, &Settings::default(), &manifest, &live).covers(&field.parse().unwrap())
    }

    #[test]
    fn pointers_expressions_and_managers_select_fields() {
        let pointer = |pointer| json!({"jsonPointers": [pointer]});
        let jq = |jq| json!({"jqPathExpressions": [jq]});
        let manager = |name| json!({"managedFieldsManagers": [name]});
        let [first, second] = ["spec.containers[0].image", "spec.containers[1].image"];
        let side = ".spec.containers[] | select(.name == \"side\") | .image";
        let unknown = ".spec.containers[] | select(.name | test(\"a\"))";
        for (rule, field, expected) in [
            (pointer("/spec/containers/0"), first, Some(true)),
            (pointer("/spec/containers/0"), second, Some(false)),
            (pointer("/spec/a~1b"), "spec.a/b", Some(true)),
            (jq(".spec.containers[]?.image"), second, Some(true)),
            (jq(".spec[\"a/b\"]"), "spec.a/b", Some(true)),
            (jq(".spec.replicas"), first, Some(false)),
            (jq(side), first, Some(false)),
            (jq(side), second, Some(true)),
            (jq(unknown), first, None),
            (jq(unknown), "spec.replicas", Some(false)),
            (manager("scaler"), "spec.replicas", Some(true)),
            (manager("scaler"), first, Some(false)),
            (manager("scaler"), second, Some(true)),
            (manager("other"), "spec.replicas", Some(false)),
        ] {
            assert_eq!(covers(&rule, field), expected, "{rule} {field}");
        }
    }
}

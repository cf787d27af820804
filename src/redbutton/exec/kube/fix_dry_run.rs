//! Asks the API server whether it would accept a fix. Every request is a dry run.

use serde_json::{Map, Value, json};

use super::request::{JSON, KubeCall, MERGE_PATCH};
use crate::{
    domain::{ApiKind, Lookup, redacted},
    insight::admission::{scc::Account, template::service_account},
    redbutton::{KubeWriter, exec::response::Response},
};

/// Phrases with which the API server refuses to change a field of an existing object.
const IMMUTABLE: [&str; 6] = [
    "immutable",
    "may not change",
    "cannot change roleRef",
    "cannot be changed",
    "updates to statefulset spec",
    "updates to reclaimPolicy",
];

/// Phrases of a refusal that is about the request, whatever the manifest says.
const NOT_ABOUT_THE_MANIFEST: [&str; 4] = [
    "attempting to grant RBAC permissions",
    "cannot patch resource",
    "cannot create resource",
    "does not support dry run",
];

/// The change that a fix makes to one object.
pub(crate) struct ManifestChange {
    pub kind: ApiKind,
    /// The live object; `None` if it is new.
    pub before: Option<Value>,
    pub after: Value,
}

/// The API server's response to a fix, best first.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum FixDryRun {
    Accepted,
    /// The server gave no verdict on the manifest.
    NotRun(String),
    /// The object must be recreated. The server's message is dropped, because it quotes the spec.
    Immutable,
    /// The manifest is invalid, or admission denies it.
    Rejected(String),
}

impl KubeWriter {
    /// Sends a change as a server-side dry run.
    pub(crate) async fn dry_run_fix(&self, change: &ManifestChange) -> FixDryRun {
        let metadata = &change.after["metadata"];
        let text = |field: &str| metadata[field].as_str().unwrap_or_default();
        let collection = change.kind.path(text("namespace"));
        let call = match &change.before {
            Some(before) => KubeCall::patch(
                format!("{collection}/{}?fieldValidation=Strict", text("name")),
                MERGE_PATCH,
                merge_patch(before, &change.after),
            ),
            None => KubeCall {
                method: "POST",
                path: format!("{collection}?fieldValidation=Strict"),
                content_type: JSON,
                body: change.after.clone(),
            },
        };
        verdict(self.send(&call, true).await)
    }

    /// Asks OpenShift which SCC would admit a pod for its ServiceAccount. A dry run of the pod would
    /// also count the SCCs of the user who sends it.
    pub(crate) async fn review_scc(&self, namespace: &str, pod: &Value) -> Lookup<String> {
        let account = Account {
            namespace,
            name: service_account(pod),
        };
        let call = KubeCall {
            method: "POST",
            path: format!(
                "/apis/security.openshift.io/v1/namespaces/{namespace}/podsecuritypolicysubjectreviews"
            ),
            content_type: JSON,
            body: json!({
                "apiVersion": "security.openshift.io/v1",
                "kind": "PodSecurityPolicySubjectReview",
                "spec": {"user": account.user(), "groups": account.groups(), "template": {"spec": pod["spec"]}},
            }),
        };
        match self.send(&call, true).await {
            Response::Ok(review) if review["spec"].is_object() => {
                review["status"]["allowedBy"]["name"]
                    .as_str()
                    .map_or(Lookup::Absent, |name| Lookup::Found(name.into()))
            }
            Response::Ok(_) => Lookup::NotRead("the response is not a review".into()),
            Response::Unknown(message) | Response::Rejected(_, message) => {
                Lookup::NotRead(without_object(&message).into())
            }
        }
    }
}

/// Returns the JSON merge patch (RFC 7386) that turns `before` into `after`.
fn merge_patch(before: &Value, after: &Value) -> Value {
    let (Value::Object(before), Value::Object(after)) = (before, after) else {
        return after.clone();
    };
    let removed = before.keys().filter(|key| !after.contains_key(*key));
    let mut patch: Map<String, Value> = removed.map(|key| (key.clone(), Value::Null)).collect();
    for (key, value) in after {
        let old = before.get(key).unwrap_or(&Value::Null);
        if old != value {
            patch.insert(key.clone(), merge_patch(old, value));
        }
    }
    patch.into()
}

fn verdict(response: Response) -> FixDryRun {
    let (code, message) = match response {
        Response::Ok(_) => return FixDryRun::Accepted,
        Response::Unknown(message) => (0, message),
        Response::Rejected(code, message) => (code, message),
    };
    let has_any = |phrases: &[&str]| phrases.iter().any(|phrase| message.contains(phrase));
    match code {
        400 | 422 if has_any(&IMMUTABLE) => FixDryRun::Immutable,
        400 | 403 | 409 | 422 if !has_any(&NOT_ABOUT_THE_MANIFEST) => {
            FixDryRun::Rejected(without_object(&message))
        }
        _ => FixDryRun::NotRun(redacted(&message)),
    }
}

/// Removes the whole object, which a decoding error quotes, from a message.
fn without_object(message: &str) -> String {
    let quoted = message
        .split_once("Invalid value: \"{")
        .and_then(|(start, rest)| {
            let (_, end) = rest.rsplit_once("}\": ")?;
            Some(format!("{start}{end}"))
        });
    redacted(quoted.as_deref().unwrap_or(message))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_merge_patch_has_only_the_differences() {
        let before = json!({"spec": {"nodeSelector": {"a": "b"}, "ports": [1], "same": 1}});
        let after = json!({"spec": {"affinity": {"c": 1}, "ports": [1, 2], "same": 1}});
        let expected =
            json!({"spec": {"nodeSelector": null, "affinity": {"c": 1}, "ports": [1, 2]}});
        assert_eq!(merge_patch(&before, &after), expected);
    }

    #[test]
    fn only_a_refusal_of_the_manifest_rejects_the_fix() {
        let of = |code, message: &str| verdict(Response::Rejected(code, message.into()));
        let rbac = r#"User "me" cannot patch resource "services""#;
        assert_eq!(of(403, rbac), FixDryRun::NotRun(rbac.into()));
        assert!(matches!(
            of(500, "failed calling webhook"),
            FixDryRun::NotRun(_)
        ));
        assert!(matches!(of(403, "exceeded quota"), FixDryRun::Rejected(_)));
        assert_eq!(
            of(422, "spec is immutable after creation"),
            FixDryRun::Immutable
        );
        assert_eq!(
            of(
                422,
                r#"patch: Invalid value: "{\"env\":\"hunter2\"}": unknown field "a""#
            ),
            FixDryRun::Rejected(r#"patch: unknown field "a""#.into())
        );
    }
}

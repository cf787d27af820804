//! Asks the API server whether it would accept a manifest. Every request is a dry run.

use base64::{Engine, engine::general_purpose::STANDARD};
use serde_json::{Map, Value, json};

use super::request::{JSON, KubeCall, MERGE_PATCH, get};
use crate::{
    domain::{
        ApiKind, Lookup, VALUE_MASK,
        declared::manifest::{annotation, namespace},
        json::{items, name, printed},
        redacted,
    },
    gate::{
        KubeWriter,
        exec::{conflict::MAX_ATTEMPTS, response::Response},
    },
    gitops::merge_key,
    insight::admission::{scc::Account, template::service_account},
    sources::kube::url_encode,
};

/// The API server's words for an outdated `resourceVersion`.
const MODIFIED: &str = "the object has been modified";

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
const NOT_ABOUT_THE_MANIFEST: [&str; 7] = [
    "cannot get resource",
    "cannot update resource",
    MODIFIED,
    "attempting to grant RBAC permissions",
    "cannot patch resource",
    "cannot create resource",
    "does not support dry run",
];

const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ApplyMethod {
    ClientSide,
    ServerSide,
    Replace,
    /// As a new object, whether or not it exists.
    Create,
    /// Both versions are the live object, and their difference is sent.
    Edit,
}

/// The change to one object.
#[derive(Clone)]
pub(crate) struct ManifestChange {
    pub kind: ApiKind,
    /// Null if it is new.
    pub before: Value,
    pub after: Value,
    pub method: ApplyMethod,
    /// Whether an unknown field is an error.
    pub is_strict: bool,
}

/// The API server's response to a manifest.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum ApplyDryRun {
    /// With the object as it would be stored, or null.
    Accepted(Value),
    /// The server gave no verdict on the manifest.
    NotRun(String),
    NoResponse(String),
    /// The object must be recreated. The server's message is dropped, because it quotes the spec.
    Immutable,
    /// Its schema lacks these fields.
    UnknownFields(Vec<String>),
    /// The manifest is invalid, or admission denies it.
    Rejected(String),
}

impl KubeWriter {
    /// Sends a change as a server-side dry run. No Secret is read for it, and none is returned.
    pub(crate) async fn dry_run_apply(&self, change: &ManifestChange) -> ApplyDryRun {
        // A replacement names the version that it has read, which a write to the status outdates.
        for _ in 1..MAX_ATTEMPTS {
            match self.try_apply(change).await {
                ApplyDryRun::NotRun(message) if message.contains(MODIFIED) => {}
                result => return result,
            }
        }
        self.try_apply(change).await
    }

    async fn try_apply(&self, change: &ManifestChange) -> ApplyDryRun {
        let ManifestChange {
            kind,
            before,
            after,
            method,
            is_strict,
        } = change;
        let is_secret = kind.plural_group() == "secrets";
        let own_namespace = url_encode(namespace(after));
        let query = format!(
            "?fieldManager=argocd-controller&fieldValidation={}",
            if *is_strict { "Strict" } else { "Ignore" }
        );
        let path = kind.object_path(&own_namespace, name(after));
        let creation = KubeCall {
            method: "POST",
            path: kind.path(&own_namespace) + &query,
            content_type: JSON,
            body: after.clone(),
        };
        let patch = |body| KubeCall::patch(format!("{path}{query}"), MERGE_PATCH, body);
        let call = match method {
            ApplyMethod::Create => None,
            _ if name(after).is_empty() => None,
            ApplyMethod::Edit => Some(patch(merge_patch(before, after))),
            ApplyMethod::ServerSide => Some(KubeCall::patch(
                format!("{path}{query}&force=true"),
                "application/apply-patch+yaml",
                after.clone(),
            )),
            _ if is_secret => Some(patch(merge_patch(before, after))),
            ApplyMethod::ClientSide | ApplyMethod::Replace => {
                match self.send(&get(path.clone()), false).await {
                    Response::Ok(live) if *method == ApplyMethod::Replace => {
                        let mut body = after.clone();
                        body["metadata"]["resourceVersion"] =
                            live["metadata"]["resourceVersion"].clone();
                        Some(KubeCall {
                            method: "PUT",
                            content_type: JSON,
                            ..patch(body)
                        })
                    }
                    Response::Ok(live) => {
                        let last = serde_json::from_str(annotation(&live, LAST_APPLIED))
                            .unwrap_or_else(|_| before.clone());
                        Some(patch(merge_patch(
                            &live,
                            &applied(after, "", [&last, &live, after]),
                        )))
                    }
                    Response::Rejected(404, _) => None,
                    failure => return verdict(failure),
                }
            }
        };
        let response = match self.send(call.as_ref().unwrap_or(&creation), true).await {
            Response::Rejected(404, _) if call.is_some() && is_secret => {
                self.send(&creation, true).await
            }
            response => response,
        };
        match verdict(response) {
            ApplyDryRun::Accepted(_) if is_secret => ApplyDryRun::Accepted(Value::Null),
            // These come after all other checks, and only say that there is no room for one more.
            ApplyDryRun::Rejected(reason)
                if *method == ApplyMethod::Create
                    && ["exceeded quota", "already exists", "already allocated"]
                        .iter()
                        .any(|end| reason.contains(end)) =>
            {
                ApplyDryRun::Accepted(Value::Null)
            }
            ApplyDryRun::Rejected(reason) if is_secret => {
                ApplyDryRun::Rejected(without_values(reason, after))
            }
            ApplyDryRun::NotRun(reason) if is_secret => {
                ApplyDryRun::NotRun(without_values(reason, after))
            }
            verdict => verdict,
        }
    }

    /// Asks whether a kind is served in its version.
    pub(crate) async fn serves(&self, kind: &ApiKind) -> Option<bool> {
        let path = kind.path("");
        let (api_path, _) = path.rsplit_once('/')?;
        match self.send(&get(api_path.into()), false).await {
            Response::Ok(list) => Some(
                items(&list["resources"])
                    .iter()
                    .any(|resource| resource["name"] == *kind.plural),
            ),
            Response::Rejected(404, _) => Some(false),
            Response::Rejected(..) | Response::Unknown(_) => None,
        }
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

/// Returns the value of the field `key` after a client-side apply: what is no longer declared goes, and what
/// others have set stays.
fn applied(manifest: &Value, key: &str, [last, live, new]: [&Value; 3]) -> Value {
    match (live, new, merge_key(manifest, key)) {
        // The fields of another strategy, or of another source of a volume, do not stay.
        (Value::Object(_), Value::Object(_), _)
            if matches!(key, "strategy" | "volumes") && last != new =>
        {
            new.clone()
        }
        (Value::Object(own), Value::Object(fields), _) => {
            let mut all = own.clone();
            all.retain(|key, _| fields.contains_key(key) || last[key].is_null());
            all.extend(
                fields
                    .iter()
                    .filter(|(key, field)| !field.is_null() || !last[key].is_null())
                    .map(|(key, field)| {
                        (
                            key.clone(),
                            applied(manifest, key, [&last[key], &live[key], field]),
                        )
                    }),
            );
            all.into()
        }
        (Value::Array(own), Value::Array(declared), Some(id)) => {
            let find = |list: &'_ Value, item: &Value| {
                let protocol =
                    |item: &'_ Value| item["protocol"].as_str().unwrap_or("TCP").to_owned();
                items(list)
                    .iter()
                    .find(|other| other[id] == item[id] && protocol(other) == protocol(item))
                    .cloned()
                    .unwrap_or_default()
            };
            let foreign = own
                .iter()
                .filter(|item| find(last, item).is_null() && find(new, item).is_null());
            declared
                .iter()
                .map(|item| applied(manifest, key, [&find(last, item), &find(live, item), item]))
                .chain(foreign.cloned())
                .collect()
        }
        _ => new.clone(),
    }
}

fn verdict(response: Response) -> ApplyDryRun {
    let (code, message) = match response {
        Response::Ok(stored) => return ApplyDryRun::Accepted(stored),
        Response::Unknown(message) => return ApplyDryRun::NoResponse(redacted(&message)),
        Response::Rejected(code, message) => (code, without_object(&message)),
    };
    let has_any = |phrases: &[&str]| phrases.iter().any(|phrase| message.contains(phrase));
    let unknown: Vec<String> = message
        .split("unknown field \"")
        .skip(1)
        .filter_map(|rest| rest.split_once('"').map(|(field, _)| field.to_owned()))
        .collect();
    match (
        code,
        message.split_once("failed to create typed patch object"),
    ) {
        // A server-side apply that does not fit the schema is an internal error.
        (_, Some((_, rest))) => ApplyDryRun::Rejected(
            rest.split_once("): ")
                .map_or(rest, |(_, reason)| reason)
                .trim_start_matches('.')
                .into(),
        ),
        (400 | 422, _) if !unknown.is_empty() => ApplyDryRun::UnknownFields(unknown),
        (400 | 422, _) if has_any(&IMMUTABLE) => ApplyDryRun::Immutable,
        (400 | 403 | 409 | 422, _) if !has_any(&NOT_ABOUT_THE_MANIFEST) => {
            ApplyDryRun::Rejected(message)
        }
        _ => ApplyDryRun::NotRun(message),
    }
}

/// A webhook may quote any value of a Secret.
fn without_values(message: String, secret: &Value) -> String {
    let values = ["data", "stringData"]
        .into_iter()
        .filter_map(|field| secret[field].as_object())
        .flat_map(Map::values)
        .map(printed);
    let forms = values.flat_map(|value| {
        [
            STANDARD.encode(&value),
            String::from_utf8_lossy(&STANDARD.decode(&value).unwrap_or_default()).into(),
            value,
        ]
    });
    forms
        .filter(|value| value.len() > 3)
        .fold(message, |message, value| {
            message.replace(&value, VALUE_MASK)
        })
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
    fn a_client_side_apply_removes_only_what_was_declared() {
        let last = json!({"env": [{"name": "a", "value": "1"}, {"name": "b"}]});
        let live = json!({"env": [{"name": "a", "value": "1"}, {"name": "b"}, {"name": "c"}], "strategy": {"rollingUpdate": {}}, "replicas": 3});
        let new =
            json!({"env": [{"name": "a", "valueFrom": {}}], "strategy": {"type": "Recreate"}});
        let expected = json!({"env": [{"name": "a", "valueFrom": {}}, {"name": "c"}], "strategy": {"type": "Recreate"}, "replicas": 3});
        assert_eq!(applied(&new, "", [&last, &live, &new]), expected);
    }

    #[test]
    fn a_refusal_quotes_no_value_of_a_secret() {
        let message = without_values(
            "hunter2 and aHVudGVyMg== are weak".into(),
            &json!({"data": {"word": "aHVudGVyMg=="}}),
        );
        assert_eq!(message, format!("{VALUE_MASK} and {VALUE_MASK} are weak"));
    }

    #[test]
    fn only_a_refusal_of_the_manifest_rejects_the_fix() {
        let of = |code, message: &str| verdict(Response::Rejected(code, message.into()));
        let rbac = r#"User "me" cannot patch resource "services""#;
        assert_eq!(of(403, rbac), ApplyDryRun::NotRun(rbac.into()));
        assert!(matches!(
            of(500, "failed calling webhook"),
            ApplyDryRun::NotRun(_)
        ));
        assert!(matches!(
            of(403, "exceeded quota"),
            ApplyDryRun::Rejected(_)
        ));
        assert_eq!(
            of(422, "spec is immutable after creation"),
            ApplyDryRun::Immutable
        );
        assert_eq!(
            of(
                422,
                r#"patch: Invalid value: "{\"env\":\"hunter2\"}": unknown field "a""#
            ),
            ApplyDryRun::UnknownFields(vec!["a".into()])
        );
    }
}

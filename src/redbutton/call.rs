//! The requests to a cluster that a plan is made of, each with the preconditions that its API has.

use serde_json::{Value, json};

use super::{Plan, Target, Verb, virt};
use crate::domain::{Kind, ObjectRef, namespace_there};

/// Where KubeVirt has its subresources.
pub(super) const MACHINES: &str = "/apis/subresources.kubevirt.io/v1";

const JSON: &str = "application/json";
const MERGE: &str = "application/merge-patch+json";
/// A patch as a list of steps (RFC 6902).
pub(super) const STEPS: &str = "application/json-patch+json";

/// One request: method, path, content type, body.
pub(super) struct KubeCall {
    pub method: &'static str,
    pub path: String,
    pub content: &'static str,
    pub body: Value,
}

impl KubeCall {
    pub(super) const fn patch(path: String, content: &'static str, body: Value) -> Self {
        Self {
            method: "PATCH",
            path,
            content,
            body,
        }
    }

    /// What was made, where the call makes something: its kind, name and identity.
    pub(super) fn made(&self, answer: &Value) -> Option<Target> {
        self.body["metadata"]["generateName"].as_str()?;
        let meta = |field: &str| {
            answer["metadata"][field]
                .as_str()
                .unwrap_or_default()
                .to_owned()
        };
        let object = ObjectRef::new(
            self.body["kind"].as_str()?,
            &meta("namespace"),
            &meta("name"),
        );
        Some(Target::new(object, meta("uid"), meta("resourceVersion")))
    }
}

/// A look at something.
pub(super) fn get(path: String) -> KubeCall {
    KubeCall {
        method: "GET",
        path,
        content: JSON,
        body: Value::Null,
    }
}

/// Makes a new object in the namespace of a target.
pub(super) fn create(kind: Kind, target: &Target, body: Value) -> KubeCall {
    let resource = kind.resource();
    KubeCall {
        method: "POST",
        path: format!(
            "/apis/{}/{}/namespaces/{}/{}",
            resource.group, resource.version, target.object.key.namespace, resource.plural
        ),
        content: JSON,
        body,
    }
}

/// The running instance of a machine.
pub(super) fn instance_of(machine: &ObjectRef) -> ObjectRef {
    Kind::Vmi.at(&machine.key)
}

/// Path of an object, or of a subresource of it.
pub(super) fn path(object: &ObjectRef, sub: &str) -> Option<String> {
    let resource = Kind::parse(&object.kind)?.resource();
    let base = if resource.group.is_empty() {
        format!("/api/{}", resource.version)
    } else {
        format!("/apis/{}/{}", resource.group, resource.version)
    };
    let name = &object.key.name;
    let place = if resource.namespaced {
        format!(
            "{base}/namespaces/{}/{}/{name}",
            namespace_there(&object.key),
            resource.plural
        )
    } else {
        format!("{base}/{}/{name}", resource.plural)
    };
    Some(if sub.is_empty() {
        place
    } else {
        format!("{place}/{sub}")
    })
}

/// Asks a pod to go. Only its identity is held against it: while a drain goes on, the versions of its pods
/// change, and so does that of a pod that keeps crashing.
pub(super) fn evict(pod: &Target) -> KubeCall {
    let key = &pod.object.key;
    KubeCall {
        method: "POST",
        path: path(&pod.object, "eviction").unwrap_or_default(),
        content: JSON,
        body: json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": &*key.name, "namespace": &*key.namespace}, "deleteOptions": {"preconditions": {"uid": pod.uid}}}),
    }
}

/// A merge patch that names identity and version is refused where either differs.
fn guarded(target: &Target, mut patch: Value) -> KubeCall {
    patch["metadata"]["uid"] = json!(target.uid);
    patch["metadata"]["resourceVersion"] = json!(target.version);
    KubeCall::patch(path(&target.object, "").unwrap_or_default(), MERGE, patch)
}

/// Opens or closes a blade for pods. Only its identity is held against it: its kubelet writes it again and
/// again.
fn closing(node: &Target, closed: Value) -> KubeCall {
    let patch = json!({"metadata": {"uid": node.uid}, "spec": {"unschedulable": closed}});
    KubeCall::patch(path(&node.object, "").unwrap_or_default(), MERGE, patch)
}

/// Takes one finalizer off. A place in a list means the same only in the version that was shown: the server
/// refuses an object that comes with another version than its own, and says why, which it does not of a `test`.
fn without_finalizer(target: &Target, nth: usize) -> KubeCall {
    let patch = json!([
        {"op": "test", "path": "/metadata/uid", "value": target.uid},
        {"op": "replace", "path": "/metadata/resourceVersion", "value": target.version},
        {"op": "remove", "path": format!("/metadata/finalizers/{nth}")},
    ]);
    KubeCall::patch(path(&target.object, "").unwrap_or_default(), STEPS, patch)
}

fn delete(target: &Target) -> KubeCall {
    KubeCall {
        method: "DELETE",
        path: path(&target.object, "").unwrap_or_default(),
        content: JSON,
        body: json!({"apiVersion": "v1", "kind": "DeleteOptions", "propagationPolicy": "Background", "preconditions": {"uid": target.uid, "resourceVersion": target.version}}),
    }
}

/// The same of what changes by itself all the time: only its identity is held against it.
fn delete_any(target: &Target) -> KubeCall {
    let mut call = delete(target);
    call.body["preconditions"] = json!({"uid": target.uid});
    call
}

/// The call of a plan for one of its targets; none for what makes a new object or is done to an
/// application, and for what is no matter of a cluster.
pub(super) fn call(plan: &Plan, target: &Target) -> Option<KubeCall> {
    if let Some((plural, sub)) = virt::subresource(plan.verb) {
        let key = &target.object.key;
        return Some(KubeCall {
            method: "PUT",
            path: format!(
                "{MACHINES}/namespaces/{}/{plural}/{}/{sub}",
                key.namespace, key.name
            ),
            content: JSON,
            body: json!({}),
        });
    }
    let spec = |spec: Value| guarded(target, json!({"metadata": {}, "spec": spec}));
    Some(match plan.verb {
        Verb::DeletePod | Verb::DeleteClaim | Verb::DeleteVolume | Verb::DeleteJob => {
            delete(target)
        }
        Verb::Delete { .. } => delete_any(target),
        Verb::Evict => evict(target),
        Verb::Cordon | Verb::Drain => closing(target, json!(true)),
        Verb::Uncordon => closing(target, Value::Null),
        Verb::Scale(replicas) => spec(json!({"replicas": replicas})),
        Verb::Restart => {
            let now = crate::domain::Time::now().to_string();
            spec(
                json!({"template": {"metadata": {"annotations": {"kubectl.kubernetes.io/restartedAt": now}}}}),
            )
        }
        Verb::Suspend => spec(json!({"suspend": true})),
        Verb::Resume => spec(json!({"suspend": false})),
        Verb::RemoveFinalizers(None) => guarded(target, json!({"metadata": {"finalizers": null}})),
        Verb::RemoveFinalizers(Some(nth)) => without_finalizer(target, nth),
        Verb::Expand(size) => {
            spec(json!({"resources": {"requests": {"storage": format!("{size}Gi")}}}))
        }
        _ => return None,
    })
}

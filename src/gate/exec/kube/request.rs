//! The requests that several operations share, each with the preconditions that its API supports.

use serde_json::{Value, json};

use crate::{
    domain::{Kind, ObjectRef, namespace_there},
    gate::Target,
};

/// The base path of KubeVirt's subresources.
pub(in crate::gate) const KUBEVIRT_SUBRESOURCES: &str = "/apis/subresources.kubevirt.io/v1";

pub(in crate::gate) const JSON: &str = "application/json";
pub(in crate::gate) const MERGE_PATCH: &str = "application/merge-patch+json";
/// The content type of a JSON patch (RFC 6902).
pub(in crate::gate) const JSON_PATCH: &str = "application/json-patch+json";

const VERSION: &str = "/metadata/resourceVersion";

/// One request: method, path, content type, body.
pub(in crate::gate) struct KubeCall {
    pub method: &'static str,
    pub path: String,
    pub content_type: &'static str,
    pub body: Value,
}

impl KubeCall {
    pub(in crate::gate) const fn patch(
        path: String,
        content_type: &'static str,
        body: Value,
    ) -> Self {
        Self {
            method: "PATCH",
            path,
            content_type,
            body,
        }
    }

    /// Whether the server answers it with 409 if the object has another `resourceVersion`.
    pub(super) fn requires_version(&self) -> bool {
        match &self.body {
            Value::Array(steps) => steps.iter().any(|step| step["path"] == VERSION),
            body => ["metadata", "preconditions"]
                .iter()
                .any(|part| body[part]["resourceVersion"].is_string()),
        }
    }

    /// The `resourceVersion` that a JSON patch has as its precondition.
    pub(super) fn tested_version(&self) -> Option<&Value> {
        let mut steps = self.body.as_array()?.iter();
        let test = steps.find(|step| step["op"] == "test" && step["path"] == VERSION)?;
        Some(&test["value"])
    }
}

/// A GET request.
pub(in crate::gate) fn get(path: String) -> KubeCall {
    KubeCall {
        method: "GET",
        path,
        content_type: JSON,
        body: Value::Null,
    }
}

/// Creates an object in the target's namespace.
pub(in crate::gate) fn create(kind: Kind, target: &Target, body: Value) -> KubeCall {
    let resource = kind.resource();
    KubeCall {
        method: "POST",
        path: format!(
            "/apis/{}/{}/namespaces/{}/{}",
            resource.group, resource.version, target.object.key.namespace, resource.plural
        ),
        content_type: JSON,
        body,
    }
}

/// The object in the response to [`create`].
pub(in crate::gate) fn created_object(kind: Kind, response: &Value) -> Target {
    let meta = |field: &str| response["metadata"][field].as_str().unwrap_or_default();
    let object = ObjectRef::new(kind.as_str(), meta("namespace"), meta("name"));
    Target::new(object, meta("uid"), meta("resourceVersion"))
}

/// The VMI of a VM.
pub(super) fn vmi_of(vm: &ObjectRef) -> ObjectRef {
    Kind::Vmi.at(&vm.key)
}

/// Whether a request can address exactly this object. A typed command may name an object that was
/// not read, or one of a kind whose API version differs between clusters.
pub(super) fn is_addressable(target: &Target) -> bool {
    let has_fixed_path = |kind: Kind| {
        kind.resource().builtin || matches!(kind, Kind::Vm | Kind::DataVolume | Kind::App)
    };
    target.is_identified() && Kind::parse(&target.object.kind).is_some_and(has_fixed_path)
}

/// Path of an object, or of a subresource of it.
pub(in crate::gate) fn path(object: &ObjectRef, sub: &str) -> Option<String> {
    let resource = Kind::parse(&object.kind)?.resource();
    let base = if resource.group.is_empty() {
        format!("/api/{}", resource.version)
    } else {
        format!("/apis/{}/{}", resource.group, resource.version)
    };
    let name = &object.key.name;
    let object_path = if resource.namespaced {
        format!(
            "{base}/namespaces/{}/{}/{name}",
            namespace_there(&object.key),
            resource.plural
        )
    } else {
        format!("{base}/{}/{name}", resource.plural)
    };
    Some(if sub.is_empty() {
        object_path
    } else {
        format!("{object_path}/{sub}")
    })
}

/// Evicts a pod. Only the UID is a precondition, because a pod's `resourceVersion` changes during a drain or
/// a crash loop.
pub(in crate::gate) fn evict(pod: &Target) -> KubeCall {
    let key = &pod.object.key;
    KubeCall {
        method: "POST",
        path: path(&pod.object, "eviction").unwrap_or_default(),
        content_type: JSON,
        body: json!({"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": &*key.name, "namespace": &*key.namespace}, "deleteOptions": {"preconditions": {"uid": pod.uid}}}),
    }
}

/// A merge patch with the UID and the resourceVersion as preconditions.
pub(in crate::gate) fn guarded(target: &Target, mut patch: Value) -> KubeCall {
    patch["metadata"]["uid"] = json!(target.uid);
    patch["metadata"]["resourceVersion"] = json!(target.version);
    KubeCall::patch(
        path(&target.object, "").unwrap_or_default(),
        MERGE_PATCH,
        patch,
    )
}

/// A guarded merge patch of the target's spec.
pub(in crate::gate) fn spec_patch(target: &Target, spec: &Value) -> KubeCall {
    guarded(target, json!({"metadata": {}, "spec": spec}))
}

pub(in crate::gate) fn delete(target: &Target) -> KubeCall {
    KubeCall {
        method: "DELETE",
        path: path(&target.object, "").unwrap_or_default(),
        content_type: JSON,
        body: json!({"apiVersion": "v1", "kind": "DeleteOptions", "propagationPolicy": "Background", "preconditions": {"uid": target.uid, "resourceVersion": target.version}}),
    }
}

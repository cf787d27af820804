//! Objects that every cluster has and that no fault concerns: CRDs, service accounts, ConfigMaps
//! and Secrets.

use jiff::Timestamp;
use serde_json::{Value, json};

use crate::lab::{
    kube::kinds::{KINDS, ServedKind},
    objects::{put, text},
    world::World,
};

pub(super) fn build(world: &World, at: Timestamp) {
    for kind in KINDS.iter().filter(|kind| is_custom(kind)) {
        put(world, definition(kind), at);
    }
    for namespace in world.all("Namespace") {
        let meta =
            |name: &str| json!({"namespace": text(&namespace, "/metadata/name"), "name": name});
        put(
            world,
            json!({"kind": "ServiceAccount", "metadata": meta("default")}),
            at,
        );
        let data = json!({"ca.crt": "the certificate authority of the lab"});
        put(
            world,
            json!({"kind": "ConfigMap", "metadata": meta("kube-root-ca.crt"), "data": data}),
            at,
        );
    }
    // a server admits no pod whose service account is missing
    for pod in world.all("Pod") {
        let name = text(&pod, "/spec/serviceAccountName");
        if !name.is_empty() && name != "default" {
            let meta = json!({"namespace": text(&pod, "/metadata/namespace"), "name": name});
            let account = json!({"kind": "ServiceAccount", "metadata": meta});
            put(world, account, at);
        }
    }
    let meta =
        |name: &str| json!({"namespace": "media", "name": name, "labels": {"app": "sonarr"}});
    let settings = json!({"TZ": "America/New_York", "LOG_LEVEL": "info"});
    put(
        world,
        json!({"kind": "ConfigMap", "metadata": meta("sonarr-settings"), "data": settings}),
        at,
    );
    let key = json!({"api-key": "bm90IGEgcmVhbCBrZXk="});
    put(
        world,
        json!({"kind": "Secret", "metadata": meta("sonarr-api"), "type": "Opaque", "data": key}),
        at,
    );
    add_sealing_keys(world, at);
}

/// The controller of Sealed Secrets creates a key in its namespace when it first starts.
fn add_sealing_keys(world: &World, at: Timestamp) {
    for deployment in world.all("Deployment") {
        if text(&deployment, "/metadata/name") != "sealed-secrets-controller" {
            continue;
        }
        let meta = json!({
            "namespace": text(&deployment, "/metadata/namespace"),
            "name": "sealed-secrets-keyb7x2m",
            "labels": {"sealedsecrets.bitnami.com/sealed-secrets-key": "active"},
        });
        let value = "bm90IGEgcmVhbCBrZXk=";
        let data = json!({"tls.crt": value, "tls.key": value});
        let key =
            json!({"kind": "Secret", "metadata": meta, "type": "kubernetes.io/tls", "data": data});
        put(world, key, at);
    }
}

/// Whether a CRD defines a kind. The others are built into Kubernetes or OpenShift.
fn is_custom(kind: &ServedKind) -> bool {
    match kind.group {
        "snapshot.storage.k8s.io" | "gateway.networking.k8s.io" => true,
        "route.openshift.io" => false,
        group => group.contains('.') && !group.ends_with(".k8s.io"),
    }
}

fn definition(kind: &ServedKind) -> Value {
    let names = json!({"kind": kind.kind, "plural": kind.plural, "singular": kind.kind.to_lowercase(), "shortNames": kind.short});
    let schema = json!({"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}});
    json!({
        "kind": "CustomResourceDefinition",
        "metadata": {"name": format!("{}.{}", kind.plural, kind.group)},
        "spec": {
            "group": kind.group,
            "names": names,
            "scope": if kind.namespaced { "Namespaced" } else { "Cluster" },
            "versions": [{"name": kind.version, "served": true, "storage": true, "schema": schema}],
        },
        "status": {"conditions": [{"type": "Established", "status": "True", "reason": "InitialNamesAccepted"}]},
    })
}

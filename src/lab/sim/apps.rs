//! Simulated Argo CD applications. Their health follows that of their resources.

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::lab::{
    argocd::git::{OLDER, REVISION},
    objects::{stamp, text},
    world::World,
};

/// Returns the timestamp that is `minutes` before the lab started.
fn before(began: Timestamp, minutes: i64) -> String {
    stamp(began - SignedDuration::from_mins(minutes))
}

/// Minutes between the last successful sync and the start of the lab: twelve days.
pub(crate) const LAST_SYNC_MINUTES: i64 = 12 * 24 * 60;
/// The `repoURL` of the applications in a lab without a repository of its own.
pub(crate) const REPOSITORY_URL: &str = "https://github.com/sigtom/wow-ocp.git";

/// Builds an Application for a list of resources.
pub(crate) fn application(
    began: Timestamp,
    name: &str,
    namespace: &str,
    path: &str,
    resources: &[(&str, &str, &str)],
) -> Value {
    let managed: Vec<Value> = resources
        .iter()
        .map(|(group, kind, object)| json!({"group": group, "kind": kind, "namespace": namespace, "name": object, "version": "v1", "status": "Synced"}))
        .collect();
    json!({"kind": "Application", "metadata": {"namespace": "openshift-gitops", "name": name, "annotations": {}}, "spec": {"project": "default", "source": {"repoURL": REPOSITORY_URL, "path": path, "targetRevision": "main"}, "destination": {"server": "https://kubernetes.default.svc", "namespace": namespace}, "syncPolicy": {"automated": {"prune": true, "selfHeal": true}, "syncOptions": ["CreateNamespace=true"]}}, "status": {"resources": managed, "sync": {"status": "Synced", "revision": REVISION}, "health": {"status": "Healthy"}, "summary": {}, "controllerNamespace": "openshift-gitops", "history": [{"id": 6, "revision": OLDER, "deployedAt": before(began, LAST_SYNC_MINUTES + 9000), "source": {"repoURL": REPOSITORY_URL, "path": path}}, {"id": 7, "revision": REVISION, "deployedAt": before(began, LAST_SYNC_MINUTES), "source": {"repoURL": REPOSITORY_URL, "path": path}}]}})
}

/// Computes the health of an application from its resources.
pub(crate) fn health(world: &World, resources: &[Value]) -> &'static str {
    let mut worst = "Healthy";
    for resource in resources {
        let kind = text(resource, "/kind");
        let namespace = text(resource, "/namespace");
        let Some(object) = world.find(kind, namespace, text(resource, "/name")) else {
            continue;
        };
        let wanted = object["spec"]["replicas"].as_i64().unwrap_or(0);
        let ready = object["status"]["readyReplicas"].as_i64().unwrap_or(0);
        if matches!(kind, "Deployment" | "StatefulSet") && ready < wanted {
            worst = "Degraded";
        }
        if kind == "PersistentVolumeClaim"
            && object["status"]["phase"] != "Bound"
            && worst == "Healthy"
        {
            worst = "Progressing";
        }
    }
    worst
}

/// Returns the last operation that an application has at startup.
pub(crate) fn past_operation(world: &World) -> Value {
    let began = world.began;
    let revision = world.git.first_synced();
    json!({"phase": "Succeeded", "message": "successfully synced (all tasks run)", "startedAt": before(began, LAST_SYNC_MINUTES + 1), "finishedAt": before(began, LAST_SYNC_MINUTES), "operation": {"initiatedBy": {"automated": true}, "sync": {"revision": revision}}, "syncResult": {"revision": revision, "resources": []}})
}

/// The kind name of CRDs.
pub(crate) const CRD: &str = "CustomResourceDefinition";
/// The CRD that is too long for an annotation.
const TOO_LONG: &str = "clustersecretstores.external-secrets.io";

/// Returns that CRD's manifest in Git: a schema with a branch for each secret provider.
pub(crate) fn too_long_manifest() -> Value {
    let provider = json!({"type": "object", "description": "Configures this store to sync secrets using this provider. Credentials are taken from the referenced Secret, whose namespace is ignored where the store is not one of the cluster.", "properties": {"url": {"type": "string", "description": "Address of the server"}, "auth": {"type": "object", "properties": {"secretRef": {"type": "object", "properties": {"name": {"type": "string"}, "key": {"type": "string"}, "namespace": {"type": "string"}}}}}}});
    let providers: serde_json::Map<String, Value> = (1..=600)
        .map(|nth| (format!("provider{nth}"), provider.clone()))
        .collect();
    json!({"apiVersion": "apiextensions.k8s.io/v1", "kind": CRD, "metadata": {"name": TOO_LONG}, "spec": {"group": "external-secrets.io", "names": {"kind": "ClusterSecretStore", "plural": "clustersecretstores"}, "scope": "Cluster", "versions": [{"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": {"type": "object", "properties": {"spec": {"type": "object", "properties": {"provider": {"type": "object", "properties": providers}}}}}}}]}})
}

/// Returns the status of an application whose CRD is too long for an annotation.
pub(crate) fn too_long(world: &World, app: &Value) -> Value {
    let began = world.began;
    let revision = world.git.first_synced();
    let cause = format!(
        "{CRD}.apiextensions.k8s.io \"{TOO_LONG}\" is invalid: metadata.annotations: Too long: may not be more than 262144 bytes"
    );
    let message =
        format!("one or more objects failed to apply, reason: {cause} (retried 5 times).");
    let failed = json!({"group": "apiextensions.k8s.io", "kind": CRD, "name": TOO_LONG, "namespace": "", "version": "v1", "status": "SyncFailed", "syncPhase": "Sync", "message": cause});
    let mut resources: Vec<Value> = app["status"]["resources"]
        .as_array()
        .into_iter()
        .flatten()
        .filter(|resource| resource["kind"] != CRD)
        .cloned()
        .collect();
    resources.push(json!({"group": "apiextensions.k8s.io", "version": "v1", "kind": CRD, "name": TOO_LONG, "status": "OutOfSync"}));
    json!({"resources": resources, "health": {"status": "Healthy"}, "sync": {"status": "OutOfSync", "revision": revision}, "conditions": [{"type": "SyncError", "message": format!("Failed last sync attempt to [{revision}]: {message}"), "lastTransitionTime": app["status"]["health"]["lastTransitionTime"]}], "operationState": {"phase": "Failed", "message": message, "startedAt": before(began, 188), "finishedAt": before(began, 180), "operation": {"initiatedBy": {"automated": true}, "sync": {"revision": revision}, "retry": {"limit": 5}}, "retryCount": 5, "syncResult": {"revision": revision, "resources": [failed]}}})
}

/// Returns the status of an application whose self-heal conflicts with an autoscaler.
pub(crate) fn fight(world: &World, app: &Value) -> Value {
    let began = world.began;
    let revision = world.git.first_synced();
    let resources: Vec<Value> = app["status"]["resources"]
        .as_array()
        .into_iter()
        .flatten()
        .map(|resource| {
            let mut resource = resource.clone();
            if resource["kind"] == "Deployment" {
                resource["status"] = json!("OutOfSync");
            }
            resource
        })
        .collect();
    json!({"resources": resources, "health": {"status": "Healthy"}, "sync": {"status": "OutOfSync", "revision": revision}, "operationState": {"phase": "Succeeded", "message": "successfully synced (all tasks run)", "startedAt": before(began, 3), "finishedAt": before(began, 2), "operation": {"initiatedBy": {"automated": true}, "sync": {"revision": revision, "autoHealAttemptsCount": 14}}, "syncResult": {"revision": revision, "resources": []}}})
}

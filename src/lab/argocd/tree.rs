//! An application's resource tree, and the differences between its resources and Git.

use serde_json::{Value, json};

use super::{git::app_key, request::ArgoRequest, response::ArgoError};
use crate::lab::{
    kube::{kinds::of_kind, patch::strategic},
    sim::apps,
    world::{World, git_store::at},
};

fn str_field<'v>(value: &'v Value, field: &str) -> &'v str {
    value[field].as_str().unwrap_or_default()
}

/// Returns whether the lab stores objects of this kind. Other kinds are only listed by name.
fn is_simulated(kind: &str) -> bool {
    of_kind(kind).is_some()
}

/// Returns whether a resource that was not found counts as missing. One of a kind that is not
/// simulated counts as present unless it is `OutOfSync`.
fn is_missing(resource: &Value) -> bool {
    is_simulated(str_field(resource, "kind")) || str_field(resource, "status") == "OutOfSync"
}

/// Returns the health of an application's resource, or `Missing` if it does not exist.
pub(super) fn health(resource: &Value, object: Option<&Value>) -> Option<Value> {
    match object {
        Some(object) => health_of(object),
        None => is_missing(resource).then(|| json!({"status": "Missing"})),
    }
}

/// Returns the health of an object, or `None` for kinds without a health check.
fn health_of(object: &Value) -> Option<Value> {
    let kind = str_field(object, "kind");
    let status = &object["status"];
    let number = |value: &Value| value.as_i64().unwrap_or(0);
    let name = object["metadata"]["name"].as_str().unwrap_or_default();
    let health = match kind {
        "Deployment" | "StatefulSet" | "ReplicaSet" => {
            if number(&status["readyReplicas"]) >= number(&object["spec"]["replicas"]) {
                "Healthy"
            } else {
                "Degraded"
            }
        }
        "DaemonSet" => "Healthy",
        "Pod" => {
            let ready = status["containerStatuses"]
                .as_array()
                .is_some_and(|all| all.iter().all(|container| container["ready"] == true));
            match (status["phase"].as_str(), ready) {
                (Some("Succeeded"), _) | (Some("Running"), true) => "Healthy",
                (Some("Pending"), _) => "Progressing",
                _ => "Degraded",
            }
        }
        "PersistentVolumeClaim" if status["phase"] == "Bound" => "Healthy",
        "PersistentVolumeClaim" | "Ingress" => "Progressing",
        "VirtualMachine" if status["printableStatus"] == "Running" => "Healthy",
        _ => return None,
    };
    let mut out = json!({"status": health});
    if health == "Degraded" && kind == "Deployment" {
        out["message"] = json!(format!(
            "Deployment \"{name}\" exceeded its progress deadline"
        ));
    }
    Some(out)
}

fn node(object: &Value, group: &str, parents: &Value) -> Value {
    let kind = str_field(object, "kind");
    let meta = &object["metadata"];
    let mut out = json!({"version": version(kind), "kind": kind, "namespace": meta["namespace"], "name": meta["name"], "uid": meta["uid"], "resourceVersion": meta["resourceVersion"], "createdAt": meta["creationTimestamp"]});
    if !group.is_empty() {
        out["group"] = json!(group);
    }
    if parents.is_object() {
        out["parentRefs"] = json!([parents]);
    }
    if let Some(health) = health_of(object) {
        out["health"] = health;
    }
    if kind == "Pod" {
        out["info"] = pod_info(object);
    }
    out
}

fn pod_info(pod: &Value) -> Value {
    let statuses = pod["status"]["containerStatuses"].as_array();
    let all = statuses.map_or(0, Vec::len);
    let ready = statuses.map_or(0, |list| {
        list.iter()
            .filter(|container| container["ready"] == true)
            .count()
    });
    let reason = statuses
        .into_iter()
        .flatten()
        .find_map(|container| container["state"]["waiting"]["reason"].as_str())
        .or_else(|| pod["status"]["phase"].as_str())
        .unwrap_or("Unknown");
    json!([
        {"name": "Status Reason", "value": reason},
        {"name": "Node", "value": pod["spec"]["nodeName"].as_str().unwrap_or_default()},
        {"name": "Containers", "value": format!("{ready}/{all}")},
    ])
}

/// Returns the API version of a kind.
fn version(kind: &str) -> &'static str {
    of_kind(kind).map_or("v1", |served| served.version)
}

/// Sets the `group` field, which is omitted for the core group.
fn with_group(out: &mut Value, group: &str) {
    if !group.is_empty() {
        out["group"] = json!(group);
    }
}

/// Returns the resource tree: the resources in Git and the objects that they own.
pub(super) fn resource_tree(world: &World, app: &Value) -> Value {
    let mut nodes = Vec::new();
    let mut parents = Vec::new();
    for resource in app["status"]["resources"].as_array().into_iter().flatten() {
        let kind = str_field(resource, "kind");
        let namespace = str_field(resource, "namespace");
        let name = str_field(resource, "name");
        match world.find(kind, namespace, name) {
            Some(object) => {
                nodes.push(node(&object, str_field(resource, "group"), &Value::Null));
                parents.push(object);
            }
            None => {
                let mut node = json!({"version": version(kind), "kind": kind, "namespace": namespace, "name": name});
                with_group(&mut node, str_field(resource, "group"));
                if let Some(health) = health(resource, None) {
                    node["health"] = health;
                }
                nodes.push(node);
            }
        }
    }
    while let Some(parent) = parents.pop() {
        let uid = &parent["metadata"]["uid"];
        for (kind, group) in [("ReplicaSet", "apps"), ("Pod", ""), ("Job", "batch")] {
            let children = world.matching(kind, |object| {
                object["metadata"]["ownerReferences"][0]["uid"] == *uid
            });
            for child in children {
                let reference = json!({"kind": parent["kind"], "namespace": parent["metadata"]["namespace"], "name": parent["metadata"]["name"], "uid": uid});
                nodes.push(node(&child, group, &reference));
                parents.push(child);
            }
        }
    }
    list_object("nodes", nodes)
}

/// Returns the live and desired manifests, each as a JSON string.
pub(super) fn managed_resources(world: &World, app: &Value, request: &ArgoRequest) -> Value {
    let commit = world.git.commit(&app_key(app), None);
    let named = commit.map_or_else(Default::default, |commit| commit.items);
    let fights = world.fault(app).as_deref() == Some("self-heal-fight");
    let items = app["status"]["resources"]
        .as_array()
        .into_iter()
        .flatten()
        .filter(|resource| {
            ["group", "kind", "namespace", "name"]
                .iter()
                .all(|part| ["", str_field(resource, part)].contains(&request.param(part)))
        })
        .map(|resource| {
            let item = named.iter().find(|item| item.key() == at(resource));
            let mut wanted = item.map(|item| item.manifest.clone());
            if !is_simulated(str_field(resource, "kind")) {
                let named = str_field(resource, "status") == "OutOfSync";
                wanted = Some(if named {
                    apps::too_long_manifest()
                } else {
                    Value::Null
                });
            }
            let live = world.find(
                str_field(resource, "kind"),
                str_field(resource, "namespace"),
                str_field(resource, "name"),
            );
            if fights && str_field(resource, "kind") == "Deployment" {
                // Git sets one replica count and an autoscaler sets another.
                let now = live
                    .as_ref()
                    .and_then(|live| live["spec"]["replicas"].as_i64());
                if let Some(wanted) = &mut wanted {
                    wanted["spec"]["replicas"] = json!(if now == Some(1) { 2 } else { 1 });
                }
            }
            managed(resource, live.as_ref(), wanted.as_ref())
        })
        .collect();
    list_object("items", items)
}

/// Returns the manifests of a revision, each as a JSON string. Without `noCache`, the branch
/// resolves to the commit that was last fetched.
pub(super) fn manifests(request: &ArgoRequest, app: &Value) -> Result<Value, ArgoError> {
    let git = &request.lab.world.git;
    let place = app_key(app);
    let Some(head) = git.head(&place) else {
        return Ok(json!({}));
    };
    let revision = request.param("revision");
    let commit = if !revision.is_empty() && app["spec"]["source"]["targetRevision"] != revision {
        git.commit(&place, Some(revision))
    } else if request.param("noCache") == "true" {
        Some(head)
    } else {
        git.commit(&place, None)
    };
    let commit = commit.ok_or_else(|| {
        let cause = format!("unable to resolve '{revision}' to a commit SHA");
        ArgoError::new(500, 2, format!("error generating manifests: {cause}"))
    })?;
    let all = commit.items.iter().map(|item| {
        let mut manifest = item.manifest.clone();
        let (kind, ..) = item.key();
        let group = str_field(&item.entry, "group");
        let version = version(kind);
        manifest["apiVersion"] = json!(format!("{group}/{version}").trim_start_matches('/'));
        json!(manifest.to_string())
    });
    Ok(list_object("manifests", all.collect()))
}

/// Returns an object with the list under `name`, or an empty object if the list is empty.
fn list_object(name: &str, all: Vec<Value>) -> Value {
    if all.is_empty() {
        json!({})
    } else {
        json!({name: all})
    }
}

/// Returns one managed resource. `wanted` is JSON null for kinds that are not simulated, and `None`
/// for resources that are not in Git.
fn managed(resource: &Value, live: Option<&Value>, wanted: Option<&Value>) -> Value {
    let mut item = json!({"kind": resource["kind"], "namespace": resource["namespace"], "name": resource["name"]});
    with_group(&mut item, str_field(resource, "group"));
    let plain = json!({"kind": resource["kind"], "metadata": {"name": resource["name"], "namespace": resource["namespace"]}});
    let (live, target) = match (live, wanted) {
        (live, Some(Value::Null)) => {
            let object = live.cloned().unwrap_or(plain);
            (object.clone(), object)
        }
        (live, wanted) => (
            live.cloned().unwrap_or(Value::Null),
            wanted.cloned().unwrap_or(Value::Null),
        ),
    };
    let mut predicted = live.clone();
    if live.is_null() || target.is_null() {
        predicted = target.clone();
    } else {
        strategic(&mut predicted, &target);
    }
    if predicted != live && !target.is_null() {
        item["modified"] = json!(true);
    }
    for (field, state) in [
        ("liveState", &live),
        ("normalizedLiveState", &live),
        ("predictedLiveState", &predicted),
        ("targetState", &target),
    ] {
        item[field] = json!(state.to_string());
    }
    if !live["metadata"]["resourceVersion"].is_null() {
        item["resourceVersion"] = live["metadata"]["resourceVersion"].clone();
    }
    item
}

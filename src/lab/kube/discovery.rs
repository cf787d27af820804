//! Discovery: legacy and aggregated.

use std::collections::BTreeMap;

use axum::{
    http::{HeaderValue, StatusCode, header},
    response::Response,
};
use serde_json::{Value, json};

use super::{
    kinds::{KINDS, ServedKind},
    kubevirt,
};

const VERBS: [&str; 8] = [
    "create",
    "delete",
    "deletecollection",
    "get",
    "list",
    "patch",
    "update",
    "watch",
];
/// OpenShift projects. They are a view of namespaces and are not stored, so they are not in
/// `KINDS`.
pub(super) const PROJECTS: ServedKind = ServedKind {
    group: "project.openshift.io",
    version: "v1",
    plural: "projects",
    kind: "Project",
    short: &[],
    namespaced: false,
    sub: &[],
};

/// Returns the API groups, sorted by name, each with its version and kinds.
fn groups() -> BTreeMap<&'static str, (&'static str, Vec<&'static ServedKind>)> {
    let mut out: BTreeMap<&str, (&str, Vec<&ServedKind>)> = BTreeMap::new();
    for kind in KINDS {
        let (_, kinds) = out
            .entry(kind.group)
            .or_insert_with(|| (kind.version, Vec::new()));
        kinds.push(kind);
    }
    out
}

/// The resources that `kubectl get all` lists.
const ALL: [&str; 14] = [
    "pods",
    "replicationcontrollers",
    "services",
    "daemonsets",
    "deployments",
    "replicasets",
    "statefulsets",
    "jobs",
    "cronjobs",
    "horizontalpodautoscalers",
    "routes",
    "virtualmachines",
    "virtualmachineinstances",
    "datavolumes",
];

fn categories(kind: &ServedKind) -> Value {
    if ALL.contains(&kind.plural) {
        json!(["all"])
    } else {
        json!([])
    }
}

fn resource(kind: &ServedKind) -> Value {
    json!({"name": kind.plural, "singularName": kind.kind.to_lowercase(), "namespaced": kind.namespaced, "kind": kind.kind, "verbs": VERBS, "shortNames": kind.short, "categories": categories(kind)})
}

fn subresource(kind: &ServedKind, sub: &str) -> Value {
    let (of_kind, group, version, verbs) = match sub {
        "scale" => (
            "Scale",
            "autoscaling",
            "v1",
            json!(["get", "patch", "update"]),
        ),
        "eviction" => ("Eviction", "policy", "v1", json!(["create"])),
        "log" => ("Pod", "", "", json!(["get"])),
        _ => (kind.kind, "", "", json!(["get", "patch", "update"])),
    };
    let mut out = json!({"name": format!("{}/{sub}", kind.plural), "singularName": "", "namespaced": kind.namespaced, "kind": of_kind, "verbs": verbs});
    if !group.is_empty() {
        out["group"] = json!(group);
        out["version"] = json!(version);
    }
    out
}

/// Returns the response for `/api`.
pub(super) fn core_versions() -> Value {
    json!({"kind": "APIVersions", "versions": ["v1"], "serverAddressByClientCIDRs": []})
}

/// Returns the response for `/apis`.
pub(super) fn group_list() -> Value {
    let mut list: Vec<Value> = groups()
        .into_iter()
        .filter(|(group, _)| !group.is_empty())
        .map(|(group, (version, _))| api_group(group, version))
        .collect();
    for (group, version) in EXTRA {
        list.push(api_group(group, version));
    }
    json!({"kind": "APIGroupList", "apiVersion": "v1", "groups": list})
}

/// Groups without stored objects.
const EXTRA: [(&str, &str); 5] = [
    (kubevirt::GROUP, "v1"),
    ("authorization.k8s.io", "v1"),
    ("authentication.k8s.io", "v1"),
    ("metrics.k8s.io", "v1beta1"),
    ("project.openshift.io", "v1"),
];

fn api_group(group: &str, version: &str) -> Value {
    let group_version = json!({"groupVersion": format!("{group}/{version}"), "version": version});
    json!({"name": group, "versions": [group_version], "preferredVersion": group_version})
}

/// Returns the response for `/api/v1` or `/apis/GROUP/VERSION`, or `None` if there is no such
/// group.
pub(super) fn resource_list(group: &str, version: &str) -> Option<Value> {
    let api_version = if group.is_empty() {
        version.to_owned()
    } else {
        format!("{group}/{version}")
    };
    let resources = match group {
        "authorization.k8s.io" => vec![
            json!({"name": "selfsubjectaccessreviews", "singularName": "selfsubjectaccessreview", "namespaced": false, "kind": "SelfSubjectAccessReview", "verbs": ["create"]}),
            json!({"name": "selfsubjectrulesreviews", "singularName": "selfsubjectrulesreview", "namespaced": false, "kind": "SelfSubjectRulesReview", "verbs": ["create"]}),
        ],
        "authentication.k8s.io" => vec![
            json!({"name": "selfsubjectreviews", "singularName": "selfsubjectreview", "namespaced": false, "kind": "SelfSubjectReview", "verbs": ["create"]}),
        ],
        "metrics.k8s.io" => vec![
            json!({"name": "nodes", "singularName": "", "namespaced": false, "kind": "NodeMetrics", "verbs": ["get", "list"]}),
            json!({"name": "pods", "singularName": "", "namespaced": true, "kind": "PodMetrics", "verbs": ["get", "list"]}),
        ],
        kubevirt::GROUP => kubevirt::SUBRESOURCES
            .iter()
            .map(|(name, _)| json!({"name": name, "singularName": "", "namespaced": true, "kind": "", "verbs": null}))
            .collect(),
        "project.openshift.io" => vec![
            json!({"name": "projects", "singularName": "project", "namespaced": false, "kind": "Project", "verbs": ["get", "list"]}),
        ],
        _ => {
            let (served, kinds) = groups().remove(group)?;
            if served != version {
                return None;
            }
            kinds
                .iter()
                .flat_map(|kind| {
                    std::iter::once(resource(kind))
                        .chain(kind.sub.iter().map(|sub| subresource(kind, sub)))
                })
                .collect()
        }
    };
    Some(
        json!({"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": api_version, "resources": resources}),
    )
}

/// Returns aggregated discovery for `/api` (the core group) or `/apis` (all others).
pub(super) fn aggregated(core: bool) -> Value {
    let mut items: Vec<Value> = groups()
        .into_iter()
        .filter(|(group, _)| group.is_empty() == core)
        .map(|(group, (version, kinds))| {
            let resources: Vec<Value> = kinds.iter().map(|kind| aggregated_resource(kind)).collect();
            json!({"metadata": {"name": group, "creationTimestamp": null}, "versions": [{"version": version, "resources": resources, "freshness": "Current"}]})
        })
        .collect();
    if !core {
        items.extend(
            EXTRA
                .iter()
                .map(|(group, version)| aggregated_extra_group(group, version)),
        );
    }
    json!({"kind": "APIGroupDiscoveryList", "apiVersion": "apidiscovery.k8s.io/v2", "metadata": {}, "items": items})
}

/// Builds aggregated discovery for a group without stored objects from its legacy list. A name with
/// a slash is a subresource. If its parent resource is not listed, one is added without verbs.
fn aggregated_extra_group(group: &str, version: &str) -> Value {
    let listed = resource_list(group, version).unwrap_or_default();
    let mut resources: Vec<Value> = Vec::new();
    for entry in listed["resources"].as_array().into_iter().flatten() {
        let kind = json!({"group": group, "version": version, "kind": entry["kind"]});
        let name = entry["name"].as_str().unwrap_or_default();
        let (plural, sub) = name.split_once('/').unwrap_or((name, ""));
        if resources
            .last()
            .is_none_or(|last| last["resource"] != plural)
        {
            let scope = if entry["namespaced"] == true {
                "Namespaced"
            } else {
                "Cluster"
            };
            let verbs = if sub.is_empty() {
                entry["verbs"].clone()
            } else {
                json!([])
            };
            resources.push(json!({"resource": plural, "responseKind": kind, "scope": scope, "singularResource": entry["singularName"], "verbs": verbs, "subresources": []}));
        }
        if let Some(subs) = resources
            .last_mut()
            .and_then(|last| last["subresources"].as_array_mut())
            && !sub.is_empty()
        {
            subs.push(json!({"subresource": sub, "responseKind": kind, "verbs": entry["verbs"]}));
        }
    }
    json!({"metadata": {"name": group, "creationTimestamp": null}, "versions": [{"version": version, "resources": resources, "freshness": "Current"}]})
}

fn aggregated_resource(kind: &ServedKind) -> Value {
    let sub: Vec<Value> = kind
        .sub
        .iter()
        .map(|sub| {
            let listed = subresource(kind, sub);
            json!({"subresource": sub, "responseKind": {"group": listed["group"].as_str().unwrap_or_default(), "version": listed["version"].as_str().unwrap_or_default(), "kind": listed["kind"]}, "verbs": listed["verbs"]})
        })
        .collect();
    let mut out = json!({"resource": kind.plural, "responseKind": {"group": kind.group, "version": kind.version, "kind": kind.kind}, "scope": if kind.namespaced { "Namespaced" } else { "Cluster" }, "singularResource": kind.kind.to_lowercase(), "verbs": VERBS, "shortNames": kind.short, "categories": categories(kind)});
    if !sub.is_empty() {
        out["subresources"] = json!(sub);
    }
    out
}

/// Sends aggregated discovery with the content type by which clients recognize it.
pub(super) fn aggregated_response(list: &Value) -> Response {
    let mut response = super::response::json_response(StatusCode::OK, list);
    let content_type = "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";
    response
        .headers_mut()
        .insert(header::CONTENT_TYPE, HeaderValue::from_static(content_type));
    response
}

//! OpenShift's SCC admission and its review API. Pods are judged, but get no defaults.

mod provider;

use std::{
    cmp::Reverse,
    sync::{Arc, LazyLock},
};

use axum::{http::StatusCode, response::Response};
use jiff::Timestamp;
use serde_json::{Value, json};

use super::{response, role::Role};
use crate::lab::{
    objects::{put, text},
    world::World,
};

const KIND: &str = "SecurityContextConstraints";
const ANNOTATION: &str = "openshift.io/scc";
const FOR_EVERYONE: &str = "restricted-v2";

/// The SCCs of a new cluster, the narrowest first.
static SHIPPED: LazyLock<Vec<Arc<Value>>> = LazyLock::new(|| {
    let table: Value =
        crate::yaml::from_str(include_str!("../../../../assets/sccs.yaml")).unwrap_or_default();
    let object = |(name, own): (&String, &Value)| {
        let parts = [
            &json!({"kind": KIND, "metadata": {"name": name}}),
            &table["common"],
            own,
        ];
        Arc::new(
            parts
                .into_iter()
                .filter_map(Value::as_object)
                .flat_map(Clone::clone)
                .collect(),
        )
    };
    table["sccs"]
        .as_object()
        .into_iter()
        .flatten()
        .map(object)
        .collect()
});

/// Who creates a pod. The SCCs of both the creator and the pod's ServiceAccount count.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Creator {
    Controller,
    Admin,
}

/// Creates the SCCs, and the grants that the existing pods need.
pub(crate) fn install(world: &World, at: Timestamp) {
    for scc in SHIPPED.iter() {
        put(world, (**scc).clone(), at);
    }
    for pod in world.shared("Pod", |pod| pod["spec"]["serviceAccountName"].is_string()) {
        let namespace = text(&pod, "/metadata/namespace");
        let account = account(&pod);
        if let Some(scc) = pod["metadata"]["annotations"][ANNOTATION]
            .as_str()
            .filter(|scc| *scc != FOR_EVERYONE)
        {
            let binding = json!({
                "kind": "RoleBinding",
                "metadata": {"namespace": namespace, "name": format!("{account}-scc")},
                "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": role_name(scc)},
                "subjects": [{"kind": "ServiceAccount", "namespace": namespace, "name": account}],
            });
            put(world, binding, at);
        }
    }
}

/// Marks a pod with the SCC that admits it, or returns the server's refusal.
pub(crate) fn admit(world: &World, pod: &mut Value, creator: Creator) -> Result<(), String> {
    let name = choose(world, pod, creator).map_err(|reasons| {
        let name = pod["metadata"]["name"].as_str().unwrap_or_else(|| text(pod, "/metadata/generateName"));
        let reasons = match &reasons[..] {
            [only] => only.clone(),
            _ => format!("[{}]", reasons.join(", ")),
        };
        format!("pods \"{name}\" is forbidden: unable to validate against any security context constraint: {reasons}")
    })?;
    pod["metadata"]["annotations"][ANNOTATION] = name.into();
    Ok(())
}

/// Answers a PodSecurityPolicySubjectReview, which considers only the spec of its template.
pub(super) fn review(world: &World, role: Role, namespace: &str, body: &[u8]) -> Response {
    let resource = "podsecuritypolicysubjectreviews";
    if !role.may("create", resource, namespace) {
        let message = format!(
            "{resource} is forbidden: User \"{}\" cannot create resource \"{resource}\"",
            role.user()
        );
        return response::failure(403, "Forbidden", &message, json!({}));
    }
    let Ok(mut review @ Value::Object(_)) = serde_json::from_slice(body) else {
        return response::failure(400, "BadRequest", "the body is not a review", json!({}));
    };
    let pod =
        json!({"metadata": {"namespace": namespace}, "spec": review["spec"]["template"]["spec"]});
    review["status"] = match choose(world, &pod, Creator::Controller) {
        Ok(name) => json!({"allowedBy": {"kind": KIND, "name": name}}),
        Err(_) => json!({"reason": "CantAssignSecurityContextConstraintProvider"}),
    };
    response::json_response(StatusCode::CREATED, &review)
}

fn choose(world: &World, pod: &Value, creator: Creator) -> Result<String, Vec<String>> {
    let mut sccs = world.shared(KIND, |_| true);
    sccs.sort_by_key(|scc| {
        let width = SHIPPED
            .iter()
            .position(|shipped| shipped["metadata"]["name"] == scc["metadata"]["name"]);
        (
            Reverse(scc["priority"].as_i64().unwrap_or_default()),
            width.unwrap_or(usize::MAX),
        )
    });
    // The scenario's pods come first and get the narrowest SCC. `install` then grants it.
    let is_seeding = sccs.is_empty();
    let sccs = if is_seeding { &*SHIPPED } else { &sccs };
    let required = pod["metadata"]["annotations"]["openshift.io/required-scc"].as_str();
    let namespace = world
        .find("Namespace", "", text(pod, "/metadata/namespace"))
        .unwrap_or_default();
    let mut reasons = Vec::new();
    for scc in sccs {
        let name = text(scc, "/metadata/name");
        if required.is_some_and(|required| required != name) {
            continue;
        }
        if !(is_seeding || creator == Creator::Admin || is_granted(world, pod, name)) {
            reasons.push(format!(
                "provider \"{name}\": Forbidden: not usable by user or serviceaccount"
            ));
            continue;
        }
        let mut errors = provider::errors(scc, &namespace, &pod["spec"]);
        if errors.is_empty() {
            return Ok(name.into());
        }
        errors.retain(|error| !reasons.contains(error));
        reasons.extend(errors);
    }
    Err(reasons)
}

fn account(pod: &Value) -> &str {
    pod["spec"]["serviceAccountName"]
        .as_str()
        .unwrap_or("default")
}

fn role_name(scc: &str) -> String {
    format!("system:openshift:scc:{scc}")
}

/// Whether a binding gives the pod's ServiceAccount the ClusterRole of an SCC.
fn is_granted(world: &World, pod: &Value, scc: &str) -> bool {
    let namespace = text(pod, "/metadata/namespace");
    let role = role_name(scc);
    let is_account = |subject: &Value| {
        subject["name"] == account(pod) && ["", namespace].contains(&text(subject, "/namespace"))
    };
    let grants = |binding: &Value| {
        binding["roleRef"]["name"] == role
            && binding["subjects"]
                .as_array()
                .into_iter()
                .flatten()
                .any(is_account)
    };
    scc == FOR_EVERYONE
        || !world
            .matching_in("RoleBinding", namespace, grants)
            .is_empty()
        || !world.matching("ClusterRoleBinding", grants).is_empty()
}

//! Create, update, patch and delete requests, with preconditions and dry runs.

use std::sync::Arc;

use axum::{
    body::Bytes,
    http::{HeaderMap, StatusCode, header},
    response::Response,
};
use serde_json::{Value, json};

use super::{
    admission::{self, Attributes},
    kinds::{KINDS, ServedKind},
    kubevirt, patch,
    request::KubeRequest,
    response,
};
use crate::lab::{
    objects::stamp,
    sim::{apps::CRD, disruption, garbage_collector, provision},
    state::Lab,
    world::{WriteError, name_suffix, uid},
};

/// Handles a write request.
pub(super) fn write(
    lab: &Arc<Lab>,
    verb: &str,
    request: &KubeRequest,
    headers: &HeaderMap,
    body: &Bytes,
) -> Response {
    let read = || {
        let whole = request.sub.is_empty();
        whole.then(|| super::protobuf::decode_object(request.kind, body))?
    };
    let sent = super::protobuf::body(&format!("/{}", request.sub), body);
    let Some(sent) = sent.or_else(read) else {
        if !body.starts_with(b"k8s\0") {
            return response::invalid_json(request.kind, body);
        }
        return response::failure(
            415,
            "UnsupportedMediaType",
            "the body of the request was in an unknown format - accepted media types include: application/json, application/yaml",
            json!({}),
        );
    };
    let dry = is_dry(verb, request, &sent);
    match (verb, request.sub.as_str()) {
        ("create", "eviction") => evict(lab, request, &sent, dry),
        ("create", "") => create(lab, request, sent, dry),
        ("update" | "patch", "scale") => scale(lab, request, headers, &sent, dry),
        ("update" | "patch", _) => change(lab, verb, request, headers, &sent, dry),
        ("delete", _) => delete(lab, request, &sent, dry),
        ("deletecollection", _) => {
            for object in lab
                .world
                .list(request.kind)
                .iter()
                .filter(|object| request.matches_object(object))
            {
                if let Some(denial) = deny(lab, request, (&Value::Null, object), &sent, dry) {
                    return denial;
                }
                if !dry {
                    remove(lab, request, object);
                }
            }
            response::json_response(
                StatusCode::OK,
                &json!({"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success"}),
            )
        }
        _ => unsupported_subresource(lab, request),
    }
}

/// Returns whether a request is a dry run. If a delete has a body, its options are read from there
/// and the query is ignored.
fn is_dry(verb: &str, request: &KubeRequest, sent: &Value) -> bool {
    let listed = |options: &Value| {
        options["dryRun"]
            .as_array()
            .is_some_and(|list| list.iter().any(|value| value == "All"))
    };
    if verb.starts_with("delete") && !sent.is_null() {
        return listed(sent);
    }
    request.param("dryRun") == "All" || listed(&sent["deleteOptions"])
}

/// Returns the response if an admission policy denies that an object takes the place of another. Either is
/// null if there is none.
fn deny(
    lab: &Lab,
    request: &KubeRequest,
    (object, old_object): (&Value, &Value),
    options: &Value,
    is_dry_run: bool,
) -> Option<Response> {
    let attributes = Attributes {
        options,
        is_dry_run,
        ..Attributes::deleting(request.role.user(), request.kind, old_object)
    };
    let attributes = match (object, old_object) {
        (Value::Null, _) => attributes,
        (_, Value::Null) => Attributes {
            operation: "CREATE",
            object,
            ..attributes
        },
        _ => Attributes {
            operation: "UPDATE",
            object,
            ..attributes
        },
    };
    let message = admission::denial(&lab.world, &attributes)?;
    Some(refused(request, &WriteError::Forbidden(message)))
}

fn create(lab: &Lab, request: &KubeRequest, mut object: Value, dry: bool) -> Response {
    object["kind"] = json!(request.kind.kind);
    if request.kind.namespaced {
        object["metadata"]["namespace"] = json!(request.namespace);
    }
    let name = object["metadata"]["name"]
        .as_str()
        .unwrap_or_default()
        .to_owned();
    // The names of RBAC objects may have colons.
    let is_checked = !name.is_empty() && request.kind.group != "rbac.authorization.k8s.io";
    if is_checked && let Some(rejection) = response::bad_name(request.kind, &name) {
        return rejection;
    }
    if request.kind.kind == "Pod"
        && let Err(refusal) = super::scc::admit(&lab.world, &mut object, super::scc::Creator::Admin)
    {
        return response::failure(403, "Forbidden", &refusal, json!({}));
    }
    if let Some(rejection) = kubevirt::admit(&lab.world, &mut object) {
        return rejection;
    }
    if let Some(denial) = deny(lab, request, (&object, &Value::Null), &Value::Null, dry) {
        return denial;
    }
    if dry {
        if name.is_empty()
            && let Some(prefix) = object["metadata"]["generateName"].as_str()
        {
            let serial = lab.world.version();
            let generated = format!("{prefix}{}", name_suffix(serial));
            let meta = &mut object["metadata"];
            meta["name"] = json!(generated);
            meta["uid"] = json!(uid(serial));
            meta["creationTimestamp"] = json!(stamp(jiff::Timestamp::now()));
        }
        return match lab.world.get(request.kind, &request.namespace, &name) {
            Some(_) => response::exists(request.kind, &name),
            None => response::json_response(StatusCode::CREATED, &object),
        };
    }
    match lab.world.create(object, &stamp(jiff::Timestamp::now())) {
        Ok(created) => response::json_response(StatusCode::CREATED, &created),
        Err(_) => response::exists(request.kind, &name),
    }
}

fn refused(request: &KubeRequest, err: &WriteError) -> Response {
    match err {
        WriteError::NotFound => response::not_found(request.kind, &request.name),
        WriteError::Exists => response::exists(request.kind, &request.name),
        WriteError::BadPatch => response::failure(
            422,
            "Invalid",
            "the server rejected our request due to an error in our request",
            json!({}),
        ),
        WriteError::Conflict(message) => response::conflict(request.kind, &request.name, message),
        WriteError::Invalid(message) => response::failure(422, "Invalid", message, json!({})),
        WriteError::Forbidden(message) => response::failure(403, "Forbidden", message, json!({})),
    }
}

/// Checks that the resource version and UID sent by the client still match.
fn preconditions(stored: &Value, sent: &Value) -> Result<(), WriteError> {
    let meta = &sent["metadata"];
    for (field, message) in [
        (
            "resourceVersion",
            "the object has been modified; please apply your changes to the latest version and try again",
        ),
        (
            "uid",
            "Precondition failed: UID in precondition differs from UID in object meta",
        ),
    ] {
        if let Some(wanted) = meta[field].as_str().filter(|wanted| !wanted.is_empty())
            && stored["metadata"][field] != wanted
        {
            return Err(WriteError::Conflict(message.into()));
        }
    }
    Ok(())
}

/// Validates a change to the size of a PVC.
fn validate_resize(before: &Value, after: &Value, can_expand: bool) -> Result<(), WriteError> {
    let size = |claim: &Value| claim["spec"]["resources"]["requests"]["storage"].clone();
    if before["kind"] != "PersistentVolumeClaim" || size(before) == size(after) {
        return Ok(());
    }
    if let Some(message) = provision::shrink_error(after, before) {
        return Err(WriteError::Invalid(message));
    }
    if can_expand {
        return Ok(());
    }
    let name = before["metadata"]["name"].as_str().unwrap_or_default();
    Err(WriteError::Forbidden(format!(
        "persistentvolumeclaims \"{name}\" is forbidden: only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize"
    )))
}

fn content_type(headers: &HeaderMap) -> String {
    let value = headers.get(header::CONTENT_TYPE);
    let text = value.and_then(|value| value.to_str().ok());
    text.unwrap_or_default().to_owned()
}

fn change(
    lab: &Lab,
    verb: &str,
    request: &KubeRequest,
    headers: &HeaderMap,
    sent: &Value,
    dry: bool,
) -> Response {
    let content = content_type(headers);
    // Server-side apply creates a missing object.
    if content == "application/apply-patch+yaml"
        && request.sub.is_empty()
        && lab
            .world
            .get(request.kind, &request.namespace, &request.name)
            .is_none()
    {
        return create(lab, request, sent.clone(), dry);
    }
    // Look up the StorageClass first, because the world is locked while an object changes.
    let live = lab
        .world
        .get(request.kind, &request.namespace, &request.name);
    let can_expand = live
        .as_ref()
        .is_some_and(|live| provision::may_grow(&lab.world, live));
    let work = |object: &mut Value| -> Result<(), WriteError> {
        let before = object.clone();
        let kept_version = object["metadata"]["resourceVersion"].clone();
        let kept_uid = object["metadata"]["uid"].clone();
        match (verb, content.as_str()) {
            ("update", _) if request.sub == "status" => {
                preconditions(&before, sent)?;
                object["status"] = sent["status"].clone();
            }
            ("update", _) => *object = sent.clone(),
            (_, "application/json-patch+json") => {
                patch::json(object, sent).map_err(|_| WriteError::BadPatch)?
            }
            (_, "application/strategic-merge-patch+json") => patch::strategic(object, sent),
            _ => patch::merge(object, sent),
        }
        // Check the result, so that a JSON patch can set a resource version too.
        preconditions(&before, object)?;
        object["metadata"]["resourceVersion"] = kept_version;
        object["metadata"]["uid"] = kept_uid;
        validate_resize(&before, object, can_expand)
    };
    let Some(live) = live else {
        return response::not_found(request.kind, &request.name);
    };
    let mut changed = live.clone();
    if let Err(err) = work(&mut changed) {
        return refused(request, &err);
    }
    if request.sub.is_empty()
        && let Some(denial) = deny(lab, request, (&changed, &live), &Value::Null, dry)
    {
        return denial;
    }
    if dry {
        return response::json_response(StatusCode::OK, &changed);
    }
    match lab
        .world
        .change(request.kind, &request.namespace, &request.name, work)
    {
        Ok(object) => response::json_response(StatusCode::OK, &object),
        Err(err) => refused(request, &err),
    }
}

fn delete(lab: &Lab, request: &KubeRequest, options: &Value, dry: bool) -> Response {
    let Some(object) = lab
        .world
        .get(request.kind, &request.namespace, &request.name)
    else {
        return response::not_found(request.kind, &request.name);
    };
    for field in ["uid", "resourceVersion"] {
        let query = request.query.get(&format!("preconditions.{field}"));
        let wanted = options["preconditions"][field]
            .as_str()
            .or_else(|| query.map(String::as_str));
        let actual = object["metadata"][field].as_str().unwrap_or_default();
        if let Some(wanted) = wanted.filter(|wanted| *wanted != actual) {
            return response::precondition(request.kind, &request.name, field, wanted, actual);
        }
    }
    if let Some(denial) = deny(lab, request, (&Value::Null, &object), options, dry) {
        return denial;
    }
    if dry {
        return response::json_response(StatusCode::OK, &object);
    }
    remove(lab, request, &object);
    let details = json!({"name": request.name, "group": request.kind.group, "kind": request.kind.plural, "uid": object["metadata"]["uid"]});
    match lab
        .world
        .get(request.kind, &request.namespace, &request.name)
    {
        // The object remains for now, because of finalizers or a pod's grace period.
        Some(object) => response::json_response(StatusCode::OK, &object),
        None => response::json_response(
            StatusCode::OK,
            &json!({"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "details": details}),
        ),
    }
}

/// Deletes an object, after the objects of a CRD, or marks it for deletion if it has to
/// wait. The simulation does the rest.
fn remove(lab: &Lab, request: &KubeRequest, object: &Value) {
    let namespace = object["metadata"]["namespace"].as_str().unwrap_or_default();
    let name = object["metadata"]["name"].as_str().unwrap_or_default();
    let now = jiff::Timestamp::now();
    let is_defined = |kind: &&ServedKind| format!("{}.{}", kind.plural, kind.group) == name;
    if request.kind.kind == CRD
        && let Some(kind) = KINDS.iter().find(is_defined)
    {
        for inner in lab.world.all(kind.kind) {
            let text = |field: &str| inner["metadata"][field].as_str().unwrap_or_default();
            garbage_collector::remove(&lab.world, kind.kind, text("namespace"), text("name"), now);
        }
    }
    garbage_collector::remove(&lab.world, request.kind.kind, namespace, name, now);
}

fn evict(lab: &Lab, request: &KubeRequest, sent: &Value, dry: bool) -> Response {
    let Some(pod) = lab
        .world
        .get(request.kind, &request.namespace, &request.name)
    else {
        return response::not_found(request.kind, &request.name);
    };
    for (field, label) in [("uid", "UID"), ("resourceVersion", "ResourceVersion")] {
        let actual = pod["metadata"][field].as_str().unwrap_or_default();
        let wanted = sent["deleteOptions"]["preconditions"][field].as_str();
        if let Some(wanted) = wanted.filter(|wanted| *wanted != actual) {
            let cause = format!(
                "Precondition failed: {label} in precondition: {wanted}, {label} in object meta: {actual}"
            );
            return response::conflict(request.kind, &request.name, &cause);
        }
    }
    if let Some(reply) = kubevirt::intercept_eviction(&lab.world, &pod, dry) {
        return reply;
    }
    let budgets = lab.world.all("PodDisruptionBudget");
    let own = budgets
        .iter()
        .filter(|budget| disruption::selects(budget, &pod));
    let blocking = own
        .map(|budget| (budget, disruption::status(&lab.world, budget)))
        .find(|(_, status)| status["disruptionsAllowed"].as_i64().unwrap_or(0) < 1);
    if let Some((budget, status)) = blocking {
        let name = budget["metadata"]["name"].as_str().unwrap_or_default();
        let message = "Cannot evict pod as it would violate the pod's disruption budget.";
        let causes = json!({"causes": [{"reason": "DisruptionBudget", "message": format!("The disruption budget {name} needs {} healthy pods and has {} currently", status["desiredHealthy"], status["currentHealthy"])}]});
        return response::failure(429, "TooManyRequests", message, causes);
    }
    if !dry {
        remove(lab, request, &pod);
    }
    response::json_response(
        StatusCode::CREATED,
        &json!({"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "code": 201}),
    )
}

fn scale_of(object: &Value) -> Value {
    let selector = object["spec"]["selector"]["matchLabels"]
        .as_object()
        .into_iter()
        .flatten()
        .map(|(key, value)| format!("{key}={}", value.as_str().unwrap_or_default()))
        .collect::<Vec<_>>()
        .join(",");
    let meta = &object["metadata"];
    json!({"kind": "Scale", "apiVersion": "autoscaling/v1", "metadata": {"name": meta["name"], "namespace": meta["namespace"], "uid": meta["uid"], "resourceVersion": meta["resourceVersion"], "creationTimestamp": meta["creationTimestamp"]}, "spec": {"replicas": object["spec"]["replicas"]}, "status": {"replicas": object["status"]["replicas"].as_i64().unwrap_or(0), "selector": selector}})
}

/// Returns the `scale` subresource of a workload.
pub(super) fn get_scale(lab: &Lab, request: &KubeRequest) -> Response {
    match lab
        .world
        .get(request.kind, &request.namespace, &request.name)
    {
        Some(object) => response::json_response(StatusCode::OK, &scale_of(&object)),
        None => response::not_found(request.kind, &request.name),
    }
}

fn scale(
    lab: &Lab,
    request: &KubeRequest,
    headers: &HeaderMap,
    sent: &Value,
    dry: bool,
) -> Response {
    let content = content_type(headers);
    let work = |object: &mut Value| -> Result<(), WriteError> {
        preconditions(object, sent)?;
        let mut scale = scale_of(object);
        if content == "application/json-patch+json" {
            patch::json(&mut scale, sent).map_err(|err| WriteError::Conflict(err.to_string()))?;
        } else {
            patch::merge(&mut scale, sent);
        }
        object["spec"]["replicas"] = scale["spec"]["replicas"].clone();
        Ok(())
    };
    let result = if dry {
        lab.world
            .get(request.kind, &request.namespace, &request.name)
            .ok_or(WriteError::NotFound)
            .and_then(|mut object| {
                work(&mut object)?;
                Ok(object)
            })
    } else {
        lab.world
            .change(request.kind, &request.namespace, &request.name, work)
    };
    match result {
        Ok(object) => response::json_response(StatusCode::OK, &scale_of(&object)),
        Err(err) => refused(request, &err),
    }
}

/// Rejects other subresources. Those of KubeVirt are served under its own API group.
fn unsupported_subresource(lab: &Lab, request: &KubeRequest) -> Response {
    match lab
        .world
        .get(request.kind, &request.namespace, &request.name)
    {
        Some(_) => response::failure(
            405,
            "MethodNotAllowed",
            "the server does not allow this method on the requested resource",
            json!({}),
        ),
        None => response::not_found(request.kind, &request.name),
    }
}

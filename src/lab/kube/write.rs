//! Create, update, patch and delete requests, with preconditions and dry runs.

use std::sync::Arc;

use axum::{
    body::Bytes,
    http::{HeaderMap, StatusCode, header},
    response::Response,
};
use serde_json::{Value, json};

use super::{api::Asked, patch, response};
use crate::lab::{
    Lab,
    objects::stamp,
    sim::{garbage_collector, provision},
    world::Refused,
};

/// Handles a write request.
pub fn write(
    lab: &Arc<Lab>,
    verb: &str,
    asked: &Asked,
    headers: &HeaderMap,
    body: &Bytes,
) -> Response {
    let read = || {
        let whole = asked.sub.is_empty();
        whole.then(|| super::protobuf::sent_object(asked.kind, body))?
    };
    let sent = super::protobuf::body(&format!("/{}", asked.sub), body);
    let Some(sent) = sent.or_else(read) else {
        if !body.starts_with(b"k8s\0") {
            return response::unparsed(asked.kind, body);
        }
        return response::failure(
            415,
            "UnsupportedMediaType",
            "the body of the request was in an unknown format - accepted media types include: application/json, application/yaml",
            json!({}),
        );
    };
    let dry = is_dry(verb, asked, &sent);
    match (verb, asked.sub.as_str()) {
        ("create", "eviction") => evict(lab, asked, &sent, dry),
        ("create", "") => create(lab, asked, sent, dry),
        ("update" | "patch", "scale") => scale(lab, asked, headers, &sent, dry),
        ("update" | "patch", _) => change(lab, verb, asked, headers, &sent, dry),
        ("delete", _) => delete(lab, asked, &sent, dry),
        ("deletecollection", _) => {
            for object in lab
                .world
                .list(asked.kind)
                .iter()
                .filter(|object| asked.wants(object))
            {
                if !dry {
                    remove(lab, asked, object);
                }
            }
            response::json_answer(
                StatusCode::OK,
                &json!({"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success"}),
            )
        }
        _ => virtctl(lab, asked),
    }
}

/// Returns whether a request is a dry run. If a delete has a body, its options are read from there
/// and the query is ignored.
fn is_dry(verb: &str, asked: &Asked, sent: &Value) -> bool {
    let listed = |options: &Value| {
        options["dryRun"]
            .as_array()
            .is_some_and(|list| list.iter().any(|one| one == "All"))
    };
    if verb.starts_with("delete") && !sent.is_null() {
        return listed(sent);
    }
    asked.param("dryRun") == "All" || listed(&sent["deleteOptions"])
}

fn create(lab: &Lab, asked: &Asked, mut object: Value, dry: bool) -> Response {
    object["kind"] = json!(asked.kind.kind);
    if asked.kind.namespaced {
        object["metadata"]["namespace"] = json!(asked.namespace);
    }
    let name = object["metadata"]["name"]
        .as_str()
        .unwrap_or_default()
        .to_owned();
    // Every kind is checked, although the real server is less strict for some, such as RBAC kinds.
    if let Some(why) = response::bad_name(asked.kind, &name).filter(|_| !name.is_empty()) {
        return why;
    }
    if asked.kind.kind == "VirtualMachineInstanceMigration"
        && let Some(why) = crate::lab::sim::migrate::objection(&lab.world, &object)
    {
        return why;
    }
    if dry {
        return match lab.world.get(asked.kind, &asked.namespace, &name) {
            Some(_) => response::exists(asked.kind, &name),
            None => response::json_answer(StatusCode::CREATED, &object),
        };
    }
    match lab.world.create(object, &stamp(jiff::Timestamp::now())) {
        Ok(made) => response::json_answer(StatusCode::CREATED, &made),
        Err(_) => response::exists(asked.kind, &name),
    }
}

fn refused(asked: &Asked, why: &Refused) -> Response {
    match why {
        Refused::NotFound => response::not_found(asked.kind, &asked.name),
        Refused::Exists => response::exists(asked.kind, &asked.name),
        Refused::Unfit => response::failure(
            422,
            "Invalid",
            "the server rejected our request due to an error in our request",
            json!({}),
        ),
        Refused::Conflict(why) => response::conflict(asked.kind, &asked.name, why),
        Refused::Invalid(why) => response::failure(422, "Invalid", why, json!({})),
        Refused::Forbidden(why) => response::failure(403, "Forbidden", why, json!({})),
    }
}

/// Checks that the resource version and UID sent by the client still match.
fn preconditions(held: &Value, sent: &Value) -> Result<(), Refused> {
    let meta = &sent["metadata"];
    for (field, word) in [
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
            && held["metadata"][field] != wanted
        {
            return Err(Refused::Conflict(word.into()));
        }
    }
    Ok(())
}

/// Validates a change to the size of a PVC.
fn resized(before: &Value, after: &Value, grows: bool) -> Result<(), Refused> {
    let size = |claim: &Value| claim["spec"]["resources"]["requests"]["storage"].clone();
    if before["kind"] != "PersistentVolumeClaim" || size(before) == size(after) {
        return Ok(());
    }
    if let Some(why) = provision::shrinks(after, before) {
        return Err(Refused::Invalid(why));
    }
    if grows {
        return Ok(());
    }
    let name = before["metadata"]["name"].as_str().unwrap_or_default();
    Err(Refused::Forbidden(format!(
        "persistentvolumeclaims \"{name}\" is forbidden: only dynamically provisioned pvc can be resized and the storageclass that provisions the pvc must support resize"
    )))
}

fn change(
    lab: &Lab,
    verb: &str,
    asked: &Asked,
    headers: &HeaderMap,
    sent: &Value,
    dry: bool,
) -> Response {
    let content = headers
        .get(header::CONTENT_TYPE)
        .and_then(|one| one.to_str().ok())
        .unwrap_or_default()
        .to_owned();
    // Server-side apply creates a missing object.
    if content == "application/apply-patch+yaml"
        && asked.sub.is_empty()
        && lab
            .world
            .get(asked.kind, &asked.namespace, &asked.name)
            .is_none()
    {
        return create(lab, asked, sent.clone(), dry);
    }
    // Look up the StorageClass first, because the world is locked while an object changes.
    let live = lab.world.get(asked.kind, &asked.namespace, &asked.name);
    let grows = live.is_some_and(|live| provision::may_grow(&lab.world, &live));
    let work = |object: &mut Value| -> Result<(), Refused> {
        let before = object.clone();
        let (kept_version, kept_uid) = (
            object["metadata"]["resourceVersion"].clone(),
            object["metadata"]["uid"].clone(),
        );
        match (verb, content.as_str()) {
            ("update", _) => *object = sent.clone(),
            (_, "application/json-patch+json") => {
                patch::json(object, sent).map_err(|_| Refused::Unfit)?
            }
            (_, "application/strategic-merge-patch+json") => patch::strategic(object, sent),
            _ => patch::merge(object, sent),
        }
        // Check the result, so that a JSON patch can set a resource version too.
        preconditions(&before, object)?;
        object["metadata"]["resourceVersion"] = kept_version;
        object["metadata"]["uid"] = kept_uid;
        resized(&before, object, grows)
    };
    if dry {
        return match lab.world.get(asked.kind, &asked.namespace, &asked.name) {
            Some(mut object) => match work(&mut object) {
                Ok(()) => response::json_answer(StatusCode::OK, &object),
                Err(why) => refused(asked, &why),
            },
            None => response::not_found(asked.kind, &asked.name),
        };
    }
    match lab
        .world
        .change(asked.kind, &asked.namespace, &asked.name, work)
    {
        Ok(object) => response::json_answer(StatusCode::OK, &object),
        Err(why) => refused(asked, &why),
    }
}

fn delete(lab: &Lab, asked: &Asked, options: &Value, dry: bool) -> Response {
    let Some(object) = lab.world.get(asked.kind, &asked.namespace, &asked.name) else {
        return response::not_found(asked.kind, &asked.name);
    };
    for field in ["uid", "resourceVersion"] {
        let query = asked.query.get(&format!("preconditions.{field}"));
        let wanted = options["preconditions"][field]
            .as_str()
            .or_else(|| query.map(String::as_str));
        let held = object["metadata"][field].as_str().unwrap_or_default();
        if let Some(wanted) = wanted.filter(|wanted| *wanted != held) {
            return response::precondition(asked.kind, &asked.name, field, wanted, held);
        }
    }
    if dry {
        return response::json_answer(StatusCode::OK, &object);
    }
    remove(lab, asked, &object);
    let details = json!({"name": asked.name, "group": asked.kind.group, "kind": asked.kind.plural, "uid": object["metadata"]["uid"]});
    match lab.world.get(asked.kind, &asked.namespace, &asked.name) {
        // The object remains for now, because of finalizers or a pod's grace period.
        Some(object) => response::json_answer(StatusCode::OK, &object),
        None => response::json_answer(
            StatusCode::OK,
            &json!({"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Success", "details": details}),
        ),
    }
}

/// Deletes an object, or marks it for deletion if it has to wait. The simulation does the rest.
fn remove(lab: &Lab, asked: &Asked, object: &Value) {
    let namespace = object["metadata"]["namespace"].as_str().unwrap_or_default();
    let name = object["metadata"]["name"].as_str().unwrap_or_default();
    let now = jiff::Timestamp::now();
    garbage_collector::remove(&lab.world, asked.kind.kind, namespace, name, now);
}

fn evict(lab: &Lab, asked: &Asked, sent: &Value, dry: bool) -> Response {
    let Some(pod) = lab.world.get(asked.kind, &asked.namespace, &asked.name) else {
        return response::not_found(asked.kind, &asked.name);
    };
    for (field, word) in [("uid", "UID"), ("resourceVersion", "ResourceVersion")] {
        let held = pod["metadata"][field].as_str().unwrap_or_default();
        let wanted = sent["deleteOptions"]["preconditions"][field].as_str();
        if let Some(wanted) = wanted.filter(|wanted| *wanted != held) {
            let why = format!(
                "Precondition failed: {word} in precondition: {wanted}, {word} in object meta: {held}"
            );
            return response::conflict(asked.kind, &asked.name, &why);
        }
    }
    if let Some(answer) = crate::lab::sim::launcher::intercept(&lab.world, &pod, dry) {
        return answer;
    }
    let budgets = lab.world.all("PodDisruptionBudget");
    let blocking = budgets.iter().find(|budget| {
        budget["metadata"]["namespace"] == pod["metadata"]["namespace"]
            && budget["spec"]["selector"]["matchLabels"]
                .as_object()
                .is_some_and(|wanted| {
                    !wanted.is_empty()
                        && wanted
                            .iter()
                            .all(|(key, value)| pod["metadata"]["labels"][key] == *value)
                })
            && budget["status"]["disruptionsAllowed"].as_i64().unwrap_or(0) < 1
    });
    if let Some(budget) = blocking {
        let name = budget["metadata"]["name"].as_str().unwrap_or_default();
        let message = "Cannot evict pod as it would violate the pod's disruption budget.";
        let causes = json!({"causes": [{"reason": "DisruptionBudget", "message": format!("The disruption budget {name} needs {} healthy pods and has {} currently", budget["status"]["desiredHealthy"], budget["status"]["currentHealthy"])}]});
        return response::failure(429, "TooManyRequests", message, causes);
    }
    if !dry {
        remove(lab, asked, &pod);
    }
    response::json_answer(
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
pub fn get_scale(lab: &Lab, asked: &Asked) -> Response {
    match lab.world.get(asked.kind, &asked.namespace, &asked.name) {
        Some(object) => response::json_answer(StatusCode::OK, &scale_of(&object)),
        None => response::not_found(asked.kind, &asked.name),
    }
}

fn scale(lab: &Lab, asked: &Asked, headers: &HeaderMap, sent: &Value, dry: bool) -> Response {
    let content = headers
        .get(header::CONTENT_TYPE)
        .and_then(|one| one.to_str().ok())
        .unwrap_or_default()
        .to_owned();
    let work = |object: &mut Value| -> Result<(), Refused> {
        preconditions(object, sent)?;
        let mut scale = scale_of(object);
        if content == "application/json-patch+json" {
            patch::json(&mut scale, sent).map_err(Refused::Conflict)?;
        } else {
            patch::merge(&mut scale, sent);
        }
        object["spec"]["replicas"] = scale["spec"]["replicas"].clone();
        Ok(())
    };
    let result = if dry {
        lab.world
            .get(asked.kind, &asked.namespace, &asked.name)
            .ok_or(Refused::NotFound)
            .and_then(|mut object| {
                work(&mut object)?;
                Ok(object)
            })
    } else {
        lab.world
            .change(asked.kind, &asked.namespace, &asked.name, work)
    };
    match result {
        Ok(object) => response::json_answer(StatusCode::OK, &scale_of(&object)),
        Err(why) => refused(asked, &why),
    }
}

/// Rejects other subresources. Those of KubeVirt are served under its own API group.
fn virtctl(lab: &Lab, asked: &Asked) -> Response {
    match lab.world.get(asked.kind, &asked.namespace, &asked.name) {
        Some(_) => response::failure(
            405,
            "MethodNotAllowed",
            "the server does not allow this method on the requested resource",
            json!({}),
        ),
        None => response::not_found(asked.kind, &asked.name),
    }
}

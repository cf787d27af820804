//! Handlers for POST, PUT, PATCH and DELETE. They record an operation, which the controller then
//! runs.

use axum::response::Response;
use serde_json::{Value, json};

use super::{
    events,
    git::app_key,
    representation,
    request::ArgoRequest,
    response::{ArgoError, json_response},
};
use crate::lab::kube::patch;

fn is_automated(app: &Value) -> bool {
    let auto = &app["spec"]["syncPolicy"]["automated"];
    auto.is_object() && auto["enabled"] != false
}

fn edit(request: &ArgoRequest, app: &Value, change: impl FnOnce(&mut Value)) -> Value {
    let (namespace, name) = app_key(app);
    let world = &request.lab.world;
    world.edit("Application", &namespace, &name, change);
    world
        .find("Application", &namespace, &name)
        .unwrap_or_else(|| app.clone())
}

/// Stores the operation unless one is in progress, and clears the state of the previous one.
fn start_operation(
    request: &ArgoRequest,
    app: &Value,
    operation: &Value,
) -> Result<Response, ArgoError> {
    let mut busy = false;
    let updated = edit(request, app, |stored| {
        busy = stored["operation"].is_object();
        if !busy {
            stored["operation"] = operation.clone();
            if let Some(status) = stored["status"].as_object_mut() {
                status.shift_remove("operationState");
            }
        }
    });
    if busy {
        return Err(in_progress());
    }
    Ok(json_response(&representation::bare(&updated)))
}

fn in_progress() -> ArgoError {
    ArgoError::new(400, 9, "another operation is already in progress")
}

fn parse_body(body: &[u8]) -> Result<Value, ArgoError> {
    serde_json::from_slice(body).map_err(|err| ArgoError::new(400, 3, err.to_string()))
}

/// Requests a sync.
pub(super) fn sync(request: &ArgoRequest, app: &Value, body: &[u8]) -> Result<Response, ArgoError> {
    let params = parse_body(body)?;
    if params["strategy"].is_string() {
        return Err(ArgoError::new(
            400,
            3,
            "json: cannot unmarshal string into Go struct field ApplicationSyncRequest.strategy of type v1alpha1.SyncStrategy",
        ));
    }
    request.may_write("sync", app)?;
    let project = app["spec"]["project"].as_str().unwrap_or_default();
    if request.lab.world.git.window(project) == Some(false) {
        return Err(ArgoError::new(
            403,
            7,
            "cannot sync: blocked by sync window",
        ));
    }
    if app["metadata"]["deletionTimestamp"].is_string() {
        return Err(ArgoError::new(400, 9, "application is deleting"));
    }
    let target = app["spec"]["source"]["targetRevision"]
        .as_str()
        .unwrap_or("HEAD");
    let revision = params["revision"].as_str().unwrap_or_default();
    let is_other_revision = !revision.is_empty() && revision != target;
    if is_other_revision && is_automated(app) && params["dryRun"] != true {
        return Err(ArgoError::new(
            400,
            9,
            format!("Cannot sync to {revision}: auto-sync currently set to {target}"),
        ));
    }
    let git = &request.lab.world.git;
    let resolved = git.resolve(&app_key(app), target, revision);
    // For an imported application, the only known revision is the one it was compared with.
    let status = &app["status"]["sync"];
    let compared = status["revision"]
        .as_str()
        .or_else(|| status["revisions"][0].as_str());
    let is_imported = git.commit(&app_key(app), None).is_none();
    let compared =
        compared.filter(|compared| is_imported && (!is_other_revision || *compared == revision));
    let Some(hash) = resolved.or_else(|| compared.map(ToOwned::to_owned)) else {
        return Err(ArgoError::new(
            400,
            9,
            format!(
                "error resolving repo revision: rpc error: code = Unknown desc = unable to resolve '{revision}' to a commit SHA: revision not found"
            ),
        ));
    };
    let mut sync = json!({"revision": hash});
    for field in ["prune", "dryRun"] {
        if params[field] == true {
            sync[field] = json!(true);
        }
    }
    sync["syncStrategy"] = strategy(&params["strategy"]);
    if let Some(only) = params["resources"].as_array().filter(|all| !all.is_empty()) {
        sync["resources"] = only.iter().map(super::apply::resource_ref).collect();
    }
    let response = start_operation(request, app, &operation(request, app, sync, &params))?;
    let user = request.account.name();
    events::started_by(&request.lab.world, app, user, &hash, jiff::Timestamp::now());
    Ok(response)
}

/// Returns the sync strategy as it is stored, without false or empty fields.
fn strategy(wanted: &Value) -> Value {
    let (kind, inner) = match (wanted["apply"].is_object(), wanted["hook"].is_object()) {
        (true, _) => ("apply", &wanted["apply"]),
        (_, true) => ("hook", &wanted["hook"]),
        _ => return Value::Null,
    };
    let force = if inner["force"] == true {
        json!({"force": true})
    } else {
        json!({})
    };
    json!({kind: force})
}

fn operation(request: &ArgoRequest, app: &Value, mut sync: Value, params: &Value) -> Value {
    if sync["source"].is_null() {
        sync["source"] = app["spec"]["source"].clone();
    }
    // Options in the request replace the application's own.
    let own = &app["spec"]["syncPolicy"]["syncOptions"];
    let options = match &params["syncOptions"]["items"] {
        Value::Array(items) => json!(items),
        _ => own.clone(),
    };
    if options.is_array() {
        sync["syncOptions"] = options;
    }
    if let Some(fields) = sync.as_object_mut() {
        fields.retain(|_, value| !value.is_null());
    }
    let retry = match &params["retryStrategy"] {
        Value::Object(retry) => json!(retry),
        _ => json!({}),
    };
    json!({"sync": sync, "initiatedBy": {"username": request.account.name()}, "retry": retry})
}

/// Requests a rollback.
pub(super) fn rollback(
    request: &ArgoRequest,
    app: &Value,
    body: &[u8],
) -> Result<Response, ArgoError> {
    let params = parse_body(body)?;
    request.may_write("sync", app)?;
    if app["metadata"]["deletionTimestamp"].is_string() {
        return Err(ArgoError::new(400, 9, "application is deleting"));
    }
    if is_automated(app) {
        return Err(ArgoError::new(
            400,
            9,
            "rollback cannot be initiated when auto-sync is enabled",
        ));
    }
    // Zero is a valid history ID.
    let id = params["id"].as_i64().unwrap_or(0);
    let past = app["status"]["history"]
        .as_array()
        .into_iter()
        .flatten()
        .find(|entry| entry["id"].as_i64().unwrap_or(0) == id);
    let Some(past) = past else {
        let (namespace, name) = app_key(app);
        return Err(ArgoError::new(
            400,
            3,
            format!("application {namespace}/{name} does not have deployment with id {id}"),
        ));
    };
    let mut sync = json!({"revision": past["revision"], "syncStrategy": {"apply": {}}, "source": past["source"]});
    for field in ["prune", "dryRun"] {
        if params[field] == true {
            sync[field] = json!(true);
        }
    }
    start_operation(request, app, &operation(request, app, sync, &json!({})))
}

/// Requests termination of the running operation.
pub(super) fn terminate(request: &ArgoRequest, app: &Value) -> Result<Response, ArgoError> {
    request.may_write("sync", app)?;
    let mut idle = true;
    edit(request, app, |stored| {
        idle = !stored["operation"].is_object();
        if idle {
            return;
        }
        if stored["status"]["operationState"].is_null() {
            stored["status"]["operationState"] = json!({"operation": stored["operation"], "startedAt": super::super::objects::stamp(jiff::Timestamp::now())});
        }
        stored["status"]["operationState"]["phase"] = json!("Terminating");
    });
    if idle {
        return Err(ArgoError::new(
            400,
            3,
            "Unable to terminate operation. No operation is in progress",
        ));
    }
    Ok(json_response(&json!({})))
}

/// Patches an application. The patch is a string in the request body.
pub(super) fn patch_application(
    request: &ArgoRequest,
    app: &Value,
    body: &[u8],
) -> Result<Response, ArgoError> {
    let params = parse_body(body)?;
    request.may_write("update", app)?;
    let kind = params["patchType"].as_str().unwrap_or_default();
    let text = params["patch"].as_str().unwrap_or_default();
    let parsed = serde_json::from_str::<Value>(text).ok();
    let mut after = app.clone();
    match (kind, parsed) {
        ("merge" | "", Some(change)) => patch::merge(&mut after, &change),
        ("merge" | "", None) => {
            return Err(ArgoError::new(
                500,
                2,
                "error calculating merge patch: Invalid JSON Patch",
            ));
        }
        ("json", Some(change)) => {
            patch::json(&mut after, &change)
                .map_err(|err| ArgoError::new(500, 2, err.to_string()))?;
        }
        ("json", None) => return Err(ArgoError::new(500, 2, "Invalid JSON Patch")),
        (other, _) => {
            let message = format!("Patch type '{other}' is not supported");
            return Err(ArgoError::new(400, 3, message));
        }
    }
    Ok(json_response(&representation::bare(&apply_update(
        request, app, &after,
    ))))
}

/// Replaces an application. The `resourceVersion` in the body is ignored.
pub(super) fn put(request: &ArgoRequest, app: &Value, body: &[u8]) -> Result<Response, ArgoError> {
    let after = parse_body(body)?;
    request.may_write("update", app)?;
    Ok(json_response(&representation::bare(&apply_update(
        request, app, &after,
    ))))
}

/// Replaces an application's spec. The response contains only the spec.
pub(super) fn put_spec(
    request: &ArgoRequest,
    app: &Value,
    body: &[u8],
) -> Result<Response, ArgoError> {
    let spec = parse_body(body)?;
    request.may_write("update", app)?;
    let updated = edit(request, app, |stored| stored["spec"] = spec);
    Ok(json_response(&updated["spec"]))
}

/// Stores the spec, labels, annotations and finalizers of `after`. The server ignores all other
/// fields.
fn apply_update(request: &ArgoRequest, app: &Value, after: &Value) -> Value {
    edit(request, app, |stored| {
        stored["spec"] = after["spec"].clone();
        for field in ["labels", "annotations", "finalizers"] {
            let wanted = after["metadata"][field].clone();
            if wanted.is_null() {
                if let Some(meta) = stored["metadata"].as_object_mut() {
                    meta.shift_remove(field);
                }
            } else {
                stored["metadata"][field] = wanted;
            }
        }
    })
}

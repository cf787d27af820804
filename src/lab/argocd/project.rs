//! Projects, sync windows and permission checks.

use axum::response::Response;
use serde_json::{Value, json};

use super::{
    application::NAMESPACE,
    representation,
    request::ArgoRequest,
    response::{ArgoError, json_response, no_route, null_if_empty},
};

/// Actions that an RBAC rule can name.
const ACTIONS: &str = "get create update delete sync rollback override action invoke";
/// Resources that an RBAC rule can name.
const RESOURCES: &str = "clusters projects applications applicationsets repositories write-repositories certificates accounts gpgkeys logs exec extensions";

/// Handles `/account/can-i/RESOURCE/ACTION/SUBJECT`. The subject may contain slashes, escaped or
/// not.
pub(super) fn can_i(
    request: &ArgoRequest,
    resource: &str,
    action: &str,
    subject: &[&str],
) -> Response {
    for (known, given) in [(RESOURCES, resource), (ACTIONS, action)] {
        if !known.split(' ').any(|name| name == given) {
            return ArgoError::new(400, 3, format!("[{known}] does not contain {given}"))
                .into_response();
        }
    }
    let subject = subject.join("/").replace("%2F", "/");
    let may = request.account.may(resource, action, &subject);
    json_response(&json!({"value": if may { "yes" } else { "no" }}))
}

/// Handles `/projects` and the routes below it.
pub(super) fn route(request: &ArgoRequest, rest: &[&str]) -> Response {
    let world = &request.lab.world;
    let [name, below @ ..] = rest else {
        let all = world.all("AppProject").into_iter();
        let items = match request.param("fields") {
            "" => all.map(|project| representation::bare(&project)).collect(),
            fields => all
                .map(|project| {
                    representation::select_fields(&representation::bare(&project), fields)
                })
                .collect(),
        };
        return json_response(&json!({"items": null_if_empty(items)}));
    };
    let Some(project) = world.find("AppProject", NAMESPACE, name) else {
        let message = format!("appprojects.argoproj.io \"{name}\" not found");
        return ArgoError::new(404, 5, message).into_response();
    };
    match below {
        [] => json_response(&representation::bare(&project)),
        ["syncwindows"] => match &project["spec"]["syncWindows"] {
            Value::Null => json_response(&json!({})),
            windows => json_response(&json!({"windows": windows})),
        },
        _ => no_route(),
    }
}

/// Returns the sync windows of an application's project. Without any, the response has only
/// `canSync`.
pub(super) fn windows(request: &ArgoRequest, app: &Value) -> Value {
    let project = app["spec"]["project"].as_str().unwrap_or_default();
    let Some(manual) = request.lab.world.git.window(project) else {
        return json!({"canSync": true});
    };
    let window =
        json!([{"kind": "deny", "schedule": "0 0 * * *", "duration": "24h", "manualSync": manual}]);
    json!({"activeWindows": window, "assignedWindows": window, "canSync": manual})
}

//! The simulated Argo CD API server. It serves the same applications as the Kubernetes API, with
//! the formats, rules and errors of the real server.

mod account;
pub(super) mod application;
mod apply;
pub(super) mod control;
pub(super) mod controller;
mod deletion;
mod events;
pub(super) mod git;
mod outage;
mod project;
mod representation;
mod request;
pub(super) mod response;
mod retry;
mod stream;
mod tree;
mod write;

use std::sync::Arc;

use axum::{
    body::{Body, Bytes},
    http::{HeaderMap, HeaderValue, Method, Uri, header},
    response::Response,
};
use serde_json::{Value, json};

use super::state::Lab;
use request::ArgoRequest;
use response::{
    ArgoError, json_response, no_route, null_if_empty, plain, with_grpc_header, with_type,
};

pub use account::{Account, Wear};
pub(super) use account::{USER, token};

/// The version that the server reports.
const VERSION: &str = "v3.6.0+37ee009";

/// Handles a request.
pub(super) async fn handle(
    lab: Arc<Lab>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    // The content type is checked first, even for requests without a body.
    if !matches!(method, Method::GET | Method::HEAD)
        && headers.get(header::CONTENT_TYPE).map(HeaderValue::as_bytes) != Some(b"application/json")
    {
        return plain(415, "Invalid content type\n");
    }
    if let Some(failing) = outage::outage_response(&lab, &uri, &headers).await {
        return failing;
    }
    let query = url::form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes())
        .into_owned()
        .collect();
    let path: Vec<&str> = uri
        .path()
        .split('/')
        .filter(|step| !step.is_empty())
        .collect();
    let login = account::authenticate(&headers, &lab.secret);
    let known = login.as_ref().ok().copied();
    if let Some(open) = without_login(&method, &path, &lab.secret, known, &body) {
        return open;
    }
    let accept = headers
        .get(header::ACCEPT)
        .and_then(|value| value.to_str().ok())
        .unwrap_or_default()
        .to_owned();
    let login = match login {
        Ok(login) => login,
        Err(err) if path.get(2) == Some(&"stream") => {
            return stream::failure(&accept, 401, 16, &err.to_string(), "Unauthorized");
        }
        Err(err) => return ArgoError::new(401, 16, err.to_string()).into_response(),
    };
    let request = ArgoRequest {
        lab,
        query,
        accept,
        account: login.account,
    };
    let response = route(&method, &path, &request, &body).await;
    let response = account::renew(response, login, &request.lab.secret);
    let lost = request
        .lab
        .argocd_outage()
        .is_some_and(|(kind, _)| kind == "lost");
    // A refresh is requested with a GET.
    if lost && (method != Method::GET || !request.param("refresh").is_empty()) {
        // The change is applied, but the response is lost.
        let broken = futures::stream::once(async {
            Err::<Bytes, _>(std::io::Error::from(std::io::ErrorKind::ConnectionReset))
        });
        return Response::new(Body::from_stream(broken));
    }
    response
}

/// Handles the routes that need no login.
fn without_login(
    method: &Method,
    path: &[&str],
    secret: &str,
    login: Option<account::Login>,
    body: &[u8],
) -> Option<Response> {
    let renewed = |response| match login {
        Some(login) => account::renew(response, login, secret),
        None => response,
    };
    Some(match (method.as_str(), path) {
        ("HEAD", _) => plain(405, "Method Not Allowed\n"),
        ("GET", ["healthz"]) => plain(200, "ok\n"),
        ("GET", ["api", "version"]) if login.is_none() => json_response(&json!({"Version": VERSION})),
        ("GET", ["api", "version"]) => json_response(
            &json!({"Version": VERSION, "GitTreeState": "clean", "Compiler": "gc", "Platform": "linux/amd64"}),
        ),
        ("GET", ["api", "v1", "session", "userinfo"]) => renewed(json_response(&login.map_or_else(
            || json!({}),
            |login| json!({"loggedIn": true, "username": login.account.name(), "iss": "argocd"}),
        ))),
        ("GET", ["api", "v1", "settings"]) => json_response(
            &json!({"url": "", "appLabelKey": "app.kubernetes.io/instance", "trackingMethod": "annotation", "appsInAnyNamespaceEnabled": true, "syncWithReplaceAllowed": true, "resourceViewEnabled": true}),
        ),
        ("POST", ["api", "v1", "session"]) => account::log_in(secret, body),
        ("DELETE", ["api", "v1", "session"]) => json_response(&json!({})),
        _ => return None,
    })
}

async fn route(method: &Method, path: &[&str], request: &ArgoRequest, body: &[u8]) -> Response {
    let ["api", "v1", path @ ..] = path else {
        return no_route();
    };
    // The body of a PUT is not used to look up the application.
    let lookup_body: &[u8] = if method == Method::PUT { b"" } else { body };
    match (method.as_str(), path) {
        ("GET", ["applications"]) => list(request),
        ("GET", ["stream", "applications"]) => stream::applications(request).await,
        ("GET", ["stream", "applications", name, "resource-tree"]) => {
            match request.application_of(name, b"") {
                Ok(_) => stream::silent(request).await,
                Err(refused) => stream::refused(&request.accept, &refused),
            }
        }
        ("GET", ["account", "can-i", resource, action, subject @ ..]) => {
            project::can_i(request, resource, action, subject)
        }
        ("GET", ["projects", rest @ ..]) => project::route(request, rest),
        (method, ["applications", name, part]) => match request.application_of(name, lookup_body) {
            Ok(app) => handle_subresource(request, method, &app, part, body),
            Err(refused) => refused.into_response(),
        },
        (method, ["applications", name]) => match request.application_of(name, lookup_body) {
            Ok(app) => handle_application(request, method, app, body),
            Err(refused) => refused.into_response(),
        },
        _ => no_route(),
    }
}

fn handle_application(request: &ArgoRequest, method: &str, app: Value, body: &[u8]) -> Response {
    let written = match method {
        "GET" => return get(request, app),
        "PATCH" => write::patch_application(request, &app, body),
        "PUT" => write::put(request, &app, body),
        _ => return no_route(),
    };
    written.unwrap_or_else(ArgoError::into_response)
}

fn handle_subresource(
    request: &ArgoRequest,
    method: &str,
    app: &Value,
    part: &str,
    body: &[u8],
) -> Response {
    let written = match (method, part) {
        ("POST", "sync") => write::sync(request, app, body),
        ("POST", "rollback") => write::rollback(request, app, body),
        ("DELETE", "operation") => write::terminate(request, app),
        ("PUT", "spec") => write::put_spec(request, app, body),
        ("GET", "manifests") => tree::manifests(request, app).map(|all| json_response(&all)),
        ("GET", part) => return get_subresource(request, app, part).unwrap_or_else(no_route),
        _ => return no_route(),
    };
    written.unwrap_or_else(ArgoError::into_response)
}

fn get_subresource(request: &ArgoRequest, app: &Value, part: &str) -> Option<Response> {
    let world = &request.lab.world;
    Some(json_response(&match part {
        "resource-tree" => tree::resource_tree(world, app),
        "managed-resources" => representation::select_fields(
            &tree::managed_resources(world, app, request),
            request.param("fields"),
        ),
        "syncwindows" => project::windows(request, app),
        "links" => json!({}),
        "events" => {
            let events = world.matching("Event", |event| {
                event["involvedObject"]["kind"] == "Application"
                    && event["involvedObject"]["name"] == app["metadata"]["name"]
            });
            json!({"metadata": {}, "items": null_if_empty(events)})
        }
        _ => return None,
    }))
}

fn get(request: &ArgoRequest, mut app: Value) -> Response {
    if !request.param("refresh").is_empty() {
        let namespace = application::metadata_field(&app, "namespace");
        let name = application::metadata_field(&app, "name");
        controller::refresh(&request.lab.world, &app, jiff::Timestamp::now());
        app = request
            .lab
            .world
            .find("Application", &namespace, &name)
            .unwrap_or(app);
    }
    json_response(&representation::with_health(&request.lab.world, &app))
}

fn list(request: &ArgoRequest) -> Response {
    let selector = request.param("selector");
    if selector.starts_with('=') {
        let message = format!(
            "error parsing the selector: found '{selector}', expected: !, identifier, or 'end of string'"
        );
        return ArgoError::new(500, 2, message).into_response();
    }
    let namespace = request.param("appNamespace");
    let name = request.param("name");
    let repo = request.param("repo");
    let fields = request.param("fields");
    let items: Vec<Value> = request
        .applications()
        .iter()
        .filter(|app| request.may_read(app) && request.in_projects(app))
        .filter(|app| namespace.is_empty() || app["metadata"]["namespace"] == namespace)
        .filter(|app| name.is_empty() || app["metadata"]["name"] == name)
        .filter(|app| repo.is_empty() || app["spec"]["source"]["repoURL"] == repo)
        .filter(|app| super::kube::selector::labels(selector, app))
        .map(representation::bare)
        .map(|app| {
            if fields.is_empty() {
                app
            } else {
                representation::filter_list_item(&app, fields)
            }
        })
        .collect();
    let version = request.lab.world.version().to_string();
    // The real server ends each element with a newline.
    let meta = json!({"resourceVersion": version});
    let text = if items.is_empty() {
        format!("{{\"metadata\":{meta}\n,\"items\":null}}")
    } else {
        let rows: Vec<String> = items.iter().map(|item| format!("{item}\n")).collect();
        format!("{{\"metadata\":{meta}\n,\"items\":[{}]}}", rows.join(","))
    };
    with_grpc_header(with_type(200, Body::from(text), "application/json"))
}

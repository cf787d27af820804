//! Request routing for the simulated API server.

use std::{borrow::Cow, collections::BTreeMap, sync::Arc};

use axum::{
    body::{Body, Bytes},
    http::{HeaderMap, HeaderValue, Method, StatusCode, Uri, header},
    response::Response,
};
use serde_json::{Value, json};

use super::{
    discovery,
    kinds::{ServedKind, served},
    kubevirt,
    lists::list,
    openapi, outage,
    protobuf::{self, Encoding},
    request::KubeRequest,
    response,
    role::{self, Role},
    stream, table, usage, write,
};
use crate::lab::state::Lab;

/// Handles a request.
pub(crate) async fn handle(
    lab: Arc<Lab>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    body: Bytes,
) -> Response {
    let query: BTreeMap<String, String> =
        url::form_urlencoded::parse(uri.query().unwrap_or_default().as_bytes())
            .into_owned()
            .collect();
    let path: Vec<&str> = uri
        .path()
        .split('/')
        .filter(|step| !step.is_empty())
        .collect();
    let path = match path[..] {
        ["apis", "project.openshift.io", "v1", "projects", name] if method == Method::DELETE => {
            vec!["api", "v1", "namespaces", name]
        }
        _ => path,
    };
    if path.first() == Some(&"lab") {
        return crate::lab::control::admin(&lab, &method, &path[1..], &headers, &query);
    }
    if let Some(failing) = outage::outage_response(&lab).await {
        return failing;
    }
    let accept = headers
        .get(header::ACCEPT)
        .and_then(|value| value.to_str().ok())
        .unwrap_or_default()
        .to_owned();
    let Some(role) = Role::authenticate(&headers, &lab.secret) else {
        let form = if accept.starts_with(protobuf::PROTOBUF) {
            Encoding::Protobuf
        } else {
            Encoding::Json
        };
        return response::encode_failure(form, response::unauthorized()).await;
    };
    if let Some(denied) = role.refuse_anonymous(&path) {
        return denied;
    }
    if let Some(failing) = outage::without_openshift_apiserver(&lab, &path, &accept) {
        return failing;
    }
    if let Some(found) = non_resource_routes(&path, &accept) {
        return found;
    }
    if let Some(found) = reviews(&lab, role, &path, &body) {
        return found;
    }
    if let Some(found) = proxied_routes(&lab, role, &method, &path, &accept, &body) {
        return found;
    }
    let Some((kind, namespace, name, sub)) = parse_resource_path(&path) else {
        return response::no_path();
    };
    // Protobuf is offered only for reads. Writes are answered in JSON.
    let chosen = if method == Method::GET && sub != "log" {
        protobuf::choose(kind, &accept)
    } else {
        Some((Encoding::Json, accept.as_str()))
    };
    let request = KubeRequest {
        role,
        kind,
        namespace,
        name,
        sub,
        query,
        form: chosen.map(|(form, _)| form),
        accept: chosen.map_or_else(String::new, |(_, clause)| clause.to_owned()),
    };
    if method == Method::GET {
        let reply = dispatch(&lab, &method, &request, &headers, &body).await;
        return response::encode_failure(request.form.unwrap_or(Encoding::Json), reply).await;
    }
    if let Some(denied) = outage::denied(&lab) {
        return denied;
    }
    outage::drop_if_lost(
        &lab,
        dispatch(&lab, &method, &request, &headers, &body).await,
    )
}

/// Handles the routes that the API server proxies: metrics, KubeVirt subresources, projects and
/// kubelets.
fn proxied_routes(
    lab: &Arc<Lab>,
    role: Role,
    method: &Method,
    path: &[&str],
    accept: &str,
    body: &Bytes,
) -> Option<Response> {
    match path {
        ["apis", "metrics.k8s.io", "v1beta1", rest @ ..] => Some(usage::metrics(lab, role, rest)),
        ["apis", kubevirt::GROUP, "v1", rest @ ..] => {
            let respond = || kubevirt::handle(lab, role, method, rest, body);
            let denied = outage::denied(lab);
            Some(denied.unwrap_or_else(|| outage::drop_if_lost(lab, respond())))
        }
        ["apis", "project.openshift.io", "v1", "projects", name @ ..] => {
            Some(projects(lab, role, name.first().copied(), accept))
        }
        [
            "apis",
            "security.openshift.io",
            "v1",
            "namespaces",
            namespace,
            "podsecuritypolicysubjectreviews",
        ] => Some(super::scc::review(&lab.world, role, namespace, body)),
        ["api", "v1", "nodes", node, "proxy", "stats", "summary"] => {
            Some(usage::summary(lab, role, node))
        }
        _ => None,
    }
}

async fn dispatch(
    lab: &Arc<Lab>,
    method: &Method,
    request: &KubeRequest,
    headers: &HeaderMap,
    body: &Bytes,
) -> Response {
    let watching = request.flag("watch");
    let verb = match (method.as_str(), request.name.is_empty()) {
        ("GET", true) if watching => "watch",
        ("GET", true) => "list",
        ("GET", false) => "get",
        ("POST", _) => "create",
        ("PUT", _) => "update",
        ("PATCH", _) => "patch",
        ("DELETE", true) => "deletecollection",
        ("DELETE", false) => "delete",
        _ => {
            return response::failure(
                405,
                "MethodNotAllowed",
                "the server does not allow this method on the requested resource",
                json!({}),
            );
        }
    };
    if !request
        .role
        .may(verb, request.kind.plural, &request.namespace)
    {
        return response::forbidden(
            request.role.user(),
            verb,
            request.kind,
            &request.namespace,
            &request.name,
        );
    }
    let Some(form) = request.form else {
        return response::not_acceptable();
    };
    match verb {
        "watch" => stream::watch(lab, request, form),
        "list" => list(lab, request, form),
        "get" if request.sub == "log" => stream::log(lab, request),
        "get" if request.sub == "scale" => write::get_scale(lab, request),
        "get" => match lab
            .world
            .get(request.kind, &request.namespace, &request.name)
        {
            Some(object) => {
                response::object_response(request.kind, form, &request.represent(&object))
            }
            None => response::not_found(request.kind, &request.name),
        },
        _ => write::write(lab, verb, request, headers, body),
    }
}

/// Splits a path into kind, namespace, name and subresource.
fn parse_resource_path(path: &[&str]) -> Option<(&'static ServedKind, String, String, String)> {
    let (group, rest) = match path {
        ["api", "v1", rest @ ..] => ("", rest),
        ["apis", group, _version, rest @ ..] => (*group, rest),
        _ => return None,
    };
    let own = |text: &str| text.to_owned();
    let at =
        |index: usize, rest: &[&str]| rest.get(index).map_or_else(String::new, |text| own(text));
    match rest {
        ["namespaces", namespace, plural, more @ ..]
            if served(group, plural).is_some_and(|kind| kind.namespaced) =>
        {
            Some((
                served(group, plural)?,
                own(namespace),
                at(0, more),
                at(1, more),
            ))
        }
        [plural, more @ ..] => Some((
            served(group, plural)?,
            String::new(),
            at(0, more),
            at(1, more),
        )),
        [] => None,
    }
}

/// Handles non-resource paths: version, health, discovery and OpenAPI.
fn non_resource_routes(path: &[&str], accept: &str) -> Option<Response> {
    let aggregated = accept.contains("as=APIGroupDiscoveryList");
    let ok = |value: &Value| Some(response::json_response(StatusCode::OK, value));
    match path {
        ["version"] => ok(
            &json!({"major": "1", "minor": "33", "gitVersion": "v1.33.5", "gitCommit": "", "gitTreeState": "clean", "buildDate": "2025-09-09T18:00:00Z", "goVersion": "go1.24", "compiler": "gc", "platform": "linux/amd64"}),
        ),
        ["healthz" | "livez" | "readyz"] => {
            let mut response = Response::new(Body::from("ok"));
            response.headers_mut().insert(
                header::CONTENT_TYPE,
                HeaderValue::from_static("text/plain; charset=utf-8"),
            );
            Some(response)
        }
        ["api" | "apis"] if aggregated => Some(discovery::aggregated_response(
            &discovery::aggregated(path[0] == "api"),
        )),
        ["api"] => ok(&discovery::core_versions()),
        ["apis"] => ok(&discovery::group_list()),
        ["api", "v1"] => ok(&discovery::resource_list("", "v1")?),
        ["apis", group, version] => Some(
            discovery::resource_list(group, version).map_or_else(response::no_path, |list| {
                response::json_response(StatusCode::OK, &list)
            }),
        ),
        ["openapi", "v2"] if accept.contains(openapi::V2) => {
            let mut response = Response::new(Body::from(openapi::EMPTY_V2));
            response
                .headers_mut()
                .insert(header::CONTENT_TYPE, HeaderValue::from_static(openapi::V2));
            Some(response)
        }
        ["openapi", "v2"] => ok(
            &json!({"swagger": "2.0", "info": {"title": "Kubernetes", "version": "v1.33.5"}, "paths": {}, "definitions": {}}),
        ),
        ["openapi", "v3"] => ok(&openapi::index()),
        ["openapi", "v3", rest @ ..] => ok(&openapi::document(&rest.join("/"))?),
        _ => None,
    }
}

/// Serves OpenShift projects: the namespaces that the client may read.
fn projects(lab: &Lab, role: Role, name: Option<&str>, accept: &str) -> Response {
    let mut items = lab.world.all("Namespace");
    items.retain(|namespace| {
        let name = namespace["metadata"]["name"].as_str().unwrap_or_default();
        role.may("get", "namespaces", name)
    });
    for project in &mut items {
        project["kind"] = json!("Project");
        project["apiVersion"] = json!("project.openshift.io/v1");
    }
    if let Some(name) = name {
        let found = items
            .iter()
            .find(|project| project["metadata"]["name"] == name);
        let missing = || {
            if role.may("get", "namespaces", name) {
                response::not_found(&discovery::PROJECTS, name)
            } else {
                response::forbidden(role.user(), "get", &discovery::PROJECTS, name, name)
            }
        };
        return found.map_or_else(missing, |project| {
            response::json_response(StatusCode::OK, project)
        });
    }
    let meta = json!({"resourceVersion": lab.world.version().to_string()});
    if accept.contains("as=Table") {
        let rows = items.iter().map(Cow::Borrowed);
        let now = jiff::Timestamp::now().as_second();
        let body = table::encode(&discovery::PROJECTS, rows, "Metadata", &meta, now);
        return response::encoded_response(StatusCode::OK, Encoding::Json, body);
    }
    let list = json!({"kind": "ProjectList", "apiVersion": "project.openshift.io/v1", "metadata": meta, "items": items});
    response::json_response(StatusCode::OK, &list)
}

/// Handles reviews, which return the client's identity and somebody's permissions.
fn reviews(lab: &Lab, role: Role, path: &[&str], body: &Bytes) -> Option<Response> {
    let [
        "apis",
        group @ ("authorization.k8s.io" | "authentication.k8s.io"),
        "v1",
        plural,
    ] = path
    else {
        return None;
    };
    let mut review: Value =
        super::protobuf::body(&path.join("/"), body).unwrap_or_else(|| json!({}));
    match *plural {
        "selfsubjectaccessreviews" => {
            let wanted = review["spec"]["resourceAttributes"].clone();
            let text = |name: &str| wanted[name].as_str().unwrap_or_default();
            let allowed = if wanted.is_null() {
                true
            } else {
                role.may(text("verb"), text("resource"), text("namespace"))
            };
            review["status"] = json!({"allowed": allowed});
        }
        "subjectaccessreviews" if role != Role::Admin => {
            let message = format!(
                "{plural}.{group} is forbidden: User \"{}\" cannot create resource \"{plural}\" in API group \"{group}\" at the cluster scope",
                role.user()
            );
            let details = json!({"group": group, "kind": plural});
            return Some(response::failure(403, "Forbidden", &message, details));
        }
        "subjectaccessreviews" => {
            let allowed = role::is_granted(&lab.world, &review["spec"]);
            review["status"] = json!({"allowed": allowed});
        }
        "selfsubjectrulesreviews" => {
            let namespace = review["spec"]["namespace"].as_str().unwrap_or_default();
            let rules = role.rules(namespace);
            review["status"] = json!({"resourceRules": rules, "nonResourceRules": [{"verbs": ["get"], "nonResourceURLs": ["/healthz", "/livez", "/readyz", "/version", "/api", "/api/*", "/apis", "/apis/*", "/openapi", "/openapi/*"]}], "incomplete": false});
        }
        "selfsubjectreviews" => {
            review = json!({"kind": "SelfSubjectReview", "metadata": {}, "status": {"userInfo": {"username": role.user(), "groups": ["system:authenticated"]}}});
        }
        _ => return Some(response::no_path()),
    }
    review["apiVersion"] = json!(format!("{group}/v1"));
    Some(response::json_response(StatusCode::CREATED, &review))
}

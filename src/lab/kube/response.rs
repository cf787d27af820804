//! Responses in the API server's format and wording: Status objects, lists and tables.

use axum::{
    body::Body,
    http::{HeaderValue, StatusCode, header},
    response::Response,
};
use serde_json::{Value, json};

use super::{
    kinds::ServedKind,
    protobuf::{self, Encoding},
};

/// Returns a JSON response.
pub(crate) fn json_response(code: StatusCode, value: &Value) -> Response {
    encoded_response(code, Encoding::Json, value.to_string().into_bytes())
}

/// Returns a response with a body that is already encoded.
pub(crate) fn encoded_response(code: StatusCode, form: Encoding, body: Vec<u8>) -> Response {
    let mut response = Response::new(Body::from(body));
    *response.status_mut() = code;
    let content = match form {
        Encoding::Json => "application/json",
        Encoding::Protobuf => protobuf::PROTOBUF,
    };
    response
        .headers_mut()
        .insert(header::CONTENT_TYPE, HeaderValue::from_static(content));
    response
}

/// Returns an object, or its metadata or table, in the requested encoding.
pub(crate) fn object_response(kind: &ServedKind, form: Encoding, object: &Value) -> Response {
    match form {
        Encoding::Json => json_response(StatusCode::OK, object),
        Encoding::Protobuf => {
            encoded_response(StatusCode::OK, form, protobuf::object(kind, object))
        }
    }
}

/// Converts a JSON error response to the requested encoding.
pub(crate) async fn encode_failure(form: Encoding, response: Response) -> Response {
    let is_failure = response.status().is_client_error() || response.status().is_server_error();
    if form == Encoding::Json || !is_failure {
        return response;
    }
    let (mut parts, body) = response.into_parts();
    let body = axum::body::to_bytes(body, usize::MAX)
        .await
        .unwrap_or_default();
    let Ok(status) = serde_json::from_slice::<Value>(&body) else {
        return Response::from_parts(parts, Body::from(body));
    };
    parts.headers.insert(
        header::CONTENT_TYPE,
        HeaderValue::from_static(protobuf::PROTOBUF),
    );
    parts.headers.remove(header::CONTENT_LENGTH);
    Response::from_parts(parts, Body::from(protobuf::status(&status)))
}

/// Returns 406: the client accepts none of the media types that the kind supports.
pub(crate) fn not_acceptable() -> Response {
    failure(
        406,
        "NotAcceptable",
        "only the following media types are accepted: application/json, application/yaml, application/cbor",
        json!({}),
    )
}

/// Returns a `Status` object for a failure.
pub(crate) fn status(code: u16, reason: &str, message: &str, mut details: Value) -> Value {
    let mut out = json!({"kind": "Status", "apiVersion": "v1", "metadata": {}, "status": "Failure", "message": message});
    if !reason.is_empty() {
        out["reason"] = json!(reason);
    }
    // Empty fields are omitted.
    if let Some(fields) = details.as_object_mut() {
        fields.retain(|_, value| value != "");
    }
    if details.as_object().is_some_and(|fields| !fields.is_empty()) {
        out["details"] = details;
    }
    out["code"] = json!(code);
    out
}

/// Returns a response with a failure `Status`.
pub(crate) fn failure(code: u16, reason: &str, message: &str, details: Value) -> Response {
    let status_code = StatusCode::from_u16(code).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    json_response(status_code, &status(code, reason, message, details))
}

fn qualified(kind: &ServedKind) -> String {
    if kind.group.is_empty() {
        kind.plural.into()
    } else {
        format!("{}.{}", kind.plural, kind.group)
    }
}

fn details(kind: &ServedKind, name: &str) -> Value {
    let mut out = json!({"name": name, "kind": kind.plural});
    if !kind.group.is_empty() {
        out["group"] = json!(kind.group);
    }
    out
}

/// Returns 404 for a missing object.
pub(crate) fn not_found(kind: &ServedKind, name: &str) -> Response {
    failure(
        404,
        "NotFound",
        &format!("{} \"{name}\" not found", qualified(kind)),
        details(kind, name),
    )
}

/// Returns 400 for a body that is not JSON.
pub(crate) fn invalid_json(kind: &ServedKind, body: &[u8]) -> Response {
    let cause = match serde_json::from_slice::<Value>(body) {
        Err(err) if err.is_eof() => "unexpected end of JSON input".to_owned(),
        Err(err) => err.to_string(),
        Ok(_) => "not an object".to_owned(),
    };
    let message = format!(
        "the object provided is unrecognized (must be of type {}): couldn't get version/kind; json parse error: {cause} ({})",
        kind.kind,
        String::from_utf8_lossy(body)
    );
    failure(400, "BadRequest", &message, json!({}))
}

/// Returns 422 for an invalid object name, or `None` if the name is valid.
pub(crate) fn bad_name(kind: &ServedKind, name: &str) -> Option<Response> {
    let is_valid = name.split('.').all(|part| {
        let inside = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
        !part.is_empty()
            && part.chars().all(inside)
            && !part.starts_with('-')
            && !part.ends_with('-')
    });
    if is_valid {
        return None;
    }
    let cause = format!(
        "Invalid value: \"{name}\": a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and must start and end with an alphanumeric character (e.g. 'example.com', regex used for validation is '[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')"
    );
    let mut details = details(kind, name);
    details["kind"] = json!(kind.kind);
    details["causes"] =
        json!([{"reason": "FieldValueInvalid", "message": cause, "field": "metadata.name"}]);
    let message = format!(
        "{} \"{name}\" is invalid: metadata.name: {cause}",
        kind.kind
    );
    Some(failure(422, "Invalid", &message, details))
}

/// Returns 409 for an object that already exists.
pub(crate) fn exists(kind: &ServedKind, name: &str) -> Response {
    failure(
        409,
        "AlreadyExists",
        &format!("{} \"{name}\" already exists", qualified(kind)),
        details(kind, name),
    )
}

/// Returns 409 for a delete whose precondition fails. Here the real server names the kind instead
/// of the plural.
pub(crate) fn precondition(
    kind: &ServedKind,
    name: &str,
    field: &str,
    wanted: &str,
    actual: &str,
) -> Response {
    let (label, explanation) = if field == "uid" {
        ("UID", "been deleted and then recreated")
    } else {
        ("ResourceVersion", "been modified")
    };
    let message = format!(
        "Operation cannot be fulfilled on {} \"{name}\": the {label} in the precondition ({wanted}) does not match the {label} in record ({actual}). The object might have {explanation}",
        kind.kind
    );
    let mut details = details(kind, name);
    details["kind"] = json!(kind.kind);
    failure(409, "Conflict", &message, details)
}

/// Returns 409 for a failed precondition.
pub(crate) fn conflict(kind: &ServedKind, name: &str, cause: &str) -> Response {
    failure(
        409,
        "Conflict",
        &format!(
            "Operation cannot be fulfilled on {} \"{name}\": {cause}",
            qualified(kind)
        ),
        details(kind, name),
    )
}

/// Returns 403 with the message that RBAC uses.
pub(crate) fn forbidden(
    user: &str,
    verb: &str,
    kind: &ServedKind,
    namespace: &str,
    name: &str,
) -> Response {
    let scope = if namespace.is_empty() {
        "at the cluster scope".to_owned()
    } else {
        format!("in the namespace \"{namespace}\"")
    };
    let what = if name.is_empty() {
        format!("{} is forbidden", qualified(kind))
    } else {
        format!("{} \"{name}\" is forbidden", qualified(kind))
    };
    let message = format!(
        "{what}: User \"{user}\" cannot {verb} resource \"{}\" in API group \"{}\" {scope}",
        kind.plural, kind.group
    );
    failure(403, "Forbidden", &message, details(kind, name))
}

/// Returns 401.
pub(crate) fn unauthorized() -> Response {
    failure(401, "Unauthorized", "Unauthorized", json!({}))
}

/// Returns the 410 `Status` for a resource version that is no longer in the history.
pub(crate) fn expired(wanted: u64, oldest: u64) -> Value {
    let message = format!("too old resource version: {wanted} ({oldest})");
    status(410, "Expired", &message, json!({}))
}

/// Returns 404 for an unknown path.
pub(crate) fn no_path() -> Response {
    failure(
        404,
        "NotFound",
        "the server could not find the requested resource",
        json!({}),
    )
}

/// Returns only the metadata of an object.
pub(crate) fn metadata_only(object: &Value) -> Value {
    json!({"kind": "PartialObjectMetadata", "apiVersion": "meta.k8s.io/v1", "metadata": object["metadata"]})
}

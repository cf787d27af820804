//! Proxmox VE responses: a JSON envelope, or a status code with the error in the reason phrase.

use axum::{
    body::Body,
    http::{HeaderValue, Method, StatusCode, header},
    response::Response,
};
use serde_json::{Value, json};

use super::release::Release;

/// The result of an API call: the `data`, or an error.
pub(super) type PveResult = Result<Value, PveError>;

/// An API error.
pub(super) struct PveError {
    code: u16,
    message: String,
    /// The invalid parameter and the reason. Only set for status 400.
    errors: Option<Value>,
}

impl PveError {
    pub(super) fn new(code: u16, message: impl Into<String>) -> Self {
        Self {
            code,
            message: message.into(),
            errors: None,
        }
    }

    pub(super) fn parameter(name: &str, reason: &str) -> Self {
        Self {
            errors: Some(json!({name: reason})),
            ..Self::new(400, "Parameter verification failed.")
        }
    }

    pub(super) fn not_implemented(method: &Method, path: &[&str]) -> Self {
        Self::new(
            501,
            format!("Method '{method} /{}' not implemented", path.join("/")),
        )
    }

    /// Returns the error for a request that could not be proxied to the daemon or to the node in
    /// the path.
    pub(super) fn proxy_failed(code: u16, message: &str) -> Self {
        Self::new(code, message)
    }

    /// Builds the response. The message is in the status line, and in later versions also in the
    /// body.
    pub(super) fn to_response(&self, release: Release) -> Response {
        let first = self.message.lines().next().unwrap_or_default();
        if (595..=599).contains(&self.code) {
            return bare(self.code, first);
        }
        let mut body = json!({"data": null});
        if release.is_nine() {
            body["message"] = json!(format!("{}\n", self.message));
        }
        if let Some(errors) = &self.errors {
            body["errors"] = errors.clone();
        }
        with_phrase(close(envelope(self.code, &body)), first)
    }
}

fn envelope(code: u16, body: &Value) -> Response {
    let mut response = Response::new(Body::from(body.to_string()));
    *response.status_mut() = StatusCode::from_u16(code).unwrap_or(StatusCode::OK);
    for (name, value) in [
        (header::CONTENT_TYPE, "application/json;charset=UTF-8"),
        (header::SERVER, "pve-api-daemon/3.0"),
        (header::CACHE_CONTROL, "max-age=0"),
    ] {
        response
            .headers_mut()
            .insert(name, HeaderValue::from_static(value));
    }
    response
}

/// Returns a success envelope, with `total` if it is greater than zero.
pub(super) fn success(data: &Value, total: Option<usize>) -> Response {
    let mut body = json!({"data": data});
    if let Some(total) = total.filter(|total| *total > 0) {
        body["total"] = json!(total);
    }
    envelope(200, &body)
}

/// Returns a response with a reason phrase and no body.
pub(super) fn bare(code: u16, phrase: &str) -> Response {
    let mut response = Response::new(Body::empty());
    *response.status_mut() = StatusCode::from_u16(code).unwrap_or(StatusCode::UNAUTHORIZED);
    with_phrase(close(response), phrase)
}

/// Returns a truncated document and closes the connection.
pub(super) fn truncated() -> Response {
    let mut response = envelope(200, &Value::Null);
    *response.body_mut() = Body::from("{\"data\":[{\"id\":\"lxc/2");
    close(response)
}

fn with_phrase(mut response: Response, text: &str) -> Response {
    if let Ok(phrase) = hyper::ext::ReasonPhrase::try_from(text.as_bytes()) {
        response.extensions_mut().insert(phrase);
    }
    response
}

/// Closes the connection, as the real server does after every error.
pub(super) fn close(mut response: Response) -> Response {
    response
        .headers_mut()
        .insert(header::CONNECTION, HeaderValue::from_static("close"));
    response
}

//! Success and error responses in Argo CD's format.

use axum::{
    body::Body,
    http::{HeaderValue, StatusCode, header},
    response::Response,
};
use serde_json::{Value, json};

/// Converts a list to JSON. This API sends an empty list as null.
pub(crate) fn null_if_empty(items: Vec<Value>) -> Value {
    if items.is_empty() {
        Value::Null
    } else {
        Value::Array(items)
    }
}

pub(crate) fn json_response(value: &Value) -> Response {
    with_grpc_header(with_type(
        200,
        Body::from(value.to_string()),
        "application/json",
    ))
}

/// Adds the header that marks a response as coming from the gRPC server behind the gateway.
pub(crate) fn with_grpc_header(mut response: Response) -> Response {
    response.headers_mut().insert(
        "grpc-metadata-content-type",
        HeaderValue::from_static("application/grpc"),
    );
    response
}

/// An error response: HTTP status, gRPC code and message.
pub(crate) struct ArgoError {
    pub status: u16,
    pub code: u16,
    pub message: String,
}

impl ArgoError {
    pub(crate) fn new(status: u16, code: u16, message: impl Into<String>) -> Self {
        Self {
            status,
            code,
            message: message.into(),
        }
    }

    pub(crate) fn into_response(self) -> Response {
        let body = json!({"error": self.message, "code": self.code, "message": self.message});
        with_type(
            self.status,
            Body::from(body.to_string()),
            "application/json",
        )
    }
}

pub(crate) fn plain(status: u16, text: &'static str) -> Response {
    with_type(status, Body::from(text), "text/plain; charset=utf-8")
}

pub(crate) fn with_type(status: u16, body: Body, content: &'static str) -> Response {
    let mut response = Response::new(body);
    *response.status_mut() = StatusCode::from_u16(status).unwrap_or(StatusCode::OK);
    response
        .headers_mut()
        .insert(header::CONTENT_TYPE, HeaderValue::from_static(content));
    response
}

pub(crate) fn no_route() -> Response {
    plain(404, "Not Found\n")
}

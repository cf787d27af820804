//! Parses Proxmox API responses into data or an error.

use reqwest::Response;
use serde_json::Value;

/// The most times that a dropped read is sent again. A write never is.
pub(crate) const MAX_REPEATS: usize = 4;

/// A response that contains no data.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PveResponseError {
    /// A status of 400 or above, with the full message or else the reason phrase. The phrase
    /// contains the first line of the message, and is all that older servers, rejected logins and
    /// the backend behind the API proxy return.
    #[error("{1} ({0})")]
    Status(u16, String),
    /// The connection broke while the body was read.
    #[error("the connection was lost")]
    Broken(#[source] reqwest::Error),
    /// The body is not complete, valid JSON. Contains the reason.
    #[error("{0}")]
    InvalidJson(String),
}

/// Returns the `data` field of a response.
pub(crate) async fn data(response: Response) -> Result<Value, PveResponseError> {
    let status = response.status();
    let phrase = response
        .extensions()
        .get::<hyper::ext::ReasonPhrase>()
        .map_or_else(
            || status.canonical_reason().unwrap_or_default().to_owned(),
            |phrase| String::from_utf8_lossy(phrase.as_bytes()).into_owned(),
        );
    let body = response.bytes().await;
    if status.is_success() {
        let mut envelope: Value = serde_json::from_slice(&body.map_err(PveResponseError::Broken)?)
            .map_err(|err| {
                PveResponseError::InvalidJson(if err.is_eof() {
                    "the response was truncated".into()
                } else {
                    format!("the response is not valid JSON: {err}")
                })
            })?;
        return Ok(envelope["data"].take());
    }
    let message = body
        .ok()
        .and_then(|body| serde_json::from_slice::<Value>(&body).ok())
        .and_then(|json| Some(json["message"].as_str()?.trim().to_owned()))
        .filter(|message| !message.is_empty());
    Err(PveResponseError::Status(
        status.as_u16(),
        message.unwrap_or(phrase),
    ))
}

/// Whether a status says that a busy worker closed the connection before it read the request. After a
/// time-out, the request is still being handled.
pub(crate) fn is_dropped(status: u16, message: &str) -> bool {
    status == 596 && !message.contains("timed out")
}

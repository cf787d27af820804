//! A server's response to one request.

use serde_json::Value;

/// The response to one request.
pub(super) enum Response {
    /// Accepted, with the response body.
    Ok(Value),
    /// Rejected, with the status code and the server's message.
    Rejected(u16, String),
    /// No usable response arrived. The request may or may not have been applied.
    Unknown(String),
}

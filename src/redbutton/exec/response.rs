//! A server's response to one request.

use serde_json::Value;

use crate::redbutton::DryRun;

/// The response to one request.
pub(super) enum Response {
    /// Accepted, with the response body.
    Ok(Value),
    /// Rejected, with the status code and the server's message.
    Rejected(u16, String),
    /// No usable response arrived. The request may or may not have been applied.
    Unknown(String),
}

impl Response {
    /// Returns the body, or the failure as the result of a dry run.
    pub(super) fn into_result(self) -> Result<Value, DryRun> {
        match self {
            Self::Ok(body) => Ok(body),
            Self::Rejected(_, message) => Err(DryRun::Refused(message)),
            Self::Unknown(message) => Err(DryRun::Unknown(message)),
        }
    }
}

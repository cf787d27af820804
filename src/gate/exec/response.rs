//! A server's response to one request.

use serde_json::Value;

use super::request_log::RequestLog;
use crate::gate::DryRun;

/// The response to one request.
pub(in crate::gate) enum Response {
    /// Accepted, with the response body.
    Ok(Value),
    /// Rejected, with the status code and the server's message. The code is 0 if nothing was sent.
    Rejected(u16, String),
    /// No usable response arrived. The request may or may not have been applied.
    Unknown(String),
}

impl Response {
    /// Logs the response to a request and returns it.
    pub(super) fn logged(self, log: &RequestLog<'_>) -> Self {
        match &self {
            Self::Ok(_) => log.accepted(),
            Self::Rejected(code, message) => {
                log.failed((*code != 0).then_some(*code), message, false)
            }
            Self::Unknown(message) => log.failed(None, message, true),
        }
        self
    }

    /// Returns the body, or the failure as the result of a dry run.
    pub(in crate::gate) fn into_result(self) -> Result<Value, DryRun> {
        match self {
            Self::Ok(body) => Ok(body),
            Self::Rejected(_, message) => Err(DryRun::Refused(message)),
            Self::Unknown(message) => Err(DryRun::Unknown(message)),
        }
    }
}

//! What a client requests, and what it learns about the result.

use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{
    domain::edit::FieldValue,
    gate::Outcome,
    mask::Masked,
    text::{clean, fit},
};

/// Seconds that a request waits for the user, unless it says otherwise.
const DEFAULT_TIMEOUT: u32 = 300;
const MAX_TIMEOUT: u32 = 1800;
/// Maximum length of each text in a request, in characters.
const MAX_TEXT: usize = 1000;
/// Maximum size of the values of a fix, in bytes of JSON.
const MAX_VALUES: usize = 16 * 1024;
/// Maximum length of a client's name, in characters.
const MAX_CLIENT: usize = 40;
/// Maximum width of an outcome's message.
const MAX_MESSAGE: usize = 2000;

/// A change that the user is asked to confirm.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ChangeRequest {
    /// What to change.
    pub change: RequestedChange,
    /// Why the change is needed. The user reads this.
    pub reason: String,
    /// Seconds after which the request expires unless the user has confirmed it. The default is 300.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schemars(range(min = 1, max = 1800))]
    pub timeout_seconds: Option<u32>,
}

/// An action, a command or a fix.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "kind", rename_all = "lowercase", deny_unknown_fields)]
#[schemars(inline)]
pub(crate) enum RequestedChange {
    /// One of the console's actions on one object.
    Action {
        /// The object, as kind/namespace/name, or as kind/name if that is unique.
        subject: String,
        action: ActionName,
        /// The replicas for `scale`, the size in Gi for `expand`, or the history ID for `rollback`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        value: Option<u32>,
    },
    /// A command that changes something. Its output is shown only to the user.
    Command {
        /// The command, on one line.
        command: String,
    },
    /// A fix in Git, for a diagnosed cause or with given values. The user commits and pushes it.
    Fix {
        /// The object, as kind/namespace/name.
        subject: String,
        /// The ID of the cause. The default is the likeliest cause.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        cause: Option<String>,
        /// Values for fields of the object, instead of a cause.
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        values: Vec<FieldValue>,
    },
}

/// An action that a client can request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
#[schemars(inline)]
pub(crate) enum ActionName {
    Delete,
    Evict,
    Restart,
    Scale,
    Expand,
    Cordon,
    Uncordon,
    Drain,
    Trigger,
    Suspend,
    Resume,
    Start,
    Stop,
    Shutdown,
    Pause,
    Unpause,
    Migrate,
    Snapshot,
    Refresh,
    HardRefresh,
    Sync,
    Terminate,
    Rollback,
    EnableAutoSync,
    DisableAutoSync,
}

/// The reason why a request is not valid.
#[derive(Debug, thiserror::Error)]
pub(super) enum InvalidRequest {
    #[error("field `{0}`: expected 1 to {MAX_TEXT} characters")]
    Length(&'static str),
    #[error("field `timeout_seconds`: expected 1 to {MAX_TIMEOUT}")]
    Timeout,
    #[error("field `values`: expected at most {MAX_VALUES} bytes")]
    Values,
    #[error("expected either `cause` or `values`")]
    CauseAndValues,
}

impl ChangeRequest {
    /// The time for which it waits for the user.
    pub(crate) fn timeout(&self) -> Duration {
        Duration::from_secs(self.timeout_seconds.unwrap_or(DEFAULT_TIMEOUT).into())
    }

    pub(super) fn check(&self) -> Result<(), InvalidRequest> {
        let mut texts = vec![("reason", &self.reason)];
        match &self.change {
            RequestedChange::Action { subject, .. } => texts.push(("subject", subject)),
            RequestedChange::Command { command } => texts.push(("command", command)),
            RequestedChange::Fix {
                subject,
                cause,
                values,
            } => {
                if cause.is_some() && !values.is_empty() {
                    return Err(InvalidRequest::CauseAndValues);
                }
                if !serde_json::to_vec(values).is_ok_and(|json| json.len() <= MAX_VALUES) {
                    return Err(InvalidRequest::Values);
                }
                texts.push(("subject", subject));
                texts.extend(cause.iter().map(|cause| ("cause", cause)));
            }
        }
        for (field, text) in texts {
            if text.trim().is_empty() || text.chars().count() > MAX_TEXT {
                return Err(InvalidRequest::Length(field));
            }
        }
        match self.timeout_seconds {
            None | Some(1..=MAX_TIMEOUT) => Ok(()),
            Some(_) => Err(InvalidRequest::Timeout),
        }
    }
}

/// The client that sends a request, and the cluster that it reads.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Origin {
    /// The name that the client gives itself. Show [`Self::client_name`] instead.
    pub client: String,
    pub context: String,
    /// The other contexts with the same server and user.
    #[serde(default)]
    pub aliases: Vec<String>,
    /// The URL of the API server. Contexts of different kubeconfigs can have the same name.
    pub server: String,
    /// The namespace of a command that names none.
    pub namespace: String,
}

impl Origin {
    /// Returns the client's name as one short word, which cannot pass for text of the console.
    pub(crate) fn client_name(&self) -> String {
        let client = Masked::message(self.client.trim()).into_string();
        let name = client.chars().take(MAX_CLIENT).map(|c| match c {
            c if c.is_ascii_alphanumeric() || "._/".contains(c) => c,
            _ => '-',
        });
        let name: String = name.collect();
        if name.is_empty() {
            "unnamed".into()
        } else {
            name
        }
    }
}

/// A request with its origin.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Submission {
    pub origin: Origin,
    pub request: ChangeRequest,
}

/// How a request ended, with a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(tag = "outcome", content = "message", rename_all = "lowercase")]
pub(crate) enum RequestOutcome {
    /// The user confirmed the change, and it has taken effect.
    Done(String),
    /// The user confirmed the change, and it failed.
    Failed(String),
    /// The user confirmed the change, and it is blocked, was stopped, or is committed but not pushed.
    Unfinished(String),
    /// The change may or may not have been made.
    Unknown(String),
    /// Nothing was changed.
    Refused(String),
    /// The user did not confirm the change in time. Nothing was changed.
    Expired(String),
}

impl RequestOutcome {
    /// Masks and shortens the message, which may quote the cluster.
    pub(super) fn for_client(mut self) -> Self {
        let (Self::Done(message)
        | Self::Failed(message)
        | Self::Unfinished(message)
        | Self::Unknown(message)
        | Self::Refused(message)
        | Self::Expired(message)) = &mut self;
        let masked = Masked::message(message).into_string();
        *message = fit(&clean(&masked), MAX_MESSAGE);
        self
    }
}

impl From<Outcome> for RequestOutcome {
    fn from(outcome: Outcome) -> Self {
        match outcome {
            Outcome::Done(message) => Self::Done(message),
            Outcome::Failed(message) => Self::Failed(message),
            Outcome::Unknown(message) => Self::Unknown(message),
            Outcome::Waiting(_) | Outcome::Stopped(_) => Self::Unfinished(outcome.describe()),
        }
    }
}

//! The reasons why a model gave no reply.

use std::{io, process::ExitStatus};

use super::MAX_REPLY_KB;
use crate::sources::tls::TlsError;

/// The reason why a model gave no reply.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ModelError {
    #[error("cannot run `{program}`: {source}")]
    Run { program: String, source: io::Error },
    #[error("`{program}` failed ({status}): {message}")]
    Failed {
        program: String,
        status: ExitStatus,
        message: String,
    },
    #[error(transparent)]
    Tls(#[from] TlsError),
    #[error("cannot create an HTTP client: {0}")]
    Client(#[source] reqwest::Error),
    #[error("cannot reach the model's server: {0}")]
    Transport(String),
    #[error("the model's server refused the request (HTTP {0}): check `token` in [assistant]")]
    Unauthorized(u16),
    #[error(
        "the model's server redirects (HTTP {0}), which is not followed: set `url` in [assistant] to the final address"
    )]
    Redirect(u16),
    #[error("the model's server reports a rate limit or an exhausted quota (HTTP 429): {message}; try again {}", when(*retry_after))]
    RateLimited {
        message: String,
        /// In seconds.
        retry_after: Option<u64>,
    },
    #[error(
        "the question does not fit the model's context ({0}): lower `max-evidence-kb` in [assistant], or give the model a larger context"
    )]
    ContextTooSmall(String),
    #[error(
        "the model's server truncated the question (it read {tokens} tokens): give the model a larger context, or lower `max-evidence-kb` in [assistant]"
    )]
    Truncated { tokens: usize },
    #[error(
        "nothing was sent: `token` would travel unencrypted to another host. Set `url` in [assistant] to an https:// address, or to a tunnel on 127.0.0.1"
    )]
    UnencryptedToken,
    #[error("the model's server rejects the schema of the answer (HTTP {0}): {1}")]
    SchemaRejected(u16, String),
    #[error(
        "the model's answer was cut off at its limit of tokens: lower `max-evidence-kb` in [assistant], or give the model a larger context"
    )]
    CutOff,
    #[error(
        "the model's server answered HTTP 404 ({0}): check `model` in [assistant], and `url`, which usually ends in /v1"
    )]
    NotFound(String),
    #[error("the model's server answered HTTP {0}: {1}")]
    Status(u16, String),
    #[error("the server's response is not a chat completion: check `url` in [assistant]")]
    NotACompletion(#[source] serde_json::Error),
    #[error("the model refused to answer: {0}")]
    Refused(String),
    #[error("the model's reply is larger than {MAX_REPLY_KB} kB")]
    TooLarge,
}

fn when(seconds: Option<u64>) -> String {
    seconds.map_or_else(|| "later".into(), |seconds| format!("in {seconds} s"))
}

//! Errors in turning a kubeconfig context into a client.

use kube::config::{InClusterError, KubeconfigError};

use super::{error_chain::error_chain, exec_plugin::PluginError};
use crate::domain::redacted;

/// An invalid cluster or user entry of a kubeconfig.
#[derive(Debug, thiserror::Error)]
pub(super) enum EntryError {
    #[error("`{url}` is not a valid URL: {source}")]
    InvalidUrl {
        url: String,
        source: http::uri::InvalidUri,
    },
    #[error("`{0}` is not a valid URL: expected https://HOST:PORT")]
    NotHttp(String),
    #[error("tokenFile {path}: {source}")]
    TokenFile {
        path: String,
        source: std::io::Error,
    },
}

/// An error while obtaining credentials or building a client with them.
#[derive(Debug, thiserror::Error)]
pub(super) enum LoginError {
    #[error("{}", error_chain(.0))]
    InCluster(#[from] InClusterError),
    #[error("credential plugin {command}: {source}")]
    Plugin {
        command: String,
        source: PluginError,
    },
    #[error("{}", error_chain(.0))]
    Config(#[from] Box<KubeconfigError>),
    #[error("{}", error_chain(.0))]
    Client(#[from] Box<kube::Error>),
}

impl LoginError {
    /// Describes the error without the output of any program that provides credentials.
    pub(super) fn for_log(&self) -> String {
        match self {
            Self::Plugin { command, source } => redacted(format!(
                "credential plugin {command}: {}",
                source.without_output()
            )),
            Self::Client(err) if matches!(**err, kube::Error::Auth(_)) => {
                "the credentials of the context cannot be loaded".into()
            }
            _ => redacted(self),
        }
    }
}

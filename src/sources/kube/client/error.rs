//! Errors in turning a kubeconfig context into a client.

use kube::config::{InClusterError, KubeconfigError};

use super::{error_chain::error_chain, exec_plugin::PluginError, oidc::OidcError};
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

/// A certificate, a key or a name of a context that cannot be used.
#[derive(Debug, thiserror::Error)]
pub(super) enum TlsSettingError {
    #[error("{0}-data is not valid base64")]
    Base64(&'static str, #[source] base64::DecodeError),
    #[error("{field} {path}: {source}")]
    File {
        field: &'static str,
        path: String,
        source: std::io::Error,
    },
    #[error("{0} is not valid PEM: expected a certificate")]
    Pem(&'static str, #[source] rustls::pki_types::pem::Error),
    #[error("client-certificate needs a client-key in PEM form, without a passphrase")]
    NoKey,
    #[error(
        "client-key is of a type that the TLS library lacks: use RSA with at least 2048 bits, ECDSA or Ed25519, or log in with a token"
    )]
    UnsupportedKey(#[source] rustls::Error),
    #[error("client-key does not belong to client-certificate")]
    KeyMismatch,
    #[error("tls-server-name is neither a host name nor an IP address")]
    ServerName(#[source] rustls::pki_types::InvalidDnsNameError),
    #[error(transparent)]
    Library(crate::sources::tls::TlsError),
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
    #[error("the OIDC id-token cannot be refreshed: {0}")]
    Oidc(#[from] OidcError),
    #[error("{}", error_chain(.0))]
    Config(#[from] Box<KubeconfigError>),
    #[error("{}", error_chain(.0))]
    Client(#[from] Box<kube::Error>),
    #[error(transparent)]
    Tls(#[from] TlsSettingError),
    /// The address is left out, because it may contain a password.
    #[error("{setting} is not a valid URL: {source}")]
    Proxy {
        setting: &'static str,
        source: http::uri::InvalidUri,
    },
}

impl LoginError {
    /// Describes the error without the output of any program that provides credentials.
    pub(super) fn for_log(&self) -> String {
        match self {
            Self::Plugin { command, source } => {
                redacted(format!("credential plugin {command}: {}", source.failure))
            }
            Self::Client(err) if matches!(**err, kube::Error::Auth(_)) => {
                "the credentials of the context cannot be loaded".into()
            }
            _ => redacted(self),
        }
    }
}

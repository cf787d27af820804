//! Connection settings of an Argo CD instance, and the session that all its callers share.

use std::{
    path::PathBuf,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use secrecy::SecretString;
use tokio::time::Instant;

use crate::sources::timeout::RequestTimeout;

/// Credentials for Argo CD.
#[derive(Clone, Debug)]
pub enum Credentials {
    /// An account, project role or session token.
    Token(SecretString),
    /// User and password.
    Password {
        /// User.
        username: String,
        /// Password.
        password: SecretString,
    },
    /// The login of the argocd CLI, which `argocd relogin` can renew later.
    Cli {
        /// Its configuration file.
        file: PathBuf,
        /// Context; `None` means the current one.
        context: Option<String>,
    },
}

impl Credentials {
    /// Names the authentication method.
    pub(super) const fn method(&self) -> &'static str {
        match self {
            Self::Token(_) => "token",
            Self::Password { .. } => "password",
            Self::Cli { .. } => "argocd CLI login",
        }
    }
}

/// One Argo CD instance.
#[derive(Clone, Debug)]
pub struct ArgoSettings {
    /// Display name.
    pub name: String,
    /// Address without `/api`.
    pub url: String,
    /// Credentials.
    pub credentials: Credentials,
    /// The shared login session.
    pub session: Session,
    /// The time that the server has for one request.
    pub timeout: RequestTimeout,
    /// PEM file of a certificate authority.
    pub ca_file: Option<PathBuf>,
    /// SHA-256 fingerprint of the server's certificate.
    pub fingerprint: Option<String>,
    /// Interval between lists, which detect changes that the stream missed. Up to 10% jitter is
    /// added.
    pub relist: Duration,
}

impl ArgoSettings {
    /// Default interval between lists.
    pub const RELIST: Duration = Duration::from_secs(180);
}

/// The current token. Clones share it, so a session that the server renews for one caller is
/// renewed for all, and callers do not log in for each request.
#[derive(Clone, Debug, Default)]
pub struct Session {
    token: Arc<Mutex<Option<(SecretString, Instant)>>>,
}

impl Session {
    /// Returns the token and the time at which it was stored.
    pub(super) fn current(&self) -> Option<(SecretString, Instant)> {
        self.token
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .clone()
    }

    pub(super) fn set(&self, token: SecretString) {
        *self.token.lock().unwrap_or_else(PoisonError::into_inner) = Some((token, Instant::now()));
    }

    pub(super) fn clear(&self) {
        *self.token.lock().unwrap_or_else(PoisonError::into_inner) = None;
    }
}

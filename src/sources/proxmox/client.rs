//! A read-only client for the Proxmox VE API, and its errors.

use std::time::Duration;

use reqwest::Response;
use secrecy::ExposeSecret;
use serde_json::Value;

use super::{
    credentials::Login,
    response::{self, PveResponseError},
    settings::ProxmoxSettings,
};
use crate::{
    domain::{redacted, without_query},
    sources::tls::{self, CertificateRejection, TlsError},
};

/// Request timeout, just above the 30 s after which the API proxy gives up on its backend.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(32);
/// Timeout for data that the API serves from memory.
const CACHED_TIMEOUT: Duration = Duration::from_secs(8);
/// Timeout for a per-guest request. A slower one is left for the next poll.
pub(super) const DETAIL_TIMEOUT: Duration = Duration::from_secs(8);
/// The server closes idle connections after 5 s.
const IDLE_TIMEOUT: Duration = Duration::from_secs(4);

/// An error from the Proxmox VE API or the connection to it.
#[derive(Debug, thiserror::Error)]
pub(crate) enum PveError {
    /// TLS cannot be set up.
    #[error("{0}")]
    Tls(#[from] TlsError),
    /// The HTTP client cannot be built.
    #[error("{0}")]
    Client(#[source] reqwest::Error),
    /// The certificate is not trusted.
    #[error("{0}")]
    Untrusted(String),
    /// The server is unreachable or does not respond.
    #[error("{0}")]
    Transport(String),
    /// The credentials were rejected.
    #[error("401 {0}")]
    Refused(String),
    /// A privilege is missing.
    #[error("403 {0}")]
    Forbidden(String),
    /// The backend behind the API proxy did not respond.
    #[error("{0} {1}: the API proxy responds, but its backend does not")]
    Backend(u16, String),
    /// A request that the API proxy passes to its backend got no response in the given time.
    #[error("no response within {} s", .0.as_secs())]
    TimedOut(Duration),
    /// Any other error status.
    #[error("{0} {1}")]
    Status(u16, String),
}

impl PveError {
    /// Returns advice for errors that retrying does not fix.
    pub(super) fn advice(&self) -> Option<&'static str> {
        match self {
            Self::Refused(_) => Some(
                "check the token's name and secret (or user and password) in the configuration, and that it has not expired",
            ),
            Self::Untrusted(_) => Some(
                "compare the fingerprint with the host's (Certificates in its web interface), then set `fingerprint`, or its CA as `ca-file`",
            ),
            Self::Tls(_) | Self::Client(_) => Some("correct this entry in the configuration"),
            _ => None,
        }
    }

    /// Returns the error message followed by a troubleshooting hint, if there is one.
    pub(super) fn with_hint(&self) -> String {
        match self.hint() {
            Some(hint) => format!("{self}; {hint}"),
            None => self.to_string(),
        }
    }

    /// Returns a troubleshooting hint for errors that retrying may fix.
    const fn hint(&self) -> Option<&'static str> {
        match self {
            Self::Forbidden(_) => {
                Some("grant the role PVEAuditor on / to both the user and the token")
            }
            Self::Backend(595, _) => Some(
                "check pvedaemon on that host (systemctl status pvedaemon), and whether the host is up",
            ),
            Self::Backend(..) | Self::TimedOut(_) => Some(
                "the backend is blocked, usually by an unresponsive storage: run pvesm status on that host",
            ),
            Self::Status(500, _) => {
                Some("check the cluster on that host: pvecm status, systemctl status pve-cluster")
            }
            Self::Transport(_) => Some("check that pveproxy is running and port 8006 is reachable"),
            _ => None,
        }
    }
}

/// A read-only client for one Proxmox VE host or cluster.
pub(super) struct Client {
    http: reqwest::Client,
    base: String,
    name: String,
    login: Login,
    untrusted: CertificateRejection,
}

impl Client {
    pub(super) fn new(settings: &ProxmoxSettings) -> Result<Self, PveError> {
        let (config, untrusted) =
            tls::client_config(settings.ca_file.as_deref(), settings.fingerprint.as_deref())?;
        let http = reqwest::Client::builder()
            .tls_backend_preconfigured(config)
            .http1_only()
            .pool_idle_timeout(IDLE_TIMEOUT)
            .connect_timeout(Duration::from_secs(4))
            .timeout(REQUEST_TIMEOUT)
            .build()
            .map_err(PveError::Client)?;
        Ok(Self {
            http,
            base: format!("{}/api2/json", settings.url),
            name: settings.name.clone(),
            login: Login::new(&settings.credentials),
            untrusted,
        })
    }

    pub(super) fn name(&self) -> &str {
        &self.name
    }

    /// Obtains or renews the ticket, if one is needed.
    async fn log_in(&self) -> Result<(), PveError> {
        let Some((username, password)) = self.login.login_needed(tokio::time::Instant::now())
        else {
            return Ok(());
        };
        let form = [
            ("username", username.as_str()),
            ("password", password.expose_secret()),
        ];
        let request = self
            .http
            .post(format!("{}/access/ticket", self.base))
            .form(&form);
        let response = request.send().await.map_err(|err| self.transport(&err))?;
        let result = self.parse_response(response).await.inspect_err(|_| {
            // An old ticket may be rejected, so use the password for the next attempt.
            self.login.forget();
        })?;
        self.login
            .store_ticket(&result)
            .map_err(|err| PveError::Refused(err.to_string()))
    }

    /// Returns the `data` at a path. If the ticket is rejected before it expires (the host's key
    /// changed), logs in again and retries.
    pub(super) async fn get(&self, path: &str) -> Result<Value, PveError> {
        let had_ticket = self.login.has_ticket();
        let result = match self.get_once(path).await {
            Err(PveError::Refused(_)) if had_ticket => {
                tracing::info!(
                    installation = self.name,
                    "ticket rejected, logging in again"
                );
                self.get_once(path).await
            }
            result => result,
        };
        result.map_err(|err| self.logged(path, err))
    }

    /// Logs the failure of a request and returns it. The message starts with the status, if any.
    fn logged(&self, path: &str, err: PveError) -> PveError {
        tracing::debug!(installation = self.name, path = without_query(path), error = ?redacted(&err), "request failed");
        err
    }

    async fn get_once(&self, path: &str) -> Result<Value, PveError> {
        self.log_in().await?;
        let request = self
            .http
            .get(format!("{}{path}", self.base))
            .headers(self.login.headers(false));
        let response = request.send().await.map_err(|err| self.transport(&err))?;
        let result = self.parse_response(response).await;
        if matches!(result, Err(PveError::Refused(_))) {
            self.login.forget();
        }
        result
    }

    /// Like `get`, with a short timeout, for cluster-wide lists. The API serves them from memory,
    /// so it responds immediately or not at all.
    pub(super) async fn get_cached(&self, path: &str) -> Result<Value, PveError> {
        tokio::time::timeout(CACHED_TIMEOUT, self.get(path))
            .await
            .unwrap_or_else(|_| {
                Err(self.logged(path, PveError::Transport("request timed out".into())))
            })
    }

    /// Like `get`, with a custom timeout, so that one slow storage or node does not block the rest.
    pub(super) async fn get_within(
        &self,
        path: &str,
        timeout: Duration,
    ) -> Result<Value, PveError> {
        tokio::time::timeout(timeout, self.get(path))
            .await
            .unwrap_or_else(|_| Err(self.logged(path, PveError::TimedOut(timeout))))
    }

    /// Returns the `data` of a response, or the corresponding error.
    async fn parse_response(&self, response: Response) -> Result<Value, PveError> {
        response::data(response).await.map_err(|err| match err {
            PveResponseError::Broken(err) => self.transport(&err),
            PveResponseError::InvalidJson(reason) => PveError::Transport(reason),
            PveResponseError::Status(401, message) => PveError::Refused(message),
            PveResponseError::Status(403, message) => PveError::Forbidden(message),
            PveResponseError::Status(code @ 595..=599, message) => PveError::Backend(code, message),
            PveResponseError::Status(code, message) => PveError::Status(code, message),
        })
    }

    fn transport(&self, err: &reqwest::Error) -> PveError {
        if let Some(reason) = self.untrusted.describe() {
            return PveError::Untrusted(reason);
        }
        let mut text = err.without_address();
        let mut source = std::error::Error::source(err);
        while let Some(cause) = source {
            text = cause.to_string();
            source = cause.source();
        }
        PveError::Transport(text)
    }
}

/// Describes an error without the URL, which the pane already shows.
trait WithoutAddress {
    fn without_address(&self) -> String;
}

impl WithoutAddress for reqwest::Error {
    fn without_address(&self) -> String {
        if self.is_timeout() {
            "request timed out".into()
        } else {
            "unreachable".into()
        }
    }
}

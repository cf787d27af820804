//! A read-only client for the Proxmox VE API, and its errors.

use std::{
    collections::HashMap,
    sync::{Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use reqwest::Response;
use secrecy::ExposeSecret;
use serde_json::Value;
use tokio::time::Instant;

use super::{
    credentials::{Login, TicketError},
    response::{self, PveResponseError},
    settings::ProxmoxSettings,
};
use crate::{
    domain::{redacted, without_query},
    sources::{
        timeout::{CONNECT_TIMEOUT, NoResponse, RequestTimeout},
        tls::{self, CertificateRejection, TlsError},
    },
};

/// The server closes idle connections after 5 s.
const IDLE_TIMEOUT: Duration = Duration::from_secs(4);

const ADD_REALM: &str = "add the realm to `username`, as in root@pam or NAME@pve";
const USE_TOKEN: &str = "set `token-id` and `token` in the configuration, in place of the user";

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
    /// The server closed the connection before its response was complete.
    #[error("{0}")]
    Closed(String),
    /// The server is unreachable.
    #[error("{0}")]
    Transport(String),
    /// The credentials were rejected.
    #[error("401 {0}")]
    Refused(String),
    /// A login failed for another reason than its password. Contains the advice.
    #[error("401 {0}")]
    Login(String, &'static str),
    /// A privilege is missing.
    #[error("403 {0}")]
    Forbidden(String),
    /// The backend behind the API proxy did not respond.
    #[error("{0} {1}: the API proxy responds, but its backend does not")]
    Backend(u16, String),
    /// A request got no response in the given time.
    #[error("{}", NoResponse(*.0))]
    TimedOut(Duration),
    /// Any other error status.
    #[error("{0} {1}")]
    Status(u16, String),
}

impl PveError {
    pub(super) const fn is_timeout(&self) -> bool {
        matches!(self, Self::TimedOut(_))
    }

    fn is_dropped(&self) -> bool {
        match self {
            Self::Backend(status, message) => response::is_dropped(*status, message),
            other => matches!(other, Self::Closed(_)),
        }
    }

    /// Returns advice for errors that retrying does not fix.
    pub(super) fn advice(&self) -> Option<&'static str> {
        match self {
            Self::Refused(_) => Some(
                "log in again: check the token's name and secret (or user and password) in the configuration, and that it has not expired",
            ),
            Self::Login(_, advice) => Some(*advice),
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
    fn hint(&self) -> Option<&'static str> {
        match self {
            Self::Forbidden(_) => {
                Some("grant the role PVEAuditor on / to both the user and the token")
            }
            Self::Backend(595, _) => Some(
                "check pvedaemon on that host (systemctl status pvedaemon), and whether the host is up",
            ),
            Self::Backend(..) if self.is_dropped() => {
                Some("the host is too busy to accept the request: check its load, and pvesm status")
            }
            Self::Backend(..) => Some(
                "the backend is blocked, usually by an unresponsive storage: run pvesm status on that host",
            ),
            Self::Status(500, _) => {
                Some("check the cluster on that host: pvecm status, systemctl status pve-cluster")
            }
            Self::Closed(_) | Self::Transport(_) => {
                Some("check that pveproxy is running and port 8006 is reachable")
            }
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
    timeout: RequestTimeout,
    /// The time that the last response took, for each path of [`Self::get_cached`].
    latencies: Mutex<HashMap<String, Duration>>,
}

impl Client {
    pub(super) fn new(settings: &ProxmoxSettings) -> Result<Self, PveError> {
        let (config, untrusted) =
            tls::client_config(settings.ca_file.as_deref(), settings.fingerprint.as_deref())?;
        let http = reqwest::Client::builder()
            .tls_backend_preconfigured(config)
            .http1_only()
            .pool_idle_timeout(IDLE_TIMEOUT)
            .connect_timeout(CONNECT_TIMEOUT)
            .build()
            .map_err(PveError::Client)?;
        Ok(Self {
            http,
            base: format!("{}/api2/json", settings.url),
            name: settings.name.clone(),
            login: Login::new(&settings.credentials),
            untrusted,
            timeout: RequestTimeout::default(),
            latencies: Mutex::default(),
        })
    }

    pub(super) const fn with_timeout(mut self, timeout: RequestTimeout) -> Self {
        self.timeout = timeout;
        self
    }

    /// Returns the time for a listing of backups. By default it is longer than the 120 s that
    /// Proxmox VE allows a backup server.
    pub(super) fn backup_timeout(&self) -> Duration {
        self.timeout.get() * 5 / 2
    }

    pub(super) fn name(&self) -> &str {
        &self.name
    }

    /// Obtains or renews the ticket, if one is needed.
    async fn log_in(&self) -> Result<(), PveError> {
        let Some((username, password)) = self.login.login_needed(Instant::now()) else {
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
        let result = self.parse_response(response).await.map_err(|err| {
            // An old ticket may be rejected, so use the password for the next attempt.
            self.login.forget();
            match err {
                PveError::Refused(message) if !username.contains('@') => {
                    PveError::Login(message, ADD_REALM)
                }
                other => other,
            }
        })?;
        self.login.store_ticket(&result).map_err(|err| match err {
            TicketError::TwoFactor => PveError::Login(err.to_string(), USE_TOKEN),
            TicketError::Missing => PveError::Refused(err.to_string()),
        })
    }

    /// Returns the `data` at a path, within the request time-out.
    pub(super) async fn get(&self, path: &str) -> Result<Value, PveError> {
        self.get_within(path, self.timeout.get()).await
    }

    /// If the ticket is rejected before it expires (the host's key changed), logs in again and
    /// retries.
    async fn get_logged_in(&self, path: &str) -> Result<Value, PveError> {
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

    /// Like `get`, for cluster-wide lists, which the API serves from memory. One that responded
    /// last time gets less time, so that the console notices an outage soon.
    pub(super) async fn get_cached(&self, path: &str) -> Result<Value, PveError> {
        let last = self.latencies().remove(path);
        let limit = last.map_or(self.timeout.get(), |last| self.timeout.after_contact(last));
        let started = Instant::now();
        let data = self.get_within(path, limit).await?;
        self.latencies().insert(path.to_owned(), started.elapsed());
        Ok(data)
    }

    fn latencies(&self) -> MutexGuard<'_, HashMap<String, Duration>> {
        self.latencies
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// Like `get`, with a limit of its own. A dropped request is sent again.
    pub(super) async fn get_within(
        &self,
        path: &str,
        timeout: Duration,
    ) -> Result<Value, PveError> {
        for _ in 0..response::MAX_REPEATS {
            match self.attempt(path, timeout).await {
                Err(err) if err.is_dropped() => {}
                result => return result,
            }
        }
        self.attempt(path, timeout).await
    }

    async fn attempt(&self, path: &str, timeout: Duration) -> Result<Value, PveError> {
        tokio::time::timeout(timeout, self.get_logged_in(path))
            .await
            .unwrap_or_else(|_| Err(self.logged(path, PveError::TimedOut(timeout))))
    }

    /// Returns the `data` of a response, or the corresponding error.
    async fn parse_response(&self, response: Response) -> Result<Value, PveError> {
        response::data(response).await.map_err(|err| match err {
            PveResponseError::Broken(err) => self.transport(&err),
            PveResponseError::InvalidJson(reason) => PveError::Closed(reason),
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
        // Only the connection has a limit in the HTTP client.
        if err.is_timeout() {
            return PveError::TimedOut(CONNECT_TIMEOUT);
        }
        let cause = tls::root_cause(err);
        // A busy worker may close the connection during the TLS handshake.
        let was_accepted = !err.is_connect()
            || ["eof", "reset", "close_notify"]
                .iter()
                .any(|word| cause.contains(word));
        if was_accepted {
            PveError::Closed(cause)
        } else {
            PveError::Transport(cause)
        }
    }
}

//! An Argo CD API client that is read-only except for logging in, and its errors.

use std::time::Duration;

use reqwest::{
    Response, StatusCode,
    header::{ACCEPT, AUTHORIZATION},
};
use secrecy::{ExposeSecret, SecretString};
use serde_json::{Value, json};

use super::{
    ArgoSettings, Credentials, Session,
    cli_config::{CliConfigError, cli_token},
};
use crate::{
    domain::redacted,
    sources::{
        resume::RESUMED,
        timeout::{CONNECT_TIMEOUT, KEEPALIVE, RequestTimeout},
        tls::{self, CertificateRejection, TlsError},
    },
};

/// Response header that carries a new token when the current one is about to expire.
const RENEW_TOKEN_HEADER: &str = "grpc-metadata-renew-token";
/// A session that is rejected sooner than this has not simply expired, so the login is not retried:
/// wrong passwords lock the account.
const MIN_SESSION_AGE: Duration = Duration::from_secs(60);

/// An error from the Argo CD client.
#[derive(Debug, thiserror::Error)]
#[expect(private_interfaces, reason = "tests only print it")]
pub enum ArgoError {
    /// TLS cannot be set up.
    #[error("{0}")]
    Tls(#[from] TlsError),
    /// The HTTP client cannot be built.
    #[error("{0}")]
    Client(#[source] reqwest::Error),
    /// The certificate is not trusted.
    #[error("{0}")]
    Untrusted(String),
    /// The server was not reached, or the response was missing or incomplete.
    #[error("{0}")]
    Transport(String),
    /// The response did not arrive in time.
    #[error("timed out")]
    TimedOut,
    /// The computer has slept, so the stream may be dead.
    #[error("{RESUMED}")]
    Resumed,
    /// The server is not the Argo CD API.
    #[error("the server returned a web page, not an Argo CD API response")]
    NotArgoCd,
    /// The argocd CLI's login cannot be used.
    #[error("{0}")]
    Login(#[from] CliConfigError),
    /// The session was discarded right after the login.
    #[error("the login returned no token")]
    NoToken,
    /// The credentials were rejected.
    #[error("401 {0}")]
    Refused(String),
    /// The application stream ended. This can happen at any time, when a proxy or server is
    /// replaced.
    #[error("{0}")]
    StreamClosed(String),
    /// Any other error status from the server.
    #[error("{0} {1}")]
    Status(u16, String),
}

impl ArgoError {
    /// Returns advice for errors that a retry does not fix.
    pub(super) const fn advice(&self) -> Option<&'static str> {
        match self {
            Self::Refused(_) => Some(
                "log in again (`argocd login`), or check the token, or user name and password, in this configuration entry; a session expires after 24 hours, an account's token only when it is revoked",
            ),
            Self::Untrusted(_) => Some(
                "compare the fingerprint with the server's, then set `fingerprint`, or its CA as `ca-file`",
            ),
            Self::Tls(_) | Self::Client(_) => Some("fix this configuration entry"),
            Self::NotArgoCd => Some(
                "`url` must be the address of argocd-server itself, with its root path and with no login page in front of it",
            ),
            Self::Login(_) => Some(
                "fix this, or log in again with `argocd login`; the file is reloaded automatically",
            ),
            Self::Status(403, _) => Some(
                "the account can log in but has no permission to read applications: give it the role readonly (in a new key policy.NAME.csv of argocd-rbac-cm)",
            ),
            _ => None,
        }
    }

    /// Returns the error message followed by its hint, if any.
    pub(super) fn with_hint(&self) -> String {
        match self.hint() {
            Some(hint) => format!("{self}; {hint}"),
            None => self.to_string(),
        }
    }

    /// Returns a hint for errors that a retry may fix.
    const fn hint(&self) -> Option<&'static str> {
        match self {
            Self::Status(429, _) => {
                Some("requests are sent less often until the server responds again")
            }
            Self::Status(500.., _) | Self::Transport(_) | Self::StreamClosed(_) => {
                Some("check the pods of argocd-server, argocd-redis and argocd-repo-server")
            }
            _ => None,
        }
    }

    /// Builds an error from an HTTP status and a response body in either of the API's two error
    /// formats.
    fn from_response(status: u16, body: &[u8]) -> Self {
        let json: Value = serde_json::from_slice(body).unwrap_or(Value::Null);
        let message = json["message"]
            .as_str()
            .or_else(|| json["error"]["message"].as_str())
            .map_or_else(|| plain_text_error(status, body), ToOwned::to_owned);
        if status == 401 {
            Self::Refused(message)
        } else {
            Self::Status(status, message)
        }
    }

    /// Builds an error from the error object of a stream message.
    pub(super) fn in_stream(error: &Value) -> Self {
        let status = error["http_code"]
            .as_u64()
            .and_then(|code| u16::try_from(code).ok())
            .unwrap_or(500);
        let message = error["message"].as_str().unwrap_or_default().to_owned();
        if status == 401 {
            Self::Refused(message)
        } else {
            Self::Status(status, message)
        }
    }
}

/// Returns the message of a non-JSON error body: a line of text, or the error page of a proxy whose
/// backend is down.
fn plain_text_error(status: u16, body: &[u8]) -> String {
    let text = String::from_utf8_lossy(body);
    let text = text.trim_start();
    if text.starts_with('<') {
        let reason = StatusCode::from_u16(status)
            .ok()
            .and_then(|status| status.canonical_reason())
            .unwrap_or_default();
        return format!("{reason}, from a proxy in front of Argo CD")
            .trim()
            .to_owned();
    }
    text.lines().next().unwrap_or_default().trim().to_owned()
}

/// An Argo CD API client.
#[derive(Clone)]
pub(super) struct Client {
    http: reqwest::Client,
    tls: rustls::ClientConfig,
    name: String,
    url: String,
    base: String,
    credentials: Credentials,
    session: Session,
    untrusted: CertificateRejection,
    pub timeout: RequestTimeout,
}

impl Client {
    pub(super) fn new(settings: &ArgoSettings) -> Result<Self, ArgoError> {
        let (config, untrusted) =
            tls::client_config(settings.ca_file.as_deref(), settings.fingerprint.as_deref())?;
        Ok(Self {
            http: http_client(&config)?,
            tls: config,
            name: settings.name.clone(),
            url: settings.url.clone(),
            base: format!("{}/api", settings.url.trim_end_matches('/')),
            credentials: settings.credentials.clone(),
            session: settings.session.clone(),
            untrusted,
            timeout: settings.timeout,
        })
    }

    /// Returns a client for the same session that shares no connection with this one.
    pub(super) fn reconnected(&self) -> Result<Self, ArgoError> {
        Ok(Self {
            http: http_client(&self.tls)?,
            ..self.clone()
        })
    }

    /// Ensures that there is a token, logging in with the password if necessary.
    pub(super) async fn log_in(&self) -> Result<(), ArgoError> {
        if self.session.current().is_some() {
            return Ok(());
        }
        let token = match &self.credentials {
            Credentials::Token(token) => token.clone(),
            Credentials::Cli { file, context } => cli_token(file, context.as_deref(), &self.url)?,
            Credentials::Password { username, password } => {
                self.new_session(username, password).await?
            }
        };
        tracing::debug!(
            instance = self.name,
            auth = self.credentials.method(),
            "token obtained"
        );
        self.session.set(token);
        Ok(())
    }

    async fn new_session(
        &self,
        username: &str,
        password: &SecretString,
    ) -> Result<SecretString, ArgoError> {
        let body = json!({"username": username, "password": password.expose_secret()});
        // The server requires exactly `application/json`, which is what this sends.
        let request = self
            .http
            .post(format!("{}/v1/session", self.base))
            .timeout(self.timeout.get())
            .json(&body);
        let response = request.send().await.map_err(|err| self.transport(&err))?;
        let reply = self.read_json(response).await?;
        let token = reply["token"]
            .as_str()
            .ok_or_else(|| ArgoError::Transport("the login response contains no token".into()))?;
        Ok(token.to_owned().into())
    }

    /// Discards the token, so that the next call logs in again.
    pub(super) fn log_out(&self) {
        self.session.clear();
    }

    /// Logs in again after a rejected request if the session is old enough to have expired, for
    /// example while this computer was suspended. Returns whether the request is worth retrying.
    pub(super) async fn log_in_again(&self) -> Result<bool, ArgoError> {
        let Some((refused, since)) = self.session.current() else {
            return Ok(false);
        };
        let may_have_expired = match &self.credentials {
            // A renewed session also expires, and the original token is older still.
            Credentials::Token(_) => false,
            Credentials::Password { .. } => since.elapsed() > MIN_SESSION_AGE,
            Credentials::Cli { .. } => true,
        };
        if !may_have_expired {
            return Ok(false);
        }
        tracing::debug!(instance = self.name, "token rejected, logging in again");
        self.session.clear();
        self.log_in().await?;
        let new_token = self.token();
        Ok(new_token.is_some_and(|token| token.expose_secret() != refused.expose_secret()))
    }

    /// Returns the current token.
    pub(super) fn token(&self) -> Option<SecretString> {
        self.session.current().map(|(token, _)| token)
    }

    /// Sends a GET request for a path below `/api`. If the session has expired, logs in again and
    /// retries.
    pub(super) async fn get(&self, path: &str, query: &[(&str, &str)]) -> Result<Value, ArgoError> {
        match self.get_once(path, query).await {
            Err(ArgoError::Refused(_)) if self.log_in_again().await? => {
                self.get_once(path, query).await
            }
            result => result,
        }
    }

    /// Sends a single GET request.
    pub(super) async fn get_once(
        &self,
        path: &str,
        query: &[(&str, &str)],
    ) -> Result<Value, ArgoError> {
        self.get_with_timeout(path, query, self.timeout.get()).await
    }

    /// Sends a single GET request with the given timeout.
    pub(super) async fn get_with_timeout(
        &self,
        path: &str,
        query: &[(&str, &str)],
        timeout: Duration,
    ) -> Result<Value, ArgoError> {
        let result = match self.request(path, query).timeout(timeout).send().await {
            Ok(response) => {
                self.renew(&response);
                self.read_json(response).await
            }
            Err(err) => Err(self.transport(&err)),
        };
        // The message starts with the status, if any.
        result.inspect_err(|err| {
            tracing::debug!(instance = self.name, path, error = ?redacted(err), "request failed");
        })
    }

    /// Opens an event stream. There is no timeout, because the headers arrive only with the first
    /// message, and that may not come until something changes.
    pub(super) async fn open(
        &self,
        path: &str,
        query: &[(&str, &str)],
    ) -> Result<Response, ArgoError> {
        let response = self
            .request(path, query)
            .header(ACCEPT, "text/event-stream")
            .send()
            .await
            .map_err(|err| self.transport(&err))?;
        self.renew(&response);
        if response.status().is_success() {
            return Ok(response);
        }
        let status = response.status().as_u16();
        let body = response.bytes().await.unwrap_or_default();
        // The error is sent as a single event.
        let body = body.strip_prefix(b"data: ").unwrap_or(&body);
        Err(ArgoError::from_response(status, body.trim_ascii()))
    }

    /// Reads the next chunk of a stream; `None` at the end.
    pub(super) async fn chunk(
        &self,
        response: &mut Response,
    ) -> Result<Option<bytes::Bytes>, ArgoError> {
        response.chunk().await.map_err(|err| self.transport(&err))
    }

    fn request(&self, path: &str, query: &[(&str, &str)]) -> reqwest::RequestBuilder {
        let request = self.http.get(format!("{}{path}", self.base)).query(query);
        match self.token() {
            Some(token) => {
                request.header(AUTHORIZATION, format!("Bearer {}", token.expose_secret()))
            }
            None => request,
        }
    }

    /// Stores the new token that the server sends when a session is about to expire.
    fn renew(&self, response: &Response) {
        let renewed = response
            .headers()
            .get(RENEW_TOKEN_HEADER)
            .and_then(|value| value.to_str().ok());
        if let Some(token) = renewed {
            tracing::debug!(instance = self.name, "token renewed by the server");
            self.session.set(token.to_owned().into());
        }
    }

    async fn read_json(&self, response: Response) -> Result<Value, ArgoError> {
        let status = response.status();
        let body = response.bytes().await.map_err(|err| self.transport(&err))?;
        if status != StatusCode::OK {
            return Err(ArgoError::from_response(status.as_u16(), &body));
        }
        if body.trim_ascii_start().starts_with(b"<") {
            return Err(ArgoError::NotArgoCd);
        }
        serde_json::from_slice(&body).map_err(|err| {
            ArgoError::Transport(if err.is_eof() {
                "the response was truncated".into()
            } else {
                format!("the response is not valid JSON: {err}")
            })
        })
    }

    fn transport(&self, err: &reqwest::Error) -> ArgoError {
        if let Some(message) = self.untrusted.describe() {
            return ArgoError::Untrusted(message);
        }
        if err.is_timeout() {
            return ArgoError::TimedOut;
        }
        ArgoError::Transport(tls::root_cause(err))
    }
}

fn http_client(tls: &rustls::ClientConfig) -> Result<reqwest::Client, ArgoError> {
    reqwest::Client::builder()
        .tls_backend_preconfigured(tls.clone())
        .http1_only()
        .connect_timeout(CONNECT_TIMEOUT)
        .tcp_keepalive(KEEPALIVE)
        .build()
        .map_err(ArgoError::Client)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_are_read_in_both_shapes_and_as_plain_text() {
        let rest = br#"{"error":"permission denied","code":7,"message":"permission denied"}"#;
        assert_eq!(
            ArgoError::from_response(403, rest).to_string(),
            "403 permission denied"
        );
        let stream = br#"{"error":{"grpc_code":16,"http_code":401,"message":"no session information","http_status":"Unauthorized"}}"#;
        assert!(
            matches!(ArgoError::from_response(401, stream), ArgoError::Refused(message) if message == "no session information")
        );
        assert_eq!(
            ArgoError::from_response(415, b"Invalid content type\n").to_string(),
            "415 Invalid content type"
        );
        let page = b"\n<html>\n  <h1>Application is not available</h1>";
        assert_eq!(
            ArgoError::from_response(503, page).to_string(),
            "503 Service Unavailable, from a proxy in front of Argo CD"
        );
    }
}

//! The HTTP client that writes to Proxmox VE.

use std::time::Duration;

use reqwest::Method;
use secrecy::ExposeSecret;
use serde_json::Value;

use crate::{
    redbutton::exec::http,
    sources::proxmox::{Login, ProxmoxSettings, PveResponseError, data},
};

/// The time allowed for one request.
const TIMEOUT: Duration = Duration::from_secs(32);
/// The lock file of the host's task list, which is taken after a task has started.
const TASK_LIST: &str = "/.active.lock";

/// The response to one request.
pub(super) enum PveResponse {
    Ok(Value),
    Rejected(String),
    /// The credentials were refused, so nothing was done.
    Unauthorized(String),
    Unknown(String),
}

impl PveResponse {
    /// The data or the error, for a request that changes nothing.
    fn into_result(self) -> Result<Value, String> {
        match self {
            Self::Ok(value) => Ok(value),
            Self::Rejected(err) | Self::Unauthorized(err) | Self::Unknown(err) => Err(err),
        }
    }
}

/// A logged-in client.
pub(super) struct Client {
    http: reqwest::Client,
    base: String,
    login: Login,
}

impl Client {
    pub(super) fn new(settings: &ProxmoxSettings) -> Result<Self, String> {
        let ca = settings.ca_file.as_deref();
        let (http, _) = http::client(ca, settings.fingerprint.as_deref())?;
        Ok(Self {
            http,
            base: format!("{}/api2/json", settings.url),
            login: Login::new(&settings.credentials),
        })
    }

    /// The kind of account that is logged in.
    pub(super) fn account_kind(&self) -> &'static str {
        if self.login.has_ticket() {
            "user"
        } else {
            "token"
        }
    }

    /// Reads a path. If the ticket is refused, logs in again and retries once.
    pub(super) async fn get(&self, path: &str) -> Result<Value, String> {
        let has_ticket = self.login.has_ticket();
        match self.send(Method::GET, path, &[]).await {
            PveResponse::Unauthorized(_) if has_ticket => {
                self.send(Method::GET, path, &[]).await.into_result()
            }
            response => response.into_result(),
        }
    }

    /// Gets or renews the ticket, if the account uses one.
    async fn log_in(&self) -> Result<(), String> {
        let Some((username, password)) = self.login.login_needed(tokio::time::Instant::now())
        else {
            return Ok(());
        };
        let form = [
            ("username", username.as_str()),
            ("password", password.expose_secret()),
        ];
        let request = self.http.post(format!("{}/access/ticket", self.base));
        let stored = match exchange(request.form(&form)).await.into_result() {
            Ok(ticket) => self.login.store_ticket(&ticket).map_err(ToOwned::to_owned),
            Err(err) => Err(err),
        };
        stored.map_err(|err| {
            // an old ticket may be refused, so the next attempt uses the password
            self.login.forget();
            format!("the login failed: {err}")
        })
    }

    pub(super) async fn send(
        &self,
        method: Method,
        path: &str,
        form: &[(&str, String)],
    ) -> PveResponse {
        if let Err(err) = self.log_in().await {
            return PveResponse::Rejected(err);
        }
        let writes = method != Method::GET;
        let mut request = self
            .http
            .request(method.clone(), format!("{}{path}", self.base))
            .headers(self.login.headers(writes));
        if method == Method::POST {
            request = request.form(form);
        }
        let result = exchange(request).await;
        if matches!(result, PveResponse::Unauthorized(_)) {
            self.login.forget();
        }
        result
    }
}

/// Sends a request and classifies the response.
async fn exchange(request: reqwest::RequestBuilder) -> PveResponse {
    let response = match request.timeout(TIMEOUT).send().await {
        Ok(response) => response,
        Err(err) if err.is_connect() => return PveResponse::Rejected("cannot connect".into()),
        Err(err) if err.is_timeout() => {
            return PveResponse::Unknown("the request timed out".into());
        }
        Err(_) => return PveResponse::Unknown("the connection was lost".into()),
    };
    match data(response).await {
        Ok(data) => PveResponse::Ok(data),
        Err(PveResponseError::Broken(_) | PveResponseError::InvalidJson(_)) => {
            PveResponse::Unknown("the response was incomplete".into())
        }
        // the daemon behind the proxy did not respond, but may have started the task
        Err(PveResponseError::Status(code @ 595..=599, message)) => {
            PveResponse::Unknown(format!("{code} {message}"))
        }
        // the task has started, but could not be added to the task list
        Err(PveResponseError::Status(500, message)) if message.contains(TASK_LIST) => {
            PveResponse::Unknown(message)
        }
        Err(PveResponseError::Status(401, message)) => {
            PveResponse::Unauthorized(format!("{message} (401)"))
        }
        Err(PveResponseError::Status(code, message)) => {
            PveResponse::Rejected(format!("{message} ({code})"))
        }
    }
}

//! The HTTP client that writes to Proxmox VE.

use std::time::Duration;

use reqwest::Method;
use secrecy::ExposeSecret;
use serde_json::Value;

use super::error::RequestError;
use crate::{
    gate::exec::{
        http::{self, ClientError},
        request_log::RequestLog,
    },
    sources::{
        proxmox::{Login, MAX_REPEATS, ProxmoxSettings, data},
        timeout::RequestTimeout,
    },
};

/// A logged-in client.
pub(super) struct Client {
    http: reqwest::Client,
    base: String,
    login: Login,
    /// The time allowed for one request.
    pub timeout: Duration,
}

impl Client {
    pub(super) fn new(settings: &ProxmoxSettings) -> Result<Self, ClientError> {
        let ca = settings.ca_file.as_deref();
        let (http, _) = http::client(ca, settings.fingerprint.as_deref())?;
        Ok(Self {
            http,
            base: format!("{}/api2/json", settings.url),
            login: Login::new(&settings.credentials),
            timeout: RequestTimeout::default().get(),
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

    /// Reads a path. A dropped request is sent again.
    pub(super) async fn get(&self, path: &str) -> Result<Value, RequestError> {
        for _ in 0..MAX_REPEATS {
            match self.get_logged_in(path).await {
                Err(err) if err.is_dropped() => {}
                result => return result,
            }
        }
        self.get_logged_in(path).await
    }

    /// If the ticket is refused, logs in again and retries once.
    async fn get_logged_in(&self, path: &str) -> Result<Value, RequestError> {
        let has_ticket = self.login.has_ticket();
        match self.send(Method::GET, path, &[]).await {
            Err(RequestError::Rejected(401, _)) if has_ticket => {
                self.send(Method::GET, path, &[]).await
            }
            result => result,
        }
    }

    /// Gets or renews the ticket, if the account uses one.
    async fn log_in(&self) -> Result<(), RequestError> {
        let Some((username, password)) = self.login.login_needed(tokio::time::Instant::now())
        else {
            return Ok(());
        };
        let form = [
            ("username", username.as_str()),
            ("password", password.expose_secret()),
        ];
        let request = self.http.post(format!("{}/access/ticket", self.base));
        let ticket = exchange(request.form(&form), self.timeout).await;
        let stored = ticket.and_then(|ticket| Ok(self.login.store_ticket(&ticket)?));
        stored.map_err(|err| {
            // an old ticket may be refused, so the next attempt uses the password
            self.login.forget();
            RequestError::Login(err.into())
        })
    }

    pub(super) async fn send(
        &self,
        method: Method,
        path: &str,
        form: &[(&str, String)],
    ) -> Result<Value, RequestError> {
        let log = RequestLog::new(method.as_str(), path, false);
        self.log_in_and_send(&method, path, form)
            .await
            .inspect(|_| log.accepted())
            .inspect_err(|err| log.failed(err.status(), err, err.may_have_applied()))
    }

    async fn log_in_and_send(
        &self,
        method: &Method,
        path: &str,
        form: &[(&str, String)],
    ) -> Result<Value, RequestError> {
        self.log_in().await?;
        let writes = method != Method::GET;
        let mut request = self
            .http
            .request(method.clone(), format!("{}{path}", self.base))
            .headers(self.login.headers(writes));
        if method == Method::POST {
            request = request.form(form);
        }
        let result = exchange(request, self.timeout).await;
        if matches!(result, Err(RequestError::Rejected(401, _))) {
            self.login.forget();
        }
        result
    }
}

/// Sends a request and returns the `data` of the response.
async fn exchange(
    request: reqwest::RequestBuilder,
    timeout: Duration,
) -> Result<Value, RequestError> {
    let response = request.timeout(timeout).send().await?;
    Ok(data(response).await?)
}

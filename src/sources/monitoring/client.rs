//! GET requests to one server, with limits on time and size.

use std::{sync::Arc, time::Duration};

use reqwest::{ClientBuilder, RequestBuilder, Response, StatusCode, redirect};
use secrecy::{ExposeSecret, SecretString};
use serde::{Deserialize, de::DeserializeOwned};

use super::error::MonitoringError;
use crate::{
    domain::redacted,
    sources::{
        kube::KubeReader,
        timeout::{CONNECT_TIMEOUT, RequestTimeout},
        tls::{CertificateRejection, root_cause},
    },
    text::fit,
};

/// No connection is kept from one poll to the next, because it may have died meanwhile.
const IDLE_TIMEOUT: Duration = Duration::from_secs(2);
/// Maximum size of a response after decompression, in MiB.
const MAX_RESPONSE_MIB: usize = 32;
/// Maximum length of a message of the server, in cells.
pub(super) const MAX_MESSAGE: usize = 200;

/// The credentials that each request carries.
pub(super) enum Auth {
    None,
    Token(SecretString),
    Password(String, SecretString),
    /// The token of the context, for as long as the context names this API server.
    Cluster {
        reader: KubeReader,
        server: String,
    },
}

impl Auth {
    pub(super) async fn of_cluster(reader: &KubeReader) -> Result<Self, MonitoringError> {
        let login = reader.credentials().await;
        Ok(Self::Cluster {
            reader: reader.clone(),
            server: login.map_err(MonitoringError::Cluster)?.server.clone(),
        })
    }

    async fn add_to(&self, request: RequestBuilder) -> Result<RequestBuilder, MonitoringError> {
        Ok(match self {
            Self::None => request,
            Self::Token(token) => request.bearer_auth(token.expose_secret()),
            Self::Password(username, password) => {
                request.basic_auth(username, Some(password.expose_secret()))
            }
            Self::Cluster { reader, server } => {
                let login = reader.credentials().await;
                let login = login.map_err(MonitoringError::Cluster)?;
                if login.server != *server {
                    return Err(MonitoringError::ClusterChanged);
                }
                let token = login.token().await;
                let token = token.ok_or(MonitoringError::NoToken(login.method))?;
                request.bearer_auth(token.expose_secret())
            }
        })
    }
}

/// A client for one server. It follows no redirect, so credentials reach no other address.
#[derive(Clone)]
pub(super) struct Client {
    http: reqwest::Client,
    base: Arc<str>,
    auth: Arc<Auth>,
    tls: Arc<rustls::ClientConfig>,
    untrusted: CertificateRejection,
    timeout: RequestTimeout,
}

impl Client {
    pub(super) fn new(
        base: String,
        auth: Auth,
        (tls, untrusted): (rustls::ClientConfig, CertificateRejection),
        timeout: RequestTimeout,
    ) -> Result<Self, MonitoringError> {
        let http = builder(&tls, &auth, timeout).build();
        Ok(Self {
            http: http.map_err(MonitoringError::Client)?,
            tls: Arc::new(tls),
            base: base.into(),
            auth: Arc::new(auth),
            untrusted,
            timeout,
        })
    }

    /// Returns the address of the server.
    pub(super) fn base(&self) -> &str {
        &self.base
    }

    /// Returns the settings that this client was built from.
    pub(super) fn builder(&self) -> ClientBuilder {
        builder(&self.tls, &self.auth, self.timeout)
    }

    /// Adds the credentials to a request.
    pub(super) async fn authorize(
        &self,
        request: RequestBuilder,
    ) -> Result<RequestBuilder, MonitoringError> {
        self.auth.add_to(request).await
    }

    /// Returns the JSON at a path below the server's address.
    pub(super) async fn get<T: DeserializeOwned>(
        &self,
        path: &str,
        query: &[(&str, &str)],
    ) -> Result<T, MonitoringError> {
        let request = self.http.get(format!("{}{path}", self.base)).query(query);
        let sent = self.authorize(request).await?.send().await;
        let response = sent.map_err(|err| self.transport(&err))?;
        match response.status() {
            StatusCode::UNAUTHORIZED => Err(MonitoringError::Unauthorized),
            StatusCode::FORBIDDEN => Err(MonitoringError::Forbidden),
            status if status.is_redirection() => Err(MonitoringError::Redirect(status.as_u16())),
            status if status.is_success() => {
                Ok(serde_json::from_slice(&self.body(response).await?)?)
            }
            status => {
                let body = self.body(response).await.unwrap_or_default();
                let message = message(status, &body);
                Err(MonitoringError::Status(status.as_u16(), message))
            }
        }
    }

    async fn body(&self, mut response: Response) -> Result<Vec<u8>, MonitoringError> {
        let mut body = Vec::new();
        while let Some(chunk) = response.chunk().await.map_err(|err| self.transport(&err))? {
            if body.len() + chunk.len() > MAX_RESPONSE_MIB << 20 {
                return Err(MonitoringError::TooLarge(MAX_RESPONSE_MIB));
            }
            body.extend_from_slice(&chunk);
        }
        Ok(body)
    }

    fn transport(&self, err: &reqwest::Error) -> MonitoringError {
        match self.untrusted.describe() {
            Some(reason) => MonitoringError::Untrusted(reason),
            None if err.is_timeout() => MonitoringError::TimedOut,
            None => MonitoringError::Transport(root_cause(err)),
        }
    }
}

fn builder(tls: &rustls::ClientConfig, auth: &Auth, timeout: RequestTimeout) -> ClientBuilder {
    reqwest::Client::builder()
        .tls_backend_preconfigured(tls.clone())
        .https_only(matches!(auth, Auth::Cluster { .. }))
        .redirect(redirect::Policy::none())
        .connect_timeout(CONNECT_TIMEOUT)
        .pool_idle_timeout(IDLE_TIMEOUT)
        .timeout(timeout.get())
}

/// Returns the API's own message from an error response. The page of a proxy is not quoted.
fn message(status: StatusCode, body: &[u8]) -> String {
    #[derive(Deserialize)]
    struct Failure {
        error: String,
    }
    match serde_json::from_slice(body) {
        Ok(Failure { error }) => fit(&redacted(error), MAX_MESSAGE),
        Err(_) if status == StatusCode::NOT_FOUND => "no such API at this address".into(),
        Err(_) => status.canonical_reason().unwrap_or("error").to_lowercase(),
    }
}

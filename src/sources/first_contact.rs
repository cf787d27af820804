//! The first request to an address. It carries no credentials, and finds out whether a server
//! responds there and whether its certificate is trusted.

use std::path::Path;

use reqwest::{header::LOCATION, redirect};
use url::Url;

use super::{
    timeout::{CONNECT_TIMEOUT, RequestTimeout},
    tls::{self, RejectedCertificate, TlsError},
};

/// The reason why an address cannot be used.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ContactError {
    #[error(transparent)]
    Tls(#[from] TlsError),
    #[error("{0}")]
    Client(#[source] reqwest::Error),
    #[error(transparent)]
    Untrusted(RejectedCertificate),
    #[error("timed out")]
    TimedOut,
    #[error("{0}")]
    Transport(String),
}

/// Sends a GET request, and accepts any status. Returns the target of a redirect to another scheme,
/// host or port, which is not followed.
pub(crate) async fn first_contact(
    url: &str,
    ca_file: Option<&Path>,
    fingerprint: Option<&str>,
    timeout: RequestTimeout,
) -> Result<Option<Url>, ContactError> {
    let (config, rejection) = match (ca_file, fingerprint) {
        // a machine without root certificates can still show the fingerprint
        (None, None) => tls::client_config_adding(Vec::new())?,
        _ => tls::client_config(ca_file, fingerprint)?,
    };
    let http = reqwest::Client::builder()
        .tls_backend_preconfigured(config)
        .http1_only()
        .redirect(redirect::Policy::none())
        .connect_timeout(CONNECT_TIMEOUT)
        .timeout(timeout.get())
        .build()
        .map_err(ContactError::Client)?;
    let sent = http.get(url).send().await;
    let response = sent.map_err(|err| match rejection.last() {
        Some(rejected) => ContactError::Untrusted(rejected),
        None if err.is_timeout() => ContactError::TimedOut,
        None => ContactError::Transport(tls::root_cause(&err)),
    })?;
    if !response.status().is_redirection() {
        return Ok(None);
    }
    let location = response.headers().get(LOCATION);
    let target = location.and_then(|value| response.url().join(value.to_str().ok()?).ok());
    Ok(target.filter(|target| target.origin() != response.url().origin()))
}

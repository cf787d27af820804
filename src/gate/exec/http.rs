//! The HTTP client for writes to Argo CD, Proxmox VE and Alertmanager.

use std::path::Path;

use crate::sources::{
    timeout::CONNECT_TIMEOUT,
    tls::{self, CertificateRejection, TlsError},
};

/// The reason why no client can be built.
#[derive(Debug, thiserror::Error)]
pub enum ClientError {
    #[error(transparent)]
    Tls(#[from] TlsError),
    #[error(transparent)]
    Http(#[from] reqwest::Error),
}

/// A client that never retries and reuses no connection. Certificate errors are reported through the second
/// value.
///
/// # Errors
/// The CA file or the fingerprint is invalid.
pub(super) fn client(
    ca_file: Option<&Path>,
    fingerprint: Option<&str>,
) -> Result<(reqwest::Client, CertificateRejection), ClientError> {
    let (config, untrusted) = tls::client_config(ca_file, fingerprint)?;
    let builder = reqwest::Client::builder()
        .tls_backend_preconfigured(config)
        .connect_timeout(CONNECT_TIMEOUT);
    Ok((sending_once(builder)?, untrusted))
}

/// Builds a client that never retries and reuses no connection.
pub(super) fn sending_once(builder: reqwest::ClientBuilder) -> reqwest::Result<reqwest::Client> {
    builder
        .http1_only()
        .pool_max_idle_per_host(0)
        .retry(reqwest::retry::never())
        .build()
}

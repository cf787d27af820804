//! The HTTP client for writes to Argo CD and Proxmox VE.

use std::{path::Path, time::Duration};

use crate::sources::tls::{self, CertificateRejection, TlsError};

/// The reason why no client can be built.
#[derive(Debug, thiserror::Error)]
pub(super) enum ClientError {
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
    let client = reqwest::Client::builder()
        .tls_backend_preconfigured(config)
        .http1_only()
        .pool_max_idle_per_host(0)
        .retry(reqwest::retry::never())
        .connect_timeout(Duration::from_secs(4))
        .build()?;
    Ok((client, untrusted))
}

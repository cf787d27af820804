//! The HTTP client for writes to Argo CD and Proxmox VE.

use std::{path::Path, time::Duration};

use crate::sources::tls::{self, CertificateRejection};

/// A client that never retries and reuses no connection. Certificate errors are reported through the second
/// value.
///
/// # Errors
/// The CA file or the fingerprint is invalid.
pub(in crate::redbutton) fn client(
    ca_file: Option<&Path>,
    fingerprint: Option<&str>,
) -> Result<(reqwest::Client, CertificateRejection), String> {
    let (config, untrusted) =
        tls::client_config(ca_file, fingerprint).map_err(|err| err.to_string())?;
    let client = reqwest::Client::builder()
        .tls_backend_preconfigured(config)
        .http1_only()
        .pool_max_idle_per_host(0)
        .retry(reqwest::retry::never())
        .connect_timeout(Duration::from_secs(4))
        .build()
        .map_err(|err| err.to_string())?;
    Ok((client, untrusted))
}

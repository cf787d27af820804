//! The HTTP client of those who write to Argo CD and to Proxmox VE.

use std::{path::Path, time::Duration};

use crate::sources::tls::{self, Untrusted};

/// A client that sends nothing twice and uses no connection that the server may have closed; what is wrong
/// with the server's certificate is told beside it.
///
/// # Errors
/// What is wrong with the authority or the fingerprint.
pub(in crate::redbutton) fn client(
    ca_file: Option<&Path>,
    fingerprint: Option<&str>,
) -> Result<(reqwest::Client, Untrusted), String> {
    let (config, untrusted) =
        tls::client_config(ca_file, fingerprint).map_err(|why| why.to_string())?;
    let client = reqwest::Client::builder()
        .tls_backend_preconfigured(config)
        .http1_only()
        .pool_max_idle_per_host(0)
        .retry(reqwest::retry::never())
        .connect_timeout(Duration::from_secs(4))
        .build()
        .map_err(|why| why.to_string())?;
    Ok((client, untrusted))
}

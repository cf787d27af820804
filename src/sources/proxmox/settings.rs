//! Connection settings of a Proxmox VE installation.

use std::{path::PathBuf, time::Duration};

use super::credentials::Credentials;

/// One Proxmox VE host or cluster.
#[derive(Clone, Debug)]
pub struct ProxmoxSettings {
    /// Display name.
    pub name: String,
    /// URL without a trailing slash.
    pub url: String,
    /// Credentials to log in with.
    pub credentials: Credentials,
    /// PEM file of a certificate authority.
    pub ca_file: Option<PathBuf>,
    /// SHA-256 fingerprint of the server's certificate.
    pub fingerprint: Option<String>,
    /// Poll interval for data that changes quickly.
    pub every: Duration,
}

impl ProxmoxSettings {
    /// The default poll interval. The API's own data is 10 s old.
    pub const EVERY: Duration = Duration::from_secs(8);
}

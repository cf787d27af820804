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

/// The costly reads of a host that are left out, each with the reason. By default none is.
#[derive(Clone, Copy, Debug, Default)]
pub struct HostReads {
    /// Listing the disks runs smartctl on each, which may wake it.
    pub no_disks: Option<&'static str>,
    /// Listing the packages takes the host most of a second.
    pub no_updates: Option<&'static str>,
}

impl HostReads {
    const NOT_SHOWN: Option<&'static str> = Some("this command does not read them");
    pub(crate) const NONE: Self = Self {
        no_disks: Self::NOT_SHOWN,
        no_updates: Self::NOT_SHOWN,
    };
    pub(crate) const DISKS: Self = Self {
        no_disks: None,
        ..Self::NONE
    };

    /// Returns what the diagnosis of an object of this kind shows.
    pub(crate) fn for_kind(kind: &str) -> Self {
        if kind == "pve-node" {
            Self::DISKS
        } else {
            Self::NONE
        }
    }
}

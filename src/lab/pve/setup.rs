//! The options and host names of the lab's Proxmox VE.

use super::release::Release;

/// The version and size of a lab's Proxmox VE.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Setup {
    /// Version.
    pub release: Release,
    /// Whether to simulate a cluster of two hosts, one of which is offline.
    pub cluster: bool,
}

/// The name of the host that serves the API.
pub(super) const LOCAL_NODE: &str = "wow-prox1";

/// The name of a cluster's second host, which is offline.
pub(super) const OFFLINE_NODE: &str = "wow-prox2";

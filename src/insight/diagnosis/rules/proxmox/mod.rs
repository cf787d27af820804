//! Rules for Proxmox VE guests and hosts.

mod evidence;
pub(crate) mod guest;
pub(crate) mod host;

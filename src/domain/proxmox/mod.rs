//! Proxmox VE hosts, guests, storages and tasks.

pub(super) mod ansible;
pub(super) mod backup;
pub(super) mod guest;
pub(super) mod state;

//! Proxmox VE hosts, guests, storages and tasks.

pub(super) mod ansible;
pub(super) mod backup;
pub(super) mod details;
pub(super) mod gap;
pub(super) mod guest;
pub(super) mod hardware;
pub(super) mod identity;
pub(super) mod lock;
mod snapshot;
pub(super) mod state;
mod task_log;
pub(super) mod volume;

//! Rules for Proxmox VE guests, storages, hosts and tasks.

mod backup;
mod down;
mod error;
pub(crate) mod guest;
mod hardware;
mod host;
mod setting;
mod storage;
mod task;

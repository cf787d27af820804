//! Rules for KubeVirt VMs, their migrations and their disks.

pub(crate) mod constraints;
mod crash;
pub(crate) mod data_volume;
mod disks;
pub(crate) mod guest;
pub(crate) mod handler;
mod launch;
pub(crate) mod memory;
pub(crate) mod migratable;
pub(crate) mod migration;
pub(crate) mod pending_changes;
mod reboot_loop;
pub(crate) mod vm;

//! Rules for KubeVirt VMs, their migrations and their disks.

pub(crate) mod data_volume;
pub(crate) mod migration;
pub(crate) mod vm;

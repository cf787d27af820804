//! Rules for PVCs, StorageClasses and CSI drivers.
//!
//! They follow a volume through its life: `pvc` (class), `controller`, `provisioner` (create),
//! `static_binding`, `attach`, `mount`, `resize` and `pv` (release). At each step the object's own error
//! leads, and `driver_log` adds what the responsible program says about that volume.

pub(crate) mod attach;
pub(crate) mod backend;
mod class_capacity;
pub(crate) mod cluster;
mod controller;
pub(crate) mod data_source;
mod driver_log;
pub(crate) mod filling;
pub(crate) mod first_consumer;
pub(crate) mod guard;
pub(crate) mod lvms;
pub(crate) mod mount;
mod multi_attach;
pub(crate) mod node_plugin;
pub(crate) mod predecessor;
pub(crate) mod provisioner;
pub(crate) mod pv;
mod pv_spec;
pub(crate) mod pvc;
mod request;
pub(crate) mod resize;
pub(crate) mod restore;
pub(crate) mod static_binding;
pub(crate) mod storage_class;
pub(crate) mod terminating;

//! The simulated controllers, scheduler and kubelets.

pub(super) mod apps;
mod cert_manager;
pub(super) mod controllers;
pub(super) mod democratic_csi;
pub(super) mod disruption;
mod external_secrets;
pub(super) mod garbage_collector;
pub(super) mod jobs;
mod kubelet;
pub(super) mod kubevirt;
mod olm;
pub(super) mod provision;
mod restores;
pub(super) mod revisions;
pub(super) mod schedule;
mod snapshots;
pub(super) mod velero;
mod volumes;

//! Every change to a server is an [`Operation`]. Its name, tier, impact, request, wait and undo are
//! with the other operations on its system. The plan, the dialog, the gate, the writer and the journal
//! are the same for all of them.

pub(super) mod argocd;
mod auto_sync;
pub(crate) mod backup;
mod catalog;
pub(super) mod definition;
pub(super) mod guided;
pub(crate) mod keep;
pub(super) mod kubernetes;
pub(crate) mod proxmox;
pub(crate) mod rebind;
mod requests;
pub(crate) mod restore;
pub(crate) mod silence;
pub(super) mod spec;
pub(super) mod step;
mod vm;

pub use argocd::AppOperation;
pub use definition::Operation;
pub(crate) use guided::Offers;
pub(crate) use kubernetes::undo::{ManagingApp, Rollback};
pub use kubernetes::{
    job::JobOperation, node::NodeOperation, object::ObjectOperation, pod::PodOperation,
    storage::StorageOperation, workload::WorkloadOperation,
};
pub use proxmox::GuestOperation;
pub(crate) use step::Inputs;
pub use vm::lifecycle::VmOperation;

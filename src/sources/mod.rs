//! Data sources: tasks that read from external systems, translate to domain types and send updates.

mod age;
pub(crate) mod argocd;
pub(crate) mod config_data;
pub(crate) mod dump;
pub(crate) mod first_contact;
pub(crate) mod kube;
pub(crate) mod monitoring;
pub(crate) mod probe;
pub(crate) mod proxmox;
mod resume;
mod state_log;
pub(crate) mod timeout;
pub(crate) mod tls;

pub use timeout::RequestTimeout;

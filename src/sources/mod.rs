//! Data sources: tasks that read from external systems, translate to domain types and send updates.

mod age;
pub mod argocd;
pub(crate) mod config_data;
pub mod dump;
pub(crate) mod first_contact;
pub mod kube;
pub(crate) mod monitoring;
pub mod probe;
pub mod proxmox;
mod resume;
mod state_log;
pub(crate) mod timeout;
pub(crate) mod tls;

pub use timeout::RequestTimeout;

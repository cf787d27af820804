//! The sources: tasks that talk to the world, translate to the domain and emit updates.

pub mod argocd;
pub mod dump;
pub mod kube;
mod mask;
pub mod probe;
pub mod proxmox;
mod spread;
pub(crate) mod tls;

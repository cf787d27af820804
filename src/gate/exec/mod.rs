//! The writers and the code they share.

pub(super) mod alertmanager;
pub(super) mod argocd;
mod batch;
pub(super) mod conflict;
pub(super) mod executor;
pub(super) mod http;
pub(super) mod keeper;
pub(super) mod kube;
mod progress_entry;
pub(super) mod proxmox;
pub(super) mod recover;
mod request_log;
pub(super) mod response;
pub(super) mod wait;
pub(super) mod writer;

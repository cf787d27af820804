//! The Red Button: carrying out changes in the lab.

mod argocd;
mod kube;
mod proxmox;

//! The Red Button: classifying commands, planning changes and carrying them out.

mod argocd;
mod classifier;
mod impact;
mod kube;
mod proxmox;

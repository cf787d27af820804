//! The clients for Kubernetes, Argo CD and Proxmox VE, and captures.

mod argocd;
mod argocd_console;
mod capture;
mod kubeconfig;
mod log_file;
mod monitoring;
mod on_demand;
mod other_kinds;
mod outages;
mod proxmox;
mod roles;
mod sealing_keys;

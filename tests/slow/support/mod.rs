//! Helpers that several suites of this tier share.

pub mod actions;
pub mod alertmanager;
pub mod argocd;
pub mod charts;
pub mod console;
pub mod guard;
pub mod healthy_logs;
pub mod init;
pub mod kubevirt;
pub mod mcp;
pub mod mock_server;
pub mod model;
pub mod monitoring;
pub mod olm;
pub mod proxmox;
pub mod question;
pub mod relay;
pub mod requests;
pub mod secret_sources;
pub mod shared_lab;
pub mod soak;
pub mod uploads;
pub mod wait;
pub mod watch;

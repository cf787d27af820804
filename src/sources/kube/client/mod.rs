//! Connecting and authenticating to an API server.

pub(super) mod access_review;
mod config;
mod connections;
pub(super) mod credentials;
pub(super) mod discovery;
mod error;
pub(super) mod error_chain;
pub(super) mod exec_plugin;
pub(super) mod health;
pub(super) mod http;
pub(super) mod kubeconfig;
mod kubeconfig_file;
pub(super) mod likeness;
pub(super) mod logins;
mod oidc;
pub(super) mod permissions;
mod proxy;
pub(super) mod refresh;
mod tls;
mod transport;

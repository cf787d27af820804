//! The only client that writes to a cluster. It never retries, and reports a lost response as unknown.

mod app;
mod app_client;
pub(super) mod app_deletion;
pub(in crate::gate) mod app_patch;
pub(in crate::gate) mod apply_dry_run;
mod blockers;
pub(in crate::gate) mod drain;
pub(in crate::gate) mod follow;
mod maintenance;
pub(in crate::gate) mod object;
pub(in crate::gate) mod readiness;
pub(in crate::gate) mod replacement;
pub(in crate::gate) mod request;
pub(in crate::gate) mod revert;
mod rollback;
mod send;
pub(in crate::gate) mod session;
mod single_write;
pub(in crate::gate) mod status;
pub(in crate::gate) mod vm;
mod writer;

pub use writer::KubeWriter;

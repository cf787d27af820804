//! The only client that writes to a cluster. It never retries, and reports a lost response as unknown.

mod app;
mod app_client;
pub(super) mod app_deletion;
pub(in crate::redbutton) mod app_patch;
pub(in crate::redbutton) mod apply_dry_run;
mod blockers;
pub(in crate::redbutton) mod drain;
pub(in crate::redbutton) mod follow;
pub(in crate::redbutton) mod object;
pub(in crate::redbutton) mod readiness;
pub(in crate::redbutton) mod replacement;
pub(in crate::redbutton) mod request;
pub(in crate::redbutton) mod revert;
mod rollback;
mod send;
pub(in crate::redbutton) mod session;
mod single_write;
pub(in crate::redbutton) mod status;
pub(in crate::redbutton) mod vm;
mod writer;

pub use writer::KubeWriter;

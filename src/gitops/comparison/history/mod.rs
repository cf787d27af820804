//! The commits behind an Application: what each of them deployed, and how to take back a part of one.

mod hunks;
mod log;
mod revert;

pub(crate) use log::{AppHistory, LoggedCommit};

//! The commits behind an Application: what each of them deployed, and the patches that start from its files.

mod log;
mod newer;
mod parts;
mod repair;
mod restore;

pub(crate) use log::{AppHistory, LoggedCommit};

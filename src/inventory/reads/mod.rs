//! The record of what was read. Every "not found", "no incidents" and exit code is checked against it.

mod record;
mod scope;
mod timeouts;
mod unanswered;

pub(crate) use record::{Backend, Part, ReadRecord, ReadStage, Unanswered};
pub(crate) use scope::NO_CLUSTER;

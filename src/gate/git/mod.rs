//! Writes a fix to a Git checkout, commits it and pushes it. It also pulls.

mod checkout;
mod edit;
mod error;
mod execute;
mod gate;
pub(crate) mod hook;
mod plan;
mod prepared;
mod preview;
mod pull;
mod push;
mod syncs;
#[cfg(test)]
mod tests;
mod typed;

pub(crate) use super::planner::impact::reach::app_set_of;
pub(crate) use edit::{AllowedEdit, EditOutcome};
pub(crate) use error::GitChangeError;
pub(crate) use execute::{GitOutcome, execute};
pub(crate) use gate::{GitGate, GitPlan};
pub(crate) use plan::GitChange;
pub(crate) use prepared::PreparedFix;
pub(crate) use syncs::{CheckedPush, ClusterState, PushLosses, unchecked_losses};
pub(super) use typed::{TypedPush, only_changes_checkout};

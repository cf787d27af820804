//! Writes a fix to a Git checkout, commits it and pushes it.
//!
//! [`PreparedFix`] → [`GitPlan`] → [`ConfirmedGit`] → [`GitOutcome`]. Only [`GitGate`] makes a plan,
//! only a plan makes a confirmation, and [`execute`] consumes it.

mod checkout;
mod edit;
mod error;
mod execute;
mod gate;
mod generators;
mod plan;
mod prepared;
mod push;
mod syncs;
#[cfg(test)]
mod tests;
mod typed;

pub(crate) use edit::{AllowedEdit, EditOutcome};
pub(crate) use error::GitChangeError;
pub(crate) use execute::{GitOutcome, execute};
pub(crate) use gate::{ConfirmedGit, GitGate, GitPlan};
pub(crate) use plan::GitChange;
pub(crate) use prepared::PreparedFix;
pub(crate) use syncs::ClusterState;
pub(super) use typed::TypedPush;

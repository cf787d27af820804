//! The input of a diagnosis.

use crate::{
    domain::{LogBook, Profile, Time},
    insight::diagnosis::runbook::Runbooks,
    inventory::Inventory,
};

/// Everything that a diagnosis reads.
#[derive(Clone, Copy, Debug)]
pub struct DiagnosisInput<'a> {
    /// The known objects.
    pub inventory: &'a Inventory,
    /// The logs that were fetched.
    pub logs: &'a LogBook,
    /// The runbooks to match against.
    pub runbooks: &'a Runbooks,
    /// The profile of the environment.
    pub profile: &'a Profile,
    /// The current time.
    pub now: Time,
}

//! Asks the configured assistant about a fault, shows its suggestion, and saves that as a draft
//! runbook once the incident has closed.

pub(super) mod keys;
pub(super) mod protocol;
pub(super) mod state;
mod suggestion_view;
pub(super) mod update;
pub(super) mod view;

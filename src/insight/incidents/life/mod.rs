//! The life of an incident: new, open, snoozed, recovering and resolved.
//!
//! A scan knows only the present. [`IncidentLog`] follows the scans, and is what the console stores.

mod episode;
mod log;
mod recovery;

pub(crate) use episode::{Episode, is_data_at_risk};
pub(crate) use log::IncidentLog;
pub(crate) use recovery::{can_be_seen, is_recovering, is_settled};

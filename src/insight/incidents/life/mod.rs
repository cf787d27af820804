//! The life of an incident: held back, new, open, snoozed, recovering, and ended in one of four ways.
//!
//! A scan knows only the present. [`IncidentLog`] follows the scans, and compares the cluster with its
//! last [`ClusterSummary`] for what no scan has seen. The console stores it, and a subcommand adds
//! the PVs that it lists.

mod bell;
mod compare;
mod ending;
mod episode;
mod follow;
mod log;
mod loss;
mod maintenance;
mod merge;
mod morning;
mod recovery;
mod snooze;
mod summary;
#[cfg(test)]
mod tests;
mod volume_marks;

pub(crate) use bell::Bell;
pub(crate) use episode::{Ending, Episode, is_data_at_risk, lasting};
pub(crate) use log::IncidentLog;
pub(crate) use morning::{LineKind, MorningLine, NOT_WATCHED, morning, morning_of_systems};
pub(crate) use recovery::{can_be_seen, is_recovering, is_settled};
pub(crate) use summary::ClusterSummary;
pub(crate) use volume_marks::Look;

//! Output that several subcommands share.

pub(super) mod alerts;
pub(super) mod diagnosis;
pub(crate) mod diff;
pub(super) mod format;
pub(super) mod listing;
pub(super) mod policy;
pub(super) mod report;
pub(super) mod scope;
pub(super) mod timeline;
pub(super) mod unread_logs;

pub(super) use crate::{
    output::{ALL_IN_JSON, capacity, forecasts, reads, table},
    text::markdown,
};

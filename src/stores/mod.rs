//! Opens the user's files for the selected context: the journal, approvals, runbooks, kept volumes, the
//! history of incidents and the samples of capacity.

pub(crate) mod approvals;
pub(crate) mod capacity_log;
pub(crate) mod incident_log;
pub(crate) mod installations;
pub(crate) mod journal;
pub(crate) mod journal_format;
pub(crate) mod keeping;
pub(crate) mod runbooks;

//! Wiring shared by the subcommands and the console: the context, connections to the backends, and
//! the local stores.

pub(crate) mod approvals;
pub(crate) mod backends;
pub(crate) mod cleared;
pub(crate) mod context;
pub(crate) mod dump_input;
pub(crate) mod exit;
pub(crate) mod fetcher;
pub(crate) mod file_error;
pub(crate) mod guest_shell;
pub(crate) mod incident_log;
pub(crate) mod journal;
mod journal_format;
pub(crate) mod keeping;
pub(crate) mod log;
pub(crate) mod manifests;
pub(crate) mod monitoring;
mod once_map;
pub(crate) mod output;
pub(crate) mod policy;
pub(crate) mod print;
pub(crate) mod requests;
pub(crate) mod runbooks;
pub mod snapshot;
pub(crate) mod subprocess;
pub(crate) mod terminal;
pub(crate) mod wait_line;
pub mod writer;

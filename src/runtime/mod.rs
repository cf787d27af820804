//! Wiring shared by the subcommands and the console: the context, connections to the backends, and
//! the local stores.

pub(crate) mod approvals;
pub(crate) mod backends;
pub(crate) mod context;
pub(crate) mod exit;
pub(crate) mod journal;
mod journal_format;
mod once_map;
pub(crate) mod policy;
mod policy_inputs;
pub(crate) mod print;
pub(crate) mod runbooks;
pub(crate) mod snapshot;
pub(crate) mod subprocess;
pub(crate) mod writer;

//! Output that several subcommands share.

pub(super) mod capacity;
pub(super) mod format;
pub(super) mod scope;
pub(super) mod table;

//! What the program puts out: masked printing, exit codes, the log file, and the texts that the subcommands
//! and the console share.

pub(crate) mod capacity;
pub(crate) mod exit;
pub(crate) mod forecasts;
pub(crate) mod log;
pub(crate) mod print;
pub(crate) mod reads;
pub(crate) mod review;
pub(crate) mod table;
pub(crate) mod terminal;
pub(crate) mod wait_line;

/// Follows the number of items that a text leaves out.
pub(crate) const ALL_IN_JSON: &str = " (-o json lists all)";

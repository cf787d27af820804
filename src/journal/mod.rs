//! The audit log, approved commands, the PROGRESS.md writer, and search in past incidents.

mod append;
mod audit;
mod auto_progress;
mod history;
mod in_flight;
mod listed;
mod lock;
mod masked_record;
mod progress_log;
mod registry;

pub(crate) use append::append_lines;
pub(crate) use audit::Verified;
pub use audit::{EntryKind, Journal, Record};
pub(crate) use audit::{GLASS_CLOSED, GLASS_KEPT_OPEN};
pub(crate) use auto_progress::{AutoProgress, NotAppended};
pub(crate) use history::History;
pub(crate) use in_flight::InFlight;
pub(crate) use listed::{FoldedRecords, ListedRecord};
pub(crate) use progress_log::{ProgressLog, ProgressLogError, search};
pub(crate) use registry::Approval;
pub use registry::Registry;

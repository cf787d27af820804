//! The audit log, approved commands, the PROGRESS.md writer, and search in past incidents.

mod audit;
mod history;
mod in_flight;
mod progress_log;
mod registry;

pub use audit::{EntryKind, Journal, Record, Verified};
pub use history::History;
pub use in_flight::InFlight;
pub use progress_log::{ProgressLog, ScribeError, search};
pub use registry::{Approval, Registry};

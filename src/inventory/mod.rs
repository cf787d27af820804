//! The central store of objects. It applies updates and maintains indexes, freshness and
//! permissions for each source.
//!
//! One task owns an [`Inventory`]; others get cheap clones. Every table is behind an `Arc` and is
//! copied only if it changes while a clone exists.

mod apply;
mod apps;
mod change_detection;
mod changes;
mod described;
mod details;
mod dump_summary;
mod index;
mod keeping;
mod kinds;
mod lookup;
mod lost;
mod messages;
mod monitoring;
mod reads;
mod recorded;
mod sealing_keys;
mod server_table;
mod source_path;
mod sources;
mod store;
mod supplement;
mod table;
mod tables;
mod update;
mod usage;
mod vm_size;

pub(crate) use details::{Detail, DetailKey, Details};
pub(crate) use dump_summary::{DumpSummary, SkippedFile};
pub(crate) use index::{Indexes, RequestTotals};
pub(crate) use keeping::{Exclusions, KeepChoice, Keeping, SavedVolume};
pub(crate) use lost::{LastPvc, LostVolume, VolumePast};
pub(crate) use messages::{MessageSubject, UNNAMED};
pub(crate) use monitoring::{FiringAlerts, Monitoring, MonitoringServer, MonitoringUpdate};
pub(crate) use reads::{Backend, NO_CLUSTER, Part, ReadRecord, ReadStage, Unanswered};
pub(crate) use recorded::Cached;
pub(crate) use sealing_keys::{KeyList, SEALING_KEY_LABEL, SealingKey};
pub(crate) use server_table::{
    ColumnContent, ServerCell, ServerColumn, ServerRow, ServerTable, TableQuery,
};
pub use sources::{Identity, SourceId, SourceState, SourceStatus};
pub use store::Inventory;
pub(crate) use supplement::{Basis, Supplement};
pub(crate) use table::Table;
pub use update::{ObjectChange, Update};
pub(crate) use usage::NODE_RETENTION;

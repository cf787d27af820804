//! The nouns of the lab: plain data, no I/O, no clock.
//!
//! Objects are slim: only the fields that the console reads, repeated strings shared, equal pod
//! templates stored once. The contents of Secrets never get here, and of `managedFields` only who last
//! wrote the replicas and the pod template of a workload.

mod api_kind;
mod app;
mod app_detail;
mod app_operation;
mod claim;
mod cluster;
mod condition;
mod custom;
mod event;
mod extra;
mod guest;
mod guest_backup;
mod guest_state;
mod kind;
mod kind_name;
mod logbook;
mod masked;
mod meta;
mod moment;
mod network;
mod node;
mod object;
mod placement;
mod pod;
mod podspec;
mod probe;
mod profile;
mod quantity;
mod reading;
mod subject;
mod text;
mod usage;
mod vm;
mod words;
mod workload;

pub(crate) use api_kind::*;
pub use app::*;
pub use app_detail::*;
pub use app_operation::*;
pub use claim::*;
pub use cluster::*;
pub use condition::*;
pub use custom::*;
pub use event::*;
pub(crate) use extra::*;
pub use guest::*;
pub(crate) use guest_backup::*;
pub(crate) use guest_state::*;
pub use kind::*;
pub(crate) use kind_name::*;
pub use logbook::*;
pub use masked::*;
pub use meta::*;
pub use moment::*;
pub use network::*;
pub use node::*;
pub use object::*;
pub use pod::*;
pub use podspec::*;
pub use probe::*;
pub use profile::*;
pub use quantity::*;
pub use reading::*;
pub use subject::*;
pub use text::*;
pub use usage::*;
pub use vm::*;
pub use words::*;
pub use workload::*;

/// A moment, exact to the nanosecond, always UTC.
pub type Time = jiff::Timestamp;

//! Domain types: plain data, with no I/O and no clock.
//!
//! Objects are compact: they hold only the fields that the console reads, repeated strings are
//! shared, and equal pod templates are stored once. Secret values are never stored. Of
//! `managedFields`, only the last writers of a workload's replicas and pod template are kept.

mod argocd;
mod backoff;
mod before_after;
mod checkout;
pub(crate) mod cidr;
mod command_rule;
pub(crate) mod declared;
pub(crate) mod edit;
pub(crate) mod fate;
mod format;
mod freshness;
pub(crate) mod installation;
mod iter;
pub(crate) mod json;
mod kubernetes;
mod log_cache;
mod lookup;
mod masking;
mod monitoring;
mod object;
mod probe;
mod profile;
mod proxmox;
mod quantity;
mod recorder;
mod redacted;
pub(crate) mod secret_patterns;
mod sort;
mod subject;
mod text;
mod timestamp;
pub(crate) mod user_command;

pub use argocd::app::*;
pub use argocd::detail::*;
pub use argocd::operation::*;
pub(crate) use backoff::Backoff;
pub(crate) use before_after::{BeforeAfter, Side};
pub(crate) use checkout::{CheckoutCommit, CheckoutState};
pub(crate) use command_rule::CommandRule;
pub(crate) use declared::{Declared, DeclaredApp, Documents, application_set, repo_path};
pub(crate) use format::*;
pub use freshness::*;
pub(crate) use iter::CompactIter;
pub(crate) use kubernetes::api_kind::*;
pub(crate) use kubernetes::cluster::*;
pub use kubernetes::condition::*;
pub(crate) use kubernetes::config_data::*;
pub use kubernetes::custom::*;
pub(crate) use kubernetes::event::*;
pub use kubernetes::kind::*;
pub(crate) use kubernetes::kind_name::*;
pub use kubernetes::labels::*;
pub use kubernetes::meta::*;
pub(crate) use kubernetes::network::*;
pub use kubernetes::node::*;
pub use kubernetes::pod::*;
pub(crate) use kubernetes::podspec::*;
pub use kubernetes::storage::*;
pub(crate) use kubernetes::usage::*;
pub use kubernetes::vm::*;
pub use kubernetes::workload::*;
pub use log_cache::*;
pub(crate) use lookup::Lookup;
pub(crate) use masking::*;
pub(crate) use monitoring::*;
pub use object::*;
pub use probe::*;
pub use profile::*;
pub(crate) use proxmox::ansible::*;
pub(crate) use proxmox::backup::*;
pub(crate) use proxmox::details::*;
pub(crate) use proxmox::gap::*;
pub use proxmox::guest::*;
pub(crate) use proxmox::hardware::*;
pub(crate) use proxmox::identity::*;
pub(crate) use proxmox::lock::*;
pub(crate) use proxmox::state::*;
pub(crate) use proxmox::volume::*;
pub use quantity::*;
pub(crate) use recorder::{ReadSet, Recorder};
pub(crate) use redacted::{redacted, without_query};
pub(crate) use sort::{CompactSort, distinct, distinct_by};
pub(crate) use subject::label;
pub use subject::*;
pub use text::*;
pub(crate) use timestamp::*;

/// A UTC timestamp with nanosecond precision.
pub type Time = jiff::Timestamp;

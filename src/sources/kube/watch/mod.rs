//! Keeps a built-in kind up to date, cluster-wide or in one namespace.
//!
//! Kinds are requested as protobuf where the server has it, which is smaller than JSON and faster
//! to decode.

mod by_namespace;
mod list_decoder;
mod partial_access;
pub(super) mod pod_table;

mod watcher;

pub(super) use by_namespace::NamespaceWatchers;
pub(super) use partial_access::PartialAccess;
pub(super) use watcher::Watcher;

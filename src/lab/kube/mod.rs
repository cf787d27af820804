//! The simulated Kubernetes API server.

pub(super) mod admission;
pub(super) mod api;
mod discovery;
pub(super) mod kinds;
mod kubevirt;
mod lists;
mod openapi;
mod outage;
pub(super) mod patch;
mod protobuf;
mod request;
pub(super) mod response;
pub(super) mod role;
pub(super) mod scc;
pub(super) mod selector;
mod stream;
mod table;
pub(super) mod usage;
mod write;

pub(super) use stream::OpenWatches;

//! The simulated Kubernetes API server.

pub(super) mod api;
mod discovery;
pub(super) mod kinds;
mod lists;
mod openapi;
pub(super) mod patch;
mod protobuf;
pub(super) mod response;
pub(super) mod selector;
mod stream;
mod table;
mod usage;
mod write;

//! Compares what fails with what works: a pod with its template, a revision with the one before it,
//! and a node with its peers.

pub(crate) mod admission;
pub(crate) mod areas;
pub(crate) mod difference;
pub(crate) mod node;
pub(crate) mod pod_spec;
pub(crate) mod revision;

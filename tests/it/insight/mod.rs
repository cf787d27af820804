//! Capacity, policy and timeline analyses.

mod capacity;
mod policy;
mod policy_scope;
mod timeline;

//! Capacity, policy and timeline analyses.

mod capacity;
mod policy;
mod timeline;

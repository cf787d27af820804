//! Capacity, evidence, policy and timeline analyses.

mod capacity;
mod evidence;
mod policy;
mod timeline;

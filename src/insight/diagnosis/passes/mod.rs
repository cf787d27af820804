//! Passes that run after the rules, over everything that they found.

pub(crate) mod class_capacity;
pub(crate) mod counter_evidence;
pub(crate) mod evidence_chain;
pub(crate) mod outdated;
pub(crate) mod upstream;
pub(crate) mod webhook;

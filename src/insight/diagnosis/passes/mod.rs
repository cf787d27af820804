//! Passes that run over all findings after the rules.

pub(crate) mod class_capacity;
pub(crate) mod counter_evidence;
pub(crate) mod evidence_chain;
pub(crate) mod outdated;
pub(crate) mod upstream;
pub(crate) mod webhook;

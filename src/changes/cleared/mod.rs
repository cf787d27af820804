//! Runs commands that have passed the gate.

pub(crate) mod begin;
pub(crate) mod inside;

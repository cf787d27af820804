//! What exists only for programs that were written against an earlier release: adapters, former
//! names, and functions that this program does not call.
//!
//! Each module here is named after the layer that re-exports its items under their released paths.
//! No other code may use them, which `tests/architecture.rs` checks.

pub(crate) mod sources;

//! The state of one diagnosis. Independent of any specific rule.

pub(crate) mod access;
mod checks;
pub(crate) mod comparison;
pub(crate) mod context;
pub(crate) mod correction;
pub(crate) mod events;
pub(crate) mod facts;
pub(crate) mod findings;
pub(crate) mod inputs;
pub(crate) mod memo;
pub(crate) mod placeholders;
mod premises;
pub(crate) mod signal;

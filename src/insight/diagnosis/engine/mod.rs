//! The state of one diagnosis and how its findings are ranked. Knows no rule.

mod checks;
pub(crate) mod context;
pub(crate) mod placeholders;
pub(crate) mod rank;
pub(crate) mod signal;

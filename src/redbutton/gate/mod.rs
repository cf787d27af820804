//! The checks between a plan and its execution.

pub(super) mod confirm;
pub(super) mod glass;
pub(super) mod needs;
pub(super) mod tier_overrides;

//! The one gate: [`Change`](change::Change) → [`Authorized`](confirm::Authorized) → the executor.

pub(super) mod change;
pub(super) mod confirm;
mod details;
pub(super) mod given_up;
pub(super) mod glass;
pub(super) mod needs;
pub(super) mod outlook;

pub(super) mod summary;
pub(super) mod tier_overrides;
mod title;

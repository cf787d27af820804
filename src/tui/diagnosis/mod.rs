//! The diagnosis screen.

pub(super) mod affected;
mod cause;
mod checks;
pub(super) mod copy;
pub(super) mod evidence;
mod healthy;
mod parts;
pub(super) mod preview;
pub(super) mod repair;
pub(super) mod rescue;
pub(super) mod scan;
pub(super) mod scan_state;
pub(super) mod state;
pub(super) mod steps;
pub(super) mod view;

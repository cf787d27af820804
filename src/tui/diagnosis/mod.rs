//! The guided diagnosis screen.

pub(super) mod affected;
mod checks;
mod evidence;
pub(super) mod guide;
pub(super) mod guide_view;
mod healthy;
pub(super) mod scan;

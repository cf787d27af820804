//! Renders everything that a directory deploys, for the policy checks.

mod overlays;
mod releases;

pub(crate) use overlays::Overlays;
pub(super) use releases::line_in_template;
pub(crate) use releases::{Release, Releases, Unrendered};

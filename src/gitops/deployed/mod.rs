//! Renders everything that a directory deploys, for the policy checks.

mod directory;
mod rendered;

pub(crate) use directory::{DeployedDirectory, Unrendered};
pub(crate) use rendered::Rendered;
pub(super) use rendered::line_in_template;

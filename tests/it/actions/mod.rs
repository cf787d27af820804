//! The Red Button: classifying commands and planning changes.

mod classifier;
mod impact;
mod profile_rules;

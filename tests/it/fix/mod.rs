//! `redbutton fix`, run against a dump and a temporary Git repository.

mod command;
pub mod repository;
mod deployed;
mod edits;
mod findings;
mod unapplied;

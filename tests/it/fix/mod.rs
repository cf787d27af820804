//! `redbutton fix`, run against a dump and a temporary Git repository.

mod command;
mod deployed;
mod edits;
mod findings;
mod lab;
pub mod printed;
mod repository;
mod unapplied;

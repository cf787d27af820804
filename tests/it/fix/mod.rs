//! `redbutton fix`, run against a dump and a temporary Git repository.

mod repository;

//! The integration tests of the first tier, in one binary because each binary takes long to link.
//! They run in this process, or run the program on files. Only `smoke` starts a lab or a terminal.
//!
//! Select a suite by its module: `cargo test --test it tui::`.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)] // a test fails by panicking

#[path = "../common/mod.rs"]
mod common;

mod actions;
mod compat;
mod diagnosis;
mod docs;
mod help;
mod insight;
mod smoke;
mod sources;
mod tui;
mod typed;

/// The program's own allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

//! The second tier: tests that start a lab, a terminal or a server, or that run `fix` and `new` on
//! a checkout. `cargo test-slow` builds them optimized and runs them.
//!
//! Select a suite by its module: `cargo test-slow terminal::`.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)] // a test fails by panicking

#[path = "../common/mod.rs"]
mod common;

mod actions;
mod api;
mod ask;
mod check;
mod evidence;
mod fix;
mod hangs;
mod lab;
mod mcp;
mod new;
mod node;
mod pack;
mod reads;
mod real;
mod sources;
mod support;
mod terminal;

/// The labs run in this process, and spend much of their time allocating.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

//! Helpers that both tiers use.
// Each tier uses only a part. `tests/tiers.rs` finds a function that neither uses.
#![allow(dead_code)]

pub mod cluster;
pub mod dialog;
pub mod dump;
pub mod lines;
pub mod picture;
pub mod pty;
pub mod releases;
pub mod render;
pub mod run;
pub mod runbooks;
pub mod scenario;
pub mod screen;
pub mod skip;
pub mod system;
pub mod world;

//! Scans of small synthetic clusters: one fault at a time, and healthy clusters that look similar.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)] // a check fails by panicking

#[path = "diagnosis/cluster.rs"]
mod cluster;
mod common;
#[path = "diagnosis/logs.rs"]
mod logs;
#[path = "diagnosis/network.rs"]
mod network;
#[path = "diagnosis/status.rs"]
mod status;
#[path = "diagnosis/time.rs"]
mod time;

//! Proxmox VE: the lab's API as other clients see it, and the console connected to it.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)] // a check fails by panicking

#[path = "proxmox/console.rs"]
mod console;
#[path = "common/proxmox.rs"]
mod reach;
#[path = "common/console.rs"]
mod tell;
#[path = "proxmox/wire.rs"]
mod wire;

use reach::settings;
use redbutton::lab::{Options, PveSetup, Running, start};

async fn lab(pve: PveSetup) -> Running {
    start(&Options {
        // These tests do not use the Kubernetes cluster.
        scale: Some("nodes=1,pods=0,apps=0".parse().unwrap()),
        pve,
        ..Options::default()
    })
    .await
    .unwrap()
}

//! Proxmox VE: the lab's API as other clients see it, and the console connected to it.

use crate::{common::scenario::start, support::proxmox::settings};
mod console;
mod diagnosis;
mod wire;

use redbutton::internal::lab::{Options, PveSetup, Running};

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

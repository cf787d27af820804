//! The state that the lab's servers share.

use std::{sync::Mutex, time::Duration};

use tokio::sync::watch;

use super::{
    monitoring::Silences,
    outage::{self, Outage},
    pve,
    world::World,
};

/// The simulated world, the Proxmox VE host, and the outage of each server.
#[derive(Debug)]
pub(crate) struct Lab {
    pub(super) world: World,
    pub(super) watches: super::kube::OpenWatches,
    /// The suffix of every token. Tokens have the form `ROLE-SECRET`.
    pub(super) secret: String,
    pub(super) outage: Mutex<Outage>,
    /// The simulated Proxmox VE host.
    pub(super) pve: Mutex<pve::Host>,
    /// The outage of the Argo CD server.
    pub(super) argo_outage: Mutex<Outage>,
    /// The outage of Proxmox VE.
    pub(super) pve_outage: Mutex<Outage>,
    pub(super) prometheus_outage: Mutex<Outage>,
    pub(super) alertmanager_outage: Mutex<Outage>,
    pub(super) silences: Mutex<Silences>,
    pub(super) stop: watch::Sender<bool>,
}

impl Lab {
    /// Resolves when the lab stops.
    pub(super) async fn stopped(&self) {
        let mut stop = self.stop.subscribe();
        // The sender lives as long as the lab.
        drop(stop.wait_for(|stop| *stop).await);
    }

    /// Returns whether an outage requires open watches to close.
    pub(super) fn should_close_watches(&self) -> bool {
        self.api_outage()
            .is_some_and(|outage| !outage.affects_only_writes())
    }

    /// Starts an outage of the API server or of the named server. An API server
    /// outage closes open watches unless it affects only writes.
    pub(super) fn begin_outage(&self, server: Option<&str>, kind: &str, lasts: Duration) {
        outage::begin_at(self.outage_slot(server), kind, lasts);
        if server.is_none() && !outage::WRITE_OUTAGES.contains(&kind) {
            // Wake open watches so that they notice the outage and close.
            self.world.wake();
        }
    }

    /// Ends an outage early.
    pub(super) fn end_outage(&self, server: Option<&str>) {
        outage::end_at(self.outage_slot(server));
    }

    fn outage_slot(&self, server: Option<&str>) -> &Mutex<Outage> {
        match server {
            Some("argocd") => &self.argo_outage,
            Some("proxmox") => &self.pve_outage,
            Some("prometheus") => &self.prometheus_outage,
            Some("alertmanager") => &self.alertmanager_outage,
            _ => &self.outage,
        }
    }

    /// Returns the active outage of the API server.
    pub(super) fn api_outage(&self) -> Option<Outage> {
        Outage::active(&self.outage)
    }

    /// Returns the kind and remaining time of the active Argo CD outage.
    pub(super) fn argocd_outage(&self) -> Option<(String, Duration)> {
        kind_and_remaining(&self.argo_outage)
    }

    /// Returns the kind and remaining time of the active Proxmox VE outage.
    pub(super) fn proxmox_outage(&self) -> Option<(String, Duration)> {
        kind_and_remaining(&self.pve_outage)
    }
}

fn kind_and_remaining(slot: &Mutex<Outage>) -> Option<(String, Duration)> {
    let outage = Outage::active(slot)?;
    let left = outage.remaining();
    Some((outage.kind, left))
}

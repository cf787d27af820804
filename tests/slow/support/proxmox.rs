//! Connects to the lab's Proxmox VE.

use redbutton::internal::{
    inventory::{Inventory, Update},
    lab::{PveAccount, Running},
    sources::{
        RequestTimeout,
        proxmox::{self, Credentials, HostReads, ProxmoxSettings},
    },
};
use tokio::sync::{mpsc, watch};

/// Returns settings with the API token of `account`.
pub fn settings(lab: &Running, account: PveAccount) -> ProxmoxSettings {
    let (url, fingerprint, id, secret) = lab.pve(account);
    ProxmoxSettings {
        name: "prox".into(),
        url,
        credentials: Credentials::Token {
            id: id.into(),
            secret: secret.to_owned().into(),
        },
        ca_file: None,
        fingerprint: Some(fingerprint.into()),
        every: ProxmoxSettings::EVERY,
    }
}

/// Polls an installation as the console does by default.
pub async fn follow(
    settings: ProxmoxSettings,
    changed: watch::Receiver<()>,
    tx: mpsc::Sender<Update>,
) {
    let timeout = RequestTimeout::default();
    proxmox::follow(settings, timeout, HostReads::default(), changed, tx).await;
}

/// Whether the guests and their details have been read.
pub fn is_loaded(inventory: &Inventory) -> bool {
    let mut states = inventory.proxmox.values();
    states.any(|state| state.is_complete())
}

//! Connection settings for the lab's Proxmox VE.

use redbutton::{
    lab::{PveAccount, Running},
    sources::proxmox::{Credentials, ProxmoxSettings},
};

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

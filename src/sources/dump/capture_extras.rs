//! The parts of a capture other than Kubernetes objects: cluster identity, Argo CD, Proxmox VE,
//! probes and alerts.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use crate::{
    domain::{Object, ProbeState, PveState, StoredDetails, Text, Time},
    inventory::{
        FiringAlerts, Identity, Inventory, ObjectChange, SourceId, SourceState, SourceStatus,
        Update,
    },
    sources::argocd::Captured,
};

/// File format version. It increases when older releases can no longer read new files.
const FORMAT_VERSION: u32 = 1;

/// The reason why a capture file cannot be parsed.
#[derive(Debug, thiserror::Error)]
pub(super) enum CaptureError {
    #[error(
        "written by a newer redbutton (format {0}; this version reads format {FORMAT_VERSION})"
    )]
    NewerFormat(u32),
    #[error(transparent)]
    Json(#[from] serde_json::Error),
}

/// The file of a capture that contains everything except Kubernetes objects.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct CaptureExtras {
    redbutton_capture: u32,
    /// When the capture was made.
    pub at: Time,
    /// The identity of the cluster and of the user who made the capture.
    pub identity: Identity,
    /// Applications by the name of the Argo CD instance they were read from.
    #[serde(default)]
    pub argocd: BTreeMap<Text, Vec<Captured>>,
    /// Proxmox VE installations by name.
    #[serde(default)]
    pub proxmox: BTreeMap<Text, PveState>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    proxmox_details: BTreeMap<Text, StoredDetails>,
    /// Probes.
    #[serde(default)]
    pub probes: Vec<ProbeState>,
    /// The firing alerts, if they were read.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(super) alerts: Option<FiringAlerts>,
}

impl CaptureExtras {
    /// Collects the identity, Proxmox VE state, probes and alerts of an inventory.
    pub fn of(inventory: &Inventory, at: Time) -> Self {
        Self {
            redbutton_capture: FORMAT_VERSION,
            at,
            identity: (*inventory.identity).clone(),
            argocd: BTreeMap::new(),
            proxmox: inventory
                .proxmox
                .iter()
                .map(|(name, state)| (name.clone(), (**state).clone()))
                .collect(),
            proxmox_details: inventory
                .proxmox
                .iter()
                .filter(|(_, state)| state.has_details)
                .map(|(name, state)| (name.clone(), StoredDetails::from(&**state)))
                .collect(),
            probes: inventory.probes.to_vec(),
            alerts: inventory.monitoring().alerts.as_deref().cloned(),
        }
    }

    /// Parses the file; `None` if the text is not a capture file.
    ///
    /// # Errors
    /// When it is a capture file but cannot be parsed.
    pub(super) fn read(text: &str) -> Result<Option<Self>, CaptureError> {
        #[derive(Deserialize)]
        struct Head {
            redbutton_capture: u32,
        }
        let Ok(Head { redbutton_capture }) = serde_json::from_str(text) else {
            return Ok(None);
        };
        if redbutton_capture > FORMAT_VERSION {
            return Err(CaptureError::NewerFormat(redbutton_capture));
        }
        Ok(Some(serde_json::from_str(text)?))
    }

    /// Converts the contents to the updates that live sources would send.
    pub(super) fn updates(mut self) -> Vec<Update> {
        let mut out = vec![Update::Identity(self.identity)];
        for (name, apps) in self.argocd {
            let apps = apps
                .iter()
                .map(|captured| Object::App(captured.app(&name).into()));
            let changes = apps.map(ObjectChange::Put).collect();
            let status = SourceStatus {
                state: SourceState::Live(self.at),
                ..SourceStatus::default()
            };
            out.extend([
                Update::Source(SourceId::Argo(name), status),
                Update::Changes(changes),
            ]);
        }
        for (name, mut state) in self.proxmox {
            if let Some(details) = self.proxmox_details.remove(&name) {
                details.restore(&mut state);
            }
            state.stop_reading();
            out.push(Update::Proxmox(name, Arc::new(state)));
        }
        if !self.probes.is_empty() {
            out.push(Update::Probes(self.probes));
        }
        out
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::{Guest, ProbeOutcome, ProbeResult};

    #[test]
    fn capture_extras_round_trip() {
        let at: Time = "2026-01-02T03:04:05Z".parse().unwrap();
        let mut inventory = Inventory::new();
        let guest = Guest {
            id: 211,
            name: "dns".into(),
            last_backup: Some(None),
            ..Guest::default()
        };
        let state = PveState {
            version: "9.1.2".into(),
            guests: vec![guest],
            ..PveState::default()
        };
        inventory.apply(Update::Proxmox("pve".into(), Arc::new(state)));
        inventory.apply(Update::Probes(vec![ProbeState {
            name: "nas".into(),
            history: vec![ProbeResult {
                at,
                outcome: ProbeOutcome::Open(1.5),
            }],
            ..ProbeState::default()
        }]));
        let text = serde_json::to_string(&CaptureExtras::of(&inventory, at)).unwrap();
        let mut again = Inventory::new();
        for update in CaptureExtras::read(&text).unwrap().unwrap().updates() {
            again.apply(update);
        }
        assert_eq!(again.proxmox, inventory.proxmox);
        assert_eq!(again.probes, inventory.probes);
    }

    #[test]
    fn other_files_are_ignored_and_newer_formats_rejected() {
        assert!(CaptureExtras::read(r#"{"kind":"Pod"}"#).unwrap().is_none());
        assert!(CaptureExtras::read(r#"{"redbutton_capture":99}"#).is_err());
        assert!(CaptureExtras::read(r#"{"redbutton_capture":1}"#).is_err());
    }
}

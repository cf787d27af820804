//! Translates PVCs and PVs.

use super::{Translator, meta::conditions, timestamp, wire};
use crate::domain::{Backend, Claim, ClaimSource, Key, Volume};

impl Translator {
    pub(crate) fn claim(&mut self, wire: wire::PersistentVolumeClaim) -> Claim {
        let spec = wire.spec.unwrap_or_default();
        let status = wire.status.unwrap_or_default();
        let requests = spec.resources.unwrap_or_default().requests;
        let source = spec.data_source_ref.or(spec.data_source);
        Claim {
            meta: self.meta(wire.metadata),
            class: spec
                .storage_class_name
                .as_deref()
                .map(|class| self.text(class)),
            requested: requests
                .get("storage")
                .map(wire::Quantity::amount)
                .unwrap_or_default(),
            capacity: status
                .capacity
                .get("storage")
                .map(wire::Quantity::amount)
                .unwrap_or_default(),
            modes: self.texts(&spec.access_modes),
            volume_mode: self.text(if spec.volume_mode.is_empty() {
                "Filesystem"
            } else {
                &spec.volume_mode
            }),
            volume: self.text(&spec.volume_name),
            selector: self.selector(spec.selector.as_ref()),
            source: source.map(|source| ClaimSource {
                kind: self.text(&source.kind),
                name: self.text(&source.name),
            }),
            phase: self.text(&status.phase),
            conditions: conditions!(self, status.conditions),
            resize_status: self.text(
                status
                    .allocated_resource_statuses
                    .get("storage")
                    .map_or("", |value| value),
            ),
        }
    }

    pub(crate) fn volume(&mut self, wire: wire::PersistentVolume) -> Volume {
        let spec = wire.spec.unwrap_or_default();
        let status = wire.status.unwrap_or_default();
        let source = spec.persistent_volume_source.unwrap_or_default();
        let affinity = spec
            .node_affinity
            .unwrap_or_default()
            .required
            .unwrap_or_default();
        Volume {
            meta: self.meta(wire.metadata),
            class: self.text(&spec.storage_class_name),
            capacity: spec
                .capacity
                .get("storage")
                .map(wire::Quantity::amount)
                .unwrap_or_default(),
            modes: self.texts(&spec.access_modes),
            volume_mode: self.text(if spec.volume_mode.is_empty() {
                "Filesystem"
            } else {
                &spec.volume_mode
            }),
            reclaim: self.text(&spec.persistent_volume_reclaim_policy),
            claim: spec.claim_ref.as_ref().map(|claim| {
                (
                    Key {
                        namespace: self.text(&claim.namespace),
                        name: self.text(&claim.name),
                    },
                    self.text(&claim.uid),
                )
            }),
            node_affinity: affinity
                .node_selector_terms
                .iter()
                .map(|term| self.node_term(term))
                .collect(),
            backend: self.backend(&source),
            has_mount_secret: source.csi.is_some_and(|csi| {
                csi.node_stage_secret_ref.is_some() || csi.node_publish_secret_ref.is_some()
            }),
            phase: self.text(&status.phase),
            message: self.message(&status.message),
            phase_since: timestamp(status.last_phase_transition_time),
            mount_options: self.texts(&spec.mount_options),
        }
    }

    fn backend(&mut self, wire: &wire::PersistentVolumeSource) -> Backend {
        if let Some(csi) = &wire.csi {
            Backend::Csi {
                driver: self.text(&csi.driver),
                handle: self.text(&csi.volume_handle),
                attributes: self.pairs(&csi.volume_attributes),
                fs: self.text(&csi.fs_type),
            }
        } else if let Some(nfs) = &wire.nfs {
            Backend::Nfs(self.text(&nfs.server), self.text(&nfs.path))
        } else if let Some(local) = &wire.local {
            Backend::Local(self.text(&local.path))
        } else if let Some(host) = &wire.host_path {
            Backend::HostPath(self.text(&host.path))
        } else {
            Backend::Other
        }
    }
}

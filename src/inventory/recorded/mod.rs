//! A clone of the inventory that records what is read from it.
//!
//! Nodes, PVs and the other cluster-scoped kinds with a table of their own are not recorded: every
//! result depends on them, through the change counter that all namespaces share.

mod cached;

use std::{collections::BTreeSet, sync::Arc};

use super::{Inventory, RequestTotals};
use crate::domain::{Key, ProbeState, PveState, Recorder, VolumeUsage};

pub(crate) use cached::Cached;

impl Inventory {
    /// Returns a clone that reports every read to `recorder`.
    pub(crate) fn recorded_by(&self, recorder: &Recorder) -> Self {
        let mut clone = self.clone();
        clone.record_tables(recorder);
        for table in clone.customs.values_mut() {
            table.recorder = recorder.clone();
        }
        clone.indexes.record(recorder);
        clone.details.recorder = recorder.clone();
        clone.recorder = recorder.clone();
        clone
    }

    // A public field cannot record that it is read. Diagnosis uses these methods instead.

    /// Returns the pods that are neither running and ready nor completed.
    pub(crate) fn unwell_pods(&self) -> &BTreeSet<Key> {
        self.recorder.cluster();
        &self.indexes.unwell_pods
    }

    /// Returns the total requests of the pods on a node.
    pub(crate) fn requests_on(&self, node: &str) -> Option<&RequestTotals> {
        self.recorder.cluster();
        self.indexes.asked_by_node.get(node)
    }

    /// Returns the file system usage of a PVC, if it was measured.
    pub(crate) fn usage_of_claim(&self, claim: &Key) -> Option<&VolumeUsage> {
        self.recorder.usage();
        self.volume_usage.get(claim)
    }

    pub(crate) fn probe_states(&self) -> &[ProbeState] {
        self.recorder.cluster();
        &self.probes
    }

    /// Returns the Proxmox VE installation with this name.
    pub(crate) fn installation(&self, name: &str) -> Option<&Arc<PveState>> {
        self.recorder.usage();
        self.proxmox.get(name)
    }
}

//! The annotation in which a confirmed drain records its reason and its forecast.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::{
    domain::{Key, Node, Pod, Time},
    inventory::Inventory,
};

/// The last maintenance of a node. Its texts come from the cluster: sanitize them before display.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Record {
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub reason: String,
    pub since: Time,
    /// It is not set if another program has uncordoned the node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ended: Option<Time>,
    #[serde(flatten)]
    pub forecast: DrainForecast,
}

/// What the dialog of a drain has shown. A workload is written as `KIND/NAMESPACE/NAME`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct DrainForecast {
    /// The number of pods to evict.
    pub pods: usize,
    /// The workloads whose new pods may find no node.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub unscheduled: BTreeSet<String>,
    /// The workloads whose new pods cannot start for another reason.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub blocked: BTreeSet<String>,
    /// The nodes that take its pods, and were below the threshold of requests.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub targets: BTreeSet<String>,
    /// The VMs that ran on the node, as `NAMESPACE/NAME`.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub vms: BTreeSet<String>,
}

/// Returns the name under which a forecast has the workload of a pod.
pub(crate) fn workload_name(inventory: &Inventory, pod: &Pod) -> Option<String> {
    let owner = inventory.top_owner(&pod.meta)?;
    Some(format!("{}/{}", owner.kind, owner.key))
}

impl DrainForecast {
    /// Adds the forecast of an earlier drain in the same maintenance.
    pub(crate) fn include(&mut self, earlier: Self) {
        self.pods = self.pods.max(earlier.pods);
        self.unscheduled.extend(earlier.unscheduled);
        self.blocked.extend(earlier.blocked);
        self.targets.extend(earlier.targets);
        self.vms.extend(earlier.vms);
    }
}

impl Record {
    /// Reads the annotation of a node. One that cannot be parsed excuses nothing.
    pub(crate) fn of(node: &Node) -> Option<Self> {
        serde_json::from_str(node.meta.annotations.get(Node::MAINTENANCE)?).ok()
    }

    pub(crate) fn vms(&self) -> impl Iterator<Item = Key> {
        let names = self.forecast.vms.iter().filter_map(|vm| vm.split_once('/'));
        names.map(|(namespace, name)| Key::new(namespace, name))
    }

    /// Returns what is kept after its end: the VMs that can be moved back, if there are any.
    pub(crate) fn ended_at(&self, now: Time) -> Option<Self> {
        let vms = self.forecast.vms.clone();
        (!vms.is_empty()).then(|| Self {
            ended: Some(now),
            forecast: DrainForecast {
                vms,
                ..DrainForecast::default()
            },
            ..self.clone()
        })
    }

    /// Returns a text with the reason after it.
    pub(crate) fn with_reason(&self, text: &str) -> String {
        match self.reason.as_str() {
            "" => text.into(),
            reason => format!("{text}: \"{reason}\""),
        }
    }
}

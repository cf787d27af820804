//! Nodes and taints.

use crate::domain::{Condition, ConditionStatus, HasMeta, List, Meta, ResourceList, Text, Time};

/// A node.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Node {
    /// Object metadata.
    pub meta: Meta,
    /// Resources available to pods.
    pub allocatable: ResourceList,
    /// Conditions (`Ready`, `DiskPressure`, …).
    pub conditions: List<Condition>,
    /// Last heartbeat of the `Ready` condition.
    pub heartbeat: Option<Time>,
    /// Taints.
    pub taints: Vec<Taint>,
    /// Whether the node is cordoned.
    pub unschedulable: bool,
    /// Internal address; may be empty.
    pub address: Text,
    /// Kubelet version.
    pub kubelet: Text,
    /// Operating system image.
    pub os_image: Text,
    /// Kernel.
    pub kernel: Text,
    /// `amd64`, `arm64`, …
    pub architecture: Text,
    /// Container runtime and version.
    pub runtime: Text,
    /// The `bootID`, which changes with every boot; may be empty.
    pub boot_id: Text,
}

impl HasMeta for Node {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

impl Node {
    /// The annotation with the record of its last maintenance.
    pub(crate) const MAINTENANCE: &str = "redbutton.io/maintenance";

    /// Returns the roles from the node's labels, in alphabetical order; `worker` if none is set.
    pub fn roles(&self) -> Vec<&str> {
        let roles: Vec<&str> = self
            .meta
            .labels
            .iter()
            .filter_map(|(key, _)| key.strip_prefix("node-role.kubernetes.io/"))
            .collect();
        if roles.is_empty() {
            vec!["worker"]
        } else {
            roles
        }
    }

    /// Returns the conditions that are true and indicate a problem, such as `DiskPressure`.
    pub fn ailments(&self) -> impl Iterator<Item = &Condition> {
        let is_problem = |condition: &&Condition| {
            condition.status == ConditionStatus::True && condition.is_bad()
        };
        self.conditions.iter().filter(is_problem)
    }
}

/// A taint of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Taint {
    /// Key.
    pub key: Text,
    /// Value; may be empty.
    pub value: Text,
    /// `NoSchedule`, `PreferNoSchedule` or `NoExecute`.
    pub effect: Text,
    /// When it was added, if a controller has done that.
    pub since: Option<Time>,
}

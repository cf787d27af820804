//! The ways to delete a volume without redbutton, and the objects that each needs.

use serde_json::{Value, json};

use crate::node::volumes::stage::Stage;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Way {
    Kubectl,
    Namespace,
    Prune,
    Cascade,
    ForceWithReplace,
    OwnerInBackground,
    OwnerInForeground,
    WhenScaled,
    WhenDeleted,
}

impl Way {
    pub const ALL: [Self; 9] = [
        Self::Kubectl,
        Self::Namespace,
        Self::Prune,
        Self::Cascade,
        Self::ForceWithReplace,
        Self::OwnerInBackground,
        Self::OwnerInForeground,
        Self::WhenScaled,
        Self::WhenDeleted,
    ];

    pub fn is_in_git(self) -> bool {
        matches!(self, Self::Prune | Self::Cascade | Self::ForceWithReplace)
    }

    pub fn has_owner(self) -> bool {
        matches!(self, Self::OwnerInBackground | Self::OwnerInForeground)
    }

    pub fn has_stateful_set(self) -> bool {
        matches!(self, Self::WhenScaled | Self::WhenDeleted)
    }

    pub fn pvc(self) -> &'static str {
        if self.has_stateful_set() {
            "data-db-0"
        } else {
            "data"
        }
    }

    /// What is in the namespace first. The PVC of an owner follows, because it needs the UID.
    pub fn first_object(self, stage: &Stage<'_>) -> Option<Value> {
        match self {
            Self::Prune | Self::Cascade | Self::ForceWithReplace => None,
            Self::Kubectl | Self::Namespace => Some(stage.pvc("data")),
            Self::OwnerInBackground | Self::OwnerInForeground => Some(config_map()),
            Self::WhenScaled => Some(stage.stateful_set(1)),
            Self::WhenDeleted => {
                let mut set = stage.stateful_set(1);
                set["spec"]["persistentVolumeClaimRetentionPolicy"] =
                    json!({"whenDeleted": "Delete"});
                Some(set)
            }
        }
    }

    /// The arguments with which kubectl deletes it, unless a push does.
    pub fn deletion(self, namespace: &str) -> Option<String> {
        let command = match self {
            Self::Prune | Self::ForceWithReplace => return None,
            Self::WhenScaled => return Some(format!("scale -n {namespace} sts/db --replicas=0")),
            Self::Kubectl => format!("-n {namespace} pvc/data"),
            Self::Namespace => format!("namespace/{namespace}"),
            Self::Cascade => format!("-n argocd application/{namespace}"),
            Self::OwnerInBackground => format!("-n {namespace} configmap/owner"),
            Self::OwnerInForeground => {
                format!("-n {namespace} configmap/owner --cascade=foreground")
            }
            Self::WhenDeleted => format!("-n {namespace} sts/db"),
        };
        Some(format!("delete --wait=false {command}"))
    }
}

pub fn config_map() -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "owner"}})
}

//! Details of an Argo CD action that the Application's status does not show.

use std::collections::BTreeMap;

use crate::domain::{App, AppResource, ObjectRef, Text, fate::Fate};

/// The data that a plan for one application depends on, besides its status.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in crate::gate) struct Preview {
    pub typed: TypedFlags,
    pub manifests: Manifests,
    /// For the sync that a push causes: what its commits do to workloads and PVCs.
    pub pushed: Option<Vec<(ObjectRef, PushedChange)>>,
    /// For that sync: the fates that the check has found, from the live objects and the manifests.
    pub fates: BTreeMap<ObjectRef, Fate>,
    /// Hash of the Application's whole spec, once the preflight has read it.
    pub spec: Option<u64>,
    /// The flags that the preflight appended to the command to pin its revision.
    pub pin: String,
    /// The state that the preflight found, if it differs from the one the plan was built from.
    pub latest: Option<Box<(App, Manifests)>>,
    /// The number of times the plan was rebuilt from a newer state.
    pub revised: u8,
}

/// The effect of a pushed manifest on its object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::gate) enum PushedChange {
    Rollout,
    Replicas(i32),
    /// It already differs from Git, or the change is not understood.
    MayStopPods,
    Expansion,
    /// Its manifest does not name a PVC that it mounts now.
    Unmounts,
    /// Only labels and annotations without a prefix differ, on which no controller of a workload acts.
    PlainKeys,
}

/// Flags of a typed command that its `Operation` cannot express.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(in crate::gate) struct TypedFlags {
    /// `rollback --prune` or `set --auto-prune`.
    pub prune: bool,
    /// The command may deploy other manifests than those that Argo CD compared.
    pub other_manifests: bool,
    /// `set --sync-policy`, which drops the prune and self-heal settings.
    pub drops_settings: bool,
}

/// The result of inspecting the manifests that an action deploys.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(in crate::gate) enum Manifests {
    /// Not read yet, or read and free of hazards.
    #[default]
    Plain,
    Hazards(Vec<Hazard>),
    /// The manifests cannot be read, for this reason.
    Unknown(String),
}

impl Manifests {
    /// Whether both lead to the same deletions.
    pub(crate) fn has_same_effect(&self, other: &Self) -> bool {
        matches!((self, other), (Self::Unknown(_), Self::Unknown(_))) || self == other
    }
}

/// A manifest that can delete something when it is applied.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::gate) struct Hazard {
    pub kind: Text,
    /// Empty where the manifest names none.
    pub namespace: Text,
    pub name: Text,
    pub effect: HazardKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(in crate::gate) enum HazardKind {
    /// The annotation has `Force=true`.
    Force,
    /// The annotation has `Replace=true`.
    Replace,
    /// A StatefulSet with `whenScaled: Delete` keeps the PVCs of these ordinals only.
    KeepsOrdinals { start: i32, end: i32 },
}

impl Hazard {
    pub(crate) fn applies_to(&self, resource: &AppResource) -> bool {
        (&self.kind, &self.name) == (&resource.kind, &resource.name)
            && (self.namespace.is_empty()
                || resource.namespace.is_empty()
                || self.namespace == resource.namespace)
    }
}

pub(in crate::gate) const FORCE: &str = "Force=true";
pub(in crate::gate) const REPLACE: &str = "Replace=true";

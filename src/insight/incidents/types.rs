//! The `Incident` type.

use std::collections::BTreeSet;

use serde::Serialize;

use crate::domain::{Key, ObjectRef, Text, Time};
use crate::insight::diagnosis::{causes, confidence, has_word, kind_word};

/// Severity of an incident.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Severity {
    /// Needs attention.
    Warning,
    /// Broken.
    Critical,
}

/// One root cause with everything that it blocks.
#[derive(Clone, Debug, PartialEq)]
pub struct Incident {
    /// A stable id: unchanged as long as the root and its cause are.
    pub id: Text,
    /// Severity.
    pub severity: Severity,
    /// A one-line summary.
    pub title: String,
    /// The object that has to be fixed.
    pub root: ObjectRef,
    /// Id of the cause or warning (`node-memory-pressure`, `capacity`, …).
    pub cause: Text,
    /// Confidence in the cause, from 0 to 1.
    pub confidence: f64,
    /// When it started, if known.
    pub since: Option<Time>,
    /// The strongest piece of evidence in one line, verbatim. Sanitize it before display.
    pub evidence: String,
    /// The objects that it blocks, by kind.
    pub holds_up: Vec<Consequence>,
    /// The object whose diagnosis explains the incident.
    pub subject: ObjectRef,
}

impl Incident {
    /// Number of objects that it blocks.
    pub fn blocked(&self) -> usize {
        self.holds_up
            .iter()
            .map(|consequence| consequence.objects.len())
            .sum()
    }

    /// The objects that it blocks.
    pub fn held_up(&self) -> impl Iterator<Item = &ObjectRef> {
        self.holds_up
            .iter()
            .flat_map(|consequence| &consequence.objects)
    }

    /// Whether an object is its root, or is blocked by it.
    pub(super) fn involves(&self, object: &ObjectRef) -> bool {
        self.root == *object || self.held_up().any(|other| other == object)
    }

    /// Whether its title names an object with its kind, as in `on PVC data`.
    pub(super) fn names(&self, object: &ObjectRef) -> bool {
        let kind = match &*object.kind {
            "Node" => "node",
            kind => kind_word(kind),
        };
        let Key { namespace, name } = &object.key;
        (namespace.is_empty() || *namespace == self.root.key.namespace)
            && self.title.contains(name.as_str())
            && has_word(&self.title, &format!("{kind} {name}"))
    }

    /// The id of its cause, if one was found.
    pub fn known_cause(&self) -> Option<&str> {
        Some(&*self.cause).filter(|cause| says_why(cause, self.confidence))
    }

    /// Summarizes the blocked objects, as in `3 PVCs · 4 pods · 2 apps`; may be empty.
    pub fn holds_up_words(&self) -> String {
        // A VM and its instance are one VM.
        let vms: BTreeSet<&Key> = self
            .held_up()
            .filter(|object| object.kind == "VirtualMachine")
            .map(|vm| &vm.key)
            .collect();
        let is_counted = |object: &ObjectRef| {
            object.kind == "VirtualMachineInstance" && vms.contains(&object.key)
        };
        let parts: Vec<String> = self
            .holds_up
            .iter()
            .filter(|consequence| !consequence.objects.iter().all(is_counted))
            .map(Consequence::describe)
            .collect();
        parts.join(" · ")
    }
}

/// Whether an incident's ID is that of a cordon which keeps no pod waiting. It has no cause, only its symptom.
pub(crate) fn is_bare_cordon(id: &str) -> bool {
    id.starts_with("node/") && id.ends_with(":cordoned")
}

/// Whether an id names a cause, rather than standing in for an unknown one.
pub(crate) fn is_known_cause(id: &str) -> bool {
    !matches!(
        id,
        "trouble"
            | "alert"
            | "unknown"
            | causes::UNEXPLAINED
            | causes::APP_ERROR_UNKNOWN
            | causes::RECURRING_ERROR
            | causes::RECURRING_WARNING
    )
}

/// Whether a cause says why something fails. Some only say which component fails and repeat its
/// error: that is enough to group incidents, but is shown as "cause unknown".
pub(crate) fn says_why(id: &str, level: f64) -> bool {
    const MATCHED: f64 = 0.85;
    match id {
        causes::SYNC_FAILED
        | causes::INIT_CONTAINER_FAILING
        | causes::VOLUME_DELETE_FAILED
        | causes::RESIZE_NOT_STARTED
        | causes::OCCASIONAL_ERROR
        | causes::PAST_ERROR_BURST => false,
        // These fallbacks share their ids with runbooks, which are more confident.
        causes::RESOURCE_HEALTH_DEGRADED | causes::CLUSTER_OPERATOR_DEGRADED => level >= MATCHED,
        causes::PROVISIONER_ERROR_DATASET | causes::MOUNT_FAILED | causes::MOUNT_FAILED_NFS => {
            level >= confidence::SUPPORTED
        }
        _ => is_known_cause(id),
    }
}

/// Objects of one kind that an incident blocks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Consequence {
    /// The kind of the objects.
    pub kind: Text,
    /// The blocked objects.
    pub objects: Vec<ObjectRef>,
}

impl Consequence {
    /// Returns the count and kind, as in `3 PVCs`.
    pub fn describe(&self) -> String {
        let count = self.objects.len();
        let (singular, plural) = match &*self.kind {
            "PersistentVolumeClaim" => ("PVC", "PVCs"),
            "Pod" => ("pod", "pods"),
            "Application" => ("app", "apps"),
            "VirtualMachineInstance" | "VirtualMachine" => ("VM", "VMs"),
            "DataVolume" => ("DataVolume", "DataVolumes"),
            "Deployment" => ("Deployment", "Deployments"),
            "StatefulSet" => ("StatefulSet", "StatefulSets"),
            "DaemonSet" => ("DaemonSet", "DaemonSets"),
            "Job" => ("Job", "Jobs"),
            "Service" => ("Service", "Services"),
            "Ingress" => ("Ingress", "Ingresses"),
            "Route" => ("Route", "Routes"),
            "Node" => ("node", "nodes"),
            other => return format!("{count} {other}"),
        };
        format!("{count} {}", if count == 1 { singular } else { plural })
    }
}

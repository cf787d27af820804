//! The object whose manifest a fix changes.

use serde_json::Value;

use super::{FixInput, NoFix};
use crate::{
    domain::{
        ObjectRef, Quantity,
        edit::{EditOp, FieldEdit, FieldPath, Proposal, replace_within},
        json::{items, text},
    },
    inventory::Inventory,
};

/// Kinds that a workload creates from its pod template.
const GENERATED: [&str; 4] = ["Pod", "ReplicaSet", "ReplicationController", "Job"];
/// Kinds that have a pod template.
const WORKLOADS: [&str; 8] = [
    "ReplicaSet",
    "ReplicationController",
    "Job",
    "Deployment",
    "DeploymentConfig",
    "StatefulSet",
    "DaemonSet",
    "CronJob",
];

/// Returns the top workload of a pod, ReplicaSet or Job. Any other object is returned unchanged.
pub(crate) fn declared_object(inventory: &Inventory, object: &ObjectRef) -> ObjectRef {
    let mut top = object.clone();
    // The longest chain is pod, Job, CronJob. The limit guards against a cycle of owners.
    for _ in 0..3 {
        match parent_workload(inventory, &top) {
            Some(parent) => top = parent,
            None => break,
        }
    }
    top
}

fn parent_workload(inventory: &Inventory, object: &ObjectRef) -> Option<ObjectRef> {
    if !GENERATED.contains(&&*object.kind) {
        return None;
    }
    let sibling = |kind: &str, name: &str| ObjectRef::new(kind, &object.key.namespace, name);
    let Some(found) = inventory.object(object) else {
        // A dump may lack the object in between, which is named after its owner.
        let kind = match &*object.kind {
            "ReplicaSet" => "Deployment",
            "ReplicationController" => "DeploymentConfig",
            "Job" => "CronJob",
            _ => return None,
        };
        let (name, _) = object.key.name.rsplit_once('-')?;
        let parent = sibling(kind, name);
        return inventory.object(&parent).map(|_| parent);
    };
    let meta = found.meta();
    if let Some(name) = meta.annotations.get("openshift.io/deployment-config.name") {
        return Some(sibling("DeploymentConfig", name));
    }
    let owner = meta.controller()?;
    WORKLOADS
        .contains(&&*owner.kind)
        .then(|| sibling(&owner.kind, &owner.name))
}

/// An object that no controller generates, with its live manifest.
pub(super) struct Target {
    pub object: ObjectRef,
    pub manifest: Value,
}

impl Target {
    /// Reads the manifest of an object, or of its top workload.
    pub(super) fn of(input: &FixInput<'_>, object: &ObjectRef) -> Result<Self, NoFix> {
        Self::read(input.inventory, input.manifest, object)
    }

    /// Like [`Self::of`], for a fix that is derived from no cause.
    pub(super) fn read(
        inventory: &Inventory,
        manifest: &dyn Fn(&ObjectRef) -> Option<Value>,
        object: &ObjectRef,
    ) -> Result<Self, NoFix> {
        let object = declared_object(inventory, object);
        let Some(manifest) = manifest(&object) else {
            return Err(NoFix::Unreadable(object));
        };
        let owners = items(&manifest["metadata"]["ownerReferences"]);
        let controller = owners.iter().find(|owner| owner["controller"] == true);
        let Some(owner) = controller.or(owners.first()) else {
            return Ok(Self { object, manifest });
        };
        let kind = text(&owner["kind"]);
        let name = text(&owner["name"]);
        Err(match kind {
            "Node" => NoFix::NotInGit {
                place: format!("on node {name}"),
                step: format!(
                    "{} is a static pod, so change its file in the kubelet's staticPodPath",
                    object.short()
                ),
            },
            _ => NoFix::Owned {
                object,
                owner: format!("{kind} {name}"),
            },
        })
    }

    pub(super) fn name(&self) -> &str {
        &self.object.key.name
    }

    /// Returns the live value of a field, or null.
    pub(super) fn at(&self, path: &FieldPath) -> &Value {
        path.get(&self.manifest).unwrap_or(&Value::Null)
    }

    /// Builds a proposal from the edits that change something.
    pub(super) fn propose(
        &self,
        summary: String,
        reason: String,
        mut edits: Vec<FieldEdit>,
    ) -> Result<Proposal, NoFix> {
        edits.retain(|edit| self.is_changed_by(edit));
        if edits.is_empty() {
            return Err(NoFix::AlreadyApplied(self.object.clone()));
        }
        Ok(self.proposal(summary, reason, edits))
    }

    /// Builds a proposal from all the edits.
    pub(super) fn proposal(
        &self,
        summary: String,
        reason: String,
        edits: Vec<FieldEdit>,
    ) -> Proposal {
        let is_immutable = matches!(&*self.object.kind, "Pod" | "Job");
        let note = is_immutable.then(|| {
            let kind = &self.object.kind;
            let name = self.name();
            format!("Most of a {kind}'s spec is immutable: delete {name} so that it is recreated.")
        });
        Proposal {
            object: self.object.clone(),
            summary,
            reason,
            edits,
            new_manifest: None,
            notes: note.into_iter().collect(),
            method: crate::domain::edit::PatchMethod::Trace,
            ends: None,
            alternative: None,
            explains_recreation: is_immutable,
            fallbacks: Vec::new(),
            drops: Vec::new(),
            risks: Vec::new(),
            is_guess: false,
            is_chosen: false,
        }
    }

    fn is_changed_by(&self, edit: &FieldEdit) -> bool {
        let live = self.at(&edit.path);
        match &edit.op {
            EditOp::Set(value) => live != value,
            EditOp::Remove => !live.is_null(),
            EditOp::Append(value) => !items(live).contains(value),
            EditOp::Replace { within, old, new } => {
                old != new && replace_within(text(live), within, old, new).is_some()
            }
        }
    }
}

pub(super) fn set(path: FieldPath, value: impl Into<Value>) -> FieldEdit {
    let op = EditOp::Set(value.into());
    FieldEdit { path, op }
}

pub(super) fn append(path: FieldPath, value: impl Into<Value>) -> FieldEdit {
    let op = EditOp::Append(value.into());
    FieldEdit { path, op }
}

/// Replaces `old` by `new` wherever a string has the text `within`, which contains `old`.
pub(super) fn replace(path: FieldPath, within: &str, old: &str, new: &str) -> FieldEdit {
    let [within, old, new] = [within, old, new].map(str::to_owned);
    let op = EditOp::Replace { within, old, new };
    FieldEdit { path, op }
}

pub(super) fn remove(path: FieldPath) -> FieldEdit {
    let op = EditOp::Remove;
    FieldEdit { path, op }
}

/// Formats a scalar without quotes.
pub(super) fn plain(value: &Value) -> String {
    value
        .as_str()
        .map_or_else(|| value.to_string(), str::to_owned)
}

pub(super) fn quantity(value: &Value) -> Option<Quantity> {
    plain(value).parse().ok()
}

/// Returns a port as a number if it is one, and otherwise as a name.
pub(super) fn port_value(port: &str) -> Value {
    port.parse::<i32>()
        .map_or_else(|_| port.into(), Value::from)
}

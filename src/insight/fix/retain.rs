//! Gives a StorageClass the reclaim policy Retain.

use serde_json::{Value, json};

use super::{
    NoFix,
    target::{Target, set},
};
use crate::{
    domain::{
        ObjectRef,
        edit::{FieldPath, Proposal},
        json::text,
    },
    insight::volumes::keeping::{
        RETAIN,
        class::{
            LVMS_COPY_CAVEAT, copy_name, deletes_volumes, is_of_lvms, neighbour_in_git,
            operator_of, remedy,
        },
    },
    inventory::Inventory,
    text::shell_word,
};

const SYNC_OPTIONS: [&str; 3] = ["metadata", "annotations", "argocd.argoproj.io/sync-options"];
const REPLACED: &str = "The policy is immutable, so the sync options have Argo CD delete the class and create it again. Remove them after that sync, or every later sync does the same.";
const SCOPE: &str = "Bound volumes keep their policy: `redbutton volumes keep` changes those. The class also keeps temporary volumes, which `redbutton volumes free --temporary` frees.";

pub(crate) fn for_class(
    inventory: &Inventory,
    manifest: &dyn Fn(&ObjectRef) -> Option<Value>,
    object: &ObjectRef,
) -> Result<Proposal, NoFix> {
    let name = &object.key.name;
    let class = inventory.classes.get(&object.key);
    if class.is_some_and(|class| is_of_lvms(class) && deletes_volumes(class)) {
        return copy_of(inventory, manifest, object);
    }
    if let Some(class) = class.filter(|class| operator_of(class).is_some()) {
        let remedy = remedy(inventory, class);
        return Err(NoFix::Undecided(format!(
            "StorageClass {name} is not patched, because {remedy}"
        )));
    }
    let target = Target::read(inventory, manifest, object)?;
    let path = FieldPath::of(&SYNC_OPTIONS);
    let options = text(target.at(&path)).split(',').map(str::trim);
    let options: Vec<&str> = options
        .filter(|option| !matches!(option.split('=').next(), Some("" | "Replace" | "Force")))
        .chain(["Replace=true", "Force=true"])
        .collect();
    let edits = vec![
        set(FieldPath::of(&["reclaimPolicy"]), RETAIN),
        set(path, options.join(",")),
    ];
    let summary = format!("Keep the new volumes of StorageClass {name}");
    let reason =
        "With the reclaim policy Delete, a push that removes or renames a PVC deletes its data.";
    let mut proposal = target.propose(summary, reason.into(), edits)?;
    proposal.notes.extend([REPLACED, SCOPE].map(String::from));
    proposal.explains_recreation = true;
    Ok(proposal)
}

/// Adds a class like one of LVM Storage, beside the LVMCluster or another class that is in Git.
fn copy_of(
    inventory: &Inventory,
    manifest: &dyn Fn(&ObjectRef) -> Option<Value>,
    class: &ObjectRef,
) -> Result<Proposal, NoFix> {
    let original = &class.key.name;
    let name = copy_name(original);
    if inventory.classes.find("", &name).is_some() {
        return Err(NoFix::Undecided(format!(
            "StorageClass {name} exists: name it in new PVCs"
        )));
    }
    let mut copy = manifest(class).ok_or_else(|| NoFix::Unreadable(class.clone()))?;
    // with the operator's labels, the operator would delete it
    copy["metadata"] = json!({"name": name});
    copy["reclaimPolicy"] = RETAIN.into();
    Ok(Proposal {
        object: neighbour_in_git(inventory).unwrap_or_else(|| class.clone()),
        summary: format!("Add StorageClass {name}, which keeps its volumes"),
        reason: format!(
            "LVM Storage cannot change the reclaim policy of {original}, and with Delete a push that removes a PVC deletes its data."
        ),
        edits: Vec::new(),
        new_manifest: Some(copy),
        notes: vec![
            format!(
                "New PVCs must name {name} as their storageClassName. Do not change it in an existing PVC: that field is immutable."
            ),
            format!(
                "{LVMS_COPY_CAVEAT}. Give the LVMCluster the sync options Prune=false,Delete=false."
            ),
            SCOPE.into(),
        ],
        method: crate::domain::edit::PatchMethod::Trace,
        ends: None,
        alternative: None,
        explains_recreation: false,
        fallbacks: Vec::new(),
        drops: Vec::new(),
        is_chosen: false,
    })
}

impl Proposal {
    /// Returns the fix of a class for a chart that cannot annotate it.
    pub(crate) fn without_sync_options(&self) -> Option<Self> {
        let at = self.notes.iter().position(|note| note == REPLACED)?;
        let mut rest = self.clone();
        rest.edits.truncate(1);
        rest.notes[at] = format!(
            "The policy is immutable, and no value was found that adds sync options to the class. After the push, run `redbutton run -- kubectl delete storageclass {}` and sync the Application. That deletes no volume.",
            shell_word(&self.object.key.name)
        );
        Some(rest)
    }
}

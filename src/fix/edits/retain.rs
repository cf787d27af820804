//! Gives a StorageClass the reclaim policy Retain. The policy is immutable, so the gate recreates the class
//! once. Sync options would have Argo CD do that at every sync.

use serde_json::{Value, json};

use super::{
    NoFix,
    target::{Target, remove, set},
};
use crate::{
    domain::{
        Kind, ObjectRef,
        edit::{FieldPath, Proposal},
        fate::SYNC_OPTIONS,
        json::text,
    },
    insight::volumes::keeping::{
        RETAIN,
        class::{
            LVMS_COPY_CAVEAT, copy_name, deletes_volumes, is_left_forced, is_of_lvms,
            neighbour_in_git, operator_of, remedy, without_forcing,
        },
    },
    inventory::Inventory,
    text::shell_word,
};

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
    let path = FieldPath::of(&["metadata", "annotations", SYNC_OPTIONS]);
    let mut edits = vec![set(FieldPath::of(&["reclaimPolicy"]), RETAIN)];
    edits.extend(without_forcing(text(target.at(&path))).map(|rest| {
        if rest.is_empty() {
            remove(path.clone())
        } else {
            set(path.clone(), rest)
        }
    }));
    let command = format!(
        "`redbutton fix {} --push`",
        shell_word(&format!("sc/{name}"))
    );
    let (summary, reason, notes) = if class.is_some_and(|class| is_left_forced(class)) {
        (
            format!("Stop recreating StorageClass {name} at every sync"),
            "The class has Retain, so it no longer needs the sync options Force and Replace.",
            vec![format!(
                "The class in the cluster has the options too, so after its push redbutton creates it again without them. After a plain `git push`, {command} does that."
            )],
        )
    } else {
        (
            format!("Keep the new volumes of StorageClass {name}"),
            "With the reclaim policy Delete, a push that removes or renames a PVC deletes its data.",
            vec![
                format!(
                    "The policy is immutable, so after its push redbutton creates the class again, which deletes no volume. After a plain `git push`, the sync fails until {command} has done that."
                ),
                SCOPE.into(),
            ],
        )
    };
    let mut proposal = target.propose(summary, reason.into(), edits)?;
    proposal.notes.extend(notes);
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
        risks: Vec::new(),
        is_guess: false,
        is_chosen: false,
    })
}

impl Proposal {
    /// Whether it is the patch of a class that has to be created again for it.
    pub(crate) fn recreates_class(&self) -> bool {
        self.explains_recreation && self.object.kind == Kind::StorageClass.as_str()
    }
}

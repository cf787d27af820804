//! Proposes what Git shows: taking back a part of a commit, or repairing a manifest that cannot be synced.

use serde_json::Value;

use super::{NoFix, no_fix::undecided};
use crate::{
    domain::{
        Key, Kind, ObjectRef, Quantity, Text,
        declared::manifest::{Rendered, is_rendered_as, without_hash},
        edit::{FieldPath, PatchMethod, Proposal, Revert},
        json::printed,
        short_revision,
    },
    insight::{
        commits::{BlamedCommit, Strength, SyncDefect, differences, references},
        push::label,
        revisions::{Undo, diff, stored_template},
        volumes::{
            keeping::is_kept,
            released::{former_pvc, is_displaced, released_volumes},
        },
    },
    inventory::Inventory,
};

const TEMPLATE: [&str; 2] = ["spec", "template"];
/// Kinds that hold no data and run nothing, so that a new one can be removed again.
const REMOVABLE: [&str; 7] = [
    "Application",
    "HorizontalPodAutoscaler",
    "Ingress",
    "LimitRange",
    "NetworkPolicy",
    "ResourceQuota",
    "Route",
];

pub(crate) fn for_defect(defect: &SyncDefect) -> Option<Proposal> {
    let ((object, _), repair) = defect
        .field
        .as_ref()
        .zip(defect.repair.as_ref().filter(|it| !it.is_of_app))?;
    Some(Proposal {
        edits: repair.edits.clone(),
        notes: Vec::from_iter(repair.note.map(String::from)),
        method: PatchMethod::Repair(defect.app.clone()),
        ..Proposal::new(
            object.clone(),
            format!("{} in {}", repair.summary, label(object)),
            format!("{}.", defect.message),
        )
    })
}

pub(crate) fn for_commit(inventory: &Inventory, commit: &BlamedCommit) -> Result<Proposal, NoFix> {
    let (id, objects, fields) = (
        short_revision(&commit.id),
        commit.objects(),
        commit.link.fields.clone(),
    );
    let summary = match commit.removes_or_adds() {
        _ if fields.is_empty() => format!("Take back what breaks the build in {id}"),
        [true, _] => format!("Restore {objects}"),
        [_, true] => format!("Remove {objects} again"),
        _ => format!("Take back the change of {id} to {objects}"),
    };
    let object = fields
        .first()
        .map_or(&commit.app, |(object, _)| object)
        .clone();
    let mut proposal = Proposal::new(
        object,
        summary,
        format!(
            "{}. The rest of that commit and all later ones stay.",
            commit.sentence()
        ),
    );
    if commit.link.strength == Strength::Changed {
        proposal.notes.push("No error names this change. It is the last one to what fails before the first symptom.".into());
    }
    let revert = Revert {
        app: commit.app.clone(),
        commits: commit.range.clone(),
        fields,
        volumes: Vec::new(),
    };
    with_revert(inventory, proposal, revert, &commit.versions)
        .or_else(|reason| undecided(format!("{}, but {reason}", commit.sentence())))
}

/// Returns a workload with the pod template of a revision, and the fields in which that differs.
pub(crate) fn earlier_workload(
    undo: &Undo,
    workload: &Value,
    revision: &Value,
) -> Result<(Value, Vec<FieldPath>), NoFix> {
    let template = declared(
        stored_template(revision).ok_or_else(|| NoFix::Unreadable(undo.revision.clone()))?,
    );
    let edits = diff::edits(
        FieldPath::of(&TEMPLATE),
        &declared(workload["spec"]["template"].clone()),
        &template,
    );
    if edits.is_empty() {
        return undecided(format!(
            "the pod template of revision {} differs at most by a restart or a checksum: if a ConfigMap or Secret is the cause, revert the commit that changed it",
            undo.number
        ));
    }
    let mut earlier = workload.clone();
    earlier["spec"]["template"] = template;
    Ok((earlier, edits.into_iter().map(|edit| edit.path).collect()))
}

/// Takes back what some commits did to a pod template, and to the generated ConfigMaps that it names.
pub(crate) fn for_undo(
    inventory: &Inventory,
    undo: &Undo,
    earlier: &Value,
    (app, commits): (ObjectRef, [String; 2]),
    versions: &[Rendered; 2],
) -> Result<Proposal, NoFix> {
    let generated: Vec<ObjectRef> = references(earlier)
        .into_iter()
        .filter(|it| without_hash(&it.key.name).is_some())
        .collect();
    let fields = versions[0].keys().flat_map(|object| {
        differences(object, versions.each_ref())
            .into_iter()
            .map(|path| (object.clone(), path))
    });
    let fields = fields
        .filter(|(object, path)| {
            *object == undo.workload && path.key_names().starts_with(&TEMPLATE)
                || generated.iter().any(|it| is_rendered_as(it, object))
        })
        .collect();
    let summary = format!(
        "Return {} to the pod template of revision {}",
        undo.workload.key.name, undo.number
    );
    let mut proposal = Proposal::new(
        undo.workload.clone(),
        summary,
        format!(
            "Revision {} came from commit {}. All other changes since then stay.",
            undo.number,
            short_revision(&commits[0])
        ),
    );
    proposal.notes.push("The data on volumes stays as it is, and so do ConfigMaps and Secrets that are not generated.".into());
    with_revert(
        inventory,
        proposal,
        Revert {
            app,
            commits,
            fields,
            volumes: Vec::new(),
        },
        versions,
    )
    .or_else(undecided)
}

/// Adds a revert and its warnings. The error says why it cannot work.
fn with_revert(
    inventory: &Inventory,
    mut proposal: Proposal,
    mut revert: Revert,
    versions: &[Rendered; 2],
) -> Result<Proposal, String> {
    for (object, path) in &revert.fields {
        let [old, new] = versions
            .each_ref()
            .map(|objects| path.get(objects.get(object)?));
        let (name, is_pvc) = (label(object), object.kind == Kind::Claim.as_str());
        let note = match (&path.key_names()[..], old, new) {
            ([], None, Some(added)) => {
                let is_safe = REMOVABLE.contains(&&*object.kind) && added["metadata"]["finalizers"].is_null();
                let was_not_created = inventory.api_kind(&object.kind).is_some_and(|kind| kind.namespaced) && inventory.exists(object).is_absent()
                    || inventory.lacks_kind(added["kind"].as_str().unwrap_or_default(), crate::domain::declared::manifest::group(added));
                if !is_safe && !was_not_created { return Err(format!("removing {name} again could delete data or stop a service: correct its manifest")); }
                format!("{name} is new, so it has no earlier version. To keep it, correct its manifest instead.")
            }
            ([], ..) if is_pvc => match kept_volume(inventory, &object.key)? {
                Some(pv) => {
                    revert.volumes.push((object.clone(), pv.clone()));
                    format!("{name} names PV {pv}, which has its data, and so cannot get an empty volume. After the push, `redbutton volumes rebind {}` binds them.", object.key)
                }
                None => format!("No kept volume of {name} was found, so it comes back empty. Its data needs a backup."),
            },
            ([.., "requests", "storage"], Some(old), _) if is_pvc && inventory.claims.get(&object.key).is_some_and(|pvc| printed(old).parse().is_ok_and(|size: Quantity| size < pvc.requested)) => {
                return Err(format!("{name} has grown, and cannot be shrunk"));
            }
            ([.., "image" | "imageName" | "tag" | "targetRevision"], ..) => "If the newer version has run, it may have migrated data that the older image cannot read.".into(),
            _ if object.kind == "ConfigMap" && inventory.object(object).is_some() => "A running pod may read a ConfigMap only when it starts. A crashing one reads it at its next restart.".into(),
            _ => continue,
        };
        if !proposal.notes.contains(&note) {
            proposal.notes.push(note);
        }
    }
    Ok(Proposal {
        method: PatchMethod::Revert(revert.into()),
        ..proposal
    })
}

/// Returns the PV that has the data of a removed PVC.
fn kept_volume(inventory: &Inventory, pvc: &Key) -> Result<Option<Text>, String> {
    if let Some(reason) = inventory.why_not_read(Kind::Volume, "") {
        return Err(format!(
            "the PVs were not read ({reason}), so PVC {pvc} might come back empty"
        ));
    }
    let bound = inventory
        .claims
        .get(pvc)
        .and_then(|pvc| inventory.volumes.find("", &pvc.volume));
    if bound.is_some_and(|pv| !is_kept(pv)) {
        return Err(format!(
            "restoring the manifest does not cancel the deletion: first run `redbutton volumes keep {pvc}`"
        ));
    }
    let released = || {
        released_volumes(inventory)
            .into_iter()
            .find(|pv| former_pvc(pv) == Some(pvc) && is_kept(pv) && !is_displaced(pv))
    };
    Ok(bound.or_else(released).map(|pv| pv.meta.name().clone()))
}

/// Removes the annotations that `rollout restart` and Helm charts generate.
fn declared(mut template: Value) -> Value {
    let meta = template.get_mut("metadata").and_then(Value::as_object_mut);
    if let Some(meta) = meta
        && let Some(Value::Object(annotations)) = meta.get_mut("annotations")
    {
        annotations
            .retain(|key, _| !key.ends_with("/restartedAt") && !key.starts_with("checksum/"));
        if annotations.is_empty() {
            meta.shift_remove("annotations");
        }
    }
    template
}

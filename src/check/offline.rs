//! The data that a push deletes or could reach, where no cluster was read.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{
    Checker,
    cluster::decode,
    findings::{add_results, locate},
    report::CheckReport,
};
use crate::{
    check::rules::{
        Changed, CheckKind, Severity, Syncs,
        losses::{self, NOT_CHECKED, has_data},
    },
    domain::{
        Claim, Object, ObjectRef, Side, Volume,
        declared::manifest::{destination_cluster, kind, namespace, object_of},
        edit::FieldPath,
        fate::{Desired, Fate, LeftBecause, ObjectOptions, SyncPolicy, fate},
        json::{name, text},
        label,
    },
    gate::{OperationPlan, git::unchecked_losses},
    gitops::comparison::{Destination, RepoDiff},
    insight::volumes::keeping::{KEEP, why_left_alone},
    inventory::Exclusions,
};

const REMOVED: &str =
    "its manifest is removed, so an Application that prunes in the cluster deletes it";

/// The deletion of an object with PVCs.
struct Deletion {
    manifest: Value,
    place: Option<(String, usize)>,
    /// A clause about it.
    how: String,
    /// Whether it may happen without a further step.
    is_automatic: bool,
    /// Whether it is in another cluster than Argo CD's own.
    is_elsewhere: bool,
}

impl Deletion {
    fn of(diff: &RepoDiff, cause: Changed<'_>, manifest: &Value, how: String) -> Self {
        Self {
            manifest: manifest.clone(),
            place: locate(diff, cause.index, &(cause.object(), FieldPath::default())),
            how,
            is_automatic: true,
            is_elsewhere: !destination_cluster(&cause.sync.app).is_empty(),
        }
    }
}

impl Checker {
    /// Adds the data that the manifests show to be deleted. Returns the plan for the gate.
    pub(super) fn add_offline_losses(
        &self,
        diff: &RepoDiff,
        syncs: &Syncs,
        report: &mut CheckReport,
    ) -> OperationPlan {
        let results = losses::without_cluster(syncs);
        add_results(&results, diff, report);
        let certain = results
            .iter()
            .filter(|result| result.is_refusal() && result.severity == Severity::Critical);
        let mut lost: Vec<ObjectRef> = certain.map(|result| result.object.clone()).collect();
        let mut guarded = Vec::new();
        for deletion in deletions(diff, syncs) {
            let object = object_of(&deletion.manifest);
            let how = &deletion.how;
            let is_guarded = !deletion.is_elsewhere
                && self
                    .last_guard
                    .as_ref()
                    .is_some_and(|exclusions| !may_be_exempt(&deletion.manifest, exclusions));
            let message = if is_guarded {
                format!(
                    "{}: {how}. The guard held when the cluster was last read, and refuses that while the PV lacks Retain",
                    label(&object)
                )
            } else {
                format!(
                    "{}: {how}, and perhaps its data. {NOT_CHECKED}",
                    label(&object)
                )
            };
            let severity = Severity::critical_if(deletion.is_automatic && !is_guarded);
            let kind = (CheckKind::Data, severity);
            report.add(kind, object.clone(), deletion.place, &message);
            if deletion.is_automatic {
                if is_guarded { &mut guarded } else { &mut lost }.push(object);
            }
        }
        // The account says why each of these is in doubt.
        for change in syncs.objects().filter(|change| has_data(change.before)) {
            let object = change.object();
            let is_listed = lost.contains(&object) || guarded.contains(&object);
            if change.sync.doubts.contains_key(&object) && !is_listed {
                lost.push(object);
            }
        }
        unchecked_losses(lost, guarded)
    }
}

/// Returns the deletions that the checkout predicts, and the removed manifests. The Application in
/// the cluster may have other settings than the one in the checkout, or be the only one.
fn deletions(diff: &RepoDiff, syncs: &Syncs) -> Vec<Deletion> {
    let predicted = losses::deleted_volumes(syncs)
        .into_iter()
        .map(|volume| Deletion {
            is_automatic: volume.is_automatic,
            ..Deletion::of(diff, volume.cause, volume.manifest, volume.how)
        });
    let removed = syncs
        .objects()
        .filter(|change| is_removed(diff, syncs, *change) && is_prunable(change.before))
        .map(|change| Deletion::of(diff, change, change.before, REMOVED.into()));
    // The overlays of several clusters may have one object.
    let mut by_object: BTreeMap<(ObjectRef, bool), Deletion> = BTreeMap::new();
    for deletion in predicted.chain(removed) {
        let key = (object_of(&deletion.manifest), deletion.is_elsewhere);
        if by_object
            .get(&key)
            .is_none_or(|known| deletion.is_automatic && !known.is_automatic)
        {
            by_object.insert(key, deletion);
        }
    }
    let mut all: Vec<Deletion> = by_object.into_values().collect();
    if matches!(diff.destination, Destination::Unfollowed { .. }) {
        return all;
    }
    for written in diff.unrendered_removals(has_data) {
        // The Application that has rendered the file knows its namespace.
        let is_from_file = |change: &Changed<'_>| {
            (kind(change.before), name(change.before))
                == (kind(&written.manifest), name(&written.manifest))
                && locate(diff, change.index, &(change.object(), FieldPath::default()))
                    .is_some_and(|(file, _)| file == written.file)
        };
        let mut manifest = written.manifest.clone();
        if namespace(&manifest).is_empty()
            && let Some(rendered) = syncs.objects().find(is_from_file)
        {
            manifest["metadata"]["namespace"] = namespace(rendered.before).into();
        }
        let is_listed = |known: &Deletion| {
            known.is_automatic
                && (kind(&known.manifest), name(&known.manifest))
                    == (kind(&manifest), name(&manifest))
                && ["", namespace(&known.manifest)].contains(&namespace(&manifest))
        };
        if is_prunable(&manifest) && !all.iter().any(is_listed) {
            all.push(Deletion {
                manifest,
                place: Some((written.file, written.line)),
                how: REMOVED.into(),
                is_automatic: true,
                is_elsewhere: false,
            });
        }
    }
    all
}

/// Whether an object leaves the manifests of an Application that stays, and comes to no other.
fn is_removed(diff: &RepoDiff, syncs: &Syncs, change: Changed<'_>) -> bool {
    let app = &diff.apps[change.index];
    change.after.is_null()
        && !app.new.is_null()
        && !change.sync.undeclared.contains(&change.object())
        && app.shows_removal(change.before)
        && change.fate() != Fate::Left(LeftBecause::NotCompared)
        && syncs.other_application(change).is_none()
}

/// Whether a manifest has data, and no option of its own against pruning.
fn is_prunable(manifest: &Value) -> bool {
    let options = ObjectOptions::from_manifest(manifest);
    has_data(manifest)
        && fate(&SyncPolicy::pruning(), Some(&options), Desired::Removed).is_deletion()
}

/// Whether the guard may let a PVC of a manifest pass, because it is temporary or excluded.
fn may_be_exempt(manifest: &Value, exclusions: &Exclusions) -> bool {
    let leaves = FieldPath::leaves(manifest);
    let values_of = |key: &'static str| {
        let matching = leaves
            .iter()
            .filter(move |(path, _)| path.key_names().last() == Some(&key));
        matching.map(|(_, value)| text(value))
    };
    let objects = decode(manifest).objects;
    let pvc = objects.iter().find_map(|object| match object {
        Object::Claim(pvc) => Some(Claim::clone(pvc)),
        _ => None,
    });
    // A pattern may match what the manifest does not say.
    let has_name =
        pvc.is_some() && !namespace(manifest).is_empty() && !name(manifest).contains("{{");
    let mut classes: Vec<&str> = values_of("storageClassName").collect();
    if !has_name && !exclusions.pvcs.is_empty()
        || classes.is_empty() && !exclusions.classes.is_empty()
        || values_of(KEEP).any(|value| value == "false")
    {
        return true;
    }
    if classes.is_empty() {
        classes.push("");
    }
    let pvc = pvc.unwrap_or_default();
    classes.into_iter().any(|class| {
        let pv = Volume {
            class: class.into(),
            ..Volume::default()
        };
        why_left_alone(&pv, &pvc, exclusions).is_some()
    })
}

/// Whether a push changes an Application that has a PVC, or one of which that is not known.
pub(super) fn could_reach_pvcs(diff: &RepoDiff, syncs: &Syncs) -> bool {
    let mut apps = diff.apps.iter().zip(&syncs.all);
    apps.any(|(app, sync)| {
        app.builds.is_some()
            && !app.old.is_null()
            && (sync.before != sync.after || !app.hides_no_change() && !app.cannot_sync())
            && (losses::has_pvcs(sync) || !app.is_fully_rendered(Side::Before))
    }) || !diff.unclaimed().is_empty()
}

//! What the fates of a push mean for data, as far as the manifests alone tell.

use serde_json::Value;

use super::{
    Changed, CheckKind, ObjectResult, Severity, Syncs, manifests::changed_immutable,
    references::KNOWN_KINDS,
};
use crate::{
    domain::{
        Kind, counted,
        declared::manifest::{
            annotation, destination_cluster, destination_namespace, is_application, is_custom,
            kind, namespace, object_of,
        },
        distinct,
        edit::FieldPath,
        fate::{AppSync, Confirmation, Fate, LeftBecause, Recreation},
        json::{items, name, text},
        label,
    },
    insight::{
        admission::template::pod_of,
        graph::secrets::{Operator, is_named_after_sealed_secrets},
        volumes::operators::{Destruction, Storage, Transition, destructions},
    },
    inventory::SEALING_KEY_LABEL,
};

pub(crate) const NOT_CHECKED: &str = "The volumes and their backups were not checked";

fn is_volume(manifest: &Value) -> bool {
    match kind(manifest) {
        "PersistentVolumeClaim" | "DataVolume" => true,
        "VirtualMachine" => manifest["spec"]["dataVolumeTemplates"].is_array(),
        _ => false,
    }
}

fn has_pvc_templates(manifest: &Value) -> bool {
    kind(manifest) == "StatefulSet" && manifest["spec"]["volumeClaimTemplates"].is_array()
}

fn deletes_pvcs(manifest: &Value, when: &str) -> bool {
    has_pvc_templates(manifest)
        && manifest["spec"]["persistentVolumeClaimRetentionPolicy"][when] == "Delete"
}

/// Whether deleting an object deletes data.
pub(crate) fn has_data(manifest: &Value) -> bool {
    is_volume(manifest) || deletes_pvcs(manifest, "whenDeleted")
}

/// Whether deleting an object may delete PVCs that have no manifest.
fn may_have_data(manifest: &Value) -> bool {
    ["Namespace", "CustomResourceDefinition", "PersistentVolume"].contains(&kind(manifest))
        || is_custom(manifest)
            && !KNOWN_KINDS.contains(&kind(manifest))
            && !["ApplicationSet", "AppProject"].contains(&kind(manifest))
}

/// Whether an object has PVCs or mounts one, or may.
fn uses_pvcs(manifest: &Value) -> bool {
    is_volume(manifest)
        || has_pvc_templates(manifest)
        || kind(manifest) == "VirtualMachine"
        || is_custom(manifest) && may_have_data(manifest)
        || pod_of(manifest).is_some_and(|pod| {
            let mut volumes = items(&pod["spec"]["volumes"]).iter();
            volumes.any(|volume| volume["persistentVolumeClaim"].is_object())
        })
}

/// Whether an Application has a PVC or uses one, or its sync removes an object that may contain one.
pub(crate) fn has_pvcs(sync: &AppSync) -> bool {
    sync.before.iter().any(|(object, manifest)| {
        uses_pvcs(manifest) || may_have_data(manifest) && !sync.after.contains_key(object)
    })
}

fn loss(change: Changed<'_>, severity: Severity, reason: String) -> ObjectResult {
    ObjectResult {
        severity,
        ..change
            .refused(CheckKind::Data, reason)
            .at(FieldPath::default())
    }
}

/// Says how an object is deleted, and whether that happens without a further step.
fn deletion(change: Changed<'_>, syncs: &Syncs) -> Option<(String, bool)> {
    let how = match (change.fate(), syncs.other_application(change)) {
        (Fate::Pruned, Some(other)) if change.after.is_null() => {
            format!("Argo CD deletes it unless Application {other} takes it over first")
        }
        (Fate::Pruned, _) => "Argo CD deletes it".into(),
        (Fate::Cascaded, _) => format!(
            "Argo CD deletes it with Application {}",
            name(&change.sync.app)
        ),
        (Fate::Recreated(Recreation::Replaced), _) => {
            "Force with Replace deletes it at each sync".into()
        }
        (Fate::Recreated(Recreation::Hook), _) => {
            "as a hook, Argo CD deletes it at each sync".into()
        }
        (Fate::Recreated(Recreation::IfPatchFails), _) => {
            format!("Force deletes it to change {}", changed_immutable(change)?)
        }
        (Fate::Left(LeftBecause::NoPruning), None) => {
            return Some(("a sync with pruning deletes it".into(), false));
        }
        (Fate::Applied | Fate::Left(_) | Fate::AwaitingConfirmation(_) | Fate::Unknown, _) => {
            return None;
        }
    };
    Some((how, change.sync.is_automatic))
}

/// An object whose PVCs a sync deletes.
pub(crate) struct DeletedVolume<'a> {
    pub manifest: &'a Value,
    /// The change to it, or to its Namespace.
    pub cause: Changed<'a>,
    /// How it is deleted, as a clause.
    pub how: String,
    /// Whether that happens without a further step.
    pub is_automatic: bool,
}

/// Finds the objects whose PVCs are deleted, by themselves or with their Namespace.
pub(crate) fn deleted_volumes(syncs: &Syncs) -> Vec<DeletedVolume<'_>> {
    let mut volumes = Vec::new();
    for cause in syncs.objects().filter(|change| !change.before.is_null()) {
        let Some((how, is_automatic)) = deletion(cause, syncs) else {
            continue;
        };
        let contents = volumes_in(cause, syncs).into_iter().map(|manifest| {
            let how = format!("it goes with {} ({how})", label(&cause.object()));
            (manifest, how)
        });
        let own = has_data(cause.before).then(|| (cause.before, how.clone()));
        let all = own.into_iter().chain(contents);
        volumes.extend(all.map(|(manifest, how)| DeletedVolume {
            manifest,
            cause,
            how,
            is_automatic,
        }));
    }
    volumes
}

/// Finds the data that is lost apart from [`deleted_volumes`], where no cluster tells whether it has a backup.
pub(crate) fn without_cluster(syncs: &Syncs) -> Vec<ObjectResult> {
    let mut results = Vec::new();
    for change in syncs.objects() {
        results.extend(destroyed_storage(change));
        if change.before.is_null() {
            continue;
        }
        results.extend(scale_down(change));
        let Some((how, is_automatic)) = deletion(change, syncs) else {
            continue;
        };
        if let Some(effect) = lost_sealing_keys(change, syncs) {
            let reason = format!("{how}{effect}. No backup was checked");
            results.push(loss(change, Severity::critical_if(is_automatic), reason));
        } else if is_automatic
            && !has_data(change.before)
            && may_have_data(change.before)
            && volumes_in(change, syncs).is_empty()
        {
            results.push(change.not_checked(CheckKind::Data, "which PVCs are deleted with it"));
        }
    }
    results
}

/// Returns the manifests with data that are in a Namespace, and that are not deleted by themselves.
fn volumes_in<'a>(container: Changed<'a>, syncs: &'a Syncs) -> Vec<&'a Value> {
    if kind(container.before) != "Namespace" {
        return Vec::new();
    }
    let cluster = destination_cluster(&container.sync.app);
    let rendered = syncs
        .objects()
        .filter(|other| destination_cluster(&other.sync.app) == cluster && !other.before.is_null());
    let others = if cluster.is_empty() {
        &syncs.others[..]
    } else {
        &[]
    };
    rendered
        .filter(|other| !(other.fate().is_deletion() && has_data(other.before)))
        .map(|other| other.before)
        .chain(others.iter().map(|(_, manifest)| manifest))
        .filter(|manifest| {
            namespace(manifest) == name(container.before)
                && (is_volume(manifest) || has_pvc_templates(manifest))
        })
        .collect()
}

/// Returns the manifests and the Applications for the cluster of an object, from before and after the push.
fn manifests_beside<'a>(object: Changed<'a>, syncs: &'a Syncs) -> Vec<&'a Value> {
    let cluster = destination_cluster(&object.sync.app);
    let mut manifests = Vec::new();
    for sync in &syncs.all {
        if destination_cluster(&sync.app) == cluster {
            manifests.push(&sync.app);
            manifests.extend(sync.before.values().chain(sync.after.values()));
        }
    }
    if cluster.is_empty() {
        manifests.extend(syncs.others.iter().map(|(_, manifest)| manifest));
    }
    manifests
}

/// Returns the namespace into which a manifest installs the controller of Sealed Secrets, if it does.
fn sealing_namespace(manifest: &Value) -> Option<&str> {
    let spec = &manifest["spec"];
    if is_application(manifest) {
        let mut sources = items(&spec["sources"]).iter().chain([&spec["source"]]);
        if sources.any(|source| source["chart"] == "sealed-secrets") {
            return Some(destination_namespace(manifest));
        }
    }
    let is_controller = |container: &Value| {
        Operator::SealedSecrets.is_controller(
            text(&container["name"]),
            text(&container["image"]),
            "",
        )
    };
    let containers = items(&spec["template"]["spec"]["containers"]);
    if containers.iter().any(is_controller) {
        return Some(namespace(manifest));
    }
    None
}

/// Says what is lost if an object is a sealing key or the namespace of the keys, and the checkout has
/// SealedSecrets. It is worded to follow how the object is deleted.
fn lost_sealing_keys(change: Changed<'_>, syncs: &Syncs) -> Option<String> {
    let deleted = change.before;
    let is_key =
        kind(deleted) == "Secret" && deleted["metadata"]["labels"][SEALING_KEY_LABEL] == "active";
    if !is_key && kind(deleted) != "Namespace" {
        return None;
    }
    let manifests = manifests_beside(change, syncs);
    let known: Vec<&str> = manifests
        .iter()
        .copied()
        .filter_map(sealing_namespace)
        .collect();
    let is_named_so = |manifest: &&Value| {
        is_application(manifest)
            && is_named_after_sealed_secrets(name(manifest))
            && destination_namespace(manifest) == name(deleted)
    };
    let keys = if is_key {
        ". It is a sealing key of Sealed Secrets"
    } else if known.contains(&name(deleted)) {
        ", and with it the sealing keys of Sealed Secrets"
    } else if known.is_empty()
        && (is_named_after_sealed_secrets(name(deleted)) || manifests.iter().any(is_named_so))
    {
        ", and by its name it holds the sealing keys of Sealed Secrets"
    } else {
        return None;
    };
    let sealed = manifests
        .into_iter()
        .filter(|manifest| kind(manifest) == Kind::SealedSecret.as_str());
    match distinct(sealed.map(object_of)).count() {
        0 => None,
        count => Some(format!(
            "{keys}. A new key cannot decrypt the {} in the checkout",
            counted(count, "SealedSecret")
        )),
    }
}

fn scale_down(change: Changed<'_>) -> Option<ObjectResult> {
    let before = change.before["spec"]["replicas"].as_u64().unwrap_or(1);
    let after = change.after["spec"]["replicas"].as_u64()?;
    (after < before && deletes_pvcs(change.after, "whenScaled")).then(|| {
        let reason = format!("scaling it from {before} to {after} deletes PVCs, because of whenScaled: Delete. {NOT_CHECKED}");
        loss(change, Severity::critical_if(change.sync.is_automatic), reason).at(FieldPath::of(&["spec", "replicas"]))
    })
}

/// Finds what storage operators destroy.
fn destroyed_storage(change: Changed<'_>) -> Vec<ObjectResult> {
    let (after, is_automatic) = match change.fate() {
        Fate::Applied | Fate::Recreated(Recreation::IfPatchFails) if !change.after.is_null() => {
            (change.after, change.sync.is_automatic)
        }
        Fate::Pruned
        | Fate::Cascaded
        | Fate::Recreated(Recreation::Replaced | Recreation::Hook) => {
            (&Value::Null, change.sync.is_automatic)
        }
        Fate::AwaitingConfirmation(_) | Fate::Left(LeftBecause::NoPruning) => (&Value::Null, false),
        Fate::Applied | Fate::Recreated(_) | Fate::Left(_) | Fate::Unknown => return Vec::new(),
    };
    if change.before == after {
        return Vec::new();
    }
    let destroyed = destructions(Transition {
        object: &change.object(),
        before: change.before,
        after,
    });
    // Only a PV of that name says that such an object holds data.
    let destroyed = destroyed
        .iter()
        .filter(|found| found.storage != Storage::Volume);
    let results = destroyed.map(|Destruction { effect, .. }| {
        let reason = format!("after the sync, {effect}. Keeping does not protect against that, and no backup was checked");
        ObjectResult { severity: Severity::critical_if(is_automatic), ..change.refused(CheckKind::Data, reason) }
    });
    results.collect()
}

/// Finds the objects that leave Git and stay in the cluster, so that their Application is not Synced.
pub(crate) fn held_back(syncs: &Syncs) -> Vec<ObjectResult> {
    let mut results = Vec::new();
    for change in syncs
        .objects()
        .filter(|change| change.after.is_null() && change.sync.is_automatic)
    {
        let app = name(&change.sync.app);
        let with_data = if has_data(change.before) {
            ", and perhaps its data"
        } else {
            ""
        };
        let with_data = if is_application(change.before) {
            ", and perhaps what it deploys"
        } else {
            with_data
        };
        let is_ignored = annotation(change.before, "argocd.argoproj.io/compare-options")
            .contains("IgnoreExtraneous");
        let (severity, reason) = match change.fate() {
            Fate::AwaitingConfirmation(Confirmation::Approval) => (
                Severity::Warning,
                format!("{app} waits for a confirmation, which then deletes it{with_data}"),
            ),
            Fate::AwaitingConfirmation(Confirmation::ManualSync) => (
                Severity::Warning,
                format!(
                    "auto-sync refuses to prune all of {app}. A manual sync with pruning, or a new manifest, then deletes it{with_data}"
                ),
            ),
            Fate::Left(LeftBecause::ApplicationOption) => (
                Severity::Note,
                format!("it stays because of a sync option of Application {app}"),
            ),
            Fate::Left(LeftBecause::OwnOption | LeftBecause::NoPruning)
                if !change.sync.after.is_empty()
                    && !is_ignored
                    && syncs.other_application(change).is_none() =>
            {
                (
                    Severity::Note,
                    format!("it is not pruned, so {app} stays OutOfSync"),
                )
            }
            _ => continue,
        };
        // One line for each Application is enough, but data is always named.
        let is_said =
            |result: &ObjectResult| result.sync == change.index && result.severity == severity;
        if with_data.is_empty() && results.iter().any(is_said) {
            continue;
        }
        results.push(ObjectResult {
            severity,
            ..change
                .refused(CheckKind::Pruning, reason)
                .at(FieldPath::default())
        });
    }
    results
}

//! Rules for PVCs and PVs.

use std::collections::BTreeMap;

use jiff::SignedDuration;
use serde_json::json;

use crate::{
    domain::{Backend, Claim, Kind, Text, Volume, VolumeUsage, bytes},
    insight::{
        policy::{
            Finding, Severity,
            context::PolicyContext,
            finding_builder::ownerless_finding,
            patch::patch,
            pvc_users::{is_used, mounts_claim, used_by_databases},
        },
        trends::age_remark,
        volumes::{
            backup::{BackupStatus, Backups},
            guard,
            keeping::{
                BoundVolumes, KEPT_FROM,
                class::{deleting_classes, remedy},
            },
            released::describe_release,
        },
    },
    inventory::KeepChoice,
    text::glob_matches,
};

const BACKUP_LABEL: &str = "velero.io/backup";
/// Maximum age of a backup in days, if the profile sets none.
pub(super) const BACKUP_AGE: u32 = 7;

pub(super) fn find(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let mut found = Vec::new();
    let databases = used_by_databases(cx);
    let days = match cx.profile.backup_max_age_days {
        0 => BACKUP_AGE,
        days => days,
    };
    let backups = Backups::new(cx.inventory, days, cx.now);
    for claim in cx.scoped(&cx.inventory.claims) {
        let is_database = databases.binary_search(&claim.meta.key).is_ok();
        let class = cx.class_of(claim);
        if is_database && cx.is_shared(&class) {
            found.push(
                claim_finding(cx, "storage-database-on-nfs", Severity::Medium, claim)
                    .with_evidence(
                        "spec.storageClassName",
                        format!("{class}: shared storage used by a database"),
                    ),
            );
        }
        found.extend(shared_on_local(cx, claim, &class));
        found.extend(backed_up(cx, &backups, claim, is_database));
        found.extend(unused(cx, claim));
    }
    let volumes = cx.inventory.volumes.iter().filter(|volume| {
        let claim = volume.claim.as_ref();
        cx.only_namespace
            .is_none_or(|only| claim.is_some_and(|(key, _)| *key.namespace == *only))
    });
    for volume in volumes {
        found.extend(library(cx, volume));
        found.extend(released(cx, volume));
    }
    found.extend(not_kept(cx));
    found.extend(
        cx.inventory
            .volume_usage
            .values()
            .filter_map(|usage| nearly_full(cx, usage)),
    );
    found
}

fn claim_finding(cx: &PolicyContext<'_>, id: &str, severity: Severity, claim: &Claim) -> Finding {
    cx.finding(id, severity, Kind::Claim.as_str(), &claim.meta)
}

/// Reports a PVC on node-local storage that more than one pod needs.
fn shared_on_local(cx: &PolicyContext<'_>, claim: &Claim, class: &str) -> Option<Finding> {
    if !cx.is_local(class) {
        return None;
    }
    let key = &claim.meta.key;
    let start = || claim_finding(cx, "storage-shared-on-local", Severity::High, claim);
    if claim.modes.iter().any(|mode| &**mode == "ReadWriteMany") {
        return Some(start().with_evidence(
            "spec.accessModes",
            format!("ReadWriteMany on {class}, which is local"),
        ));
    }
    let mut several = cx.workloads_in(&key.namespace).filter(|workload| {
        // a PVC from a StatefulSet's volumeClaimTemplates belongs to a single pod
        workload.replicas > 1
            && workload.spec.claims().any(|name| *name == key.name)
            && mounts_claim(workload, &key.name)
    });
    if let Some(workload) = several.next() {
        let at = format!("{} {}", workload.kind.as_str(), workload.meta.key);
        return Some(start().with_evidence(
            at,
            format!("{} replicas mount it, on {class}", workload.replicas),
        ));
    }
    // pods whose workload is not known
    let mut pods: BTreeMap<&Text, usize> = BTreeMap::new();
    for pod in cx
        .inventory
        .pods_of_claim(key)
        .filter(|pod| !pod.is_finished())
    {
        if let Some(owner) = pod.meta.owners.first() {
            *pods.entry(&owner.name).or_default() += 1;
        }
    }
    let (owner, count) = pods.into_iter().find(|(_, count)| *count > 1)?;
    Some(start().with_evidence(
        owner.to_string(),
        format!("{count} of its pods mount it, on {class}"),
    ))
}

fn backed_up(
    cx: &PolicyContext<'_>,
    backups: &Backups<'_>,
    claim: &Claim,
    is_database: bool,
) -> Option<Finding> {
    let key = &claim.meta.key;
    if claim.meta.labels.is(BACKUP_LABEL, "true") {
        return no_backup(cx, backups, claim);
    }
    let qualified_name = format!("{}/{}", key.namespace, key.name);
    let critical = cx
        .profile
        .policy
        .critical_claims
        .iter()
        .any(|pattern| glob_matches(pattern, &qualified_name));
    let quote = match (is_database, critical) {
        (true, _) => "not true, and a database keeps its data here",
        (false, true) => "not true, and the profile lists this PVC as critical",
        (false, false) => return None,
    };
    let change = json!({"metadata": {"labels": {BACKUP_LABEL: "true"}}});
    Some(
        claim_finding(cx, "storage-backup-label-missing", Severity::High, claim)
            .with_evidence(format!("metadata.labels[{BACKUP_LABEL}]"), quote)
            .with_patch(patch(Kind::Claim, &claim.meta, change)),
    )
}

fn no_backup(cx: &PolicyContext<'_>, backups: &Backups<'_>, claim: &Claim) -> Option<Finding> {
    let backup = backups.check(claim);
    if backup.status >= BackupStatus::Likely {
        return None;
    }
    let evidence = format!("{}: {}", backup.status.as_str(), backup.reason);
    Some(
        claim_finding(cx, "storage-no-recent-backup", Severity::High, claim)
            .with_evidence("Backup", evidence),
    )
}

fn unused(cx: &PolicyContext<'_>, claim: &Claim) -> Option<Finding> {
    let days = i64::from(cx.profile.policy.unused_days);
    let age = cx.now.duration_since(claim.meta.created.time()?);
    if &*claim.phase != "Bound"
        || age <= SignedDuration::from_hours(24 * days)
        || is_used(cx, claim)
    {
        return None;
    }
    let quote = format!(
        "no pod refers to it; it is {} days old",
        age.as_hours() / 24
    );
    Some(
        claim_finding(cx, "storage-claim-unused", Severity::Low, claim)
            .with_evidence("status.phase", quote),
    )
}

fn volume_finding(
    cx: &PolicyContext<'_>,
    id: &str,
    severity: Severity,
    volume: &Volume,
) -> Finding {
    cx.finding(id, severity, Kind::Volume.as_str(), &volume.meta)
}

/// Rules for the media library, which must never be lost.
fn library(cx: &PolicyContext<'_>, volume: &Volume) -> Vec<Finding> {
    let media = &cx.profile.media;
    let Some((server, path)) = volume.backend.nfs() else {
        return Vec::new();
    };
    let root = media.path.trim_end_matches('/');
    let is_in = path
        .strip_prefix(root)
        .is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
    if media.server.is_empty() || server != media.server || root.is_empty() || !is_in {
        return Vec::new();
    }
    let mut found = Vec::new();
    if !matches!(&*volume.reclaim, "Retain" | "") {
        let change = json!({"spec": {"persistentVolumeReclaimPolicy": "Retain"}});
        found.push(
            volume_finding(cx, "storage-media-not-retain", Severity::Critical, volume)
                .with_evidence(
                    "spec.persistentVolumeReclaimPolicy",
                    format!("{}, for {server}:{path}", volume.reclaim),
                )
                .with_patch(patch(Kind::Volume, &volume.meta, change)),
        );
    }
    let provisioner = volume
        .meta
        .annotations
        .get("pv.kubernetes.io/provisioned-by");
    let origin = match (&volume.backend, provisioner) {
        (_, Some(provisioner)) => format!("provisioned by {provisioner}"),
        (Backend::Csi { driver, .. }, None) => format!("managed by the CSI driver {driver}"),
        _ => return found,
    };
    let dynamic = volume_finding(cx, "storage-media-dynamic", Severity::High, volume);
    found.push(dynamic.with_evidence("spec", format!("{server}:{path} is {origin}")));
    found
}

/// Reports the gaps in keeping volumes, for a user who has chosen that. A dump shows the choice only in
/// its PVs. The guard closes them.
fn not_kept(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let bound = BoundVolumes::of(cx.inventory);
    let is_chosen = match cx.inventory.keeping() {
        keeping if keeping.file.is_some() => keeping.choice != KeepChoice::Off,
        _ => bound
            .kept
            .iter()
            .any(|pv| pv.meta.annotations.has(KEPT_FROM)),
    };
    if !is_chosen || guard::holds(cx.inventory) {
        return Vec::new();
    }
    let pvcs = bound
        .exposed()
        .filter(|pvc| cx.in_scope(pvc.meta.namespace()));
    let pvcs = pvcs.map(|pvc| {
        claim_finding(cx, "storage-volume-not-kept", Severity::Medium, pvc).with_evidence(
            format!("PV {}", pvc.volume),
            "its reclaim policy is not Retain",
        )
    });
    let classes: Vec<_> = if cx.only_namespace.is_none() {
        deleting_classes(cx.inventory).collect()
    } else {
        Vec::new()
    };
    let classes = classes.into_iter().map(|class| {
        let kind = Kind::StorageClass.as_str();
        cx.finding("storage-class-not-retain", Severity::Low, kind, &class.meta)
            .with_evidence(
                "reclaimPolicy",
                format!("Delete; {}", remedy(cx.inventory, class)),
            )
    });
    pvcs.chain(classes).collect()
}

fn released(cx: &PolicyContext<'_>, volume: &Volume) -> Option<Finding> {
    if !matches!(&*volume.phase, "Released" | "Failed") {
        return None;
    }
    let status = match &volume.claim {
        Some((key, _)) => format!(
            "{}; it was bound to {key} ({})",
            volume.phase,
            describe_release(volume, None)
        ),
        None => volume.phase.to_string(),
    };
    Some(
        volume_finding(cx, "storage-volume-released", Severity::Low, volume)
            .with_evidence("status.phase", status),
    )
}

#[allow(clippy::cast_precision_loss)] // a ratio needs no exact byte counts
fn nearly_full(cx: &PolicyContext<'_>, usage: &VolumeUsage) -> Option<Finding> {
    if usage.capacity == 0 || !cx.in_scope(&usage.claim.namespace) {
        return None;
    }
    let share = usage.used as f64 / usage.capacity as f64;
    let bounds = &cx.profile.thresholds;
    let severity = if share >= bounds.storage_critical {
        Severity::High
    } else if share >= bounds.storage_warning {
        Severity::Medium
    } else {
        return None;
    };
    let id = "storage-nearly-full";
    let finding = match cx.inventory.claims.get(&usage.claim) {
        Some(claim) => claim_finding(cx, id, severity, claim),
        None => {
            let object = Kind::Claim.at(&usage.claim);
            ownerless_finding(id, severity, object)
        }
    };
    let quote = format!(
        "{:.0}% used{}: {} of {}",
        share * 100.0,
        age_remark(usage.at, cx.now),
        bytes(usage.used),
        bytes(usage.capacity)
    );
    Some(finding.with_evidence("kubelet statistics", quote))
}

//! Rules for PVCs and PVs.

use std::collections::BTreeMap;

use jiff::SignedDuration;
use serde_json::json;

use super::super::{
    Finding, Severity,
    build::bare,
    claims::{is_used, of_databases, wants},
    estate::Estate,
    patch::patch,
    wildcard::globs,
};
use crate::{
    domain::{Backend, Claim, Kind, Text, Volume, VolumeUsage, bytes},
    insight::backup::{BackupStatus, Backups},
};

const BACKUP_LABEL: &str = "velero.io/backup";
/// Maximum age of a backup in days, if the profile sets none.
pub(super) const BACKUP_AGE: u32 = 7;

pub(super) fn find(of: &Estate<'_>) -> Vec<Finding> {
    let mut found = Vec::new();
    let databases = of_databases(of);
    let days = match of.profile.backup_max_age_days {
        0 => BACKUP_AGE,
        days => days,
    };
    let backups = Backups::new(of.inventory, days, of.now);
    for claim in of.of(&of.inventory.claims) {
        let is_database = databases.binary_search(&claim.meta.key).is_ok();
        let class = of.class_of(claim);
        if is_database && of.is_shared(&class) {
            found.push(
                of_claim(of, "storage-database-on-nfs", Severity::Medium, claim).saw(
                    "spec.storageClassName",
                    format!("{class}: shared storage used by a database"),
                ),
            );
        }
        found.extend(shared_on_local(of, claim, &class));
        found.extend(backed_up(of, &backups, claim, is_database));
        found.extend(unused(of, claim));
    }
    let volumes = of.inventory.volumes.iter().filter(|volume| {
        let claim = volume.claim.as_ref();
        of.only
            .is_none_or(|only| claim.is_some_and(|(key, _)| *key.namespace == *only))
    });
    for volume in volumes {
        found.extend(library(of, volume));
        found.extend(released(of, volume));
    }
    found.extend(
        of.inventory
            .volume_usage
            .values()
            .filter_map(|usage| nearly_full(of, usage)),
    );
    found
}

fn of_claim(of: &Estate<'_>, id: &str, severity: Severity, claim: &Claim) -> Finding {
    of.finding(id, severity, Kind::Claim.as_str(), &claim.meta)
}

/// Reports a PVC on node-local storage that more than one pod needs.
fn shared_on_local(of: &Estate<'_>, claim: &Claim, class: &str) -> Option<Finding> {
    if !of.is_local(class) {
        return None;
    }
    let key = &claim.meta.key;
    let start = || of_claim(of, "storage-shared-on-local", Severity::High, claim);
    if claim.modes.iter().any(|mode| &**mode == "ReadWriteMany") {
        return Some(start().saw(
            "spec.accessModes",
            format!("ReadWriteMany on {class}, which is local"),
        ));
    }
    let mut several = of.loads_in(&key.namespace).filter(|load| {
        // a PVC from a StatefulSet's volumeClaimTemplates belongs to a single pod
        load.replicas > 1
            && load.spec.claims().any(|name| *name == key.name)
            && wants(load, &key.name)
    });
    if let Some(load) = several.next() {
        let at = format!("{} {}", load.kind.as_str(), load.meta.key);
        return Some(start().saw(
            at,
            format!("{} replicas mount it, on {class}", load.replicas),
        ));
    }
    // pods whose workload is not known
    let mut pods: BTreeMap<&Text, usize> = BTreeMap::new();
    for pod in of
        .inventory
        .pods_of_claim(key)
        .filter(|pod| !pod.is_finished())
    {
        if let Some(owner) = pod.meta.owners.first() {
            *pods.entry(&owner.name).or_default() += 1;
        }
    }
    let (owner, count) = pods.into_iter().find(|(_, count)| *count > 1)?;
    Some(start().saw(
        owner.to_string(),
        format!("{count} of its pods mount it, on {class}"),
    ))
}

fn backed_up(
    of: &Estate<'_>,
    backups: &Backups<'_>,
    claim: &Claim,
    is_database: bool,
) -> Option<Finding> {
    let key = &claim.meta.key;
    if claim.meta.labels.is(BACKUP_LABEL, "true") {
        return no_backup(of, backups, claim);
    }
    let place = format!("{}/{}", key.namespace, key.name);
    let critical = of
        .profile
        .policy
        .critical_claims
        .iter()
        .any(|pattern| globs(pattern, &place));
    let words = match (is_database, critical) {
        (true, _) => "not true, and a database keeps its data here",
        (false, true) => "not true, and the profile lists this PVC as critical",
        (false, false) => return None,
    };
    let change = json!({"metadata": {"labels": {BACKUP_LABEL: "true"}}});
    Some(
        of_claim(of, "storage-backup-label-missing", Severity::High, claim)
            .saw(format!("metadata.labels[{BACKUP_LABEL}]"), words)
            .patched(patch(Kind::Claim, &claim.meta, change)),
    )
}

fn no_backup(of: &Estate<'_>, backups: &Backups<'_>, claim: &Claim) -> Option<Finding> {
    let backup = backups.check(claim);
    if backup.status >= BackupStatus::Likely {
        return None;
    }
    let evidence = format!("{}: {}", backup.status.as_str(), backup.reason);
    Some(of_claim(of, "storage-no-recent-backup", Severity::High, claim).saw("Backup", evidence))
}

fn unused(of: &Estate<'_>, claim: &Claim) -> Option<Finding> {
    let days = i64::from(of.profile.policy.unused_days);
    let age = of.now.duration_since(claim.meta.created.time()?);
    if &*claim.phase != "Bound"
        || age <= SignedDuration::from_hours(24 * days)
        || is_used(of, claim)
    {
        return None;
    }
    let words = format!(
        "no pod refers to it; it is {} days old",
        age.as_hours() / 24
    );
    Some(of_claim(of, "storage-claim-unused", Severity::Low, claim).saw("status.phase", words))
}

fn of_volume(of: &Estate<'_>, id: &str, severity: Severity, volume: &Volume) -> Finding {
    of.finding(id, severity, Kind::Volume.as_str(), &volume.meta)
}

/// Rules for the media library, which must never be lost.
fn library(of: &Estate<'_>, volume: &Volume) -> Vec<Finding> {
    let media = &of.profile.media;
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
            of_volume(of, "storage-media-not-retain", Severity::Critical, volume)
                .saw(
                    "spec.persistentVolumeReclaimPolicy",
                    format!("{}, for {server}:{path}", volume.reclaim),
                )
                .patched(patch(Kind::Volume, &volume.meta, change)),
        );
    }
    let provisioner = volume
        .meta
        .annotations
        .get("pv.kubernetes.io/provisioned-by");
    let words = match (&volume.backend, provisioner) {
        (_, Some(provisioner)) => format!("provisioned by {provisioner}"),
        (Backend::Csi { driver, .. }, None) => format!("managed by the CSI driver {driver}"),
        _ => return found,
    };
    let dynamic = of_volume(of, "storage-media-dynamic", Severity::High, volume);
    found.push(dynamic.saw("spec", format!("{server}:{path} is {words}")));
    found
}

fn released(of: &Estate<'_>, volume: &Volume) -> Option<Finding> {
    if !matches!(&*volume.phase, "Released" | "Failed") {
        return None;
    }
    let was = match &volume.claim {
        Some((key, _)) => format!("{}; it was bound to {key}", volume.phase),
        None => volume.phase.to_string(),
    };
    Some(of_volume(of, "storage-volume-released", Severity::Low, volume).saw("status.phase", was))
}

#[allow(clippy::cast_precision_loss)] // a ratio needs no exact byte counts
fn nearly_full(of: &Estate<'_>, usage: &VolumeUsage) -> Option<Finding> {
    if usage.capacity == 0 || !of.judges(&usage.claim.namespace) {
        return None;
    }
    let share = usage.used as f64 / usage.capacity as f64;
    let bounds = &of.profile.thresholds;
    let severity = if share >= bounds.storage_critical {
        Severity::High
    } else if share >= bounds.storage_warning {
        Severity::Medium
    } else {
        return None;
    };
    let id = "storage-nearly-full";
    let finding = match of.inventory.claims.get(&usage.claim) {
        Some(claim) => of_claim(of, id, severity, claim),
        None => {
            let object = Kind::Claim.at(&usage.claim);
            bare(id, severity, object)
        }
    };
    let words = format!(
        "{:.0} % used: {} of {}",
        share * 100.0,
        bytes(usage.used),
        bytes(usage.capacity)
    );
    Some(finding.saw("kubelet statistics", words))
}

//! Applies Velero's rules to decide whether a Backup copies a PVC's files, snapshots it, or skips
//! it.
//!
//! The rules are applied to the current pods and labels, which may differ from those at the time of
//! the Backup. That is why the result is never more than "likely".

use super::{
    filters::{Filters, is_excluded},
    volume_policy::{PolicyError, VolumeAction, VolumePolicies},
};
use crate::{
    domain::{Backend, Claim, Kind, Pod, Volume},
    inventory::Inventory,
};

const OPT_IN: &str = "backup.velero.io/backup-volumes";
const OPT_OUT: &str = "backup.velero.io/backup-volumes-excludes";

/// How a Backup treats the data of a PVC. Reasons are worded to follow the Backup's name.
pub(super) enum Method {
    /// File system backup through this pod.
    FileSystem(String),
    Snapshot,
    Skipped(String),
    Unknown(String),
}

/// Decides how a Backup with these filters and policies treats a PVC.
pub(super) fn method(
    inventory: &Inventory,
    filters: &Filters,
    policies: &Result<VolumePolicies, PolicyError>,
    pvc: &Claim,
) -> Method {
    let skipped = |reason: &str| Method::Skipped(reason.into());
    if let Err(reason) = filters.admits(pvc) {
        return skipped(reason);
    }
    let namespace = inventory.namespaces.find("", pvc.meta.namespace());
    if namespace.is_some_and(|namespace| is_excluded(&namespace.meta)) {
        return skipped("skips the namespace, which is labelled velero.io/exclude-from-backup");
    }
    let pods: Vec<&Pod> = inventory
        .pods_of_claim(&pvc.meta.key)
        .map(|pod| &**pod)
        .collect();
    let pods_are_unread = pods.is_empty() && !inventory.freshness(Kind::Pod).has_rows();
    let unread_pods = || Method::Unknown("depends on the PVC's pods, which were not read".into());

    // A selected pod includes its PVCs, and since Velero 1.15 a selected PVC includes its pods.
    let is_selected = |pod: &&Pod| {
        filters.includes_pods && !is_excluded(&pod.meta) && filters.selects(&pod.meta.labels)
    };
    if !filters.selects(&pvc.meta.labels) && !pods.iter().any(is_selected) {
        return if pods_are_unread {
            unread_pods()
        } else {
            skipped("has a label selector that matches neither the PVC nor a pod that uses it")
        };
    }

    let pv = inventory.volumes.find("", &pvc.volume).map(|pv| &**pv);
    let action = match (policies, pv) {
        (Err(err), _) => Err(err.to_string()),
        (Ok(policies), Some(pv)) => policies.action(pvc, pv).map_err(|err| err.to_string()),
        (Ok(policies), None) if policies.is_empty() => Ok(None),
        (Ok(_), None) => Err(unread_pv(pvc)),
    };
    let file_system_pods: Vec<&Pod> = match action {
        Err(reason) => return Method::Unknown(reason),
        Ok(Some(VolumeAction::Skip)) => return skipped("skips the volume by a volume policy"),
        Ok(Some(VolumeAction::Snapshot)) => return Method::Snapshot,
        Ok(Some(VolumeAction::FsBackup)) => pods.clone(),
        Ok(None) => pods
            .iter()
            .copied()
            .filter(|pod| requests_file_copy(filters, pod, pvc))
            .collect(),
    };
    // Once a pod requests a file system backup, Velero takes no snapshot, even if it then skips the
    // copy.
    if !file_system_pods.is_empty() {
        return file_system(filters, &file_system_pods, pvc, pv);
    }
    let by_policy = action == Ok(Some(VolumeAction::FsBackup));
    let needs_pod = by_policy || filters.copies_files_by_default;
    if needs_pod && pods_are_unread {
        unread_pods()
    } else if filters.takes_snapshots && !by_policy {
        Method::Snapshot
    } else if needs_pod && pods.is_empty() {
        skipped("copies files only through a running pod, and no pod uses the PVC")
    } else if needs_pod {
        skipped("takes no snapshots, and the pod opts the volume out of file system backup")
    } else {
        skipped(
            "has only the manifest: it takes no snapshots, and no pod opts in to file system backup",
        )
    }
}

/// The reason for a PVC whose PV is not in the inventory.
pub(super) fn unread_pv(pvc: &Claim) -> String {
    format!(
        "depends on the type of PV {}, which was not read",
        pvc.volume
    )
}

/// The names under which a pod declares a PVC.
fn volume_names<'a>(pod: &'a Pod, pvc: &'a Claim) -> impl Iterator<Item = &'a str> {
    let volumes = pod.spec.volumes.iter();
    volumes
        .filter(|volume| pod.claim_of(volume).as_ref() == Some(&pvc.meta.key))
        .map(|volume| &*volume.name)
}

fn requests_file_copy(filters: &Filters, pod: &Pod, pvc: &Claim) -> bool {
    // Velero splits at commas and does not trim.
    let lists = |annotation: &str, volume: &str| {
        let names = pod.meta.annotations.get(annotation);
        names.is_some_and(|names| names.split(',').any(|name| name == volume))
    };
    volume_names(pod, pvc).any(|volume| {
        if filters.copies_files_by_default {
            !lists(OPT_OUT, volume)
        } else {
            lists(OPT_IN, volume)
        }
    })
}

/// File system backup through the first of these pods that allows it.
fn file_system(filters: &Filters, pods: &[&Pod], pvc: &Claim, pv: Option<&Volume>) -> Method {
    let skipped =
        |reason: &str| Method::Skipped(format!("uses file system backup, which {reason}"));
    if &*pvc.volume_mode == "Block" {
        return skipped("skips block volumes");
    }
    if pv.is_some_and(|pv| matches!(pv.backend, Backend::HostPath(_))) {
        return skipped("skips hostPath PVs");
    }
    if pods.iter().all(|pod| pod.meta.holds_vm_disks()) {
        return skipped("cannot restore a VM's disk");
    }
    if !filters.includes_pods {
        return skipped("works through pods, and it excludes the resource pods");
    }
    let mut reason = String::new();
    for pod in pods {
        let name = pod.meta.name();
        match (obstacle(pod, pvc), pv) {
            (Some(obstacle), _) => reason = format!("skips pod {name}: it {obstacle}"),
            (None, Some(_)) => return Method::FileSystem(name.to_string()),
            (None, None) => return Method::Unknown(unread_pv(pvc)),
        }
    }
    skipped(&reason)
}

/// Returns the reason that the node agent cannot copy a PVC's files through a pod.
fn obstacle(pod: &Pod, pvc: &Claim) -> Option<&'static str> {
    let is_mounted = |volume: &str| {
        let mut mounts = pod
            .spec
            .containers
            .iter()
            .flat_map(|container| &container.mounts);
        mounts.any(|mount| &*mount.volume == volume)
    };
    if is_excluded(&pod.meta) {
        Some("is labelled velero.io/exclude-from-backup")
    } else if pod.meta.deleting.is_some() {
        Some("is being deleted")
    } else if &*pod.phase != "Running" {
        Some("is not Running")
    } else if !volume_names(pod, pvc).any(is_mounted) {
        Some("mounts the volume in none of its main containers")
    } else {
        None
    }
}

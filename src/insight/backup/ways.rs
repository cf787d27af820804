//! The ways to back up a PVC now whose result would count as proof.

use serde_json::{Map, Value, json};

use super::{
    filters::Filters,
    method::{Method, method},
    records::RecordKind,
    velero::{objects, phase},
    volume_policy::VolumePolicies,
};
use crate::{
    domain::{Backend, Claim, Custom, Freshness, Kind, Text},
    inventory::Inventory,
};

const SNAPSHOT_CLASS: &str = "VolumeSnapshotClass";
const DEFAULT_CLASS: &str = "snapshot.storage.kubernetes.io/is-default-class";

/// The reason why a PVC cannot be backed up in one way.
#[derive(Debug, thiserror::Error)]
pub(crate) enum NoWay {
    #[error("the PVC is not bound")]
    Unbound,
    #[error("the PVC is being deleted")]
    Terminating,
    #[error("{0} is not installed")]
    NotInstalled(&'static str),
    #[error("{0} could not be read")]
    Unread(&'static str),
    #[error("{0} are still being read")]
    Loading(&'static str),
    #[error("its PV is not a CSI volume")]
    NotCsi,
    #[error("no VolumeSnapshotClass has the driver {0}")]
    NoClass(Text),
    #[error(
        "it would be deleted with the namespace: no VolumeSnapshotClass of {0} has deletionPolicy Retain"
    )]
    NotRetained(Text),
    #[error("no BackupStorageLocation is Available and writable")]
    NoLocation,
    #[error("a new one {0}")]
    Skipped(String),
}

/// A Velero Backup that would copy the files of a PVC.
pub(crate) struct FileBackup<'a> {
    pub location: &'a Custom,
    /// The pod through which the files are copied.
    pub pod: String,
    pub spec: Value,
}

/// Returns the class for a snapshot of a PVC, preferably the default one. If the namespace is about
/// to be deleted, the class must keep the snapshot's content.
pub(crate) fn snapshot_class<'a>(
    inventory: &'a Inventory,
    pvc: &Claim,
    must_outlive_namespace: bool,
) -> Result<&'a Custom, NoWay> {
    require_bound(pvc)?;
    if pvc.meta.deleting.is_some() {
        return Err(NoWay::Terminating);
    }
    require_read(inventory, Kind::VolumeSnapshot, "the CSI snapshot API")?;
    let pv = inventory.volumes.find("", &pvc.volume);
    let Backend::Csi { driver, .. } = &pv.ok_or(NoWay::Unread("its PV"))?.backend else {
        return Err(NoWay::NotCsi);
    };
    let mut classes: Vec<&Custom> = objects(inventory, SNAPSHOT_CLASS)
        .filter(|class| class.text("driver") == Some(&**driver))
        .collect();
    if classes.is_empty() && inventory.is_listed(SNAPSHOT_CLASS) {
        return Err(NoWay::NoClass(driver.clone()));
    } else if classes.is_empty() {
        return Err(NoWay::Unread("the VolumeSnapshotClasses"));
    }
    classes
        .retain(|class| !must_outlive_namespace || class.text("deletionPolicy") == Some("Retain"));
    let is_default = |class: &Custom| class.meta.annotations.is(DEFAULT_CLASS, "true");
    classes
        .into_iter()
        .min_by_key(|class| (!is_default(class), class.meta.name().clone()))
        .ok_or_else(|| NoWay::NotRetained(driver.clone()))
}

/// Returns a file system backup of a PVC, if Velero's rules would copy its files.
pub(crate) fn file_backup<'a>(
    inventory: &'a Inventory,
    pvc: &Claim,
) -> Result<FileBackup<'a>, NoWay> {
    require_bound(pvc)?;
    require_read(inventory, Kind::Backup, "Velero")?;
    if !inventory.is_listed(Kind::BackupLocation.as_str()) {
        return Err(NoWay::Unread("the BackupStorageLocations"));
    }
    if !inventory.is_listed(RecordKind::PodVolumeBackup.as_str()) {
        return Err(NoWay::Unread("the PodVolumeBackups, which prove it,"));
    }
    let is_default = |location: &Custom| location.at("spec.default") == Some(&Value::Bool(true));
    let location = objects(inventory, Kind::BackupLocation.as_str())
        .filter(|location| phase(location) == "Available")
        .filter(|location| location.text("spec.accessMode") != Some("ReadOnly"))
        .min_by_key(|location| (!is_default(location), location.meta.key.clone()))
        .ok_or(NoWay::NoLocation)?;
    let mut spec = json!({
        "includedNamespaces": [pvc.meta.namespace()],
        "defaultVolumesToFsBackup": true,
        "snapshotVolumes": false,
        "storageLocation": &**location.meta.name(),
    });
    let backup = Custom {
        body: json!({"spec": spec}),
        ..Custom::default()
    };
    let (filters, policies) = (Filters::of(&backup), Ok(VolumePolicies::default()));
    let pod = match method(inventory, &filters, &policies, pvc) {
        Method::FileSystem(pod) => pod,
        Method::Skipped(reason) | Method::Unknown(reason) => return Err(NoWay::Skipped(reason)),
        Method::Snapshot => return Err(NoWay::Skipped("would not copy its files".into())),
    };
    // Velero selects by label only, and a selected pod brings its PVCs.
    let found = inventory.pods.find(pvc.meta.namespace(), &pod);
    let labels: Map<String, Value> = found
        .into_iter()
        .flat_map(|pod| pod.meta.labels.iter())
        .map(|(key, value)| (key.to_string(), Value::from(&**value)))
        .collect();
    if !labels.is_empty() {
        spec["labelSelector"] = json!({"matchLabels": labels});
    }
    Ok(FileBackup {
        location,
        pod,
        spec,
    })
}

fn require_bound(pvc: &Claim) -> Result<(), NoWay> {
    if pvc.volume.is_empty() {
        return Err(NoWay::Unbound);
    }
    Ok(())
}

/// A copy can be proven only if the objects that record it are read.
fn require_read(inventory: &Inventory, kind: Kind, product: &'static str) -> Result<(), NoWay> {
    match inventory.freshness(kind) {
        Freshness::Live(_) | Freshness::Partial(..) => Ok(()),
        Freshness::NotInstalled => Err(NoWay::NotInstalled(product)),
        Freshness::Waiting | Freshness::Loading(..) => Err(NoWay::Loading(kind.resource().plural)),
        _ => Err(NoWay::Unread(kind.resource().plural)),
    }
}

//! The ways to back up a PVC now whose result would count as proof.

use serde_json::{Map, Value, json};

use super::{
    filters::Filters,
    method::{Method, method},
    records::RecordKind,
    survival::{TiedToVolume, outlives_volume},
    velero::{objects, phase},
    volume_policy::VolumePolicies,
};
use crate::{
    domain::{
        Backend, Claim, Custom, EnvFrom, EnvValue, Freshness, Key, Kind, ObjectRef, Pod, PodSpec,
        ProjectedSource, Text, VolumeSource,
    },
    inventory::Inventory,
};

pub(super) const SNAPSHOT_CLASS: &str = "VolumeSnapshotClass";
const DEFAULT_CLASS: &str = "snapshot.storage.kubernetes.io/is-default-class";
const NODE_AGENT: &str = "node-agent";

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
    #[error("Velero is not running: Deployment {0} has no ready pod")]
    VeleroDown(Key),
    #[error(
        "Velero's node agent, which copies the files, is not running on node {0}. OADP starts it with spec.configuration.nodeAgent.enable, and the Helm chart with deployNodeAgent"
    )]
    NoNodeAgent(Text),
    #[error("a new one {0}")]
    Skipped(String),
    #[error("a new one {0}")]
    Tied(#[from] TiedToVolume),
    #[error(
        "a file system backup cannot restore a VM's disk. Snapshot the VM, or make a CSI backup with Velero's data mover (--snapshot-move-data)"
    )]
    VmDisk,
}

/// What a new copy has to outlive.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Outlive {
    Nothing,
    Volume,
    /// The volume, and the objects in its namespace.
    Namespace,
}

/// A Velero Backup that would copy the files of a PVC.
pub(crate) struct FileBackup<'a> {
    pub location: &'a Custom,
    /// The pod through which the files are copied.
    pub pod: String,
    pub spec: Value,
    /// Why it is not known whether Velero's node agent runs beside that pod.
    pub unread_agent: Option<Text>,
    /// Why it holds the whole namespace, and not only the pod and its workload.
    pub whole_namespace: Option<String>,
    /// The other PVCs whose files it copies.
    pub others: Vec<&'a Claim>,
}

/// Returns the class for a snapshot of a PVC, preferably the default one. If the namespace is about
/// to be deleted, the class must keep the snapshot's content.
pub(crate) fn snapshot_class<'a>(
    inventory: &'a Inventory,
    pvc: &Claim,
    outlive: Outlive,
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
    if outlive >= Outlive::Volume {
        let survives = |class: &Custom| outlives_volume(inventory, pvc, None, Some(class));
        let tie = classes.iter().find_map(|class| survives(class).err());
        classes.retain(|class| survives(class).is_ok());
        if classes.is_empty()
            && let Some(tie) = tie
        {
            return Err(tie.into());
        }
    }
    classes.retain(|class| {
        outlive < Outlive::Namespace || class.text("deletionPolicy") == Some("Retain")
    });
    let is_default = |class: &Custom| class.meta.annotations.is(DEFAULT_CLASS, "true");
    classes
        .into_iter()
        .min_by_key(|class| (!is_default(class), class.meta.name().clone()))
        .ok_or_else(|| NoWay::NotRetained(driver.clone()))
}

/// Returns a file system backup of a PVC, if Velero's rules would copy its files. It also holds what
/// the PVC's pod needs to start, because Velero restores files only through a pod that starts.
pub(crate) fn file_backup<'a>(
    inventory: &'a Inventory,
    pvc: &'a Claim,
    is_namespace_deleted: bool,
) -> Result<FileBackup<'a>, NoWay> {
    require_bound(pvc)?;
    require_read(inventory, Kind::Backup, "Velero")?;
    let mut pods = inventory.pods_of_claim(&pvc.meta.key);
    if pods.any(|pod| pod.meta.holds_vm_disks()) {
        return Err(NoWay::VmDisk);
    }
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
    let pod = match method_of(inventory, &spec, pvc) {
        Method::FileSystem(pod) => pod,
        Method::Skipped(reason) | Method::Unknown(reason) => return Err(NoWay::Skipped(reason)),
        Method::Snapshot => return Err(NoWay::Skipped("would not copy its files".into())),
    };
    let found = inventory.pods.find(pvc.meta.namespace(), &pod);
    let found = found.ok_or(NoWay::Unread("its pod"))?;
    let unread_agent = check_can_run(inventory, location.meta.namespace(), found)?;
    let selectors = if is_namespace_deleted {
        Err("it is being deleted".into())
    } else {
        selectors_for(inventory, found)
    };
    if let Ok(selectors) = &selectors {
        spec["orLabelSelectors"] = json!(selectors);
    }
    let others = inventory.claims.in_namespace(pvc.meta.namespace());
    let others = others
        .map(|other| &**other)
        .filter(|other| other.meta.key != pvc.meta.key)
        .filter(|other| matches!(method_of(inventory, &spec, other), Method::FileSystem(_)))
        .collect();
    Ok(FileBackup {
        location,
        pod,
        spec,
        unread_agent,
        whole_namespace: selectors.err(),
        others,
    })
}

/// Refuses a pod whose files the Velero in this namespace cannot copy now. Returns the reason if its pods
/// were not read.
fn check_can_run(inventory: &Inventory, velero: &str, pod: &Pod) -> Result<Option<Text>, NoWay> {
    let server = inventory.deployments.find(velero, "velero");
    if let Some(server) = server.filter(|server| server.ready == 0) {
        return Err(NoWay::VeleroDown(server.meta.key.clone()));
    }
    let mut agents = inventory.pods.in_namespace(velero);
    if agents.any(|agent| agent.node == pod.node && is_node_agent(agent)) {
        return Ok(None);
    }
    let unread = inventory.why_not_read(Kind::Pod, velero).map(Some);
    unread.ok_or_else(|| NoWay::NoNodeAgent(pod.node.clone().unwrap_or_default()))
}

/// Whether a pod is a working node agent. Their DaemonSet has a fixed name, with a suffix for Windows.
fn is_node_agent(pod: &Pod) -> bool {
    let owner = pod.meta.controller();
    let is_agent = pod.meta.labels.is("role", NODE_AGENT)
        || owner
            .is_some_and(|owner| owner.kind == "DaemonSet" && owner.name.starts_with(NODE_AGENT));
    is_agent && pod.is_ready() && pod.meta.deleting.is_none()
}

fn method_of(inventory: &Inventory, spec: &Value, pvc: &Claim) -> Method {
    let backup = Custom {
        body: json!({"spec": spec}),
        ..Custom::default()
    };
    let policies = Ok(VolumePolicies::default());
    method(inventory, &Filters::of(&backup), &policies, pvc)
}

/// Returns the label selectors of a pod and its workload, or the reason why they are not enough.
/// Velero selects only by label. A pod brings its PVCs, but not the other objects that it names.
fn selectors_for(inventory: &Inventory, pod: &Pod) -> Result<Vec<Value>, String> {
    if let Some(needed) = first_named_object(&pod.spec) {
        return Err(format!("the pod needs {needed} to start again"));
    }
    let selector = |object: &ObjectRef| {
        let found = inventory.object(object);
        let labels = found.iter().flat_map(|found| found.meta().labels.iter());
        let labels: Map<String, Value> = labels
            .map(|(key, value)| (key.to_string(), Value::from(&**value)))
            .collect();
        if labels.is_empty() {
            return Err(format!("no label is known that selects {}", object.short()));
        }
        Ok(json!({"matchLabels": labels}))
    };
    let objects = [Some(pod.reference()), inventory.top_owner(&pod.meta)];
    let selectors = objects.iter().flatten().map(selector);
    let mut selectors = selectors.collect::<Result<Vec<_>, _>>()?;
    selectors.dedup();
    Ok(selectors)
}

/// Describes an object of the user's that a pod cannot start without, other than its PVCs.
fn first_named_object(pod: &PodSpec) -> Option<String> {
    // The platform creates these in every namespace.
    const PLATFORM: [&str; 2] = ["kube-root-ca.crt", "openshift-service-ca.crt"];
    const PLATFORM_PULL_SECRET: &str = "default-dockercfg-";
    let config_map =
        |name: &Text| (!PLATFORM.contains(&name.as_str())).then(|| format!("ConfigMap {name}"));
    let secret = |name: &Text| Some(format!("Secret {name}"));
    let mounted = pod.volumes.iter().find_map(|volume| match &volume.source {
        VolumeSource::ConfigMap(source) => config_map(&source.name),
        VolumeSource::Secret(source) => secret(&source.name),
        VolumeSource::Csi(_, Some(name)) => secret(name),
        VolumeSource::Projected(sources) => sources.iter().find_map(|source| match source {
            ProjectedSource::ConfigMap(source) => config_map(&source.name),
            ProjectedSource::Secret(source) => secret(&source.name),
        }),
        _ => None,
    });
    let variables = pod.all_containers().flat_map(|container| &container.env);
    let variables = variables.filter_map(|variable| match &variable.value {
        EnvValue::ConfigMap(name, ..) => config_map(name),
        EnvValue::Secret(name, ..) => secret(name),
        _ => None,
    });
    let sources = pod
        .all_containers()
        .flat_map(|container| &container.env_from);
    let sources = sources.filter_map(|source| match source {
        EnvFrom::ConfigMap(name, _) => config_map(name),
        EnvFrom::Secret(name, _) => secret(name),
    });
    let pull_secrets = pod.pull_secrets.iter();
    let pull_secrets = pull_secrets.filter(|name| !name.starts_with(PLATFORM_PULL_SECRET));
    let account = pod.service_account_name();
    let account = (account != "default").then(|| format!("ServiceAccount {account}"));
    let all = mounted.into_iter().chain(variables).chain(sources);
    all.chain(pull_secrets.filter_map(secret))
        .chain(account)
        .next()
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

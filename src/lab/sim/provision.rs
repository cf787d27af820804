//! The simulated provisioners, which create PVs for PVCs.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::{
    democratic_csi::{self, DEADLINE},
    snapshots,
};
use crate::lab::{
    objects::{event, items, mebi, put, text},
    world::World,
};

const CLAIM: &str = "PersistentVolumeClaim";
const VOLUME: &str = "PersistentVolume";
/// The driver whose volumes are on the local disks of one node.
const LOCAL: &str = "topolvm.io";
/// The finalizer that keeps a PV while it is bound.
pub(crate) const PROTECTION: &str = "kubernetes.io/pv-protection";

/// Provisions PVs for PVCs whose driver works, and records an event with the reason for the others.
/// Releases PVCs that are deleted and no longer in use.
pub(crate) fn reconcile_pvcs(world: &World, at: Timestamp) {
    for claim in world.shared(CLAIM, |_| true) {
        let namespace = text(&claim, "/metadata/namespace");
        let name = text(&claim, "/metadata/name");
        if !claim["metadata"]["deletionTimestamp"].is_null() {
            release(world, namespace, name);
            continue;
        }
        if claim["status"]["phase"] == "Bound" {
            grow(world, &claim);
            continue;
        }
        if super::volumes::bind_existing(world, &claim, at) {
            continue;
        }
        let Some(class) = world.find("StorageClass", "", text(&claim, "/spec/storageClassName"))
        else {
            continue;
        };
        let driver = text(&class, "/provisioner");
        let fault = world.fault(&class).unwrap_or_default();
        match fault.as_str() {
            "" if is_provisioner_ready(world, driver) => {
                match snapshots::missing_source(world, &claim) {
                    Some(message) => event(world, &claim, true, "ProvisioningFailed", &message, at),
                    None => bind(world, &claim, &class, at),
                }
            }
            "csi-unreachable" => record_failure(world, &claim, at),
            _ => record_waiting(world, &claim, driver, at),
        }
    }
}

/// Returns the names of the PVCs that a pod mounts.
pub(crate) fn claims_of(pod: &Value) -> impl Iterator<Item = &str> {
    let volumes = pod["spec"]["volumes"].as_array().into_iter().flatten();
    volumes.filter_map(|volume| volume["persistentVolumeClaim"]["claimName"].as_str())
}

fn local_volumes<'a>(world: &'a World, pod: &'a Value) -> impl Iterator<Item = Value> + 'a {
    claims_of(pod)
        .filter_map(|name| world.find(CLAIM, text(pod, "/metadata/namespace"), name))
        .filter_map(|claim| world.find(VOLUME, "", text(&claim, "/spec/volumeName")))
        .filter(|volume| volume["spec"]["csi"]["driver"] == LOCAL)
}

/// Returns the node that holds a local volume of the pod.
pub(crate) fn pinned_to(world: &World, pod: &Value) -> Option<String> {
    let node = "/spec/nodeAffinity/required/nodeSelectorTerms/0/matchExpressions/0/values/0";
    local_volumes(world, pod).find_map(|volume| Some(volume.pointer(node)?.as_str()?.to_owned()))
}

/// Permanently pins the pod's local volumes to the node of their first pod.
pub(crate) fn pin(world: &World, pod: &Value, node: &str) {
    let rule = json!({"key": "topology.topolvm.io/node", "operator": "In", "values": [node]});
    for volume in
        local_volumes(world, pod).filter(|volume| volume["spec"]["nodeAffinity"].is_null())
    {
        world.edit(VOLUME, "", text(&volume, "/metadata/name"), |stored| {
            stored["spec"]["nodeAffinity"] =
                json!({"required": {"nodeSelectorTerms": [{"matchExpressions": [rule]}]}});
        });
    }
}

/// Records that the driver started provisioning but could not reach its backend.
fn record_failure(world: &World, claim: &Value, at: Timestamp) {
    democratic_csi::time_out(world, claim, at);
    let namespace = text(claim, "/metadata/namespace");
    let name = text(claim, "/metadata/name");
    event(
        world,
        claim,
        false,
        "Provisioning",
        &format!("External provisioner is provisioning volume for claim \"{namespace}/{name}\""),
        at,
    );
    event(
        world,
        claim,
        true,
        "ProvisioningFailed",
        &format!(
            "failed to provision volume with StorageClass \"{}\": {DEADLINE}",
            text(claim, "/spec/storageClassName")
        ),
        at,
    );
}

/// Binds a PVC whose StorageClass exists, whether or not its provisioner is running.
pub(crate) fn bind_by_class(world: &World, namespace: &str, name: &str, at: Timestamp) {
    let Some(claim) = world.find(CLAIM, namespace, name) else {
        return;
    };
    if let Some(class) = world.find("StorageClass", "", text(&claim, "/spec/storageClassName")) {
        bind(world, &claim, &class, at);
    }
}

/// Parses a size into MiB. Returns 0 if there is none.
fn size(text: &Value) -> i64 {
    mebi(text.as_str().unwrap_or_default())
}

/// Returns the API server's error message if the requested size would shrink a PVC.
pub(crate) fn shrink_error(wanted: &Value, live: &Value) -> Option<String> {
    let requested = size(&wanted["spec"]["resources"]["requests"]["storage"]);
    let less = requested > 0 && requested < size(&live["status"]["capacity"]["storage"]);
    (less && wanted["kind"] == CLAIM).then(|| {
        let name = text(live, "/metadata/name");
        format!(
            "{CLAIM} \"{name}\" is invalid: spec.resources.requests.storage: Forbidden: field can not be less than status.capacity"
        )
    })
}

/// Returns whether a PVC's StorageClass allows volume expansion.
pub(crate) fn may_grow(world: &World, claim: &Value) -> bool {
    let class = text(claim, "/spec/storageClassName");
    let class = world.find("StorageClass", "", class);
    class.is_some_and(|class| class["allowVolumeExpansion"] == true)
}

/// Expands a bound PVC that requests more than its capacity.
fn grow(world: &World, claim: &Value) {
    let wanted = &claim["spec"]["resources"]["requests"]["storage"];
    if size(wanted) > size(&claim["status"]["capacity"]["storage"]) {
        let namespace = text(claim, "/metadata/namespace");
        let name = text(claim, "/metadata/name");
        world.edit(VOLUME, "", text(claim, "/spec/volumeName"), |stored| {
            stored["spec"]["capacity"]["storage"] = wanted.clone();
        });
        world.edit(CLAIM, namespace, name, |stored| {
            stored["status"]["capacity"]["storage"] = wanted.clone();
        });
    }
}

/// Returns whether the driver's provisioner is ready.
fn is_provisioner_ready(world: &World, driver: &str) -> bool {
    let stem = driver.rsplit('.').next().unwrap_or(driver);
    let provisioner = if driver == LOCAL {
        "lvms-operator".to_owned()
    } else {
        format!("{stem}-democratic-csi-controller")
    };
    let running = world.matching("Deployment", |deployment| {
        text(deployment, "/metadata/name") == provisioner
            && deployment["status"]["readyReplicas"].as_i64().unwrap_or(0) > 0
    });
    !running.is_empty()
}

fn record_waiting(world: &World, claim: &Value, driver: &str, at: Timestamp) {
    event(
        world,
        claim,
        false,
        "ExternalProvisioning",
        &format!(
            "Waiting for a volume to be created either by the external provisioner '{driver}' or manually by the system administrator. If volume creation is delayed, please verify that the provisioner is running and correctly registered."
        ),
        at,
    );
}

fn release(world: &World, namespace: &str, name: &str) {
    let users = world.matching_in("Pod", namespace, |pod| {
        // An unscheduled pod does not protect the PVC.
        pod["spec"]["nodeName"].is_string() && claims_of(pod).any(|pvc_name| pvc_name == name)
    });
    if !users.is_empty() {
        return;
    }
    world.edit(CLAIM, namespace, name, |claim| {
        let mut others = items(&claim["metadata"]["finalizers"]).to_vec();
        others.retain(|finalizer| finalizer != "kubernetes.io/pvc-protection");
        claim["metadata"]["finalizers"] = json!(others);
    });
}

fn bind(world: &World, claim: &Value, class: &Value, at: Timestamp) {
    let driver = text(class, "/provisioner");
    let policy = class["reclaimPolicy"].as_str().unwrap_or("Delete");
    let namespace = text(claim, "/metadata/namespace");
    let name = text(claim, "/metadata/name");
    let volume = format!("pvc-{}", text(claim, "/metadata/uid"));
    let size = claim["spec"]["resources"]["requests"]["storage"].clone();
    let mut backend = json!({"driver": driver, "volumeHandle": volume});
    if driver.contains("nfs") {
        backend["volumeAttributes"] = json!({"server": "172.16.160.100", "share": format!("/mnt/tank/k8s/{volume}"), "node_attach_driver": "nfs"});
    }
    if let Some(protocol) = driver.strip_prefix("org.democratic-csi.truenas-") {
        backend["volumeAttributes"]["provisioner_driver"] =
            json!(format!("freenas-api-{protocol}"));
        democratic_csi::create_volume(world, claim, at);
    }
    put(
        world,
        json!({"kind": VOLUME, "metadata": {"name": volume, "annotations": {"pv.kubernetes.io/provisioned-by": driver}, "finalizers": [PROTECTION]}, "spec": {"accessModes": claim["spec"]["accessModes"], "capacity": {"storage": size}, "claimRef": {"kind": CLAIM, "namespace": namespace, "name": name, "uid": claim["metadata"]["uid"]}, "csi": backend, "persistentVolumeReclaimPolicy": policy, "storageClassName": claim["spec"]["storageClassName"], "volumeMode": "Filesystem"}, "status": {"phase": "Bound"}}),
        at,
    );
    world.edit(CLAIM, namespace, name, |claim| {
        claim["spec"]["volumeName"] = json!(volume);
        claim["status"] = json!({"phase": "Bound", "accessModes": claim["spec"]["accessModes"], "capacity": {"storage": size}});
    });
    event(
        world,
        claim,
        false,
        "ProvisioningSucceeded",
        &format!("Successfully provisioned volume {volume}"),
        at,
    );
}

//! The virt-launcher pods that VMs run in, and KubeVirt's response to their eviction.

use axum::response::Response;
use jiff::Timestamp;
use serde_json::{Value, json};

use super::schedule;
use crate::lab::{
    kube::response,
    objects::{put, stamp, text},
    world::World,
};

const VMI: &str = "VirtualMachineInstance";
/// The label that holds the VM's name.
const MACHINE: &str = "vm.kubevirt.io/name";
/// Memory in MiB for KubeVirt's own processes in the pod.
const OWN: i64 = 260;
/// MiB for each virtual CPU.
const PER_CPU: i64 = 8;

/// Returns a VM's launcher pods, including those that are terminating or have finished.
pub fn of(world: &World, namespace: &str, machine: &str) -> Vec<Value> {
    world.some("Pod", |pod| {
        text(pod, "/metadata/namespace") == namespace
            && pod["metadata"]["labels"][MACHINE] == machine
    })
}

/// Returns whether a pod is neither terminating nor finished.
pub fn lives(pod: &Value) -> bool {
    pod["metadata"]["deletionTimestamp"].is_null()
        && !matches!(text(pod, "/status/phase"), "Succeeded" | "Failed")
}

/// Creates the pod that a VMI runs in, or the target pod of a migration.
pub fn make(world: &World, instance: &Value, migration: Option<&Value>, at: Timestamp) {
    let meta = &instance["metadata"];
    let name = text(instance, "/metadata/name");
    let mut labels = json!({"kubevirt.io": "virt-launcher", "kubevirt.io/created-by": meta["uid"], MACHINE: name});
    let mut spec = spec(instance);
    if let Some(migration) = migration {
        labels["kubevirt.io/migrationJobUID"] = migration["metadata"]["uid"].clone();
        let own = json!({"matchLabels": {"kubevirt.io/created-by": meta["uid"]}});
        spec["affinity"] = json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{"labelSelector": own, "topologyKey": "kubernetes.io/hostname"}]}});
    }
    let owner = json!({"apiVersion": "kubevirt.io/v1", "kind": VMI, "name": name, "uid": meta["uid"], "controller": true, "blockOwnerDeletion": true});
    let pod = json!({"kind": "Pod", "metadata": {"namespace": meta["namespace"], "generateName": format!("virt-launcher-{name}-"), "labels": labels, "annotations": {"kubevirt.io/domain": name, "openshift.io/scc": "kubevirt-controller"}, "ownerReferences": [owner]}, "spec": spec, "status": {"phase": "Pending", "qosClass": "Burstable"}});
    put(world, pod, at);
}

fn spec(instance: &Value) -> Value {
    let domain = &instance["spec"]["domain"];
    let cores = domain["cpu"]["cores"].as_i64().unwrap_or(1);
    let guest = schedule::mebi(text(domain, "/memory/guest"));
    // KubeVirt adds the guest's page tables and its own processes to the guest's memory.
    let memory = guest + guest / 512 + PER_CPU * cores + OWN;
    let cpu = match &domain["resources"]["requests"]["cpu"] {
        Value::Null => json!(format!("{}m", cores * 100)),
        asked => asked.clone(),
    };
    let devices = json!({"devices.kubevirt.io/kvm": "1", "devices.kubevirt.io/tun": "1", "devices.kubevirt.io/vhost-net": "1"});
    let mut requests = devices.clone();
    requests["cpu"] = cpu;
    requests["memory"] = json!(format!("{memory}Mi"));
    let mut volumes = vec![json!({"name": "libvirt-runtime", "emptyDir": {}})];
    let mut mounts = vec![json!({"name": "libvirt-runtime", "mountPath": "/var/run/libvirt"})];
    for disk in instance["spec"]["volumes"].as_array().into_iter().flatten() {
        let name = text(disk, "/name");
        let path = format!("/var/run/kubevirt-private/vmi-disks/{name}");
        mounts.push(json!({"name": name, "mountPath": path}));
        volumes.push(disk.clone());
    }
    let mut selector = json!({"kubernetes.io/arch": "amd64", "kubevirt.io/schedulable": "true"});
    for (label, value) in instance["spec"]["nodeSelector"]
        .as_object()
        .into_iter()
        .flatten()
    {
        selector[label] = value.clone();
    }
    json!({"containers": [{"name": "compute", "image": "quay.io/kubevirt/virt-launcher:v1.6.2", "imagePullPolicy": "IfNotPresent", "command": ["/usr/bin/virt-launcher-monitor"], "resources": {"requests": requests, "limits": devices}, "volumeMounts": mounts}], "volumes": volumes, "nodeSelector": selector, "restartPolicy": "Never", "schedulerName": "default-scheduler", "terminationGracePeriodSeconds": 210, "securityContext": {"runAsUser": 107}})
}

/// Marks a VM's launcher pods for deletion.
pub fn stop(world: &World, pods: &[Value], at: Timestamp) {
    for pod in pods {
        let (namespace, name) = (
            text(pod, "/metadata/namespace"),
            text(pod, "/metadata/name"),
        );
        world.edit("Pod", namespace, name, |pod| {
            if pod["metadata"]["deletionTimestamp"].is_null() {
                pod["metadata"]["deletionTimestamp"] = json!(stamp(at));
            }
        });
    }
}

/// Marks a pod as completed. A launcher stays in this state after its VM has migrated away.
pub fn complete(world: &World, pod: &Value, at: Timestamp) {
    let time = stamp(at);
    world.edit(
        "Pod",
        text(pod, "/metadata/namespace"),
        text(pod, "/metadata/name"),
        |pod| {
            let status = &mut pod["status"];
            status["phase"] = json!("Succeeded");
            for one in status["conditions"].as_array_mut().into_iter().flatten() {
                if matches!(text(one, "/type"), "Ready" | "ContainersReady") {
                    one["status"] = json!("False");
                    one["reason"] = json!("PodCompleted");
                    one["lastTransitionTime"] = json!(time);
                }
            }
            for one in status["containerStatuses"].as_array_mut().into_iter().flatten() {
                let began = one["state"]["running"]["startedAt"].clone();
                one["ready"] = json!(false);
                one["state"] = json!({"terminated": {"exitCode": 0, "reason": "Completed", "startedAt": began, "finishedAt": time}});
            }
        },
    );
}

/// Returns the response of KubeVirt's webhook to the eviction of a VM's pod. Either the VM is
/// migrated instead, or the eviction is denied because the VM is not migratable.
pub fn intercept(world: &World, pod: &Value, dry: bool) -> Option<Response> {
    let namespace = text(pod, "/metadata/namespace");
    let name = pod["metadata"]["labels"][MACHINE].as_str()?;
    let instance = world.find(VMI, namespace, name).filter(|_| lives(pod))?;
    if instance["spec"]["evictionStrategy"] != "LiveMigrate" {
        return None;
    }
    let conditions = instance["status"]["conditions"].as_array();
    let moves = conditions
        .into_iter()
        .flatten()
        .any(|one| one["type"] == "LiveMigratable" && one["status"] == "True");
    let why = if moves {
        if !dry {
            world.edit(VMI, namespace, name, |held| {
                held["status"]["evacuationNodeName"] = held["status"]["nodeName"].clone();
            });
        }
        format!("Eviction triggered evacuation of VMI \"{namespace}/{name}\"")
    } else {
        format!("VMI {name} is configured with an eviction strategy but is not live-migratable")
    };
    let message = format!(
        "admission webhook \"virt-launcher-eviction-interceptor.kubevirt.io\" denied the request: {why}"
    );
    Some(response::failure(429, "", &message, json!({})))
}

//! The virt-launcher pods that VMs run in, and KubeVirt's response to their eviction.

use axum::response::Response;
use jiff::Timestamp;
use serde_json::{Value, json};

use crate::lab::{
    kube::response,
    objects::{self, put, stamp, text},
    world::World,
};

const VMI: &str = "VirtualMachineInstance";
/// The label that holds the VM's name.
const VM_NAME_LABEL: &str = "vm.kubevirt.io/name";
/// Memory in MiB for KubeVirt's own processes in the pod.
const OVERHEAD_MIB: i64 = 260;
/// MiB for each virtual CPU.
const PER_CPU: i64 = 8;

/// Returns a VM's launcher pods, including those that are terminating or have finished.
pub fn pods_of(world: &World, namespace: &str, vm_name: &str) -> Vec<Value> {
    world.matching("Pod", |pod| {
        text(pod, "/metadata/namespace") == namespace
            && pod["metadata"]["labels"][VM_NAME_LABEL] == vm_name
    })
}

/// Returns whether a pod is neither terminating nor finished.
pub fn is_active(pod: &Value) -> bool {
    pod["metadata"]["deletionTimestamp"].is_null()
        && !matches!(text(pod, "/status/phase"), "Succeeded" | "Failed")
}

/// Creates the pod that a VMI runs in, or the target pod of a migration.
pub fn create_pod(world: &World, instance: &Value, migration: Option<&Value>, at: Timestamp) {
    let meta = &instance["metadata"];
    let name = text(instance, "/metadata/name");
    let mut labels = json!({"kubevirt.io": "virt-launcher", "kubevirt.io/created-by": meta["uid"], VM_NAME_LABEL: name});
    let mut spec = spec(instance);
    if let Some(migration) = migration {
        labels["kubevirt.io/migrationJobUID"] = migration["metadata"]["uid"].clone();
        let same_vmi = json!({"matchLabels": {"kubevirt.io/created-by": meta["uid"]}});
        spec["affinity"] = json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{"labelSelector": same_vmi, "topologyKey": "kubernetes.io/hostname"}]}});
    }
    let owner = json!({"apiVersion": "kubevirt.io/v1", "kind": VMI, "name": name, "uid": meta["uid"], "controller": true, "blockOwnerDeletion": true});
    let pod = json!({"kind": "Pod", "metadata": {"namespace": meta["namespace"], "generateName": format!("virt-launcher-{name}-"), "labels": labels, "annotations": {"kubevirt.io/domain": name, "openshift.io/scc": "kubevirt-controller"}, "ownerReferences": [owner]}, "spec": spec, "status": {"phase": "Pending", "qosClass": "Burstable"}});
    put(world, pod, at);
}

fn spec(instance: &Value) -> Value {
    let domain = &instance["spec"]["domain"];
    let cores = domain["cpu"]["cores"].as_i64().unwrap_or(1);
    let guest = objects::mebi(text(domain, "/memory/guest"));
    // KubeVirt adds the guest's page tables and its own processes to the guest's memory.
    let memory = guest + guest / 512 + PER_CPU * cores + OVERHEAD_MIB;
    let cpu = match &domain["resources"]["requests"]["cpu"] {
        Value::Null => json!(format!("{}m", cores * 100)),
        requested => requested.clone(),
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
            for condition in status["conditions"].as_array_mut().into_iter().flatten() {
                if matches!(text(condition, "/type"), "Ready" | "ContainersReady") {
                    condition["status"] = json!("False");
                    condition["reason"] = json!("PodCompleted");
                    condition["lastTransitionTime"] = json!(time);
                }
            }
            for container in status["containerStatuses"].as_array_mut().into_iter().flatten() {
                let began = container["state"]["running"]["startedAt"].clone();
                container["ready"] = json!(false);
                container["state"] = json!({"terminated": {"exitCode": 0, "reason": "Completed", "startedAt": began, "finishedAt": time}});
            }
        },
    );
}

/// Returns the response of KubeVirt's webhook to the eviction of a VM's pod. Either the VM is
/// migrated instead, or the eviction is denied because the VM is not migratable.
pub fn intercept(world: &World, pod: &Value, dry: bool) -> Option<Response> {
    let namespace = text(pod, "/metadata/namespace");
    let name = pod["metadata"]["labels"][VM_NAME_LABEL].as_str()?;
    let instance = world
        .find(VMI, namespace, name)
        .filter(|_| is_active(pod))?;
    if instance["spec"]["evictionStrategy"] != "LiveMigrate" {
        return None;
    }
    let conditions = instance["status"]["conditions"].as_array();
    let is_migratable = conditions
        .into_iter()
        .flatten()
        .any(|condition| condition["type"] == "LiveMigratable" && condition["status"] == "True");
    let cause = if is_migratable {
        if !dry {
            world.edit(VMI, namespace, name, |stored| {
                stored["status"]["evacuationNodeName"] = stored["status"]["nodeName"].clone();
            });
        }
        format!("Eviction triggered evacuation of VMI \"{namespace}/{name}\"")
    } else {
        format!("VMI {name} is configured with an eviction strategy but is not live-migratable")
    };
    let message = format!(
        "admission webhook \"virt-launcher-eviction-interceptor.kubevirt.io\" denied the request: {cause}"
    );
    Some(response::failure(429, "", &message, json!({})))
}

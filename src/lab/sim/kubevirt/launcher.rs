//! The virt-launcher pods that VMs run in.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::{VMI, claim_of, has_ended, is_deleted, key, owned_by};
use crate::lab::{
    objects::{self, items, put, stamp, text},
    world::World,
};

/// The label that holds the VM's name.
const VM_NAME_LABEL: &str = "vm.kubevirt.io/name";
/// The sidecar whose log is the serial console.
pub(super) const SERIAL: &str = "guest-console-log";
/// Memory in MiB for KubeVirt's own processes in the pod.
const OVERHEAD_MIB: i64 = 260;
/// MiB for each virtual CPU.
const PER_CPU: i64 = 8;

/// Returns a VMI's launcher pods, including those that are terminating or have finished.
pub(super) fn pods_of(world: &World, vmi: &Value) -> Vec<Value> {
    let (namespace, name) = key(vmi);
    world.matching_in("Pod", namespace, |pod| {
        pod["metadata"]["labels"][VM_NAME_LABEL] == name
    })
}

/// Returns the VMI of a launcher pod.
pub(crate) fn vmi_of(world: &World, pod: &Value) -> Option<Value> {
    let name = pod["metadata"]["labels"][VM_NAME_LABEL].as_str()?;
    let (namespace, _) = key(pod);
    world.find(VMI, namespace, name)
}

/// Returns the pod that the guest runs in or waits for, as opposed to the target of a migration.
pub(super) fn guest_pod<'a>(vmi: &Value, pods: &'a [Value]) -> Option<&'a Value> {
    let node = &vmi["status"]["nodeName"];
    let is_there = |pod: &Value| node.is_null() || pod["spec"]["nodeName"] == *node;
    pods.iter().find(|pod| is_active(pod) && is_there(pod))
}

/// Returns whether a pod is neither terminating nor finished.
pub(crate) fn is_active(pod: &Value) -> bool {
    !is_deleted(pod) && !has_ended(pod)
}

/// Creates the pod that a VMI runs in, or the target pod of a migration.
pub(super) fn create_pod(
    world: &World,
    instance: &Value,
    migration: Option<&Value>,
    at: Timestamp,
) {
    let meta = &instance["metadata"];
    let name = text(instance, "/metadata/name");
    let mut labels = json!({"kubevirt.io": "virt-launcher", "kubevirt.io/created-by": meta["uid"], VM_NAME_LABEL: name});
    let mut spec = spec(instance);
    if let Some(migration) = migration {
        labels["kubevirt.io/migrationJobUID"] = migration["metadata"]["uid"].clone();
        let added = migration["spec"]["addedNodeSelector"].as_object();
        for (label, value) in added.into_iter().flatten() {
            if spec["nodeSelector"][label].is_null() {
                spec["nodeSelector"][label] = value.clone();
            }
        }
        let same_vmi = json!({"matchLabels": {"kubevirt.io/created-by": meta["uid"]}});
        spec["affinity"] = json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [{"labelSelector": same_vmi, "topologyKey": "kubernetes.io/hostname"}]}});
    }
    let pod = json!({"kind": "Pod", "metadata": {"namespace": meta["namespace"], "generateName": format!("virt-launcher-{name}-"), "labels": labels, "annotations": {"kubevirt.io/domain": name, "openshift.io/scc": "kubevirt-controller"}, "ownerReferences": owned_by(instance)}, "spec": spec, "status": {"phase": "Pending", "qosClass": "Burstable"}});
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
    for disk in items(&instance["spec"]["volumes"]) {
        let name = text(disk, "/name");
        let path = format!("/var/run/kubevirt-private/vmi-disks/{name}");
        mounts.push(json!({"name": name, "mountPath": path}));
        volumes.push(match claim_of(disk) {
            Some(claim) => json!({"name": name, "persistentVolumeClaim": {"claimName": claim}}),
            None => json!({"name": name, "emptyDir": {}}),
        });
    }
    let mut selector = json!({"kubernetes.io/arch": "amd64", "kubevirt.io/schedulable": "true"});
    for (label, value) in instance["spec"]["nodeSelector"]
        .as_object()
        .into_iter()
        .flatten()
    {
        selector[label] = value.clone();
    }
    let image = "quay.io/kubevirt/virt-launcher:v1.6.2";
    let serial = json!({"name": SERIAL, "image": image, "command": ["/usr/bin/virt-tail"], "restartPolicy": "Always"});
    json!({"initContainers": [serial], "containers": [{"name": "compute", "image": image, "imagePullPolicy": "IfNotPresent", "command": ["/usr/bin/virt-launcher-monitor"], "resources": {"requests": requests, "limits": devices}, "volumeMounts": mounts}], "volumes": volumes, "nodeSelector": selector, "restartPolicy": "Never", "schedulerName": "default-scheduler", "terminationGracePeriodSeconds": 210, "securityContext": {"runAsUser": 107}})
}

/// Marks a VM's launcher pods for deletion.
pub(super) fn stop<'a>(world: &World, pods: impl IntoIterator<Item = &'a Value>, at: Timestamp) {
    for pod in pods {
        let (namespace, name) = key(pod);
        world.edit("Pod", namespace, name, |pod| {
            if pod["metadata"]["deletionTimestamp"].is_null() {
                pod["metadata"]["deletionTimestamp"] = json!(stamp(at));
            }
        });
    }
}

/// Marks a pod as completed. A launcher stays in this state after its VM has migrated away.
pub(crate) fn complete(world: &World, pod: &Value, at: Timestamp) {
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

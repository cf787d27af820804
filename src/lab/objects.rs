//! Builders for Kubernetes objects as the API server stores them.

use serde_json::{Value, json};

use super::{
    scenario::workloads::{PvcRow, WorkloadRow},
    world::World,
};

/// Returns the value at a JSON pointer. `Value::pointer` allocates for each step, which slows the
/// start of a lab.
pub(super) fn field<'v>(object: &'v Value, path: &str) -> Option<&'v Value> {
    let step = |value: &'v Value, step: &str| match value {
        Value::Array(items) => items.get(step.parse::<usize>().ok()?),
        other => other.get(step),
    };
    if path.contains('~') {
        object.pointer(path)
    } else {
        path.split('/').skip(1).try_fold(object, step)
    }
}

/// Returns the string at a JSON pointer, or an empty string if there is none.
pub(super) fn text<'v>(object: &'v Value, path: &str) -> &'v str {
    field(object, path)
        .and_then(Value::as_str)
        .unwrap_or_default()
}

/// Returns the items of the list at a JSON pointer, or none if there is no list.
pub(super) fn list<'v>(object: &'v Value, path: &str) -> &'v [Value] {
    field(object, path).map_or(&[], items)
}

/// Returns the items of a list, or none for any other value.
pub(super) fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// Formats a timestamp as the API does.
pub(super) fn stamp(at: jiff::Timestamp) -> String {
    at.strftime("%Y-%m-%dT%H:%M:%SZ").to_string()
}

/// Creates an object unless it already exists.
pub(super) fn put(world: &World, object: Value, at: jiff::Timestamp) {
    if world.create(object, &stamp(at)).is_err() {
        tracing::debug!("object already exists in the lab");
    }
}

/// Builds a Namespace.
pub(super) fn namespace(name: &str) -> Value {
    json!({"kind": "Namespace", "metadata": {"name": name, "labels": {"kubernetes.io/metadata.name": name}}, "spec": {"finalizers": ["kubernetes"]}, "status": {"phase": "Active"}})
}

/// Builds a Node.
pub(super) fn node(name: &str, address: &str, worker_label: &str) -> Value {
    let condition = |kind: &str, status: &str, reason: &str, message: &str| json!({"type": kind, "status": status, "reason": reason, "message": message, "lastHeartbeatTime": stamp(jiff::Timestamp::now()), "lastTransitionTime": "2026-01-02T08:00:00Z"});
    let size = json!({"cpu": "24", "memory": "131072Mi", "pods": "250", "ephemeral-storage": "480Gi", "devices.kubevirt.io/kvm": "1k", "devices.kubevirt.io/tun": "1k", "devices.kubevirt.io/vhost-net": "1k"});
    json!({
        "kind": "Node",
        "metadata": {"name": name, "labels": {"kubernetes.io/hostname": name, "kubernetes.io/arch": "amd64", "kubernetes.io/os": "linux", "node-role.kubernetes.io/control-plane": "", "node-role.kubernetes.io/worker": "", "kubevirt.io/schedulable": "true", "topology.topolvm.io/node": name, "network": worker_label}},
        "spec": {},
        "status": {
            "capacity": size, "allocatable": {"cpu": "23500m", "memory": "128000Mi", "pods": "250", "ephemeral-storage": "440Gi", "devices.kubevirt.io/kvm": "1k", "devices.kubevirt.io/tun": "1k", "devices.kubevirt.io/vhost-net": "1k"},
            "conditions": [condition("MemoryPressure", "False", "KubeletHasSufficientMemory", "kubelet has sufficient memory available"), condition("DiskPressure", "False", "KubeletHasNoDiskPressure", "kubelet has no disk pressure"), condition("PIDPressure", "False", "KubeletHasSufficientPID", "kubelet has sufficient PID available"), condition("Ready", "True", "KubeletReady", "kubelet is posting ready status")],
            "addresses": [{"type": "InternalIP", "address": address}, {"type": "Hostname", "address": name}],
            "nodeInfo": {"kubeletVersion": "v1.33.5", "osImage": "Red Hat Enterprise Linux CoreOS 9.6.20251125-0", "kernelVersion": "5.14.0-570.60.1.el9_6.x86_64", "containerRuntimeVersion": "cri-o://1.33.5-2", "architecture": "amd64", "operatingSystem": "linux", "machineID": name, "systemUUID": name, "bootID": name, "kubeProxyVersion": "v1.33.5"}
        }
    })
}

/// Builds a StorageClass.
pub(super) fn class(name: &str, provisioner: &str, binding: &str, default: bool) -> Value {
    json!({"kind": "StorageClass", "metadata": {"name": name, "annotations": {"storageclass.kubernetes.io/is-default-class": default.to_string()}}, "provisioner": provisioner, "reclaimPolicy": "Delete", "volumeBindingMode": binding, "allowVolumeExpansion": true})
}

/// Builds a PVC.
pub(super) fn claim(store: &PvcRow) -> Value {
    json!({"kind": "PersistentVolumeClaim", "metadata": {"namespace": store.namespace, "name": store.name, "labels": {"velero.io/backup": "true"}, "annotations": {"argocd.argoproj.io/sync-options": "Delete=confirm"}, "finalizers": ["kubernetes.io/pvc-protection"]}, "spec": {"accessModes": [store.mode], "resources": {"requests": {"storage": store.size}}, "storageClassName": store.class, "volumeMode": "Filesystem"}, "status": {"phase": "Pending"}})
}

/// Builds a workload.
pub(super) fn workload(load: &WorkloadRow) -> Value {
    let labels = json!({"app": load.name});
    let mut spec = json!({"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod_spec(load)}});
    if load.kind != "DaemonSet" {
        spec["replicas"] = json!(load.replicas);
    }
    if load.kind == "Deployment" {
        spec["strategy"] =
            json!({"type": if load.claim.is_none() { "RollingUpdate" } else { "Recreate" }});
    }
    if load.kind == "StatefulSet" {
        spec["serviceName"] = json!(load.name);
    }
    let mut object = json!({"kind": load.kind, "metadata": {"namespace": load.namespace, "name": load.name, "labels": labels}, "spec": spec, "status": {}});
    if load.has_mounts() && load.memory > 8192 {
        object["metadata"]["annotations"] =
            json!({"redbutton/why": "transcodes for three screens at once"});
    }
    object
}

fn pod_spec(load: &WorkloadRow) -> Value {
    let probe = |path: &str| json!({"httpGet": {"path": path, "port": 8080, "scheme": "HTTP"}, "periodSeconds": 10, "timeoutSeconds": 1, "failureThreshold": 3, "successThreshold": 1});
    let mut container = json!({"name": load.name, "image": load.image, "imagePullPolicy": "IfNotPresent", "resources": {"requests": {"cpu": format!("{}m", load.cpu), "memory": format!("{}Mi", load.memory)}, "limits": {"memory": format!("{}Mi", load.limit)}}, "ports": [{"containerPort": 8080, "protocol": "TCP"}], "livenessProbe": probe("/healthz"), "readinessProbe": probe("/ready")});
    let mut mounts = Vec::new();
    let mut volumes = Vec::new();
    if let Some((claim, path)) = load.claim {
        mounts.push(json!({"name": "data", "mountPath": path}));
        volumes.push(json!({"name": "data", "persistentVolumeClaim": {"claimName": claim}}));
    }
    if load.has_mounts() {
        mounts.push(json!({"name": "media", "mountPath": "/mnt/media", "mountPropagation": "HostToContainer"}));
        volumes.push(json!({"name": "media", "emptyDir": {}}));
        mounts.push(json!({"name": "library", "mountPath": "/mnt/media/local", "readOnly": true}));
        volumes.push(json!({"name": "library", "persistentVolumeClaim": {"claimName": "media-library", "readOnly": true}}));
    }
    container["volumeMounts"] = json!(mounts);
    let mut containers = vec![container];
    if load.has_mounts() {
        containers.extend([
            cloud_mount("zurg", "/mnt/media/__all__"),
            cloud_mount("torbox", "/mnt/media/torrents"),
        ]);
    }
    let mut spec = json!({"containers": containers, "volumes": volumes, "restartPolicy": "Always", "serviceAccountName": load.name, "schedulerName": "default-scheduler", "terminationGracePeriodSeconds": 30, "securityContext": {}});
    if let Some(links) = load.links() {
        spec["nodeSelector"] = json!({"network": links});
    }
    if load.has_mounts() {
        spec["securityContext"] = json!({"runAsNonRoot": true, "runAsUser": 1000, "fsGroup": 1000, "seccompProfile": {"type": "RuntimeDefault"}});
        spec["containers"][0]["securityContext"] =
            json!({"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}});
        spec["affinity"] = json!({"nodeAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [{"weight": 100, "preference": {"matchExpressions": [{"key": "network", "operator": "In", "values": ["10g"]}]}}]}});
    }
    spec
}

/// Builds a sidecar container that mounts cloud storage for a media application.
fn cloud_mount(remote: &str, path: &str) -> Value {
    json!({"name": format!("rclone-{remote}"), "image": "docker.io/rclone/rclone:1.71.2", "imagePullPolicy": "IfNotPresent", "command": ["/bin/sh", "-c"], "args": [format!("rclone mount {remote}: {path} --allow-other --vfs-cache-mode writes")], "securityContext": {"privileged": true}, "resources": {"requests": {"cpu": "100m", "memory": "256Mi"}, "limits": {"memory": "1Gi"}}, "volumeMounts": [{"name": "media", "mountPath": "/mnt/media", "mountPropagation": "Bidirectional"}]})
}

/// Builds a Service for a workload.
pub(super) fn service(namespace: &str, name: &str, port: u16) -> Value {
    json!({"kind": "Service", "metadata": {"namespace": namespace, "name": name}, "spec": {"type": "ClusterIP", "clusterIP": format!("172.30.{}.{}", name.len(), port % 250), "selector": {"app": name}, "ports": [{"name": "main", "port": port, "targetPort": port, "protocol": "TCP"}]}})
}

/// Minimum number of seconds between increments of a repeated event's count.
const EVENT_REPEAT_SECONDS: i64 = 15;

/// Returns the component that reports events with this reason.
fn reporter(reason: &str) -> &'static str {
    match reason {
        "Scheduled" | "FailedScheduling" => "default-scheduler",
        "ScalingReplicaSet" => "deployment-controller",
        "ExternalProvisioning" => "persistentvolume-controller",
        "Provisioning" | "ProvisioningFailed" | "ProvisioningSucceeded" => "external-provisioner",
        "VolumeGroupFailed" => "vg-manager",
        "Migrated" | "SyncFailed" | "IOerror" | "ShuttingDown" | "Stopped" | "Deleted" => {
            "virt-handler"
        }
        "FailedMigration" | "migrationTargetPodUnschedulable" => "virtualmachine-controller",
        _ => "kubelet",
    }
}

/// Records an event. If one with the same object, reason and message exists, its count is
/// incremented.
pub(super) fn event(
    world: &World,
    involved: &Value,
    warning: bool,
    reason: &str,
    message: &str,
    at: jiff::Timestamp,
) {
    let namespace = involved["metadata"]["namespace"]
        .as_str()
        .unwrap_or("default")
        .to_owned();
    let name = involved["metadata"]["name"].as_str().unwrap_or_default();
    // The instances of a VM share its name.
    let instance = match involved["kind"].as_str() {
        Some("VirtualMachineInstance") => text(involved, "/metadata/uid"),
        _ => "",
    };
    let digest = message
        .bytes()
        .chain(instance.bytes())
        .fold(1_469_598_103_934_665_603_u64, |hash, byte| {
            (hash ^ u64::from(byte)).wrapping_mul(1_099_511_628_211)
        });
    let event_name = format!("{name}.{:x}", digest ^ (reason.len() as u64) << 8);
    let time = stamp(at);
    if let Some(existing) = world.find("Event", &namespace, &event_name) {
        let last = existing["lastTimestamp"]
            .as_str()
            .and_then(|last| last.parse().ok());
        if last.is_some_and(|last: jiff::Timestamp| {
            at.as_second() - last.as_second() < EVENT_REPEAT_SECONDS
        }) {
            return;
        }
        world.edit("Event", &namespace, &event_name, |stored| {
            stored["count"] = json!(stored["count"].as_i64().unwrap_or(1) + 1);
            stored["lastTimestamp"] = json!(time);
        });
        return;
    }
    let kind = involved["kind"].as_str().unwrap_or_default();
    let component = reporter(reason);
    // A kubelet does not know the UID of its own node.
    let by_its_kubelet = kind == "Node" && component == "kubelet";
    let uid = if by_its_kubelet {
        &json!(name)
    } else {
        &involved["metadata"]["uid"]
    };
    let object = json!({"kind": kind, "namespace": involved["metadata"]["namespace"], "name": name, "uid": uid, "apiVersion": involved["apiVersion"], "resourceVersion": involved["metadata"]["resourceVersion"]});
    put(
        world,
        json!({"kind": "Event", "metadata": {"namespace": namespace, "name": event_name}, "involvedObject": object, "reason": reason, "message": message, "type": if warning { "Warning" } else { "Normal" }, "source": {"component": component}, "firstTimestamp": time, "lastTimestamp": time, "count": 1, "reportingComponent": component, "reportingInstance": ""}),
        at,
    );
}

/// Parses a size into MiB.
pub(super) fn mebi(text: &str) -> i64 {
    let number = text.trim_end_matches(char::is_alphabetic);
    let factor = match &text[number.len()..] {
        "Ti" => 1_048_576.0,
        "Gi" => 1024.0,
        "G" => 1e9 / 1_048_576.0,
        "M" => 1e6 / 1_048_576.0,
        "Mi" | "" => 1.0,
        _ => 0.0,
    };
    (number.parse::<f64>().unwrap_or(0.0) * factor) as i64
}

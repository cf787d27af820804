//! The pod template of a manifest.

use serde_json::{Value, json};

use crate::domain::{
    Container, PodSpec, PodVolume, Quantity, Security, VolumeSource,
    edit::FieldPath,
    json::{items, name, printed, text},
};

pub(super) const CONTAINER_LISTS: [&str; 2] = ["initContainers", "containers"];

/// Returns the path of the pod template in a kind. A pod is its own template.
pub(crate) fn path(kind: &str) -> FieldPath {
    FieldPath::of(match kind {
        "Pod" => &[],
        "CronJob" => &["spec", "jobTemplate", "spec", "template"],
        _ => &["spec", "template"],
    })
}

/// Returns the pod that a controller would create from a manifest, if that has a pod template.
pub(crate) fn pod_of(manifest: &Value) -> Option<Value> {
    let template = path(text(&manifest["kind"])).get(manifest)?;
    template["spec"]["containers"].as_array()?;
    let mut spec = template["spec"].clone();
    let mut volumes = items(&spec["volumes"]).to_vec();
    for pvc in items(&manifest["spec"]["volumeClaimTemplates"])
        .iter()
        .map(name)
    {
        volumes.retain(|volume| volume["name"] != pvc);
        volumes.push(json!({"name": pvc, "persistentVolumeClaim": {"claimName": pvc}}));
    }
    spec["volumes"] = volumes.into();
    spec["serviceAccountName"] = service_account(template).into();
    let metadata = json!({
        "generateName": format!("{}-", name(manifest)),
        "namespace": manifest["metadata"]["namespace"],
        "labels": template["metadata"]["labels"].as_object(),
        "annotations": template["metadata"]["annotations"].as_object(),
    });
    Some(json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec}))
}

pub(crate) fn service_account(pod: &Value) -> &str {
    let names = ["serviceAccountName", "serviceAccount"].map(|key| text(&pod["spec"][key]));
    names
        .into_iter()
        .find(|name| !name.is_empty())
        .unwrap_or("default")
}

pub(super) fn containers(pod: &Value) -> impl Iterator<Item = &Value> {
    CONTAINER_LISTS
        .into_iter()
        .flat_map(|list| items(&pod["spec"][list]))
}

pub(super) fn quantity(value: &Value) -> Option<Quantity> {
    (!value.is_null()).then(|| printed(value).parse().ok())?
}

/// Returns a pod with the fields of the inventory's spec that SCCs restrict.
pub(crate) fn of_spec(spec: &PodSpec) -> Value {
    let mut context = security_context(&spec.security);
    context["supplementalGroups"] = spec.supplemental_groups.as_slice().into();
    json!({"spec": {
        "serviceAccountName": spec.service_account_name(),
        "hostNetwork": spec.host_network,
        "hostPID": spec.host_pid,
        "hostIPC": spec.host_ipc,
        "securityContext": context,
        "volumes": Value::from_iter(spec.volumes.iter().filter_map(volume)),
        "containers": Value::from_iter(spec.containers.iter().map(|own| container(own))),
        "initContainers": Value::from_iter(spec.init_containers.iter().map(|own| container(own))),
    }})
}

fn container(container: &Container) -> Value {
    let ports = container
        .ports
        .iter()
        .map(|port| json!({"hostPort": port.host}));
    json!({
        "name": &*container.name,
        "ports": Value::from_iter(ports),
        "securityContext": security_context(&container.security),
    })
}

fn security_context(security: &Security) -> Value {
    json!({
        "runAsUser": security.run_as_user,
        "runAsNonRoot": security.run_as_non_root,
        "fsGroup": security.fs_group,
        "privileged": security.privileged,
        "allowPrivilegeEscalation": security.escalation,
        "readOnlyRootFilesystem": security.read_only_root,
        "capabilities": {"add": Value::from_iter(security.cap_add.iter().map(|name| &**name))},
        "seccompProfile": {"type": &*security.seccomp},
    })
}

fn volume(volume: &PodVolume) -> Option<Value> {
    let source = match volume.source {
        VolumeSource::Claim { .. } => "persistentVolumeClaim",
        VolumeSource::Ephemeral { .. } => "ephemeral",
        VolumeSource::Secret(_) => "secret",
        VolumeSource::ConfigMap(_) => "configMap",
        VolumeSource::Projected(_) => "projected",
        VolumeSource::EmptyDir { .. } => "emptyDir",
        VolumeSource::HostPath(..) => "hostPath",
        VolumeSource::Nfs(..) => "nfs",
        VolumeSource::Csi(..) => "csi",
        VolumeSource::Other => return None,
    };
    Some(json!({"name": &*volume.name, source: {}}))
}

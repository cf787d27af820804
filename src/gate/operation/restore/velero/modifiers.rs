//! The rules by which Velero changes objects before it creates them in another namespace.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value, json};

use crate::{
    domain::Text, gate::keep::pvc_record::TRACKING_ID,
    insight::volumes::backup::copies::CopiedVolume,
};

/// The scheduler of the restored pods that are not needed. It does not exist, so they never start.
pub(super) const NO_SCHEDULER: &str = "none";
/// The directory in which an idle pod has its volumes. Velero's helper expects them there.
pub(super) const MOUNTS: &str = "/restores";

/// What a pod does once Velero has written its files.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Idle {
    /// It waits in Velero's image, which is certain to start.
    Waits,
    /// It sleeps in the application's image, because Velero's may have no shell to look at the files.
    Sleeps,
}

fn conditions(resource: &str, name: Option<&str>) -> Value {
    let mut conditions = json!({"groupResource": resource});
    if let Some(name) = name {
        conditions["resourceNameRegex"] = format!("^{}$", name.replace('.', "[.]")).into();
    }
    conditions
}

/// A merge patch for the objects of a resource, or for one of them.
pub(super) fn merge(resource: &str, name: Option<&str>, patch: &Value) -> Value {
    json!({"conditions": conditions(resource, name), "mergePatches": [{"patchData": patch.to_string()}]})
}

/// Argo CD would take a copy with these marks for its own, and prune it.
pub(super) fn without_tracking(labels: BTreeSet<String>) -> Value {
    let labels: Map<String, Value> = labels.into_iter().map(|name| (name, Value::Null)).collect();
    let metadata = json!({"labels": labels, "annotations": {TRACKING_ID: null}});
    merge("**", None, &json!({"metadata": metadata}))
}

/// Has Velero write the files of the wanted PVCs and no others, without starting any application.
pub(super) fn only_files(volumes: &[CopiedVolume], wanted: &[Text], idle: Idle) -> Vec<Value> {
    // A pod gets no node unless a later rule has taken out its containers. Its annotations have the
    // restore hooks and the extra networks.
    let spec = json!({
        "schedulerName": NO_SCHEDULER,
        "terminationGracePeriodSeconds": 1,
        "affinity": {"podAffinity": null, "podAntiAffinity": null},
    });
    let mut rules = vec![merge(
        "pods",
        None,
        &json!({"metadata": {"annotations": null}, "spec": spec}),
    )];
    let mut pods: BTreeMap<&Text, Vec<_>> = BTreeMap::new();
    for volume in volumes {
        if let Some((pod, name)) = &volume.through {
            let pvc = volume.pvc.as_ref().filter(|pvc| wanted.contains(pvc));
            pods.entry(pod).or_default().push((name, pvc));
        }
    }
    rules.extend(
        pods.iter()
            .map(|(pod, volumes)| only_helper(pod, volumes, idle)),
    );
    rules
}

/// Leaves nothing of a pod but the init container that Velero has added, and an idle container with the
/// same mounts. Each copied volume comes with its PVC if it is wanted.
fn only_helper(pod: &str, copied: &[(&Text, Option<&Text>)], idle: Idle) -> Value {
    const HELPER: &str = "/spec/initContainers/0";
    let mut volumes = Vec::new();
    let mut mounts = Vec::new();
    for (name, pvc) in copied {
        volumes.push(match pvc {
            Some(pvc) => json!({"name": name, "persistentVolumeClaim": {"claimName": pvc}}),
            // Velero writes to a volume of any other type
            None => json!({"name": name, "downwardAPI": {}}),
        });
        mounts.extend(pvc.map(|_| json!({"name": name, "mountPath": format!("{MOUNTS}/{name}")})));
    }
    let set = |path: &str, value: &str| json!({"operation": "add", "path": path, "value": value});
    let copy = |from: &str, path: &str| json!({"operation": "copy", "from": from, "path": path});
    let mut patches = vec![
        json!({"operation": "test", "path": "/spec/initContainers/0/name", "value": "restore-wait"}),
        set("/spec/volumes", &json!(volumes).to_string()),
        set(
            "/spec/initContainers/0/volumeMounts",
            &json!(mounts).to_string(),
        ),
        copy(HELPER, "/spec/containers/0"),
    ];
    patches.extend(match idle {
        Idle::Waits => vec![set("/spec/containers/0/args", r#"["never"]"#)],
        Idle::Sleeps => vec![
            copy("/spec/containers/1/image", "/spec/containers/0/image"),
            set("/spec/containers/0/command", r#"["sleep"]"#),
            set("/spec/containers/0/args", r#"["2147483647"]"#),
        ],
    });
    // A list cannot be cut, so each is emptied while the other holds both containers.
    patches.extend([
        set("/spec/containers/0/name", "idle"),
        copy(HELPER, "/spec/containers/1"),
        set("/spec/initContainers", "[]"),
        copy("/spec/containers/1", HELPER),
        copy("/spec/containers/0", "/spec/initContainers/1"),
        set("/spec/containers", "[]"),
        copy("/spec/initContainers/1", "/spec/containers/0"),
        json!({"operation": "remove", "path": "/spec/initContainers/1"}),
    ]);
    if !mounts.is_empty() {
        patches.push(set("/spec/schedulerName", "default-scheduler"));
    }
    json!({"conditions": conditions("pods", Some(pod)), "patches": patches})
}

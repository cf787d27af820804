//! The simulated Velero's Restores. Like the real one, it runs one at a time, skips what exists, and
//! writes files only through a pod that it creates.

use jiff::Timestamp;
use regex::Regex;
use serde_json::{Value, json};

use super::velero::NAMESPACE;
use crate::lab::{
    kube::patch,
    objects::{items, namespace, put, stamp, text},
    world::World,
};

const LABEL: &str = "velero.io/restore-name";
/// The kinds in a Backup with their plurals, owners first.
const KINDS: [(&str, &str); 8] = [
    ("ConfigMap", "configmaps"),
    ("Service", "services"),
    ("PersistentVolumeClaim", "persistentvolumeclaims"),
    ("Deployment", "deployments"),
    ("StatefulSet", "statefulsets"),
    ("DaemonSet", "daemonsets"),
    ("ReplicaSet", "replicasets"),
    ("Pod", "pods"),
];

/// Returns the objects of a namespace that a Backup stores.
pub(super) fn contents(world: &World, namespace: &str) -> Vec<Value> {
    let kinds = KINDS.into_iter();
    kinds
        .flat_map(|(kind, _)| world.matching_in(kind, namespace, |_| true))
        .collect()
}

/// Runs one step of the current Restore, or starts the next.
pub(super) fn tick(world: &World, at: Timestamp) {
    let in_phase = |phase: &str| {
        let has_phase = |restore: &Value| text(restore, "/status/phase") == phase;
        let all = world.matching_in("Restore", NAMESPACE, has_phase);
        all.into_iter().next()
    };
    let (restore, status) = if let Some(restore) = in_phase("InProgress") {
        if !write_files(world, &restore, at) {
            return;
        }
        (
            restore,
            json!({"phase": "Completed", "completionTimestamp": stamp(at)}),
        )
    } else if let Some(restore) = in_phase("") {
        let status = start(world, &restore, at);
        (restore, status)
    } else {
        return;
    };
    world.edit(
        "Restore",
        NAMESPACE,
        text(&restore, "/metadata/name"),
        |stored| {
            for (field, value) in status.as_object().into_iter().flatten() {
                stored["status"][field] = value.clone();
            }
        },
    );
}

/// Creates the missing objects, and returns the first status.
fn start(world: &World, restore: &Value, at: Timestamp) -> Value {
    let spec = &restore["spec"];
    let backup = text(restore, "/spec/backupName");
    if world.find("Backup", NAMESPACE, backup).is_none() {
        let error = format!("Error retrieving backup: backup.velero.io \"{backup}\" not found");
        return json!({"phase": "FailedValidation", "validationErrors": [error]});
    }
    let includes = |list: &str, name: &str| {
        spec[list]
            .as_array()
            .is_none_or(|all| all.contains(&json!(name)))
    };
    for object in world.archived(backup) {
        let from = text(&object, "/metadata/namespace");
        let kind = KINDS.iter().find(|(kind, _)| object["kind"] == *kind);
        // KubeVirt's plugin skips the pod of a VM
        if includes("includedNamespaces", from)
            && object["metadata"]["labels"]["kubevirt.io"] != "virt-launcher"
            && kind.is_some_and(|(_, plural)| includes("includedResources", plural))
        {
            let into = spec["namespaceMapping"][from].as_str().unwrap_or(from);
            put(world, namespace(into), at);
            create(world, restore, &object, into, at);
        }
    }
    json!({"phase": "InProgress", "startTimestamp": stamp(at)})
}

fn create(world: &World, restore: &Value, stored: &Value, into: &str, at: Timestamp) {
    let meta = &stored["metadata"];
    let name = text(stored, "/metadata/name");
    let mut object = stored.clone();
    object["metadata"] = json!({"namespace": into, "name": name});
    for field in ["labels", "annotations", "finalizers"] {
        if let Some(value) = meta.get(field) {
            object["metadata"][field] = value.clone();
        }
    }
    object["metadata"]["labels"][LABEL] = restore["metadata"]["name"].clone();
    // Velero drops the owners, and the controllers then adopt what they select.
    let mut owner = meta["ownerReferences"][0].clone();
    if let Some(found) = world.find(text(&owner, "/kind"), into, text(&owner, "/name")) {
        owner["uid"] = found["metadata"]["uid"].clone();
        object["metadata"]["ownerReferences"] = json!([owner]);
    }
    if let Some(spec) = object.get_mut("spec").and_then(Value::as_object_mut) {
        spec.retain(|field, _| !matches!(field.as_str(), "volumeName" | "nodeName"));
        let is_pending = matches!(text(stored, "/kind"), "Pod" | "PersistentVolumeClaim");
        object["status"] = if is_pending {
            json!({"phase": "Pending"})
        } else {
            json!({})
        };
    }
    let copies = world.matching_in("PodVolumeBackup", NAMESPACE, |copy| {
        let pod = &copy["spec"]["pod"];
        copy["metadata"]["labels"]["velero.io/backup-name"] == restore["spec"]["backupName"]
            && (&pod["kind"], &pod["namespace"], &pod["name"])
                == (&stored["kind"], &meta["namespace"], &meta["name"])
    });
    modify(world, restore, &mut object, !copies.is_empty());
    let Ok(created) = world.create(object, &stamp(at)) else {
        return;
    };
    let is_restorable = |copy: &&Value| {
        let mut volumes = items(&created["spec"]["volumes"]).iter();
        !volumes.any(|volume| {
            volume["name"] == copy["spec"]["volume"] && volume["downwardAPI"].is_object()
        })
    };
    for copy in copies.iter().filter(is_restorable) {
        let restore = text(restore, "/metadata/name");
        let pod = json!({"kind": "Pod", "namespace": into, "name": name, "uid": created["metadata"]["uid"]});
        let transfer = json!({
            "kind": "PodVolumeRestore",
            "metadata": {"namespace": NAMESPACE, "generateName": format!("{restore}-"), "labels": {LABEL: restore}},
            "spec": {"pod": pod, "volume": copy["spec"]["volume"], "sourceNamespace": meta["namespace"]},
        });
        put(world, transfer, at);
    }
}

/// Applies the resource modifiers of a Restore. They see the init container of a pod that `has_files`,
/// which the lab then leaves out.
fn modify(world: &World, restore: &Value, object: &mut Value, has_files: bool) {
    let Some(config) = world.find(
        "ConfigMap",
        NAMESPACE,
        text(restore, "/spec/resourceModifier/name"),
    ) else {
        return;
    };
    let parse =
        |value: &Value| serde_json::from_str(text(value, "")).unwrap_or_else(|_| value.clone());
    let data = config["data"]
        .as_object()
        .and_then(|data| data.values().next());
    let rules: Value = data.map(parse).unwrap_or_default();
    if has_files {
        let helper = json!({"name": "restore-wait", "image": "velero"});
        object["spec"]["initContainers"] =
            json!([&[helper], items(&object["spec"]["initContainers"])].concat());
    }
    let plural = format!("{}s", text(object, "/kind").to_lowercase());
    for rule in items(&rules["resourceModifierRules"]) {
        let names = Regex::new(text(rule, "/conditions/resourceNameRegex"));
        if !["**", &plural].contains(&text(rule, "/conditions/groupResource"))
            || !names.is_ok_and(|names| names.is_match(text(object, "/metadata/name")))
        {
            continue;
        }
        for merge in items(&rule["mergePatches"]) {
            patch::merge(object, &parse(&merge["patchData"]));
        }
        let operation = |patch: &Value| json!({"op": patch["operation"], "from": patch["from"], "path": patch["path"], "value": parse(&patch["value"])});
        let mut patched = object.clone();
        if patch::json(
            &mut patched,
            &items(&rule["patches"]).iter().map(operation).collect(),
        )
        .is_ok()
        {
            *object = patched;
        }
    }
    if let Some(Value::Array(containers)) = object.pointer_mut("/spec/initContainers") {
        containers.retain(|container| container["name"] != "restore-wait");
    }
}

/// Completes the PodVolumeRestores whose pod has a node. Returns whether all were complete.
fn write_files(world: &World, restore: &Value, at: Timestamp) -> bool {
    let open = world.matching_in("PodVolumeRestore", NAMESPACE, |transfer| {
        transfer["metadata"]["labels"][LABEL] == restore["metadata"]["name"]
            && transfer["status"]["phase"] != "Completed"
    });
    for transfer in &open {
        let pod = world.find(
            "Pod",
            text(transfer, "/spec/pod/namespace"),
            text(transfer, "/spec/pod/name"),
        );
        if pod.is_some_and(|pod| pod["spec"]["nodeName"].is_string()) {
            world.edit(
                "PodVolumeRestore",
                NAMESPACE,
                text(transfer, "/metadata/name"),
                |stored| {
                    stored["status"] =
                        json!({"phase": "Completed", "completionTimestamp": stamp(at)});
                },
            );
        }
    }
    open.is_empty()
}

//! Bodies of the objects that actions create: a Job from a CronJob, a migration of a VM.

use serde_json::{Value, json};

use crate::redbutton::Target;

/// A live migration of a VM.
pub(super) fn migration(target: &Target) -> Value {
    let key = &target.object.key;
    json!({
        "apiVersion": "kubevirt.io/v1",
        "kind": "VirtualMachineInstanceMigration",
        "metadata": {"generateName": format!("{}-", key.name), "namespace": &*key.namespace},
        "spec": {"vmiName": &*key.name},
    })
}

/// The Job that the CronJob would create, marked as manual.
pub(super) fn job(target: &Target, source: &Value) -> Value {
    let key = &target.object.key;
    let template = &source["spec"]["jobTemplate"];
    let mut annotations = template["metadata"]["annotations"].clone();
    if !annotations.is_object() {
        annotations = json!({});
    }
    annotations["cronjob.kubernetes.io/instantiate"] = json!("manual");
    // a name has at most 63 characters, and the server appends five
    let prefix: String = key.name.chars().take(50).collect();
    json!({
        "apiVersion": "batch/v1",
        "kind": "Job",
        "metadata": {
            "generateName": format!("{prefix}-manual-"),
            "namespace": &*key.namespace,
            "labels": template["metadata"]["labels"],
            "annotations": annotations,
            "ownerReferences": [{"apiVersion": "batch/v1", "kind": "CronJob", "name": &*key.name, "uid": target.uid, "controller": true}],
        },
        "spec": template["spec"],
    })
}

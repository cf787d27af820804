//! What LVM Storage destroys, whatever the reclaim policy is.

use serde_json::{Value, json};

use super::{
    explain::Objects,
    stopping::{assert_loses_data, assert_says, web},
};

const API: &str = "lvm.topolvm.io/v1alpha1";

fn classes(names: &[&str]) -> Value {
    let classes: Vec<Value> = names.iter().map(|name| json!({"name": name})).collect();
    json!({"spec": {"storage": {"deviceClasses": classes}}})
}

/// The PVC `db/data` is kept, and lies in the device class `vg1` of the node `node`.
fn lvms() -> Objects {
    let node = json!({"metadata": {"finalizers": ["topolvm.io/node"]}});
    let term = json!({"matchExpressions": [{"key": "topology.topolvm.io/node", "operator": "In", "values": ["node"]}]});
    let pv = json!({"spec": {"persistentVolumeReclaimPolicy": "Retain", "storageClassName": "lvms-vg1-retain",
        "claimRef": {"namespace": "db", "name": "data", "uid": "uid-data"}, "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}});
    let class = json!({"provisioner": "topolvm.io", "reclaimPolicy": "Retain", "parameters": {"topolvm.io/device-class": "vg1"}});
    web()
        .patch("PersistentVolume", pv)
        .add("v1", "Node", "/node", node.clone())
        .add("v1", "Node", "/other", node)
        .add(
            "storage.k8s.io/v1",
            "StorageClass",
            "/lvms-vg1-retain",
            class,
        )
        .add(API, "LVMCluster", "lvms/disks", classes(&["vg1", "vg2"]))
        .add(API, "LVMVolumeGroup", "lvms/vg1", json!({"spec": {}}))
        .add(API, "LVMVolumeGroup", "lvms/vg2", json!({"spec": {}}))
}

fn patch(fields: &Value) -> String {
    format!("oc patch lvmcluster disks -n lvms --type=merge -p '{fields}'")
}

#[test]
fn a_kept_volume_falls_under_the_backup_rule_with_its_node_or_its_device_class() {
    for (line, is_lost) in [
        ("oc delete node node", true),
        ("oc delete node other", false),
        ("oc delete lvmcluster disks -n lvms", true),
        ("oc delete lvmvolumegroup vg1 -n lvms", true),
        ("oc delete lvmvolumegroup vg2 -n lvms", false),
        (&patch(&classes(&["vg2"])), true),
        (&patch(&classes(&["vg1"])), false),
    ] {
        assert_loses_data(&lvms(), line, is_lost);
    }
    let without_topolvm = lvms().patch("Node", json!({"metadata": {"finalizers": []}}));
    assert_loses_data(&without_topolvm, "oc delete node node", false);
}

#[test]
fn a_kept_pv_without_its_pvc_is_named() {
    let released = json!({"status": {"phase": "Released"}});
    let objects = lvms()
        .without("PersistentVolumeClaim")
        .patch("PersistentVolume", released);
    let explained = objects.explain("oc delete lvmcluster disks -n lvms");
    assert_eq!(explained["override_required"], true);
    assert_says(
        &explained,
        "PV pv-data (10 Gi, of the former PVC db/data)",
        "volumes keep",
    );
}

#[test]
fn a_forced_wipe_names_its_disks() {
    let mut fields = classes(&["vg1", "vg2", "vg3"]);
    assert_eq!(lvms().explain(&patch(&fields))["override_required"], false);
    fields["spec"]["storage"]["deviceClasses"][2]["deviceSelector"] =
        json!({"paths": ["/dev/sdc"], "forceWipeDevicesAndDestroyAllData": true});
    let explained = lvms().explain(&patch(&fields));
    assert_eq!(explained["override_required"], true);
    assert_says(&explained, "wipes /dev/sdc", "db/data");
}

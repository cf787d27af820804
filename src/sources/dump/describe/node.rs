//! Nodes.

use serde_json::{Value, json};

use super::{
    meta::{amounts, conditions},
    outline::Entry,
    pod::taint,
};

pub(super) fn node(node: Entry<'_>) -> Value {
    let info = node.child("System Info");
    let addresses = node.child("Addresses").children();
    let addresses = addresses.map(|entry| json!({"type": entry.key, "address": entry.value}));
    json!({
        "spec": {
            "taints": node.child("Taints").items().map(taint).collect::<Vec<_>>(),
            "unschedulable": node.flag("Unschedulable"),
        },
        "status": {
            "conditions": conditions(node),
            "addresses": addresses.collect::<Vec<_>>(),
            "capacity": amounts(node.child("Capacity")),
            "allocatable": amounts(node.child("Allocatable")),
            "nodeInfo": {
                "machineID": info.get("Machine ID"),
                "kernelVersion": info.get("Kernel Version"),
                "osImage": info.get("OS Image"),
                "architecture": info.get("Architecture"),
                "containerRuntimeVersion": info.get("Container Runtime Version"),
                "kubeletVersion": info.get("Kubelet Version"),
            },
        },
    })
}

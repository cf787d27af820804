//! What KubeVirt adds to a launcher pod is traced to the VM's own field, or to virt-handler.

use serde_json::{Value, json};

use super::{ROOT, VM, VMI, condition, holds, in_state, running};
use crate::common::cluster::{Cluster, ago, owned_by};

const SELECTOR: &str = "node(s) didn't match Pod's node affinity/selector";
const HANDLER: &str = "DaemonSet/virt-handler";
const Q35: &str = "machine-type.node.kubevirt.io/q35";
const TUN: &str = "devices.kubevirt.io/tun";

/// Adds virt-handler on `n1`, with the labels and the device that it gives the node.
fn with_handler(cluster: Cluster, is_ready: bool) -> Cluster {
    let spec = json!({"nodeName": "n1", "containers": [{"name": "app", "image": "handler:1"}]});
    let counts = json!({"desiredNumberScheduled": 1, "currentNumberScheduled": 1, "updatedNumberScheduled": 1, "numberReady": i32::from(is_ready)});
    let status = if is_ready {
        let container =
            json!({"name": "app", "ready": true, "state": {"running": {"startedAt": ago(3000)}}});
        json!({"phase": "Running", "conditions": [holds("Ready")], "containerStatuses": [container]})
    } else {
        let waiting =
            json!({"reason": "InvalidImageName", "message": "couldn't parse image reference"});
        json!({"phase": "Pending", "containerStatuses": [{"name": "app", "state": {"waiting": waiting}}]})
    };
    let labels = json!({"kubevirt.io/schedulable": "true", Q35: "true", "cpu-model.node.kubevirt.io/EPYC": "true"});
    let devices = json!({TUN: if is_ready { "1k" } else { "0" }});
    cluster
        .patch(
            "Node",
            "n1",
            json!({"metadata": {"labels": labels}, "status": {"allocatable": devices}}),
        )
        .add(
            "apps/v1",
            "DaemonSet",
            "virt-handler",
            json!({"spec": {"template": {"spec": spec}}, "status": counts}),
        )
        .add(
            "v1",
            "Pod",
            "virt-handler-a",
            json!({"spec": spec, "status": status}),
        )
        .patch(
            "Pod",
            "virt-handler-a",
            owned_by("DaemonSet", "virt-handler"),
        )
}

/// The VM `mail`, whose pod the scheduler refuses for this reason. `spec` is added to the pod.
fn refused(reason: &str, spec: Value) -> Cluster {
    let message = format!("0/1 nodes are available: 1 {reason}.");
    let unscheduled = condition("PodScheduled", "False", "Unschedulable", &message, 900);
    let container = json!({"name": "compute", "resources": {"requests": {TUN: "1"}}});
    let selector = json!({"kubevirt.io/schedulable": "true", Q35: "true"});
    let pod = json!({
        "spec": {"nodeName": null, "nodeSelector": selector, "containers": [container]},
        "status": {"phase": "Pending", "conditions": [unscheduled], "containerStatuses": []},
    });
    in_state(running(), "ErrorUnschedulable", "Scheduling", &[])
        .patch(VMI, "mail", json!({"status": {"nodeName": null}}))
        .patch("Pod", "launcher", pod)
        .patch("Pod", "launcher", json!({"spec": spec}))
}

fn selecting(label: &str) -> Cluster {
    with_handler(
        refused(SELECTOR, json!({"nodeSelector": {label: "true"}})),
        true,
    )
}

#[test]
fn a_label_for_hardware_leads_to_the_field_of_the_vm() {
    for (label, cause, step) in [
        (
            "machine-type.node.kubevirt.io/pc-q35-rhel8.0.0",
            "vm-hardware-unsupported",
            "domain.machine.type of VirtualMachine mail to a value that the nodes have: q35",
        ),
        (
            "cpu-model.node.kubevirt.io/Skylake",
            "node-cpu-model-incompatible",
            "domain.cpu.model of VirtualMachine mail to a model that the nodes have: EPYC",
        ),
        (
            "cpumanager",
            "vm-hardware-unsupported",
            "domain.cpu.dedicatedCpuPlacement of VirtualMachine mail",
        ),
        (
            "hyperv.node.kubevirt.io/synic",
            "vm-hardware-unsupported",
            "domain.features.hyperv of VirtualMachine mail",
        ),
        (
            "rack",
            "node-selector-mismatch",
            "developerConfiguration.nodeSelectors",
        ),
    ] {
        let found = selecting(label).assert_one_incident(cause, ROOT);
        assert!(found.fix.summary.contains(step), "{found:?}");
        assert!(!found.title.contains("schedulable"), "{found:?}");
    }
    let own = json!({"spec": {"nodeSelector": {"rack": "true"}}});
    let found = selecting("rack")
        .patch("VirtualMachine", "mail", json!({"spec": {"template": own}}))
        .patch(VMI, "mail", own)
        .assert_one_incident("node-selector-mismatch", ROOT);
    assert!(
        found.title.ends_with("nodeSelector of VM mail: rack=true"),
        "{found:?}"
    );
    assert!(
        found
            .fix
            .summary
            .contains("spec.template.spec.nodeSelector of VirtualMachine mail"),
        "{found:?}"
    );
}

#[test]
fn a_corrected_machine_type_needs_a_restart() {
    let machine = |kind: &str| json!({"spec": {"domain": {"machine": {"type": kind}}}});
    let vm = json!({"spec": {"template": machine("q35")}, "status": {"conditions": [holds("RestartRequired")]}});
    selecting("machine-type.node.kubevirt.io/old")
        .patch(VMI, "mail", machine("old"))
        .patch(VM, "mail", vm)
        .assert_one_incident("restart-needed", ROOT);
}

#[test]
fn a_broken_virt_handler_is_one_incident_that_blocks_the_vms() {
    let no_device = || refused(&format!("Insufficient {TUN}"), json!({}));
    let unlabelled =
        json!({"metadata": {"labels": {"kubevirt.io/schedulable": "false", Q35: null}}});
    let stopping = json!({"metadata": {"deletionTimestamp": ago(200)}});
    let stopping = in_state(running(), "Stopping", "Running", &[]).patch(VMI, "mail", stopping);
    for cluster in [
        with_handler(no_device(), false),
        with_handler(refused(SELECTOR, json!({})), false).patch("Node", "n1", unlabelled),
        with_handler(stopping.clone(), false),
    ] {
        cluster.assert_one_incident("invalid-image-name", HANDLER);
        let found = cluster.diagnose(VM, "mail");
        assert_eq!(
            found.causes[0].object.key.name, "virt-handler",
            "{found:#?}"
        );
    }
    let guest_runs = with_handler(running(), false);
    assert!(!guest_runs.diagnose(VM, "mail").fault);
    with_handler(stopping, true).assert_no_incidents();

    let no_module = json!({"status": {"allocatable": {TUN: "0"}}});
    let cause = with_handler(no_device(), true)
        .patch("Node", "n1", no_module)
        .assert_one_incident("insufficient-extended-resource", "Node/n1");
    assert!(cause.fix.summary.contains("kernel module tun"), "{cause:?}");
}

#[test]
fn the_requests_and_the_limit_of_a_launcher_lead_to_the_vm() {
    for (resource, amount, cause, field) in [
        (
            "cpu",
            "900",
            "insufficient-cpu",
            "spec.template.spec.domain.resources.requests.cpu",
        ),
        (
            "hugepages-1Gi",
            "4Gi",
            "insufficient-extended-resource",
            "domain.memory.hugepages",
        ),
        (
            "example.com/gpu",
            "1",
            "insufficient-extended-resource",
            "hostDevices or gpus",
        ),
    ] {
        let container = json!({"name": "compute", "resources": {"requests": {resource: amount}}});
        let cluster = refused(
            &format!("Insufficient {resource}"),
            json!({"containers": [container]}),
        );
        let found = with_handler(cluster, true).assert_one_incident(cause, ROOT);
        assert!(found.fix.summary.contains(field), "{found:?}");
    }
    let killed = json!({"name": "compute", "state": {"terminated": {"exitCode": 137, "reason": "OOMKilled"}}});
    let pod =
        json!({"status": {"phase": "Failed", "conditions": [], "containerStatuses": [killed]}});
    let found = in_state(running(), "Stopped", "Failed", &[])
        .patch(VM, "mail", json!({"spec": {"runStrategy": "Manual"}}))
        .patch("Pod", "launcher", pod)
        .assert_one_incident("oom-killed", ROOT);
    assert!(
        found
            .fix
            .summary
            .contains("domain.resources.limits.memory of VirtualMachine mail"),
        "{found:?}"
    );
}

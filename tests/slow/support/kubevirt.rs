//! KubeVirt objects to create in the lab's namespace `vms`.

use serde_json::{Value, json};

pub const VMS: &str = "/apis/kubevirt.io/v1/namespaces/vms/virtualmachines";
pub const INSTANCES: &str = "/apis/kubevirt.io/v1/namespaces/vms/virtualmachineinstances";
pub const MIGRATIONS: &str = "/apis/kubevirt.io/v1/namespaces/vms/virtualmachineinstancemigrations";
pub const SUBRESOURCES: &str = "/apis/subresources.kubevirt.io/v1/namespaces/vms";
pub const SNAPSHOTS: &str =
    "/apis/snapshot.kubevirt.io/v1beta1/namespaces/vms/virtualmachinesnapshots";
pub const RESTORES: &str =
    "/apis/snapshot.kubevirt.io/v1beta1/namespaces/vms/virtualmachinerestores";

/// A small VM that can migrate, and has no PVC.
pub fn vm(name: &str, run_strategy: &str) -> Value {
    let volumes = json!([{"name": "boot", "containerDisk": {"image": "registry.example/tiny"}}]);
    let spec = json!({"domain": {"memory": {"guest": "128Mi"}}, "volumes": volumes});
    json!({"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachine", "metadata": {"name": name}, "spec": {"runStrategy": run_strategy, "template": {"spec": spec}}})
}

pub fn migration(vmi: &str) -> Value {
    json!({"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstanceMigration", "metadata": {"generateName": format!("{vmi}-")}, "spec": {"vmiName": vmi}})
}

pub fn snapshot(name: &str, vm: &str) -> Value {
    let source = json!({"apiGroup": "kubevirt.io", "kind": "VirtualMachine", "name": vm});
    json!({"apiVersion": "snapshot.kubevirt.io/v1beta1", "kind": "VirtualMachineSnapshot", "metadata": {"name": name}, "spec": {"source": source}})
}

//! Finds the ports of an object that can be forwarded.

use super::state::OfferedPort;
use crate::{
    domain::{Key, Object, ObjectRef, PodSpec, ServicePort},
    inventory::Inventory,
};

/// Offered for every VM, because most do not declare their ports.
const VM_PORTS: [(i32, &str); 2] = [(22, "if it runs SSH"), (3389, "if it runs RDP")];

/// Returns the TCP ports of an object, each once. `kubectl` cannot forward other protocols.
pub(super) fn offered(inventory: &Inventory, object: &ObjectRef) -> Vec<OfferedPort> {
    let all = match inventory.object(object) {
        Some(Object::Pod(pod)) => of_pod(&pod.spec),
        Some(Object::Workload(workload)) => of_pod(&workload.template),
        Some(Object::Job(job)) => of_pod(&job.template),
        Some(Object::Service(service)) => service.ports.iter().filter_map(of_service).collect(),
        Some(Object::Vm(_) | Object::Vmi(_)) => of_vm(inventory, &object.key),
        _ => Vec::new(),
    };
    let mut distinct: Vec<OfferedPort> = Vec::new();
    for port in all {
        if distinct.iter().all(|other| other.number != port.number) {
            distinct.push(port);
        }
    }
    distinct
}

fn tcp(number: i32, protocol: &str, description: &str) -> Option<OfferedPort> {
    matches!(protocol, "" | "TCP").then(|| OfferedPort {
        number,
        description: description.into(),
    })
}

fn of_pod(spec: &PodSpec) -> Vec<OfferedPort> {
    let ports = spec.ports();
    ports
        .filter_map(|port| tcp(port.container, &port.protocol, &port.name))
        .collect()
}

fn of_service(port: &ServicePort) -> Option<OfferedPort> {
    tcp(port.port, &port.protocol, &port.name)
}

/// KubeVirt copies the ports of a VM's interfaces to its launcher pod, which Services select.
fn of_vm(inventory: &Inventory, key: &Key) -> Vec<OfferedPort> {
    let mut found = Vec::new();
    let vmi = inventory.vmis.get(key).into_iter();
    for launcher in vmi.flat_map(|vmi| inventory.launchers(vmi)) {
        found.extend(of_pod(&launcher.spec));
        let services = inventory.services.in_namespace(&key.namespace);
        let services = services.filter(|service| {
            !service.selector.is_empty() && launcher.meta.labels.contains(&service.selector)
        });
        let ports = services.flat_map(|service| service.ports.iter());
        found.extend(
            ports.filter_map(|port| tcp(port.target.parse().ok()?, &port.protocol, &port.name)),
        );
    }
    let usual = VM_PORTS.iter();
    found.extend(usual.filter_map(|(number, description)| tcp(*number, "", description)));
    found
}

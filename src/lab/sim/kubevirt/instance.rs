//! The VMI controller and virt-handler, which take a VMI from its pod's creation to the guest's end.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::{
    CLAIM, VM, VMI, claim_of, condition, faults,
    guest::{self, End},
    has_ended, is_deleted, key, launcher, not_ready, owned_by, release, remove_condition,
    set_condition, set_phase, set_status, update,
};
use crate::lab::{
    objects::{event, items, put, stamp, text},
    world::World,
};

const FINALIZERS: [&str; 2] = [
    "kubevirt.io/virtualMachineControllerFinalize",
    "kubevirt.io/foregroundDeleteVirtualMachine",
];

/// Creates the VMI of a VM, and its pod.
pub(super) fn create(world: &World, vm: &Value, at: Timestamp) {
    let (namespace, name) = key(vm);
    let vmi = json!({"kind": VMI, "metadata": {"namespace": namespace, "name": name, "ownerReferences": owned_by(vm), "finalizers": FINALIZERS}, "spec": vm["spec"]["template"]["spec"], "status": {"phase": "Pending"}});
    put(world, vmi, at);
    let message =
        format!("Started the virtual machine by creating the new virtual machine instance {name}");
    event(world, vm, false, "SuccessfulCreate", &message, at);
    if let Some(vmi) = world.find(VMI, namespace, name) {
        reconcile(world, &vmi, at);
    }
}

pub(super) fn tick(world: &World, at: Timestamp) {
    for vmi in world.all(VMI) {
        reconcile(world, &vmi, at);
    }
}

fn reconcile(world: &World, vmi: &Value, at: Timestamp) {
    let pods = launcher::pods_of(world, vmi);
    if is_deleted(vmi) {
        return shut_down(world, vmi, &pods, at);
    }
    if has_ended(vmi) {
        return;
    }
    let crashes = faults::has(world, vmi, faults::GUEST_CRASHES);
    match (text(vmi, "/status/phase"), launcher::guest_pod(vmi, &pods)) {
        ("" | "Pending", _) => create_pod(world, vmi, at),
        ("Running", None) => guest::end(world, vmi, guest::ask_to_shut_down(world, vmi, at), at),
        (_, None) => guest::end(world, vmi, End::Crash, at),
        (_, Some(pod)) if pod["status"]["phase"] != "Running" => report_scheduling(world, vmi, pod),
        (_, Some(pod)) if crashes => {
            let message = "server error. command SyncVMI failed: \"LibvirtError(Code=1, Domain=10, Message='internal error: QEMU unexpectedly closed the monitor')\"";
            event(world, vmi, true, "SyncFailed", message, at);
            // Once the launcher has given up, virt-handler only finds its socket closed.
            let (_, name) = key(vmi);
            let refused = format!(
                "cannot detect vm \"{name}\", err: dial unix /proc/self/fd/38: connect: connection refused"
            );
            event(world, vmi, true, "SyncFailed", &refused, at);
            launcher::complete(world, pod, at);
            guest::end(world, vmi, End::Crash, at);
        }
        ("Running", Some(pod)) => guest::run(world, vmi, pod, at),
        (_, Some(pod)) => boot(world, vmi, pod, at),
    }
}

/// Stops the pods of a deleted VMI, and lets it go once they are gone.
fn shut_down(world: &World, vmi: &Value, pods: &[Value], at: Timestamp) {
    let is_running = vmi["status"]["phase"] == "Running";
    let end = is_running.then(|| guest::ask_to_shut_down(world, vmi, at));
    let is_awaited = match end {
        Some(End::Crash) => guest::is_within_grace_period(vmi, at),
        Some(End::Shutdown) => faults::has(world, vmi, faults::SHUTDOWN_HANGS),
        None => false,
    };
    if pods.is_empty() {
        if let Some(end) = end {
            guest::end(world, vmi, end, at);
        }
        release(world, vmi, &FINALIZERS);
    } else if !is_awaited {
        launcher::stop(world, pods, at);
    }
}

fn claims(vmi: &Value) -> impl Iterator<Item = &str> {
    items(&vmi["spec"]["volumes"]).iter().filter_map(claim_of)
}

fn create_pod(world: &World, vmi: &Value, at: Timestamp) {
    let (namespace, _) = key(vmi);
    let missing = claims(vmi).find(|name| world.find(CLAIM, namespace, name).is_none());
    if let Some(name) = missing {
        let message = format!("PVC {namespace}/{name} does not exist, waiting for it to appear");
        let no_pod = "virt-launcher pod has not yet been scheduled";
        let conditions = json!([not_ready("PodNotExists", no_pod), {"type": "Synchronized", "status": "False", "reason": "FailedPvcNotFound", "message": message}]);
        return update(world, vmi, |stored| {
            set_status(stored, "conditions", conditions);
        });
    }
    launcher::create_pod(world, vmi, None, at);
    let ready = not_ready("GuestNotRunning", "Guest VM is not reported as running");
    update(world, vmi, |stored| {
        set_phase(stored, "Scheduling", &stamp(at));
        set_status(stored, "conditions", json!([ready]));
    });
}

/// Copies the reason why the pod is not scheduled.
fn report_scheduling(world: &World, vmi: &Value, pod: &Value) {
    let refusal = condition(pod, "PodScheduled").filter(|condition| condition["status"] == "False");
    update(world, vmi, |stored| match refusal {
        Some(refusal) => set_condition(stored, refusal.clone()),
        None => remove_condition(stored, "PodScheduled"),
    });
}

fn boot(world: &World, vmi: &Value, pod: &Value, at: Timestamp) {
    let (namespace, name) = key(vmi);
    let vm = world.find(VM, namespace, name).unwrap_or_default();
    let mut conditions = vec![json!({"type": "Ready", "status": "True"})];
    let has_agent = !faults::has(world, vmi, faults::NO_AGENT);
    if has_agent {
        conditions.push(json!({"type": "AgentConnected", "status": "True"}));
    }
    conditions.push(match migration_blocker(world, vmi) {
        None => json!({"type": "LiveMigratable", "status": "True"}),
        Some((reason, message)) => {
            json!({"type": "LiveMigratable", "status": "False", "reason": reason, "message": message})
        }
    });
    let node = &pod["spec"]["nodeName"];
    let address = &pod["status"]["podIP"];
    let os = match &vm["spec"]["template"]["metadata"]["labels"]["vm.kubevirt.io/os"] {
        name if has_agent && name.is_string() => json!({"prettyName": name}),
        _ => json!({}),
    };
    guest::start(world, vmi, pod, at);
    update(world, vmi, |stored| {
        set_phase(stored, "Running", &stamp(at));
        let status = &mut stored["status"];
        status["nodeName"] = node.clone();
        status["guestOSInfo"] = os;
        status["interfaces"] =
            json!([{"name": "default", "ipAddress": address, "ipAddresses": [address]}]);
        status["activePods"] = json!({text(pod, "/metadata/uid"): node});
        status["conditions"] = Value::Array(conditions);
    });
}

/// Returns the reason and the message of a `LiveMigratable` condition that is False.
fn migration_blocker(world: &World, vmi: &Value) -> Option<(&'static str, String)> {
    let (namespace, _) = key(vmi);
    let is_unshared = |name: &&str| {
        let pvc = world.find(CLAIM, namespace, name).unwrap_or_default();
        !items(&pvc["spec"]["accessModes"]).contains(&json!("ReadWriteMany"))
    };
    if let Some(name) = claims(vmi).find(is_unshared) {
        let message = format!(
            "cannot migrate VMI: PVC {name} is not shared, live migration requires that all PVCs must be shared (using ReadWriteMany access mode)"
        );
        return Some(("DisksNotLiveMigratable", message));
    }
    let first = &vmi["spec"]["domain"]["devices"]["interfaces"][0];
    let is_multus = vmi["spec"]["networks"][0]["multus"].is_object();
    let message = "cannot migrate VMI which does not use masquerade, bridge with kubevirt.io/allow-pod-bridge-network-live-migration VM annotation or a migratable plugin to connect to the pod network";
    (first["bridge"].is_object() && !is_multus)
        .then(|| ("InterfaceNotLiveMigratable", message.to_owned()))
}

//! VMs with `RestartRequired`: the template has changed, and the VMI still has the old spec.

use std::collections::BTreeSet;

use super::constraints;
use crate::{
    domain::{Condition, DiskSource, Key, Pod, Vm, VmSpec, Vmi},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::{Finding, Mark},
            signal::field,
        },
        lookup::conditions,
        rules::{kubevirt::memory, scheduling::filters},
    },
    inventory::Inventory,
};

/// Records that a VM must be restarted. That is no fault, so it is only noted where there is none.
pub(super) fn note(cx: &mut Context<'_>, key: &Key, has_fault: bool) {
    let Some((vm, condition)) = requiring_restart(cx.inventory(), key) else {
        return;
    };
    cx.fail(
        format!("restart required: VM {key} has changes that are not in effect"),
        &*condition.message,
    );
    if !has_fault {
        let object = vm.reference();
        let evidence = vec![conditions::signal(&object, condition).evidence()];
        cx.report(Finding::note(causes::VM_RESTART_REQUIRED, &object).evidence(evidence));
    }
}

fn requiring_restart<'a>(inventory: &'a Inventory, key: &Key) -> Option<(&'a Vm, &'a Condition)> {
    let vm: &Vm = inventory.vms.get(key)?;
    Some((vm, vm.restart_required()?))
}

/// Replaces the findings whose cause the template of their VM no longer has.
pub(crate) fn examine(cx: &mut Context<'_>) {
    let inventory = cx.inventory();
    let vm_of = |found: &Finding| inventory.vm_key_of(&found.evidence.first()?.object);
    let keys: BTreeSet<Key> = cx.findings.iter().filter_map(vm_of).collect();
    for key in &keys {
        let instance = requiring_restart(inventory, key).zip(inventory.vmis.get(key));
        let Some(((vm, condition), vmi)) = instance else {
            continue;
        };
        let is_own = |found: &Finding| vm_of(found).as_ref() == Some(key);
        let change = |found: &Finding| correction(inventory, vm, vmi, found);
        let is_corrected = |found: &Finding| is_own(found) && change(found).is_some();
        let corrected = cx.findings.supersede(Mark::START, is_corrected);
        let first = corrected.first();
        let Some((failure, (old, new))) = first.zip(first.and_then(change)) else {
            continue;
        };
        let object = vm.reference();
        let before = cx.findings.mark();
        let text = format!("{} → {}", old.quote, new.quote);
        let mut evidence = vec![conditions::signal(&object, condition).evidence()];
        evidence.extend(failure.evidence.first().cloned());
        let finding = Finding::new(causes::VM_RESTART_REQUIRED, &object, confidence::CERTAIN)
            .evidence(evidence)
            .fact("change", &text)
            .confirmed_by(Comparison::between(old, new));
        cx.report(finding);
        let is_effect = |found: &Finding| is_own(found) && found.cause != causes::RESTART_NEEDED;
        cx.explain(is_effect, before, confidence::CERTAIN);
    }
}

/// Returns the value in the VMI and that in the template, if the change removes the cause of a
/// finding.
fn correction(
    inventory: &Inventory,
    vm: &Vm,
    vmi: &Vmi,
    found: &Finding,
) -> Option<(Evidence, Evidence)> {
    let pair = |path: &str, old: String, new: String| {
        let declared = field(&vm.reference(), &format!("spec.template.{path}"), new);
        (field(&vmi.reference(), path, old), declared)
    };
    let dropped = |path: &str, fact: &str| {
        let name = found.facts.get(fact)?;
        let is_dropped = refers_to(&vmi.spec, name) && !refers_to(&vm.spec, name);
        is_dropped.then(|| pair(path, name.clone(), "no longer used".into()))
    };
    match &*found.cause {
        causes::INSUFFICIENT_MEMORY => {
            lowered_memory(inventory, vm, vmi, inventory.pods.get(&found.object.key)?)
        }
        causes::NODE_SELECTOR_MISMATCH => {
            let has_node = |spec: &VmSpec| {
                let mut nodes = inventory.nodes.in_namespace("");
                nodes.any(|node| node.meta.labels.contains(&spec.node_selector))
            };
            (!has_node(&vmi.spec) && has_node(&vm.spec))
                .then(|| pair("spec.nodeSelector", selector(&vmi.spec), selector(&vm.spec)))
        }
        causes::VM_HARDWARE_UNSUPPORTED | causes::NODE_CPU_MODEL_INCOMPATIBLE => {
            let setting = found.facts.get("setting")?;
            let (old, new) = match setting.as_str() {
                constraints::MACHINE_TYPE => (&vmi.spec.machine_type, &vm.spec.machine_type),
                constraints::CPU_MODEL => (&vmi.spec.cpu_model, &vm.spec.cpu_model),
                _ => return None,
            };
            (!new.is_empty() && new != old)
                .then(|| pair(&format!("spec.{setting}"), old.to_string(), new.to_string()))
        }
        causes::PVC_MISSING => dropped("spec.volumes", "claim"),
        causes::MISSING_SECRET => dropped("spec.volumes", "secret"),
        causes::NAD_MISSING => dropped("spec.networks", "nad"),
        _ => None,
    }
}

/// Returns the old and the new memory, if a launcher pod of the new size fits on a node.
fn lowered_memory(
    inventory: &Inventory,
    vm: &Vm,
    vmi: &Vmi,
    launcher: &Pod,
) -> Option<(Evidence, Evidence)> {
    let declared = || Some(inventory.declared_vm_size(vm)?.memory);
    let old = vmi.requested_memory;
    let new = vm.pod_memory.or_else(declared)?;
    let request = new + memory::of_launcher(inventory, launcher)?.overhead;
    let mut nodes = filters::eligible_nodes(inventory, launcher);
    let fits = nodes.any(|node| filters::free(inventory, node, "memory") >= request);
    (new < old && fits).then(|| {
        (
            field(&vmi.reference(), "spec.domain", old.in_manifest()),
            field(&vm.reference(), &memory::setting(vm), new.in_manifest()),
        )
    })
}

/// Whether a spec names this PVC, cloud-init Secret or network.
fn refers_to(spec: &VmSpec, name: &str) -> bool {
    let mut volumes = spec.disks.iter().filter_map(|disk| match &disk.source {
        DiskSource::CloudInit(secret) => secret.as_ref(),
        source => source.claim(),
    });
    let mut networks = spec.interfaces.iter().map(|interface| &interface.network);
    volumes.any(|volume| &**volume == name)
        || networks.any(|network| network.rsplit('/').next() == Some(name))
}

fn selector(spec: &VmSpec) -> String {
    let labels = spec.node_selector.iter();
    let labels: Vec<String> = labels
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    if labels.is_empty() {
        "no nodeSelector".into()
    } else {
        labels.join(", ")
    }
}

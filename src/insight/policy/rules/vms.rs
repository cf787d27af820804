//! Rules for KubeVirt VMs.

use jiff::SignedDuration;
use serde_json::json;

use super::super::{Finding, Severity, context::PolicyContext, patch::patch};
use crate::domain::{
    Conditions, DiskSource, Kind, Meta, Quantity, Text, Vm, VmSpec, Vmi, short_modes,
};

/// Minimum requirements of Windows Server.
const WINDOWS_CPUS: u32 = 2;
const WINDOWS_MEMORY: Quantity = Quantity::whole(4 << 30);

/// A VM: its VirtualMachine, its running instance, or both.
struct CheckedVm<'a> {
    kind: Kind,
    meta: &'a Meta,
    vm: Option<&'a Vm>,
    vmi: Option<&'a Vmi>,
}

impl CheckedVm<'_> {
    fn finding(&self, cx: &PolicyContext<'_>, id: &str, severity: Severity) -> Finding {
        cx.finding(id, severity, self.kind.as_str(), self.meta)
    }

    fn spec(&self) -> Option<&VmSpec> {
        self.vm
            .map(|vm| &vm.spec)
            .or_else(|| self.vmi.map(|vmi| &vmi.spec))
    }
}

pub(super) fn find(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let defined = cx.scoped(&cx.inventory.vms).map(|vm| CheckedVm {
        kind: Kind::Vm,
        meta: &vm.meta,
        vm: Some(vm),
        vmi: cx.inventory.vmis.get(&vm.meta.key).map(|vmi| &**vmi),
    });
    let standalone = cx
        .scoped(&cx.inventory.vmis)
        .filter(|vmi| cx.inventory.vms.get(&vmi.meta.key).is_none())
        .map(|vmi| CheckedVm {
            kind: Kind::Vmi,
            meta: &vmi.meta,
            vm: None,
            vmi: Some(vmi),
        });
    defined
        .chain(standalone)
        .flat_map(|checked| {
            [
                no_agent(cx, &checked),
                not_shared(cx, &checked),
                too_small(cx, &checked),
                not_migratable(cx, &checked),
            ]
        })
        .flatten()
        .collect()
}

fn no_agent(cx: &PolicyContext<'_>, checked: &CheckedVm<'_>) -> Option<Finding> {
    let vmi = checked.vmi.filter(|vmi| &*vmi.phase == "Running")?;
    let since = vmi.running_since.or(vmi.meta.created.time())?;
    let running = cx.now.duration_since(since);
    let grace_period = SignedDuration::from_mins(i64::from(cx.profile.policy.agent_minutes));
    if vmi.conditions.as_slice().holds("AgentConnected") || running <= grace_period {
        return None;
    }
    let quote = format!("not True, {} min after the start", running.as_mins());
    Some(
        checked
            .finding(cx, "vm-no-guest-agent", Severity::Medium)
            .with_evidence(
                "VirtualMachineInstance status.conditions[AgentConnected]",
                quote,
            ),
    )
}

fn not_shared(cx: &PolicyContext<'_>, checked: &CheckedVm<'_>) -> Option<Finding> {
    let evidence: Vec<(String, String)> = checked
        .spec()?
        .disks
        .iter()
        .filter_map(|disk| {
            let quote = match &disk.source {
                DiskSource::Claim(name) | DiskSource::DataVolume(name) => {
                    node_tie(cx, checked.meta, name)?
                }
                DiskSource::Host(path) => format!("the file {path} on its node"),
                _ => return None,
            };
            Some((format!("spec.template.spec.volumes[{}]", disk.name), quote))
        })
        .collect();
    if evidence.is_empty() {
        return None;
    }
    let finding = checked.finding(cx, "vm-storage-not-shared", Severity::High);
    Some(evidence.into_iter().fold(finding, |finding, (at, quote)| {
        finding.with_evidence(at, quote)
    }))
}

/// Describes why a VM's PVC ties it to one node, judging by the PVC or by the template it will be
/// created from.
fn node_tie(cx: &PolicyContext<'_>, meta: &Meta, name: &Text) -> Option<String> {
    let namespace = &meta.key.namespace;
    let (class, modes) = match cx.inventory.claims.find(namespace, name) {
        Some(claim) => (cx.class_of(claim), claim.modes.clone()),
        None => {
            let facts = cx.extras.vms.get(&meta.key);
            let template = facts.and_then(|vm| vm.volumes.iter().find(|(own, ..)| own == name));
            let volume = || {
                let volume = cx.inventory.data_volumes.find(namespace, name)?;
                Some((volume.class.clone().unwrap_or_default(), Vec::new()))
            };
            template
                .map(|(_, class, modes)| (class.clone(), modes.clone()))
                .or_else(volume)?
        }
    };
    if !modes.is_empty() && !modes.iter().any(|mode| &**mode == "ReadWriteMany") {
        Some(format!("PVC {name} is {}, not RWX", short_modes(&modes)))
    } else if cx.is_local(&class) {
        Some(format!("PVC {name} is on {class}, which is local"))
    } else {
        None
    }
}

fn too_small(cx: &PolicyContext<'_>, checked: &CheckedVm<'_>) -> Option<Finding> {
    let system = windows(cx, checked)?;
    let (cpus, memory) = size(cx, checked)?;
    if cpus >= WINDOWS_CPUS && memory >= WINDOWS_MEMORY {
        return None;
    }
    let mib = memory.value() >> 20;
    let finding = checked
        .finding(cx, "vm-windows-too-small", Severity::Medium)
        .with_evidence(
            "spec.template.spec.domain",
            format!("{cpus} CPU and {mib} MiB for {system}"),
        );
    let mut domain = json!({});
    if cpus < WINDOWS_CPUS {
        domain["cpu"] = json!({"cores": WINDOWS_CPUS});
    }
    if memory < WINDOWS_MEMORY {
        domain["memory"] = json!({"guest": WINDOWS_MEMORY.in_manifest()});
    }
    let change = json!({"spec": {"template": {"spec": {"domain": domain}}}});
    let has_instance_type = checked
        .vm
        .is_some_and(|vm| matches!(&vm.instance_type, (name, _) if !name.is_empty()));
    Some(if has_instance_type || checked.vm.is_none() {
        finding
    } else {
        finding.with_patch(patch(checked.kind, checked.meta, change))
    })
}

/// Returns the name of the operating system if it is Windows.
fn windows(cx: &PolicyContext<'_>, checked: &CheckedVm<'_>) -> Option<Text> {
    let facts = cx.extras.vms.get(&checked.meta.key);
    let preference = checked
        .vm
        .map(|vm| &vm.instance_type)
        .map(|(_, preference)| preference);
    let guest = checked.vmi.map(|vmi| &vmi.guest_os);
    let marked = [Some(checked.meta), checked.vmi.map(|vmi| &vmi.meta)]
        .into_iter()
        .flatten();
    let marked = marked.filter_map(|meta| {
        let key = "vm.kubevirt.io/os";
        meta.annotations.get(key).or_else(|| meta.labels.get(key))
    });
    let named = facts.into_iter().flat_map(|vm| &vm.systems);
    named
        .chain(preference)
        .chain(guest)
        .chain(marked)
        .find(|name| {
            let name = name.to_lowercase();
            name.starts_with("win") || name.contains("windows")
        })
        .cloned()
}

/// Returns the vCPUs and memory of the running instance, or else of the instance type, or else from
/// the manifest.
fn size(cx: &PolicyContext<'_>, checked: &CheckedVm<'_>) -> Option<(u32, Quantity)> {
    let size = match checked.vm {
        Some(vm) => cx.inventory.vm_size(vm),
        None => checked.vmi?.size(),
    }?;
    Some((size.vcpus, size.memory))
}

fn not_migratable(cx: &PolicyContext<'_>, checked: &CheckedVm<'_>) -> Option<Finding> {
    let reasons = checked.vmi?.immobile();
    if reasons.is_empty() {
        return None;
    }
    let at = "VirtualMachineInstance status.conditions[LiveMigratable]";
    let finding = checked.finding(cx, "vm-not-migratable", Severity::Medium);
    Some(
        reasons
            .into_iter()
            .fold(finding, |finding, reason| finding.with_evidence(at, reason)),
    )
}

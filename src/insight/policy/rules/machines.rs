//! Rules for KubeVirt VMs.

use jiff::SignedDuration;
use serde_json::json;

use super::super::{Finding, Severity, estate::Estate, patch::patch};
use crate::domain::{
    Conditions, DiskSource, Kind, Meta, Quantity, Text, Vm, VmSpec, Vmi, short_modes,
};

/// Minimum requirements of Windows Server.
const WINDOWS_CPUS: u32 = 2;
const WINDOWS_MEMORY: Quantity = Quantity::whole(4 << 30);

/// A VM: its VirtualMachine, its running instance, or both.
struct Machine<'a> {
    kind: Kind,
    meta: &'a Meta,
    vm: Option<&'a Vm>,
    vmi: Option<&'a Vmi>,
}

impl Machine<'_> {
    fn finding(&self, of: &Estate<'_>, id: &str, severity: Severity) -> Finding {
        of.finding(id, severity, self.kind.as_str(), self.meta)
    }

    fn spec(&self) -> Option<&VmSpec> {
        self.vm
            .map(|vm| &vm.spec)
            .or_else(|| self.vmi.map(|vmi| &vmi.spec))
    }
}

pub(super) fn find(of: &Estate<'_>) -> Vec<Finding> {
    let wanted = of.of(&of.inventory.vms).map(|vm| Machine {
        kind: Kind::Vm,
        meta: &vm.meta,
        vm: Some(vm),
        vmi: of.inventory.vmis.get(&vm.meta.key).map(|vmi| &**vmi),
    });
    let alone = of
        .of(&of.inventory.vmis)
        .filter(|vmi| of.inventory.vms.get(&vmi.meta.key).is_none())
        .map(|vmi| Machine {
            kind: Kind::Vmi,
            meta: &vmi.meta,
            vm: None,
            vmi: Some(vmi),
        });
    wanted
        .chain(alone)
        .flat_map(|one| {
            [
                no_agent(of, &one),
                not_shared(of, &one),
                too_small(of, &one),
                immobile(of, &one),
            ]
        })
        .flatten()
        .collect()
}

fn no_agent(of: &Estate<'_>, one: &Machine<'_>) -> Option<Finding> {
    let vmi = one.vmi.filter(|vmi| &*vmi.phase == "Running")?;
    let since = vmi.running_since.or(vmi.meta.created.time())?;
    let running = of.now.duration_since(since);
    let patience = SignedDuration::from_mins(i64::from(of.profile.policy.agent_minutes));
    if vmi.conditions.as_slice().holds("AgentConnected") || running <= patience {
        return None;
    }
    let words = format!("not True, {} min after the start", running.as_mins());
    Some(one.finding(of, "vm-no-guest-agent", Severity::Medium).saw(
        "VirtualMachineInstance status.conditions[AgentConnected]",
        words,
    ))
}

fn not_shared(of: &Estate<'_>, one: &Machine<'_>) -> Option<Finding> {
    let seen: Vec<(String, String)> = one
        .spec()?
        .disks
        .iter()
        .filter_map(|disk| {
            let words = match &disk.source {
                DiskSource::Claim(name) | DiskSource::DataVolume(name) => {
                    bound(of, one.meta, name)?
                }
                DiskSource::Host(path) => format!("the file {path} on its node"),
                _ => return None,
            };
            Some((format!("spec.template.spec.volumes[{}]", disk.name), words))
        })
        .collect();
    if seen.is_empty() {
        return None;
    }
    let finding = one.finding(of, "vm-storage-not-shared", Severity::High);
    Some(
        seen.into_iter()
            .fold(finding, |finding, (at, words)| finding.saw(at, words)),
    )
}

/// Describes why a VM's PVC ties it to one node, judging by the PVC or by the template it will be
/// created from.
fn bound(of: &Estate<'_>, meta: &Meta, name: &Text) -> Option<String> {
    let namespace = &meta.key.namespace;
    let (class, modes) = match of.inventory.claims.find(namespace, name) {
        Some(claim) => (of.class_of(claim), claim.modes.clone()),
        None => {
            let told = of.extras.machines.get(&meta.key);
            let template = told.and_then(|one| one.volumes.iter().find(|(own, ..)| own == name));
            let volume = || {
                let volume = of.inventory.data_volumes.find(namespace, name)?;
                Some((volume.class.clone().unwrap_or_default(), Vec::new()))
            };
            template
                .map(|(_, class, modes)| (class.clone(), modes.clone()))
                .or_else(volume)?
        }
    };
    if !modes.is_empty() && !modes.iter().any(|mode| &**mode == "ReadWriteMany") {
        Some(format!("PVC {name} is {}, not RWX", short_modes(&modes)))
    } else if of.is_local(&class) {
        Some(format!("PVC {name} is on {class}, which is local"))
    } else {
        None
    }
}

fn too_small(of: &Estate<'_>, one: &Machine<'_>) -> Option<Finding> {
    let system = windows(of, one)?;
    let (cpus, memory) = size(of, one)?;
    if cpus >= WINDOWS_CPUS && memory >= WINDOWS_MEMORY {
        return None;
    }
    let mib = memory.value() >> 20;
    let finding = one
        .finding(of, "vm-windows-too-small", Severity::Medium)
        .saw(
            "spec.template.spec.domain",
            format!("{cpus} CPU and {mib} MiB for {system}"),
        );
    let change = json!({"spec": {"template": {"spec": {"domain": {
        "cpu": {"cores": cpus.max(WINDOWS_CPUS)},
        "memory": {"guest": format!("{}Mi", mib.max(WINDOWS_MEMORY.value() >> 20))},
    }}}}});
    let typed = one.vm.is_some_and(|vm| !vm.instance_type.0.is_empty());
    Some(if typed || one.vm.is_none() {
        finding
    } else {
        finding.patched(patch(one.kind, one.meta, change))
    })
}

/// Returns the name of the operating system if it is Windows.
fn windows(of: &Estate<'_>, one: &Machine<'_>) -> Option<Text> {
    let told = of.extras.machines.get(&one.meta.key);
    let preference = one.vm.map(|vm| &vm.instance_type.1);
    let guest = one.vmi.map(|vmi| &vmi.guest_os);
    let marked = [Some(one.meta), one.vmi.map(|vmi| &vmi.meta)]
        .into_iter()
        .flatten();
    let marked = marked.filter_map(|meta| {
        let key = "vm.kubevirt.io/os";
        meta.annotations.get(key).or_else(|| meta.labels.get(key))
    });
    let named = told.into_iter().flat_map(|one| &one.systems);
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
fn size(of: &Estate<'_>, one: &Machine<'_>) -> Option<(u32, Quantity)> {
    let size = match one.vm {
        Some(vm) => of.inventory.vm_size(vm),
        None => one.vmi?.size(),
    }?;
    Some((size.vcpus, size.memory))
}

fn immobile(of: &Estate<'_>, one: &Machine<'_>) -> Option<Finding> {
    let reasons = one.vmi?.immobile();
    if reasons.is_empty() {
        return None;
    }
    let at = "VirtualMachineInstance status.conditions[LiveMigratable]";
    let finding = one.finding(of, "vm-not-migratable", Severity::Medium);
    Some(
        reasons
            .into_iter()
            .fold(finding, |finding, reason| finding.saw(at, reason)),
    )
}

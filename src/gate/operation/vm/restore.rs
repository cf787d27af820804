//! `machine.restore`: returns a VM to a VirtualMachineSnapshot.
//!
//! KubeVirt gives the VM the definition in the snapshot, and a new PVC for each disk that the snapshot
//! holds. It then deletes the DataVolumes that the new definition has no template for, and the old PVC
//! of the TPM and EFI state. Other PVCs stay, unless a restored disk takes their name.

use std::{cmp::Reverse, sync::Arc};

use serde_json::{Value, json};

use super::{
    disk_names::{DiskNames, STATE},
    find,
    requests::{NewObject, Shown, retain_command},
    restore_run::Restore,
    selected_vm,
    snapshot::{not_frozen, reference},
    sync_pause::SyncPause,
    vm_at, vmi_at,
};
use crate::{
    domain::{
        CompactSort, Custom, Key, Kind, Lookup, Object, ObjectRef, Time, Vm, ago, json::texts,
    },
    gate::{
        ImpactLevel, ImpactLine, OperationPlan, Target, Tier,
        model::stakes::Stakes,
        operation::{
            guided::Guided,
            spec::{Drift, Spec},
            step::{Call, Inputs, Step, Ways},
        },
        planner::{caused, impact::gitops::reaction},
    },
    insight::{
        vm_fate::{RunStrategy, has_pending_start},
        volumes::backup::{VM_SNAPSHOT, VM_SNAPSHOT_CONTENT},
    },
    inventory::Inventory,
};

pub(in crate::gate::operation) const DEFINITION: Guided = Guided {
    spec: Spec {
        name: "machine.restore",
        title: "restore {}",
        tier: Tier::Destroy,
        kinds: &["VirtualMachine", "VirtualMachineSnapshot"],
        stakes: Stakes::in_impact("only a later snapshot can bring the present state back"),
        drift: Drift::Field("the VM's definition", &["spec"]),
    },
    label: "restore the VM",
    is_listed: |_, _| true,
    ways,
};

/// The number of snapshots that are offered for a VM.
const MAX_SNAPSHOTS: usize = 5;

fn ways(inputs: &Inputs<'_>, object: &ObjectRef) -> Ways {
    let ways = if object.kind == Kind::Vm.as_str() {
        from_vm(inputs, object)
    } else {
        from_snapshot(inputs, object).map(|step| vec![Ok(step)])
    };
    ways.unwrap_or_else(|reason| vec![Err(reason)])
}

/// Offers the snapshots of a VM, newest first.
fn from_vm(inputs: &Inputs<'_>, object: &ObjectRef) -> Result<Ways, String> {
    let inventory = inputs.inventory;
    let key = &object.key;
    let vm = selected_vm(inventory, object)?;
    let mut snapshots = match inventory.list_of(VM_SNAPSHOT, &key.namespace) {
        Lookup::Found(all) => all,
        Lookup::Absent => Vec::new(),
        Lookup::NotRead(reason) => {
            return Err(format!("VirtualMachineSnapshots were not read ({reason})"));
        }
    };
    snapshots.retain(|snapshot| snapshot.text("spec.source.name") == Some(key.name.as_str()));
    if snapshots.is_empty() {
        return Err("it has no VirtualMachineSnapshot".into());
    }
    check_stopped(inventory, key, Some(vm))?;
    snapshots.compact_sort_by_key(|snapshot| Reverse(taken(snapshot)));
    let older = snapshots.len().saturating_sub(MAX_SNAPSHOTS);
    let older = (older > 0).then(|| {
        format!("{older} more are not listed: start the restore from one of those snapshots")
    });
    let way = |snapshot: &Custom| {
        let at = taken(snapshot).map(|at| at.strftime(" of %F %R UTC").to_string());
        let way = format!("{}{}", snapshot.meta.name(), at.unwrap_or_default());
        let target = Shown::of(Kind::Vm, &vm.meta).target;
        step(inputs, snapshot, (key, Some(vm)), way, target)
    };
    let newest = snapshots.into_iter().take(MAX_SNAPSHOTS);
    Ok(newest.map(way).chain(older.map(Err)).collect())
}

fn from_snapshot(inputs: &Inputs<'_>, object: &ObjectRef) -> Result<Step, String> {
    let inventory = inputs.inventory;
    let Object::Custom(snapshot) = find(inventory, object)? else {
        return Err(format!("it is not a {VM_SNAPSHOT}"));
    };
    let name = snapshot.text("spec.source.name").ok_or("it names no VM")?;
    let key = Key::new(&object.key.namespace, name);
    let vm = vm_at(inventory, &key)?;
    check_stopped(inventory, &key, vm)?;
    let way = match vm {
        Some(_) => "over its VM",
        None => "in place of the deleted VM",
    };
    let target = Target {
        called: name.into(),
        ..target_of(&snapshot)
    };
    step(inputs, &snapshot, (&key, vm), way.into(), target)
}

fn target_of(snapshot: &Custom) -> Target {
    let meta = &snapshot.meta;
    Target::new(snapshot.reference(), &*meta.uid, &*meta.resource_version)
}

fn taken(snapshot: &Custom) -> Option<Time> {
    snapshot.text("status.creationTime")?.parse().ok()
}

/// KubeVirt restores a VM only while it has no VMI.
fn check_stopped(inventory: &Inventory, key: &Key, vm: Option<&Vm>) -> Result<(), String> {
    let starts = |vm: &Vm| {
        let strategy = RunStrategy::of(vm);
        has_pending_start(vm) || matches!(strategy, Some(RunStrategy::Always | RunStrategy::Once))
    };
    let problem = match vmi_at(inventory, key)? {
        _ if vm.is_some_and(|vm| vm.meta.deleting.is_some()) => "is being deleted",
        Some(vmi) if vmi.meta.deleting.is_some() => "has not stopped yet",
        Some(vmi) if !vmi.has_ended() => "must be stopped first",
        _ if vm.is_some_and(starts) => "would be started by KubeVirt: stop it first",
        Some(_) => "still has a VMI that has ended: delete that first",
        None => return Ok(()),
    };
    Err(format!("VM {key} {problem}"))
}

/// Returns the reason why KubeVirt would not restore a snapshot, worded to follow its name.
pub(super) fn defect(
    status: &Value,
    is_deleted: bool,
    vm_uid: Option<&str>,
) -> Option<&'static str> {
    let source = status["sourceUID"].as_str();
    if is_deleted {
        Some("is being deleted")
    } else if status["phase"] == "Failed" {
        Some("has failed")
    } else if status["readyToUse"] != true {
        Some("is not ready to use")
    } else if source.zip(vm_uid).is_some_and(|(source, vm)| source != vm) {
        Some("is of an earlier VM with the same name, and cannot be restored over this one")
    } else {
        None
    }
}

fn step(
    inputs: &Inputs<'_>,
    snapshot: &Custom,
    (key, vm): (&Key, Option<&Vm>),
    way: String,
    target: Target,
) -> Result<Step, String> {
    let inventory = inputs.inventory;
    let name = snapshot.meta.name().as_str();
    let status = &snapshot.body["status"];
    let is_deleted = snapshot.meta.deleting.is_some();
    if let Some(defect) = defect(status, is_deleted, vm.map(|vm| vm.meta.uid.as_str())) {
        return Err(format!("{VM_SNAPSHOT} {name} {defect}"));
    }
    let contents = Contents::of(inventory, snapshot, vm)?;
    let deleted = vm.map_or_else(Vec::new, |vm| contents.deleted_from(inventory, vm));
    let deletion = caused::deletion(inputs, &deleted, &snapshot.meta.key);
    let mut impact = contents.lines(inputs, key, vm.is_some());
    impact.extend(deletion.impact.iter().cloned());
    if let Some(vm) = vm {
        impact.extend(of_present_disks(inventory, vm, &contents, &deletion));
    }
    impact.compact_sort_by_key(|line| Reverse(line.level));
    // without FailImmediate, a restore waits for the VM to stop and then overwrites it
    let mut spec = json!({"target": reference(key), "virtualMachineSnapshotName": name, "targetReadinessPolicy": "FailImmediate"});
    if matches!(contents.names, DiskNames::Old(_)) {
        spec["volumeRestorePolicy"] = "InPlace".into();
        // KubeVirt creates this PVC again without the label by which it then looks for it
        if let Some(state) = contents.state_volume {
            spec["volumeRestoreOverrides"] =
                json!([{"volumeName": state, "labels": {STATE: key.name}}]);
        }
    }
    let version = &snapshot.api_version;
    let namespace = &key.namespace;
    let stem = Key::new(namespace, &format!("restore-{name}"));
    let restore = Restore {
        snapshot: Shown {
            target: target_of(snapshot),
            path: format!("/apis/{version}/namespaces/{namespace}/virtualmachinesnapshots/{name}"),
        },
        key: key.clone(),
        vm: vm.cloned(),
        new: NewObject::new(version, "VirtualMachineRestore", &stem, inputs.now, &spec),
        deletion,
        names: contents.names,
        sync_pause: contents.sync_pause,
    };
    let present = restore
        .names
        .old()
        .iter()
        .filter_map(|(_, pvc)| pvc.as_ref());
    let keep = present
        .filter(|pvc| !pvc.volume.is_empty())
        .map(|pvc| retain_command(inputs.tool(), &pvc.volume));
    let commands: Vec<String> = keep.chain([restore.new.command(inputs.tool())]).collect();
    Ok(Step {
        way,
        target,
        command: commands.join(" && "),
        impact,
        at_risk: restore.deletion.unsaved,
        call: Call::Kubernetes(Arc::new(restore)),
    })
}

/// What a snapshot holds.
struct Contents<'a> {
    snapshot: &'a Custom,
    /// The names of the volumes that it has a copy of.
    included: Vec<&'a str>,
    /// The names of the other volumes.
    excluded: Vec<&'a str>,
    /// The spec of the VM, if it was read.
    spec: Option<&'a Value>,
    names: DiskNames,
    sync_pause: Option<SyncPause>,
    /// The name of the volume with the TPM and EFI state.
    state_volume: Option<&'a str>,
}

impl<'a> Contents<'a> {
    fn of(inventory: &'a Inventory, snapshot: &'a Custom, vm: Option<&Vm>) -> Result<Self, String> {
        let volumes = &snapshot.body["status"]["snapshotVolumes"];
        let name = snapshot.text("status.virtualMachineSnapshotContentName");
        let contents = inventory.custom(VM_SNAPSHOT_CONTENT).zip(name);
        let content = contents.and_then(|(all, name)| all.find(snapshot.meta.namespace(), name));
        let backups = content
            .into_iter()
            .flat_map(|content| content.list("spec.volumeBackups"));
        let mut saved = backups.filter_map(|backup| backup["volumeName"].as_str());
        let (names, sync_pause) =
            DiskNames::choose(inventory, vm, content.map(|content| &**content))?;
        Ok(Self {
            snapshot,
            state_volume: saved.find(|name| name.starts_with(STATE)),
            names,
            sync_pause,
            included: texts(&volumes["includedVolumes"]),
            excluded: texts(&volumes["excludedVolumes"]),
            spec: content.and_then(|content| content.at("spec.source.virtualMachine.spec")),
        })
    }

    /// The volumes that keep their PVC or DataVolume in the restored definition, as far as known.
    fn unchanged_volumes(&self) -> impl Iterator<Item = &Value> {
        let volumes = self
            .spec
            .and_then(|spec| spec["template"]["spec"]["volumes"].as_array());
        let is_excluded = |volume: &&Value| {
            self.excluded
                .iter()
                .any(|excluded| volume["name"] == *excluded)
        };
        volumes.into_iter().flatten().filter(is_excluded)
    }

    /// Whether the restored definition is known to use a PVC or a DataVolume under its present name.
    fn still_uses(&self, name: &str) -> bool {
        self.names.keeps(name)
            || self.unchanged_volumes().any(|volume| {
                volume["dataVolume"]["name"] == name
                    || volume["persistentVolumeClaim"]["claimName"] == name
            })
    }

    /// Whether the restored definition is known to have the template of a DataVolume.
    fn keeps_template(&self, name: &str) -> bool {
        let templates = self
            .spec
            .and_then(|spec| spec["dataVolumeTemplates"].as_array());
        let mut templates = templates.into_iter().flatten();
        self.still_uses(name) && templates.any(|template| template["metadata"]["name"] == name)
    }

    /// The objects that KubeVirt deletes. Where that is not known, they count as deleted.
    fn deleted_from(&self, inventory: &Inventory, vm: &Vm) -> Vec<ObjectRef> {
        let Key { namespace, name } = &vm.meta.key;
        let templates = vm
            .data_volumes
            .iter()
            .filter(|template| !self.keeps_template(template));
        let data_volumes =
            templates.map(|template| Kind::DataVolume.at(&Key::new(namespace, template)));
        let mut volumes = self.included.iter().chain(&self.excluded);
        let has_state = volumes.any(|volume| volume.starts_with(STATE));
        let pvcs = inventory.claims.in_namespace(namespace);
        let state = pvcs.filter(|pvc| {
            has_state && pvc.meta.labels.is(STATE, name) && !self.names.keeps(pvc.meta.name())
        });
        data_volumes
            .chain(state.map(|pvc| Kind::Claim.at(&pvc.meta.key)))
            .collect()
    }

    /// Describes what the VM gets.
    fn lines(&self, inputs: &Inputs<'_>, key: &Key, exists: bool) -> Vec<ImpactLine> {
        let snapshot = self.snapshot;
        let age =
            taken(snapshot).map_or_else(|| "at an unknown time".into(), |at| ago(at, inputs.now));
        let title = format!("{VM_SNAPSHOT} {}, taken {age}", snapshot.meta.name());
        let mut lines = vec![if exists {
            let text = format!(
                "VM {key} returns to {title}: later changes to its definition and to the restored disks are not in it"
            );
            ImpactLine::new(ImpactLevel::Loss, text)
        } else {
            let text = format!("it creates VM {key} from {title}");
            ImpactLine::new(ImpactLevel::Plain, text)
        }];
        let mut add = |level, text: String| lines.push(ImpactLine::new(level, text));
        let name = &key.name;
        for (pvc, present) in self.names.old() {
            add(
                ImpactLevel::Plain,
                format!("PVC {pvc} is restored under its old name"),
            );
            if let Some(pv) = present
                .as_ref()
                .map(|pvc| &pvc.volume)
                .filter(|pv| !pv.is_empty())
            {
                let text = format!(
                    "the present PVC {pvc} is deleted. Its PV {pv} is kept first, and stays until you free it"
                );
                add(ImpactLevel::Caution, text);
            }
        }
        if matches!(self.names, DiskNames::New) {
            for disk in self.included.iter() {
                let text = format!("disk {disk} of {name} becomes a new PVC, restore-UID-{disk}");
                add(ImpactLevel::Plain, text);
            }
        }
        if exists && !self.included.is_empty() {
            let text = "the new PVCs belong to their VM, and are deleted with it";
            add(ImpactLevel::Plain, text.into());
        }
        if !self.excluded.is_empty() {
            let volumes = self.excluded.join(", ");
            let text = format!(
                "these disks are not in the snapshot of {name}, and so not restored: {volumes}"
            );
            add(ImpactLevel::Caution, text);
        }
        if let Some(indication) = not_frozen(&snapshot.body["status"]) {
            let text =
                format!("the snapshot of {name} may be only crash-consistent ({indication})");
            add(ImpactLevel::Caution, text);
        }
        add(
            ImpactLevel::Plain,
            format!("VM {name} stays off until it is started"),
        );
        lines
    }
}

/// Describes the disks that the VM has now, other than those that are deleted, and Argo CD's reaction.
fn of_present_disks(
    inventory: &Inventory,
    vm: &Vm,
    contents: &Contents<'_>,
    deletion: &OperationPlan,
) -> Vec<ImpactLine> {
    let mut lines = Vec::new();
    let is_known = contents.spec.is_some() || contents.excluded.is_empty();
    if !is_known {
        let text = format!(
            "which of its present disks {} keeps: the definition in the snapshot was not read, so all its DataVolumes count as deleted",
            vm.meta.name()
        );
        lines.push(ImpactLine::new(ImpactLevel::Unknown, text));
    }
    for name in vm.spec.disks.iter().filter_map(|disk| disk.source.claim()) {
        if is_known && !vm.data_volumes.contains(name) && !contents.still_uses(name) {
            let key = Key::new(vm.meta.namespace(), name);
            let text = format!("PVC {key} and its data stay, but the VM no longer uses it");
            lines.push(ImpactLine::new(ImpactLevel::Plain, text));
        }
    }
    if let Some(app) = inventory.apps_managing(Kind::Vm.as_str(), &vm.meta).first() {
        lines.push(match &contents.sync_pause {
            Some(pause) => pause.line(),
            None => reaction(app, DEFINITION.spec.drift),
        });
        if contents.names.are_those_of(vm) {
            return lines;
        }
        let old = match deletion.deleted_pvcs().next() {
            Some(_) => "its DataVolumes are recreated, WITHOUT their data",
            None => "it uses its old disks again",
        };
        let text = format!(
            "put the new PVCs of {} into Git: with the old names, {old}",
            vm.meta.name()
        );
        lines.push(ImpactLine::new(ImpactLevel::Caution, text));
    }
    lines
}

//! `machine.snapshot`: takes a VirtualMachineSnapshot, which holds a VM's definition and a
//! VolumeSnapshot of each disk that can have one.

use std::sync::Arc;

use futures::future::BoxFuture;
use serde_json::{Value, json};

use super::{
    requests::{NewObject, Shown, reason},
    selected_vm, vmi_at,
};
use crate::{
    domain::{Conditions, Disk, DiskSource, Key, Kind, Lookup, ObjectRef, Vm, json::texts},
    gate::{
        DataAtRisk, DryRun, ImpactLevel, ImpactLine, Tier,
        exec::{kube::session::Session, wait::Progress},
        model::{
            outcome::{WaitResult, not_sent},
            stakes::Stakes,
        },
        operation::{
            backup::pvc::SAME_STORAGE,
            guided::Guided,
            spec::{Drift, Spec},
            step::{Call, Inputs, Procedure, Step, Ways},
        },
    },
    insight::volumes::backup::{NoWay, Outlive, VM_SNAPSHOT, snapshot_class},
    inventory::Inventory,
};

pub(in crate::gate::operation) const DEFINITION: Guided = Guided {
    spec: Spec {
        name: "machine.snapshot",
        title: "take a snapshot of {}",
        tier: Tier::Disrupt,
        kinds: &["VirtualMachine"],
        stakes: Stakes::deletes_nothing("delete the snapshot"),
        drift: Drift::None,
    },
    label: "snapshot the VM",
    is_listed: |_, _| true,
    ways,
};

/// The indications that the guest's file systems were not frozen for the whole snapshot.
const NOT_FROZEN: [&str; 4] = ["NoGuestAgent", "Paused", "QuiesceFailed", "QuiesceTimeout"];

pub(in crate::gate::operation) fn ways(inputs: &Inputs<'_>, object: &ObjectRef) -> Ways {
    vec![step(inputs, object)]
}

fn step(inputs: &Inputs<'_>, object: &ObjectRef) -> Result<Step, String> {
    let inventory = inputs.inventory;
    let vm = selected_vm(inventory, object)?;
    if vm.meta.deleting.is_some() {
        return Err("it is being deleted".into());
    }
    let api = inventory.api_kind(VM_SNAPSHOT).ok_or_else(|| {
        match inventory.read_failure(VM_SNAPSHOT) {
            Some(reason) => format!("VirtualMachineSnapshots were not read ({reason})"),
            None => "the API of VirtualMachineSnapshots has not been discovered".to_owned(),
        }
    })?;
    let key = &object.key;
    let spec = json!({"source": reference(key)});
    let snapshot = Snapshot {
        vm: Shown::of(Kind::Vm, &vm.meta),
        new: NewObject::new(&api.api_version(), VM_SNAPSHOT, key, inputs.now, &spec),
    };
    Ok(Step {
        way: VM_SNAPSHOT.into(),
        target: snapshot.vm.target.clone(),
        command: snapshot.new.command(inputs.tool()),
        impact: impact(inventory, vm)?,
        at_risk: DataAtRisk::Nothing,
        call: Call::Kubernetes(Arc::new(snapshot)),
    })
}

/// The reference to a VM in a snapshot or a restore.
pub(super) fn reference(vm: &Key) -> Value {
    json!({"apiGroup": "kubevirt.io", "kind": Kind::Vm.as_str(), "name": vm.name.as_str()})
}

fn impact(inventory: &Inventory, vm: &Vm) -> Result<Vec<ImpactLine>, String> {
    let key = &vm.meta.key;
    let text = format!("it saves the definition of VM {key}, but not the guest's memory");
    let mut lines = vec![ImpactLine::new(ImpactLevel::Plain, text)];
    for disk in &vm.spec.disks {
        lines.extend(of_disk(inventory, key, disk)?);
    }
    let (level, state) = match vmi_at(inventory, key) {
        Err(reason) => (ImpactLevel::Unknown, format!("whether it runs: {reason}")),
        Ok(vmi) => {
            let vmi = vmi.filter(|vmi| !vmi.has_ended());
            let (level, state) = match vmi.map(|vmi| vmi.conditions.as_slice()) {
                None => (ImpactLevel::Plain, "is off, so nothing writes to its disks"),
                Some(conditions) if conditions.holds("Paused") => (
                    ImpactLevel::Caution,
                    "is paused: the disks are copied as after a power cut",
                ),
                Some(conditions) if conditions.holds("AgentConnected") => (
                    ImpactLevel::Caution,
                    "keeps running, but its agent freezes the file systems while the disks are copied",
                ),
                Some(_) => (
                    ImpactLevel::Caution,
                    "has no agent to freeze its file systems: the disks are copied as after a power cut",
                ),
            };
            (level, format!("the guest of {key} {state}"))
        }
    };
    lines.push(ImpactLine::new(level, state));
    lines.push(ImpactLine::new(ImpactLevel::Caution, SAME_STORAGE));
    Ok(lines)
}

/// Says whether a disk is copied. KubeVirt leaves out one that it cannot copy, but waits for a PVC
/// that is missing or not bound.
fn of_disk(inventory: &Inventory, vm: &Key, disk: &Disk) -> Result<Option<ImpactLine>, String> {
    let title = format!("disk {} of {}", disk.name, vm.name);
    let line = |level, text: String| Ok(Some(ImpactLine::new(level, text)));
    let left_out = |reason: &str| {
        let text = format!("{title} is not in the snapshot: {reason}");
        line(ImpactLevel::Caution, text)
    };
    let unknown = |reason: &str| {
        let text = format!("whether {title} is in the snapshot: {reason}");
        line(ImpactLevel::Unknown, text)
    };
    let key = match &disk.source {
        DiskSource::Claim(name) | DiskSource::DataVolume(name) => Key::new(&vm.namespace, name),
        DiskSource::Container(_) | DiskSource::Host(_) => return left_out("it has no PVC"),
        DiskSource::Kind(kind) if matches!(kind.as_str(), "emptyDisk" | "ephemeral") => {
            return left_out("it is not persistent");
        }
        // KubeVirt generates the others from the definition
        _ => return Ok(None),
    };
    let pvc = match inventory.look_up(Kind::Claim, &inventory.claims, &key) {
        Lookup::Found(pvc) => pvc,
        Lookup::Absent => return Err(format!("{title}: PVC {key} does not exist")),
        Lookup::NotRead(reason) => return unknown(&format!("its PVC was not read ({reason})")),
    };
    match snapshot_class(inventory, pvc, Outlive::Nothing) {
        Ok(_) => {
            let text = format!(
                "it takes a snapshot of {title}: PVC {key}, {}",
                pvc.capacity.bytes()
            );
            line(ImpactLevel::Plain, text)
        }
        Err(err @ (NoWay::Unbound | NoWay::Terminating)) => Err(format!("{title}: {err}")),
        Err(err @ (NoWay::Unread(_) | NoWay::Loading(_))) => unknown(&err.to_string()),
        Err(err) => left_out(&err.to_string()),
    }
}

/// Returns the indication that the disks in a snapshot may be only as consistent as after a power cut.
pub(super) fn not_frozen(status: &Value) -> Option<&str> {
    let sources = status["sourceIndications"].as_array().into_iter().flatten();
    let sources = sources.filter_map(|source| source["indication"].as_str());
    let mut all = texts(&status["indications"]).into_iter().chain(sources);
    all.find(|indication| NOT_FROZEN.contains(indication))
}

fn progress(snapshot: &Value) -> Progress {
    let status = &snapshot["status"];
    let error = status["error"]["message"].as_str();
    if status["phase"] == "Failed" {
        let reasons = reason(snapshot, "Failure", "True").into_iter().chain(error);
        let parts: Vec<&str> = std::iter::once("is Failed").chain(reasons).collect();
        return Progress::Failed(parts.join(": "));
    }
    match (error, reason(snapshot, "Progressing", "True")) {
        _ if status["readyToUse"] == true => Progress::Done(describe_contents(status)),
        (Some(error), _) => Progress::Retrying(format!(
            "is not ready, and KubeVirt keeps trying until its deadline: {error}"
        )),
        (None, Some(step)) => Progress::Running(format!("is not ready yet: {step}")),
        (None, None) => Progress::Running("is not ready yet".into()),
    }
}

fn describe_contents(status: &Value) -> String {
    let volumes = &status["snapshotVolumes"];
    let mut text = match texts(&volumes["includedVolumes"]).as_slice() {
        _ if volumes.is_null() => "is ready to use, and does not say which disks it holds".into(),
        [] => "is ready to use, and holds no disk".into(),
        [disk] => format!("is ready to use, and holds the disk {disk}"),
        disks => format!("is ready to use, and holds the disks {}", disks.join(", ")),
    };
    let excluded = texts(&volumes["excludedVolumes"]).join(", ");
    if !excluded.is_empty() {
        text.push_str(&format!(". Not in it: {excluded}"));
    }
    if let Some(indication) = not_frozen(status) {
        text.push_str(&format!(". It may be only crash-consistent ({indication})"));
    }
    text
}

#[derive(Debug)]
struct Snapshot {
    vm: Shown,
    new: NewObject,
}

impl Procedure for Snapshot {
    /// The dry run also shows whether the feature gate is on.
    fn check<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<(), DryRun>> {
        Box::pin(async move {
            self.vm.check(session).await?;
            Ok(self.new.create(session).await.map(drop)?)
        })
    }

    fn run<'a>(&'a self, session: &'a Session<'a>) -> BoxFuture<'a, Result<String, WaitResult>> {
        Box::pin(async move {
            self.vm.check(session).await.map_err(not_sent)?;
            self.new.create_and_follow(session, progress).await
        })
    }
}

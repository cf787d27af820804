//! The stages that a VM passes until its guest works, and the first that a diagnosis finds broken.

use super::{Cause, Diagnosis, causes};
use crate::{
    domain::{Key, Kind},
    insight::StageStatus,
    inventory::Inventory,
};

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Stage {
    Schedule,
    Disks,
    Launch,
    Boot,
    Agent,
}

const STAGES: [(Stage, &str); 5] = [
    (Stage::Schedule, "schedule"),
    (Stage::Disks, "disks"),
    (Stage::Launch, "launch"),
    (Stage::Boot, "boot"),
    (Stage::Agent, "agent"),
];

/// Returns the named stages of the VM that a diagnosis finds stuck. A stage before the broken one is
/// listed only if it was seen to work.
pub(in crate::insight) fn stuck_path(
    inventory: &Inventory,
    diagnosis: &Diagnosis,
) -> Option<Vec<(&'static str, StageStatus)>> {
    if !diagnosis.fault {
        return None;
    }
    let key = inventory.vm_key_of(&diagnosis.subject)?;
    let has_node = has_node(inventory, &key);
    let broken = stage_of(inventory, &key, diagnosis.first()?, has_node)?;
    let has_booted = diagnosis
        .checks
        .iter()
        .any(|check| check.title == super::rules::kubevirt::guest::BOOTED);
    let status = |stage: Stage| match stage {
        _ if stage == broken => Some(StageStatus::Stuck),
        _ if stage > broken => Some(StageStatus::Ahead),
        Stage::Schedule if !has_node => None,
        Stage::Boot if !has_booted => None,
        _ => Some(StageStatus::Passed),
    };
    let stages = STAGES.into_iter();
    Some(
        stages
            .filter_map(|(stage, name)| Some((name, status(stage)?)))
            .collect(),
    )
}

/// Whether the present VMI has a node, or the last one had one before it failed.
fn has_node(inventory: &Inventory, key: &Key) -> bool {
    match inventory.vmis.get(key) {
        Some(vmi) => !vmi.node.is_empty() || inventory.launchers(vmi).any(|pod| pod.node.is_some()),
        None => {
            let attempts = super::lookup::attempts::of_vm(inventory, key);
            attempts
                .last()
                .is_some_and(|attempt| attempt.end().is_some())
        }
    }
}

/// `None` for a fault that keeps no guest from working, such as a failed migration.
fn stage_of(inventory: &Inventory, key: &Key, cause: &Cause, has_node: bool) -> Option<Stage> {
    let is_storage = matches!(
        Kind::parse(&cause.object.kind),
        Some(Kind::Claim | Kind::Volume | Kind::DataVolume | Kind::StorageClass)
    );
    let is_quoted_pvc = cause
        .evidence
        .iter()
        .any(|item| item.object.kind == Kind::Claim.as_str());
    let is_about_volume = cause.evidence.iter().any(|item| {
        ["FailedMount", "FailedAttachVolume", "FailedMapVolume"]
            .iter()
            .any(|reason| item.reference.ends_with(reason))
    });
    let is_running = inventory
        .vmis
        .get(key)
        .is_some_and(|vmi| vmi.phase == "Running");
    Some(match &*cause.id {
        causes::GUEST_AGENT_MISSING => Stage::Agent,
        causes::GUEST_BOOT_FAILED
        | causes::GUEST_FAILS_PROBE
        | causes::GUEST_HUNG
        | causes::GUEST_NOT_BOOTED
        | causes::GUEST_PANICKED
        | causes::GUEST_POWERS_OFF => Stage::Boot,
        causes::GUEST_KEEPS_CRASHING => Stage::Launch,
        causes::PVC_MISSING
        | causes::VM_DISK_IN_USE
        | causes::VM_DISK_UNALIGNED
        | causes::VMI_PAUSED_IO_ERROR
        | causes::DISK_FULL => Stage::Disks,
        _ if is_running => return None,
        _ if is_storage || is_quoted_pvc || is_about_volume => Stage::Disks,
        _ if has_node => Stage::Launch,
        _ => Stage::Schedule,
    })
}

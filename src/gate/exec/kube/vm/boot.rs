//! Follows a VM until its new VMI runs, fails or is held up.

use serde_json::Value;

use super::with_reason;
use crate::{
    domain::{Condition, Kind, Vm, Vmi, counted},
    gate::{KubeWriter, exec::wait::Progress},
    insight::diagnosis::unplaced,
    sources::kube::decode_vm,
};

/// The statuses of a VM whose VMI cannot start until someone acts.
const ERRORS: [&str; 5] = [
    "ErrorUnschedulable",
    "ErrorPvcNotFound",
    "ErrImagePull",
    "ImagePullBackOff",
    "DataVolumeError",
];

impl KubeWriter {
    /// How far a VM is with the VMI that follows the one with the UID `previous`. `state` is the
    /// text unless something fails or holds it up.
    pub(in crate::gate) async fn boot_progress(
        &self,
        found: &Value,
        previous: &str,
        state: String,
    ) -> Progress {
        let vm = decode_vm(found);
        let vmi = self.read_vmi(&vm.meta.key).await;
        let vmi = match vmi {
            // the VM's status still describes the old VMI
            Some(vmi) if *vmi.meta.uid == *previous => return Progress::Running(state),
            vmi => vmi,
        };
        if vmi.as_ref().is_some_and(Vmi::has_io_error) {
            return Progress::Failed("a disk error has paused its new guest".into());
        }
        let is_up = matches!(&*vm.status, "Running" | "Paused" | "Migrating");
        match vmi.as_ref().map(|vmi| (&*vmi.phase, &vmi.meta.uid)) {
            Some(("Running", _)) if is_up => return Progress::Done(state),
            Some(("Succeeded", _)) => {
                return Progress::Failed("its new VMI has already shut down".into());
            }
            Some(("Failed", uid)) => {
                let reason = self.first_error(&vm.meta.key, uid).await;
                return Progress::Failed(with_reason("its new VMI failed", reason));
            }
            _ => {}
        }
        // KubeVirt deletes a failed VMI before it tries again
        if let Some(failure) = vm.start_failure
            && &*vm.status == "CrashLoopBackOff"
        {
            let uid = found["status"]["startFailure"]["lastFailedVMIUID"].as_str();
            let reason = self
                .first_error(&vm.meta.key, uid.unwrap_or_default())
                .await;
            let message = format!("{} to boot failed", counted(failure.count, "attempt"));
            return Progress::Failed(with_reason(&message, reason));
        }
        hold_up(&vm, vmi.as_ref(), state)
    }
}

/// What keeps a VM from booting, as its status and conditions report it.
fn hold_up(vm: &Vm, vmi: Option<&Vmi>, state: String) -> Progress {
    let complaints = vmi.into_iter().flat_map(Vmi::complaints);
    let mut complaints = complaints.chain(vm.complaints());
    let complaint = complaints.find(|condition| match &*condition.kind {
        "Failure" => true,
        // without a VMI, the VM may still repeat those of the last one
        "PodScheduled" | "Synchronized" => vmi.is_some(),
        _ => false,
    });
    let name = Kind::Vm.at(&vm.meta.key).short();
    let message = with_reason(
        &format!("{name} is {} and cannot boot", vm.status),
        complaint.map(describe),
    );
    // without a VMI, only a DataVolume's error is current
    let is_error =
        ERRORS.contains(&&*vm.status) && (vmi.is_some() || &*vm.status == "DataVolumeError");
    match complaint {
        _ if is_error => Progress::Stuck(message),
        Some(condition) if &*condition.reason == "FailedCreate" => Progress::Stuck(message),
        Some(_) => Progress::blocked_by(message),
        None => Progress::Running(state),
    }
}

fn describe(condition: &Condition) -> String {
    let reasons = (&*condition.kind == "PodScheduled").then(|| unplaced(&condition.message));
    let reasons = reasons.filter(|reasons| !reasons.is_empty());
    reasons.unwrap_or_else(|| condition.message.to_string())
}

//! The requests that virt-api accepts for a VM, and how they change its run strategy.

use super::RunStrategy;
use crate::{
    domain::{Condition, Conditions, Vm, Vmi},
    inventory::Inventory,
};

/// A request to KubeVirt about one VM.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum VmRequest {
    Start,
    Stop,
    Restart,
    Pause,
    Unpause,
    Migrate,
}

/// The state of a VM's VMI.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Instance {
    Absent,
    Starting,
    Running,
    Paused,
    Stopping,
    Succeeded,
    Failed,
}

impl Instance {
    fn of(vmi: &Vmi) -> Self {
        match &*vmi.phase {
            "Succeeded" => Self::Succeeded,
            "Failed" => Self::Failed,
            _ if vmi.meta.deleting.is_some() => Self::Stopping,
            "Running" if vmi.conditions.as_slice().holds("Paused") => Self::Paused,
            "Running" => Self::Running,
            _ => Self::Starting,
        }
    }

    /// What a VM's status says about a VMI that is not at hand.
    fn reported_by(vm: &Vm) -> Self {
        match &*vm.status {
            "Running" | "Migrating" => Self::Running,
            "Paused" => Self::Paused,
            "Stopping" | "Terminating" => Self::Stopping,
            "Starting" | "ErrorUnschedulable" | "ErrorPvcNotFound" | "ErrImagePull"
            | "ImagePullBackOff" => Self::Starting,
            _ => Self::Absent,
        }
    }
}

/// Everything that virt-api looks at before it accepts a request.
pub(crate) struct VmState<'a> {
    /// `None` if the request addresses a VMI.
    vm: Option<&'a Vm>,
    vmi: Option<&'a Vmi>,
    instance: Instance,
    is_migrating: bool,
}

impl<'a> VmState<'a> {
    /// The state of a VM. Without an inventory, its own status has to do.
    pub(crate) fn of_vm(vm: &'a Vm, inventory: Option<&'a Inventory>) -> Self {
        match inventory.and_then(|inventory| inventory.vmis.get(&vm.meta.key)) {
            Some(vmi) => Self {
                vm: Some(vm),
                ..Self::of_vmi(vmi, inventory)
            },
            None => Self {
                vm: Some(vm),
                vmi: None,
                instance: Instance::reported_by(vm),
                is_migrating: &*vm.status == "Migrating",
            },
        }
    }

    pub(crate) fn of_vmi(vmi: &'a Vmi, inventory: Option<&Inventory>) -> Self {
        let is_migrating = inventory.is_some_and(|inventory| {
            let mut migrations = inventory.migrations.in_namespace(vmi.meta.namespace());
            migrations.any(|migration| migration.vmi == vmi.meta.key.name && !migration.has_ended())
        });
        Self {
            vm: None,
            vmi: Some(vmi),
            instance: Instance::of(vmi),
            is_migrating,
        }
    }

    /// Whether a guest has booted and has not ended.
    pub(crate) const fn has_guest(&self) -> bool {
        matches!(
            self.instance,
            Instance::Running | Instance::Paused | Instance::Stopping
        )
    }

    fn has_active_vmi(&self) -> bool {
        self.has_guest() || self.instance == Instance::Starting
    }

    /// Why the request is refused, or `None` if it is accepted.
    pub(crate) fn refusal(&self, request: VmRequest) -> Option<String> {
        let reason = match (request, self.vm) {
            (_, Some(vm)) if vm.meta.deleting.is_some() => Some("it is being deleted"),
            (VmRequest::Start, Some(vm)) => self.start_refusal(vm),
            (VmRequest::Stop, Some(vm)) => self.stop_refusal(vm),
            (VmRequest::Restart, Some(vm)) => self.restart_refusal(vm),
            (VmRequest::Start | VmRequest::Stop | VmRequest::Restart, None) => {
                Some("only a VirtualMachine takes this request")
            }
            (VmRequest::Pause, _) => self.pause_refusal(),
            (VmRequest::Unpause, _) => {
                (self.instance != Instance::Paused).then_some("it is not paused")
            }
            (VmRequest::Migrate, _) => return self.migration_refusal(),
        };
        reason.map(str::to_owned)
    }

    fn start_refusal(&self, vm: &Vm) -> Option<&'static str> {
        match RunStrategy::of(vm) {
            _ if self.has_active_vmi() => Some("it is already started"),
            _ if vm.conditions.as_slice().holds("ManualRecoveryRequired") => {
                Some("its volumes need manual recovery")
            }
            Some(RunStrategy::Halted) => None,
            Some(RunStrategy::Always) => Some("KubeVirt starts it by itself (run strategy Always)"),
            Some(RunStrategy::Once) => Some("its run strategy is Once: stop it first"),
            Some(RunStrategy::RerunOnFailure) if self.instance == Instance::Failed => {
                Some("KubeVirt reruns it by itself (run strategy RerunOnFailure)")
            }
            _ => pending_refusal(vm),
        }
    }

    fn stop_refusal(&self, vm: &Vm) -> Option<&'static str> {
        match RunStrategy::of(vm) {
            Some(RunStrategy::Always | RunStrategy::Once) => None,
            Some(RunStrategy::Halted) => Some("its run strategy is already Halted"),
            _ if self.has_active_vmi() || stops_by_halting(vm) => None,
            _ => Some(NOT_RUNNING),
        }
    }

    fn restart_refusal(&self, vm: &Vm) -> Option<&'static str> {
        match RunStrategy::of(vm) {
            Some(RunStrategy::Halted) => Some("its run strategy is Halted"),
            Some(RunStrategy::Once) => Some("its run strategy is Once"),
            _ if self.instance == Instance::Absent => Some(NOT_RUNNING),
            _ if vm.conditions.as_slice().holds("VolumesChange") => {
                Some("its volumes are being migrated")
            }
            _ => pending_refusal(vm),
        }
    }

    fn pause_refusal(&self) -> Option<&'static str> {
        match self.instance {
            Instance::Running if self.vmi.is_some_and(|vmi| vmi.probe_forbids_pause) => {
                Some("its liveness probe would fail")
            }
            Instance::Running => None,
            Instance::Paused => Some("it is already paused"),
            _ => Some(NOT_RUNNING),
        }
    }

    fn migration_refusal(&self) -> Option<String> {
        // virt-api admits a migration of a VMI that is still starting, but it would only wait
        if !matches!(self.instance, Instance::Running | Instance::Paused) {
            return Some(NOT_RUNNING.into());
        }
        let conditions = self.conditions();
        if conditions.fails("LiveMigratable") {
            let condition = conditions.condition("LiveMigratable")?;
            let message = condition.message.trim_start_matches("cannot migrate VMI: ");
            return Some(match message {
                "" => condition.reason.to_string(),
                message => message.to_owned(),
            });
        }
        self.is_migrating
            .then(|| "a migration is in progress".into())
    }

    /// The conditions of the VMI, which its VM repeats.
    fn conditions(&self) -> &'a [Condition] {
        let own = self.vmi.map(|vmi| vmi.conditions.as_slice());
        let repeated = self.vm.map(|vm| vm.conditions.as_slice());
        own.or(repeated).unwrap_or_default()
    }
}

const NOT_RUNNING: &str = "it is not running";

fn pending_refusal(vm: &Vm) -> Option<&'static str> {
    (!vm.pending.is_empty()).then_some("a start or stop is already pending")
}

/// Whether `status.stateChangeRequests` asks for a start.
pub(crate) fn has_pending_start(vm: &Vm) -> bool {
    vm.pending.iter().any(|action| &**action == "Start")
}

/// Whether a VM can be stopped only by setting its run strategy to Halted. Between the attempts of
/// `RerunOnFailure` there is no VMI, and virt-api refuses to stop a VM that has none.
pub(crate) fn stops_by_halting(vm: &Vm) -> bool {
    RunStrategy::of(vm) == Some(RunStrategy::RerunOnFailure) && &*vm.status == "CrashLoopBackOff"
}

/// The run strategy that a request writes to the VM's spec, if it changes it.
pub(crate) fn strategy_after(vm: &Vm, request: VmRequest) -> Option<RunStrategy> {
    match (request, RunStrategy::of(vm)?) {
        (VmRequest::Start, RunStrategy::Halted) => Some(RunStrategy::Always),
        (VmRequest::Stop, RunStrategy::Always | RunStrategy::Once) => Some(RunStrategy::Halted),
        (VmRequest::Stop, _) if stops_by_halting(vm) => Some(RunStrategy::Halted),
        _ => None,
    }
}

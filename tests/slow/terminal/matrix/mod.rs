//! Tests every action against every obstacle, driven by keys, each in its own lab. The glass
//! expires and requests time out in real time, so `cargo test-slow` leaves these tests out and `.ci/run`
//! runs a slice of them. `.ci/run soak` runs them all.

mod attempt;
mod faults;
mod guest_shell;
mod playbook;
mod reveal;
mod silence;
pub(super) mod targets;

use targets::Subject;

/// A menu entry and the kind of object that it applies to.
#[derive(Clone, Copy)]
pub struct Action {
    subject: Subject,
    entry: &'static str,
    /// The way to take if the entry lists some. It must be the first.
    way: Option<&'static str>,
}

impl Action {
    /// Whether this is a refresh, which makes no observable change.
    fn is_refresh(self) -> bool {
        self.entry.ends_with("refresh")
    }

    fn needs_glass(self) -> bool {
        let is_routine = self.entry.starts_with("restart")
            || matches!(
                self.entry,
                "sync …"
                    | "run it once now"
                    | "unpause"
                    | "snapshot the VM"
                    | "take a snapshot"
                    | "keep this volume"
                    | "keep all volumes"
                    | "install the guard"
            );
        !is_routine && !self.is_refresh()
    }

    /// Whether the precondition is the UID rather than the version, as for objects that change
    /// constantly.
    fn checks_uid_only(self) -> bool {
        use Subject::{
            Certificate, CordonedNode, DeletedApp, ExternalSecret, MigratingVm, Node, Snapshot,
            SpareVm, SyncingApp, VmSnapshot,
        };
        matches!(
            self.subject,
            Node | CordonedNode
                | SyncingApp
                | DeletedApp
                | Snapshot
                | SpareVm
                | MigratingVm
                | VmSnapshot
                | ExternalSecret
                | Certificate
        ) || self.is_refresh()
            || self.subject == Subject::Pod
    }

    /// Whether the action cannot be batched: a size or a past deployment is specific to one object.
    fn is_single_target(self) -> bool {
        matches!(self.entry, "expand to" | "roll back …")
    }
}

macro_rules! matrix {
    ($($name:ident: $subject:ident, $entry:literal $(=> $way:literal)?;)*) => {$(
        mod $name {
            use super::*;
            const ACTION: Action = Action { subject: Subject::$subject, entry: $entry, way: matrix!(@way $($way)?) };
            matrix!(@ changed deleted forbidden hung response_lost dry_run_refused glass resized half_a_batch);
        }
    )*};
    (@way) => { None };
    (@way $way:literal) => { Some($way) };
    (@ $($obstacle:ident)*) => {$(
        #[test]
        #[ignore = "waits for real time-outs"]
        fn $obstacle() {
            faults::$obstacle(ACTION);
        }
    )*};
}

matrix! {
    restart: Deployment, "restart the rollout";
    undo: UpdatedDeployment, "undo the rollout" => "previous revision";
    scale: Deployment, "scale to 0";
    delete_pod: Pod, "delete the pod";
    evict: Pod, "evict the pod";
    delete_claim: Claim, "delete the PVC";
    expand: Claim, "expand to";
    restore: Snapshot, "restore" => "beside the original";
    delete_volume: Volume, "delete the PV";
    free_volume: OrphanedVolume, "free the volume";
    rebind: OrphanedVolume, "bring the volume back";
    remove_finalizers: JobWithFinalizer, "remove its finalizers";
    cordon: Node, "cordon";
    uncordon: CordonedNode, "uncordon";
    drain: Node, "drain";
    delete_job: Job, "delete the job";
    suspend: CronJob, "suspend";
    resume: SuspendedCronJob, "resume";
    trigger: CronJob, "run it once now";
    approve_install_plan: InstallPlan, "approve the InstallPlan" => "OLM";
    refresh_secret: ExternalSecret, "refresh from the store" => "force-sync";
    renew_certificate: Certificate, "renew the certificate" => "cert-manager";
    app_hard_refresh: App, "hard refresh";
    app_sync: App, "sync …";
    app_rollback: App, "roll back …";
    app_auto_sync: App, "switch auto-sync on";
    app_terminate: SyncingApp, "terminate the operation";
    app_approve: DeletedApp, "approve the pending deletion";
    vm_start: StoppedVm, "start";
    vm_stop: Vm, "stop";
    vm_restart: Vm, "restart the VM";
    vm_pause: Vm, "pause";
    vm_unpause: PausedVm, "unpause";
    vm_migrate: Vm, "migrate";
    vm_cancel_migration: MigratingVm, "cancel the migration" => "delete the migration";
    vm_force_stop: SpareVm, "force a stop" => "power off";
    vm_snapshot: SpareVm, "snapshot the VM" => "VirtualMachineSnapshot";
    vm_restore: VmSnapshot, "restore the VM" => "over its VM";
    guest_start: StoppedGuest, "start";
    guest_shutdown: Guest, "shut down";
    guest_stop: Guest, "stop";
    guest_reboot: Guest, "restart the";
    guest_snapshot: Guest, "take a snapshot";
    guest_rollback: Guest, "roll back to";
    guest_drop_snapshot: Guest, "delete";
}

/// Actions on all volumes, or on the volume behind a target, so that a change of the target does not matter.
macro_rules! matrix_of_cluster {
    ($($name:ident: $subject:ident, $entry:literal;)*) => {$(
        mod $name {
            use super::*;
            const ACTION: Action = Action { subject: Subject::$subject, entry: $entry, way: None };
            matrix!(@ forbidden hung response_lost dry_run_refused glass resized);
        }
    )*};
}

matrix_of_cluster! {
    keep_volumes: BoundVolume, "keep all volumes";
    retain_volume: BoundVolume, "keep this volume";
    guard_volumes: BoundVolume, "install the guard";
    unkeep_volumes: KeptVolume, "stop keeping volumes";
}

//! Every action against everything that may be in its way, by its keys, each time in a world of its own.
//! Windows run out and calls time out in real time, so it runs only when asked for:
//! `cargo test --profile gauntlet --test terminal -- --ignored --test-threads 12`.

#[path = "gauntlet/attempt.rs"]
mod attempt;
#[path = "gauntlet/obstacles.rs"]
mod obstacles;
#[path = "gauntlet/subject.rs"]
mod subject;

use subject::Subject;

/// An entry of the menu, and what it is offered for.
#[derive(Clone, Copy)]
pub struct Action {
    subject: Subject,
    entry: &'static str,
}

impl Action {
    /// It needs no glass, and changes nothing that could be seen.
    fn is_nudge(self) -> bool {
        self.entry.ends_with("refresh")
    }

    /// What changes by itself all the time is held to its identity, not to its version.
    fn minds_identity_only(self) -> bool {
        use Subject::{Blade, CordonedBlade, DeletedApp, SyncingApp};
        matches!(
            self.subject,
            Blade | CordonedBlade | SyncingApp | DeletedApp
        ) || self.is_nudge()
            || self.entry == "evict the pod"
    }

    /// A size or a past deployment means another thing for each object.
    fn is_for_one(self) -> bool {
        matches!(self.entry, "expand to" | "roll back …")
    }
}

macro_rules! gauntlet {
    ($($name:ident: $subject:ident, $entry:literal;)*) => {$(
        mod $name {
            use super::*;
            const ACTION: Action = Action { subject: Subject::$subject, entry: $entry };
            gauntlet!(@ changed gone no_rights hung answer_lost dry_run_refused glass resized half_a_batch);
        }
    )*};
    (@ $($obstacle:ident)*) => {$(
        #[test]
        #[ignore = "waits for real time-outs"]
        fn $obstacle() {
            obstacles::$obstacle(ACTION);
        }
    )*};
}

gauntlet! {
    restart: Deployment, "restart the rollout";
    scale: Deployment, "scale to 0";
    delete_pod: Pod, "delete the pod";
    evict: Pod, "evict the pod";
    delete_claim: Claim, "delete the PVC";
    expand: Claim, "expand to";
    delete_volume: Volume, "delete the PV";
    remove_finalizers: HeldJob, "remove its finalizers";
    cordon: Blade, "cordon";
    uncordon: CordonedBlade, "uncordon";
    drain: Blade, "drain";
    delete_job: Job, "delete the job";
    suspend: CronJob, "suspend";
    resume: SuspendedCronJob, "resume";
    trigger: CronJob, "run it once now";
    app_refresh: App, "refresh";
    app_hard_refresh: App, "hard refresh";
    app_sync: App, "sync …";
    app_rollback: App, "roll back …";
    app_auto_sync: App, "switch auto-sync on";
    app_terminate: SyncingApp, "terminate the operation";
    app_approve: DeletedApp, "approve the pending deletion";
    vm_start: StoppedMachine, "start";
    vm_stop: Machine, "stop";
    vm_restart: Machine, "restart the VM";
    vm_pause: Machine, "pause";
    vm_unpause: PausedMachine, "unpause";
    vm_migrate: Machine, "migrate";
    guest_start: StoppedGuest, "start";
    guest_shutdown: Guest, "shut down";
    guest_stop: Guest, "stop";
    guest_reboot: Guest, "restart the VM";
    guest_snapshot: Guest, "take a snapshot";
    guest_rollback: Guest, "roll back to";
    guest_drop_snapshot: Guest, "delete";
}

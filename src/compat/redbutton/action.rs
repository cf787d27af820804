//! The released `Action`, and its conversion from and to an operation.

use crate::{
    domain::{Guest, Object, ObjectRef, Time},
    redbutton::{
        Rules, Standing, SyncOptions, Tier,
        operation::{
            AppOperation, GuestOperation, JobOperation, NodeOperation, ObjectOperation, Operation,
            PodOperation, StorageOperation, VmOperation, WorkloadOperation,
        },
    },
};

/// An action on an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Action {
    /// Compare an Application with Git again.
    Refresh,
    /// Refresh an Application without using Argo CD's manifest cache.
    HardRefresh,
    /// Sync an Application.
    Sync(SyncOptions),
    /// Terminate an Application's running operation.
    Terminate,
    /// Roll back to the deployment with this history ID.
    Rollback(i64),
    /// Turn automated sync on or off.
    AutoSync(bool),
    /// Restart a rollout.
    Restart,
    /// Set the number of replicas.
    Scale(i32),
    /// Delete a pod. Its controller creates a new one.
    DeletePod,
    /// Evict a pod, respecting PDBs.
    Evict,
    /// Mark a node unschedulable.
    Cordon,
    /// Mark a node schedulable.
    Uncordon,
    /// Cordon a node and evict its pods.
    Drain,
    /// Delete a PVC.
    DeleteClaim,
    /// Delete a PV.
    DeleteVolume,
    /// Delete a Job and its pods.
    DeleteJob,
    /// Expand a PVC to this many GiB.
    Expand(u32),
    /// Run a CronJob once, now.
    Trigger,
    /// Suspend a CronJob.
    Suspend,
    /// Resume a CronJob.
    Resume,
    /// Start a VM or guest.
    Start,
    /// Stop a VM or guest.
    Stop,
    /// Shut a Proxmox guest down gracefully. [`Action::Stop`] powers it off.
    Shutdown,
    /// Take a snapshot of a guest, named after this Unix time.
    Snapshot(i64),
    /// Roll a guest back to the snapshot taken at this Unix time.
    RestoreSnapshot(i64),
    /// Delete the snapshot taken at this Unix time.
    DropSnapshot(i64),
    /// Destroy a guest and its disks. This is always refused.
    DestroyGuest,
    /// Restart a VM or guest.
    RestartMachine,
    /// Pause a VM or guest.
    Pause,
    /// Unpause a VM or guest.
    Unpause,
    /// Live-migrate a VM to another node.
    Migrate,
    /// Approve a deletion that Argo CD is waiting to have confirmed.
    ApproveDeletion,
    /// Remove the finalizer at this index, or all of them, from an object that is being deleted.
    RemoveFinalizers(Option<usize>),
    /// Delete any other object.
    Delete {
        /// Orphan its dependents instead of deleting them.
        alone: bool,
    },
}

impl Action {
    /// Its operation. Of those that a VM and a guest both have, it is that of the VM.
    const fn operation(self) -> Operation {
        match self {
            Self::Refresh => Operation::App(AppOperation::Refresh),
            Self::HardRefresh => Operation::App(AppOperation::HardRefresh),
            Self::Sync(options) => Operation::App(AppOperation::Sync(options)),
            Self::Terminate => Operation::App(AppOperation::Terminate),
            Self::Rollback(id) => Operation::App(AppOperation::Rollback(id)),
            Self::AutoSync(on) => Operation::App(AppOperation::AutoSync(on)),
            Self::ApproveDeletion => Operation::App(AppOperation::ApproveDeletion),
            Self::Restart => Operation::Workload(WorkloadOperation::Restart),
            Self::Scale(replicas) => Operation::Workload(WorkloadOperation::Scale(replicas)),
            Self::DeletePod => Operation::Pod(PodOperation::Delete),
            Self::Evict => Operation::Pod(PodOperation::Evict),
            Self::Cordon => Operation::Node(NodeOperation::Cordon),
            Self::Uncordon => Operation::Node(NodeOperation::Uncordon),
            Self::Drain => Operation::Node(NodeOperation::Drain),
            Self::DeleteClaim => Operation::Storage(StorageOperation::DeletePvc),
            Self::Expand(gib) => Operation::Storage(StorageOperation::ExpandPvc(gib)),
            Self::DeleteVolume => Operation::Storage(StorageOperation::DeletePv),
            Self::DeleteJob => Operation::Job(JobOperation::Delete),
            Self::Trigger => Operation::Job(JobOperation::Trigger),
            Self::Suspend => Operation::Job(JobOperation::Suspend),
            Self::Resume => Operation::Job(JobOperation::Resume),
            Self::RemoveFinalizers(index) => {
                Operation::Object(ObjectOperation::RemoveFinalizers(index))
            }
            Self::Delete { alone } => Operation::Object(ObjectOperation::Delete { alone }),
            Self::Start => Operation::Vm(VmOperation::Start),
            Self::Stop => Operation::Vm(VmOperation::Stop),
            Self::RestartMachine => Operation::Vm(VmOperation::Restart),
            Self::Pause => Operation::Vm(VmOperation::Pause),
            Self::Unpause => Operation::Vm(VmOperation::Unpause),
            Self::Migrate => Operation::Vm(VmOperation::Migrate),
            Self::Shutdown => Operation::Guest(GuestOperation::Shutdown),
            Self::Snapshot(at) => Operation::Guest(GuestOperation::TakeSnapshot(at)),
            Self::RestoreSnapshot(at) => Operation::Guest(GuestOperation::Rollback(at)),
            Self::DropSnapshot(at) => Operation::Guest(GuestOperation::DeleteSnapshot(at)),
            Self::DestroyGuest => Operation::Guest(GuestOperation::Destroy),
        }
    }

    const fn operation_on_guest(self) -> Operation {
        match self {
            Self::Start => Operation::Guest(GuestOperation::Start),
            Self::Stop => Operation::Guest(GuestOperation::Stop),
            Self::RestartMachine => Operation::Guest(GuestOperation::Reboot),
            Self::Unpause => Operation::Guest(GuestOperation::Resume),
            _ => self.operation(),
        }
    }

    /// Its operation on objects like this one.
    pub(super) fn operation_on(self, object: Option<&ObjectRef>) -> Operation {
        if object.is_some_and(ObjectRef::is_guest) {
            self.operation_on_guest()
        } else {
            self.operation()
        }
    }

    /// The action of an operation, if a release had one.
    pub(super) const fn of(operation: Operation) -> Option<Self> {
        Some(match operation {
            Operation::App(AppOperation::Refresh) => Self::Refresh,
            Operation::App(AppOperation::HardRefresh) => Self::HardRefresh,
            Operation::App(AppOperation::Sync(options)) => Self::Sync(options),
            Operation::App(AppOperation::Terminate) => Self::Terminate,
            Operation::App(AppOperation::Rollback(id)) => Self::Rollback(id),
            Operation::App(AppOperation::AutoSync(on)) => Self::AutoSync(on),
            Operation::App(AppOperation::ApproveDeletion) => Self::ApproveDeletion,
            Operation::Workload(WorkloadOperation::Restart) => Self::Restart,
            Operation::Workload(WorkloadOperation::Scale(replicas)) => Self::Scale(replicas),
            Operation::Pod(PodOperation::Delete) => Self::DeletePod,
            Operation::Pod(PodOperation::Evict) => Self::Evict,
            Operation::Node(NodeOperation::Cordon) => Self::Cordon,
            Operation::Node(NodeOperation::Uncordon) => Self::Uncordon,
            Operation::Node(NodeOperation::Drain) => Self::Drain,
            Operation::Storage(StorageOperation::DeletePvc) => Self::DeleteClaim,
            Operation::Storage(StorageOperation::ExpandPvc(gib)) => Self::Expand(gib),
            Operation::Storage(StorageOperation::DeletePv) => Self::DeleteVolume,
            Operation::Job(JobOperation::Delete) => Self::DeleteJob,
            Operation::Job(JobOperation::Trigger) => Self::Trigger,
            Operation::Job(JobOperation::Suspend) => Self::Suspend,
            Operation::Job(JobOperation::Resume) => Self::Resume,
            Operation::Object(ObjectOperation::RemoveFinalizers(index)) => {
                Self::RemoveFinalizers(index)
            }
            Operation::Object(ObjectOperation::Delete { alone }) => Self::Delete { alone },
            Operation::Vm(VmOperation::Start) => Self::Start,
            Operation::Vm(VmOperation::Stop) => Self::Stop,
            Operation::Vm(VmOperation::Restart) => Self::RestartMachine,
            Operation::Vm(VmOperation::Pause) => Self::Pause,
            Operation::Vm(VmOperation::Unpause) => Self::Unpause,
            Operation::Vm(VmOperation::Migrate) => Self::Migrate,
            Operation::Guest(GuestOperation::Shutdown) => Self::Shutdown,
            Operation::Guest(GuestOperation::TakeSnapshot(at)) => Self::Snapshot(at),
            Operation::Guest(GuestOperation::Rollback(at)) => Self::RestoreSnapshot(at),
            Operation::Guest(GuestOperation::DeleteSnapshot(at)) => Self::DropSnapshot(at),
            Operation::Guest(GuestOperation::Destroy) => Self::DestroyGuest,
            Operation::Guest(GuestOperation::Start) => Self::Start,
            Operation::Guest(GuestOperation::Stop) => Self::Stop,
            Operation::Guest(GuestOperation::Reboot) => Self::RestartMachine,
            Operation::Guest(GuestOperation::Resume) => Self::Unpause,
            _ => return None,
        })
    }

    /// Whether `other` is the same action, ignoring numbers and options.
    #[must_use]
    pub fn is_like(self, other: Self) -> bool {
        std::mem::discriminant(&self) == std::mem::discriminant(&other)
    }

    /// Whether the action deletes the object.
    #[must_use]
    pub const fn takes_away(self) -> bool {
        self.operation().deletes_target()
    }

    /// Whether Argo CD performs the action on one of its Applications.
    #[must_use]
    pub const fn is_of_apps(self) -> bool {
        self.operation().is_for_argocd()
    }

    /// The action's lowest tier. The plan may raise it.
    #[must_use]
    pub const fn tier(self) -> Tier {
        self.operation().built_in_tier()
    }

    /// The action's name in the configuration, where its tier may be raised.
    #[must_use]
    pub const fn name(self) -> &'static str {
        self.operation().name()
    }

    /// The action's label in a menu.
    #[must_use]
    pub fn describe(self) -> String {
        self.operation().label()
    }

    /// The action's label in a guest's menu. A snapshot is shown by name, unless several have its time.
    #[must_use]
    pub fn words_for(self, guest: &Guest, now: Time) -> String {
        self.operation_on_guest().label_for(guest, now)
    }

    /// The equivalent command, or the label of an action whose command needs more than a reference.
    #[must_use]
    pub fn command(self, object: &ObjectRef, on_openshift: bool) -> String {
        let command = self.operation().command(object, on_openshift);
        command.unwrap_or_else(|| self.describe())
    }

    /// The actions that an object offers, mildest first. A VM is judged by its own status alone.
    #[must_use]
    pub fn for_object(object: &Object) -> Vec<Self> {
        let offered = Operation::offered(object, None);
        offered.into_iter().filter_map(Self::of).collect()
    }

    /// The actions for a guest in its current state. Destroying it is listed, but always refused.
    #[must_use]
    pub fn for_guest(guest: &Guest) -> Vec<Self> {
        let offered = Operation::for_guest(guest);
        offered.into_iter().filter_map(Self::of).collect()
    }
}

impl Rules {
    /// The tier of an action under this configuration.
    #[must_use]
    pub fn tier(&self, action: Action) -> Tier {
        action.operation().tier(self)
    }
}

impl Standing {
    /// Describes the first difference from `now` that matters for the action, if any.
    #[must_use]
    pub fn changed(&self, now: &Self, action: Action) -> Option<&'static str> {
        self.difference(now, action.operation())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::HashSet;

    #[test]
    fn an_operation_survives_the_way_through_its_action() {
        let all = Operation::ALL
            .iter()
            .chain(&[Operation::Guest(GuestOperation::Destroy)]);
        let mut actions = HashSet::new();
        for (operation, action) in all.filter_map(|it| Some((*it, Action::of(*it)?))) {
            let back = match operation {
                Operation::Guest(_) => action.operation_on_guest(),
                _ => action.operation(),
            };
            assert_eq!(back, operation);
            actions.insert(action);
        }
        assert_eq!(actions.len(), 34);
    }
}

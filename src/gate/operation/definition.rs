//! An operation, and the way from it to the file that defines it.

use std::sync::Arc;

use super::{
    AppOperation, GuestOperation, JobOperation, NodeOperation, ObjectOperation, PodOperation,
    StorageOperation, VmOperation, WorkloadOperation,
    guided::Guided,
    kubernetes::{CommandWords, KubeOperation},
    spec::{Batch, Drift, Spec},
};
use crate::{
    domain::{Guest, ObjectRef, Time},
    gate::{Rules, SyncOptions, Tier},
};

/// A change that the Red Button can make, with its parameters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation {
    /// On a Deployment, a StatefulSet or a DaemonSet.
    Workload(WorkloadOperation),
    /// On a pod.
    Pod(PodOperation),
    /// On a node.
    Node(NodeOperation),
    /// On a PVC or a PV.
    Storage(StorageOperation),
    /// On a Job or a CronJob.
    Job(JobOperation),
    /// On an object of any kind.
    Object(ObjectOperation),
    /// On a KubeVirt VM.
    Vm(VmOperation),
    /// On an Argo CD Application.
    App(AppOperation),
    /// On a Proxmox VE guest.
    Guest(GuestOperation),
    /// One whose parameters the user chooses from the ways that it offers.
    Guided(&'static Guided),
}

/// The code that plans an operation and builds its requests.
pub(in crate::gate) enum Definition {
    Kubernetes(Arc<dyn KubeOperation>),
    ArgoCd(AppOperation),
    Proxmox(GuestOperation),
    Guided(&'static Guided),
}

impl Operation {
    /// Deletes an object of any kind, with its dependents.
    pub(crate) const DELETE: Self = Self::Object(ObjectOperation::Delete { alone: false });
    /// Deletes an object of any kind, and orphans its dependents.
    pub(crate) const DELETE_ALONE: Self = Self::Object(ObjectOperation::Delete { alone: true });

    pub(in crate::gate) const fn spec(self) -> Spec {
        match self {
            Self::Workload(operation) => operation.spec(),
            Self::Pod(operation) => operation.spec(),
            Self::Node(operation) => operation.spec(),
            Self::Storage(operation) => operation.spec(),
            Self::Job(operation) => operation.spec(),
            Self::Object(operation) => operation.spec(),
            Self::Vm(operation) => operation.spec(),
            Self::App(operation) => operation.spec(),
            Self::Guest(operation) => operation.spec(),
            Self::Guided(guided) => guided.spec,
        }
    }

    pub(in crate::gate) fn definition(self) -> Definition {
        match self {
            Self::Workload(operation) => Definition::Kubernetes(Arc::new(operation)),
            Self::Pod(operation) => Definition::Kubernetes(Arc::new(operation)),
            Self::Node(operation) => Definition::Kubernetes(Arc::new(operation)),
            Self::Storage(operation) => Definition::Kubernetes(Arc::new(operation)),
            Self::Job(operation) => Definition::Kubernetes(Arc::new(operation)),
            Self::Object(operation) => Definition::Kubernetes(Arc::new(operation)),
            Self::Vm(operation) => Definition::Kubernetes(Arc::new(operation)),
            Self::App(operation) => Definition::ArgoCd(operation),
            Self::Guest(operation) => Definition::Proxmox(operation),
            Self::Guided(guided) => Definition::Guided(guided),
        }
    }

    /// Its name in the configuration and in the log.
    pub const fn name(self) -> &'static str {
        self.spec().name
    }

    /// Its tier unless its plan or the configuration raises it.
    pub const fn built_in_tier(self) -> Tier {
        self.spec().tier
    }

    /// Its tier under the configured rules.
    pub(crate) fn tier(self, rules: &Rules) -> Tier {
        rules.tier_of(self.name(), self.built_in_tier())
    }

    /// Its entry in a menu.
    pub(crate) fn label(self) -> String {
        match self.definition() {
            Definition::Kubernetes(operation) => operation.label(),
            Definition::ArgoCd(operation) => operation.label(),
            Definition::Proxmox(operation) => operation.label(),
            Definition::Guided(guided) => guided.label.into(),
        }
    }

    /// Its label for these objects, which may be containers.
    pub(crate) fn label_on<'a>(self, objects: impl Iterator<Item = &'a ObjectRef>) -> String {
        match self {
            Self::Guest(operation) => operation.label_on(objects),
            _ => self.label(),
        }
    }

    /// Its label for one guest, whose snapshots have names.
    pub(crate) fn label_for(self, guest: &Guest, now: Time) -> String {
        match self {
            Self::Guest(operation) => operation.label_for(guest, now),
            _ => self.label(),
        }
    }

    /// The equivalent command, if the name of its object is enough for that.
    pub(crate) fn command(self, object: &ObjectRef, on_openshift: bool) -> Option<String> {
        match self.definition() {
            Definition::Kubernetes(operation) => {
                Some(operation.command(&CommandWords::of(object, on_openshift)))
            }
            Definition::ArgoCd(_) | Definition::Proxmox(_) | Definition::Guided(_) => None,
        }
    }

    pub(in crate::gate) fn batch(self) -> Batch {
        match self.definition() {
            Definition::Kubernetes(operation) => operation.batch(),
            Definition::ArgoCd(_) | Definition::Proxmox(_) | Definition::Guided(_) => {
                Batch::Separate
            }
        }
    }

    /// Whether `other` is the same operation, ignoring the parameters.
    pub(in crate::gate) fn is_like(self, other: Self) -> bool {
        std::mem::discriminant(&self) == std::mem::discriminant(&other)
            && self.name() == other.name()
    }

    pub(crate) const fn is_guided(self) -> bool {
        matches!(self, Self::Guided(_))
    }

    /// Whether it needs no glass, as long as its plan finds no loss.
    pub(in crate::gate) fn can_be_routine(self) -> bool {
        let is_backup = [Self::BACK_UP_PVC, Self::BACK_UP_GUEST, Self::SNAPSHOT_VM].contains(&self);
        is_backup
            || [
                Self::KEEP_VOLUMES,
                Self::GUARD_VOLUMES,
                Self::RECREATE_CLASS,
            ]
            .contains(&self)
            || matches!(
                self,
                Self::Pod(_)
                    | Self::Workload(WorkloadOperation::Restart)
                    | Self::Job(JobOperation::Trigger)
                    | Self::Vm(VmOperation::Restart | VmOperation::Unpause | VmOperation::MoveBack)
                    | Self::Guest(
                        GuestOperation::Reboot
                            | GuestOperation::Resume
                            | GuestOperation::TakeSnapshot(_)
                    )
                    | Self::App(AppOperation::Sync(_))
            )
    }

    /// Whether it saves data or brings it back. Such a change stops no pod but those that its plan
    /// names, and nothing may deter from it.
    pub(in crate::gate) fn protects_data(self) -> bool {
        [
            Self::BACK_UP_PVC,
            Self::SNAPSHOT_VM,
            Self::RESTORE,
            Self::REBIND_VOLUME,
            Self::RETAIN_VOLUME,
            Self::KEEP_VOLUMES,
            Self::GUARD_VOLUMES,
        ]
        .contains(&self)
    }

    /// Whether its target no longer exists afterwards.
    pub(crate) const fn deletes_target(self) -> bool {
        matches!(self.spec().drift, Drift::Missing(_))
    }

    /// Whether it is the deletion that any kind has.
    pub(crate) const fn is_generic_deletion(self) -> bool {
        matches!(self, Self::Object(ObjectOperation::Delete { .. }))
    }

    pub(in crate::gate) const fn removes_finalizers(self) -> bool {
        matches!(self, Self::Object(ObjectOperation::RemoveFinalizers(_)))
    }

    /// Whether Argo CD performs it on one of its Applications.
    pub const fn is_for_argocd(self) -> bool {
        matches!(self, Self::App(_))
    }

    /// Its options, if it is a sync.
    pub(in crate::gate) const fn sync_options(self) -> Option<SyncOptions> {
        match self {
            Self::App(AppOperation::Sync(options)) => Some(options),
            _ => None,
        }
    }

    /// Whether it starts a sync operation of Argo CD, as a rollback also does.
    pub(in crate::gate) const fn starts_sync(self) -> bool {
        matches!(
            self,
            Self::App(AppOperation::Sync(_) | AppOperation::Rollback(_))
        )
    }

    /// Whether it makes Argo CD apply manifests.
    pub(crate) const fn deploys(self) -> bool {
        self.starts_sync() || matches!(self, Self::App(AppOperation::AutoSync(true)))
    }
}

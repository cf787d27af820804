//! The list of all operations, and those that an object offers.

use super::{
    AppOperation, GuestOperation, JobOperation, NodeOperation, ObjectOperation, Operation,
    PodOperation, StorageOperation, VmOperation, WorkloadOperation, backup, keep, kubernetes,
    proxmox, rebind, restore, silence, vm,
};
use crate::{
    domain::{Guest, Object, ObjectRef},
    gate::{SyncOptions, planner::impact::ownership::deletes_resources},
    inventory::Inventory,
};

impl Operation {
    pub(crate) const BACK_UP_PVC: Self = Self::Guided(&backup::pvc::DEFINITION);
    pub(crate) const BACK_UP_GUEST: Self = Self::Guided(&proxmox::backup::DEFINITION);
    pub(super) const SNAPSHOT_VM: Self = Self::Guided(&vm::snapshot::DEFINITION);
    pub(crate) const RESTORE: Self = Self::Guided(&restore::DEFINITION);
    pub(crate) const SILENCE: Self = Self::Guided(&silence::DEFINITION);
    pub(crate) const KEEP_VOLUMES: Self = Self::Guided(&keep::start::DEFINITION);
    pub(crate) const RETAIN_VOLUME: Self = Self::Guided(&keep::one::DEFINITION);
    pub(crate) const UNKEEP_VOLUMES: Self = Self::Guided(&keep::stop::DEFINITION);
    pub(crate) const GUARD_VOLUMES: Self = Self::Guided(&keep::guard::INSTALL);
    pub(crate) const UNGUARD_VOLUMES: Self = Self::Guided(&keep::guard::REMOVE);
    pub(crate) const FREE_VOLUME: Self = Self::Guided(&keep::free::DEFINITION);
    pub(crate) const RECREATE_CLASS: Self = Self::Guided(&kubernetes::storage_class::DEFINITION);
    pub(crate) const REBIND_VOLUME: Self = Self::Guided(&rebind::DEFINITION);

    /// The operations whose tier the configuration can raise, each in its mildest form. That is all but
    /// [`GuestOperation::Destroy`], which is always refused. Those on a VM and a guest may share a name.
    pub(crate) const ALL: &'static [Self] = &[
        Self::App(AppOperation::Refresh),
        Self::App(AppOperation::HardRefresh),
        Self::App(AppOperation::Sync(SyncOptions::APPLY)),
        Self::App(AppOperation::Terminate),
        Self::App(AppOperation::Rollback(0)),
        Self::App(AppOperation::AutoSync(true)),
        Self::App(AppOperation::ApproveDeletion),
        Self::Workload(WorkloadOperation::Restart),
        Self::Workload(WorkloadOperation::Scale(1)),
        Self::Pod(PodOperation::Delete),
        Self::Pod(PodOperation::Evict),
        Self::Node(NodeOperation::Cordon),
        Self::Node(NodeOperation::Uncordon),
        Self::Node(NodeOperation::Drain),
        Self::Storage(StorageOperation::DeletePvc),
        Self::Storage(StorageOperation::ExpandPvc(1)),
        Self::Storage(StorageOperation::DeletePv),
        Self::Job(JobOperation::Delete),
        Self::Job(JobOperation::Trigger),
        Self::Job(JobOperation::Suspend),
        Self::Job(JobOperation::Resume),
        Self::Object(ObjectOperation::RemoveFinalizers(None)),
        Self::Object(ObjectOperation::Delete { alone: false }),
        Self::Vm(VmOperation::Start),
        Self::Guest(GuestOperation::Start),
        Self::Vm(VmOperation::Stop),
        Self::Guest(GuestOperation::Stop),
        Self::Guest(GuestOperation::Shutdown),
        Self::Vm(VmOperation::Restart),
        Self::Guest(GuestOperation::Reboot),
        Self::Vm(VmOperation::Pause),
        Self::Vm(VmOperation::Unpause),
        Self::Guest(GuestOperation::Resume),
        Self::Vm(VmOperation::Migrate),
        Self::Guest(GuestOperation::TakeSnapshot(0)),
        Self::Guest(GuestOperation::Rollback(0)),
        Self::Guest(GuestOperation::DeleteSnapshot(0)),
        Self::BACK_UP_PVC,
        Self::BACK_UP_GUEST,
        Self::RESTORE,
        Self::Guided(&kubernetes::undo::DEFINITION),
        Self::Guided(&kubernetes::install_plan::DEFINITION),
        Self::Guided(&kubernetes::external_secret::DEFINITION),
        Self::Guided(&kubernetes::certificate::DEFINITION),
        Self::SILENCE,
        Self::REBIND_VOLUME,
        Self::FREE_VOLUME,
        Self::RETAIN_VOLUME,
        Self::KEEP_VOLUMES,
        Self::GUARD_VOLUMES,
        Self::UNKEEP_VOLUMES,
        Self::UNGUARD_VOLUMES,
        Self::Guided(&vm::cancel_migration::DEFINITION),
        Self::SNAPSHOT_VM,
        Self::Guided(&vm::force_stop::DEFINITION),
        Self::Guided(&vm::restore::DEFINITION),
        Self::RECREATE_CLASS,
    ];

    /// The operations that an object offers in its current state, mildest first, apart from the
    /// guided ones. The inventory adds the VMI and the migrations of a VM.
    pub fn offered(object: &Object, inventory: Option<&Inventory>) -> Vec<Self> {
        let mut offered = match object {
            Object::App(app) => all(AppOperation::offered(app), Self::App),
            Object::Workload(workload) => all(WorkloadOperation::offered(workload), Self::Workload),
            Object::Pod(_) => all(PodOperation::offered(), Self::Pod),
            Object::Node(node) => all(NodeOperation::offered(node), Self::Node),
            Object::Claim(_) | Object::Volume(_) => {
                all(StorageOperation::offered(object), Self::Storage)
            }
            Object::Job(_) | Object::CronJob(_) => all(JobOperation::offered(object), Self::Job),
            Object::Vm(_) | Object::Vmi(_) => {
                all(VmOperation::offered(object, inventory), Self::Vm)
            }
            _ => Vec::new(),
        };
        offered.extend(all(ObjectOperation::offered(object.meta()), Self::Object));
        offered
    }

    /// Like [`Self::offered`], for a guest.
    pub(crate) fn for_guest(guest: &Guest) -> Vec<Self> {
        all(GuestOperation::offered(guest), Self::Guest)
    }

    /// The entries of an object's menu: [`Self::offered`], and its deletion.
    pub(crate) fn with_deletion(inventory: &Inventory, object: &Object) -> Vec<Self> {
        let mut offered = Self::offered(object, Some(inventory));
        let deletion = Self::deleting(object);
        if object.meta().deleting.is_none() && !offered.contains(&deletion) {
            offered.push(deletion);
        }
        offered
    }

    /// The operation that deletes an object.
    pub(crate) fn deleting(object: &Object) -> Self {
        match object {
            Object::Pod(_) => Self::Pod(PodOperation::Delete),
            Object::Claim(_) => Self::Storage(StorageOperation::DeletePvc),
            Object::Volume(_) => Self::Storage(StorageOperation::DeletePv),
            Object::Job(_) => Self::Job(JobOperation::Delete),
            Object::App(app) if !deletes_resources(&app.meta) => Self::DELETE_ALONE,
            _ => Self::DELETE,
        }
    }

    /// The guided operations in the menu of these objects.
    pub(crate) fn guided(
        inventory: &Inventory,
        objects: &[ObjectRef],
    ) -> impl Iterator<Item = Self> {
        Self::ALL.iter().copied().filter(move |operation| {
            let Self::Guided(guided) = operation else {
                return false;
            };
            let has_kind = |object: &ObjectRef| guided.spec.kinds.contains(&&*object.kind);
            let is_listed = |object| (guided.is_listed)(inventory, object);
            objects.iter().all(has_kind) && objects.iter().any(is_listed)
        })
    }
}

fn all<T>(operations: Vec<T>, family: fn(T) -> Operation) -> Vec<Operation> {
    operations.into_iter().map(family).collect()
}

#[cfg(test)]
mod tests {
    use strum::EnumCount;

    use super::*;

    #[test]
    fn every_operation_of_a_family_is_listed() {
        let families = [
            AppOperation::COUNT,
            WorkloadOperation::COUNT,
            PodOperation::COUNT,
            NodeOperation::COUNT,
            StorageOperation::COUNT,
            JobOperation::COUNT,
            ObjectOperation::COUNT,
            VmOperation::COUNT,
            GuestOperation::COUNT,
        ];
        let listed = Operation::ALL
            .iter()
            .filter(|operation| !operation.is_guided());
        let listed = listed.chain(&[
            Operation::Guest(GuestOperation::Destroy),
            // It is a form of the migration, and has its name.
            Operation::Vm(VmOperation::MoveBack),
        ]);
        assert_eq!(listed.count(), families.iter().sum::<usize>());
    }

    #[test]
    fn only_a_vm_and_a_guest_share_a_name_and_then_also_the_tier() {
        for (nth, first) in Operation::ALL.iter().enumerate() {
            let later = Operation::ALL[nth + 1..].iter();
            for second in later.filter(|other| other.name() == first.name()) {
                let pair = (first, second);
                assert!(
                    matches!(pair, (Operation::Vm(_), Operation::Guest(_))),
                    "{pair:?}"
                );
                assert_eq!(first.built_in_tier(), second.built_in_tier());
            }
        }
    }
}

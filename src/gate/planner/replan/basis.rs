//! Chooses what is read again for a change.
//!
//! Backups are read only for a plan that counts on them or may delete one. If the second plan is
//! the first to reach a PVC, it is not sent anyway, and its own basis has them.

use std::collections::BTreeSet;

use crate::{
    domain::{Freshness, Kind, ObjectRef, Text},
    gate::{
        OperationPlan, Tier, Work,
        command::{Assessment, Classification},
        operation::{NodeOperation, Operation, VmOperation},
    },
    insight::{
        graph::secrets::{Operator, SOURCE_KINDS},
        volumes::backup::{VM_SNAPSHOT, VM_SNAPSHOT_CONTENT},
    },
    inventory::{Basis, Inventory},
};

/// The kinds that decide which pods stop, what goes with them, and whether new ones can come.
const PODS_AND_VOLUMES: [Kind; 10] = [
    Kind::Namespace,
    Kind::Pod,
    Kind::Claim,
    Kind::Volume,
    Kind::Node,
    Kind::Deployment,
    Kind::ReplicaSet,
    Kind::StatefulSet,
    Kind::DaemonSet,
    Kind::Job,
];
/// The kinds that decide whether a PVC is being deleted with its data.
const DELETIONS: [Kind; 3] = [Kind::Namespace, Kind::Claim, Kind::Volume];
const VMS: [Kind; 3] = [Kind::Vm, Kind::Vmi, Kind::DataVolume];
const BACKUPS: [&str; 8] = [
    "Backup",
    "BackupStorageLocation",
    "DataUpload",
    "PodVolumeBackup",
    "VolumeSnapshot",
    "VolumeSnapshotContent",
    VM_SNAPSHOT,
    VM_SNAPSHOT_CONTENT,
];
/// Beyond this number of namespaces, one list of the whole cluster is cheaper.
const MAX_NAMESPACES: usize = 3;

/// The basis of a change that can reach any object.
fn whole_cluster(inventory: &Inventory) -> Basis {
    let kinds = PODS_AND_VOLUMES.iter().chain(&VMS).chain(&[Kind::App]);
    let kinds = kinds.map(|kind| kind.as_str()).chain(BACKUPS);
    let kinds = kinds.chain(secret_kinds(inventory));
    Basis {
        has_sealing_keys: true,
        lists: kinds.flat_map(|kind| lists(inventory, kind, "")).collect(),
        ..Basis::default()
    }
}

/// The kinds of writers, stores and issuers that the cluster has objects of.
fn secret_kinds(inventory: &Inventory) -> impl Iterator<Item = &'static str> {
    let writers = Operator::ALL.map(|operator| operator.writer_kind().as_str());
    let kinds = writers.into_iter().chain(SOURCE_KINDS);
    kinds.filter(|kind| inventory.custom(kind).is_some_and(|all| !all.is_empty()))
}

impl Work {
    pub(crate) fn basis(&self, inventory: &Inventory) -> Basis {
        match self {
            Self::Operation(plan) => plan.basis(inventory),
            Self::Command(command) => command.assessment.basis(&command.classification, inventory),
            Self::Git(plan) if plan.syncs().is_some() => whole_cluster(inventory),
            Self::Git(_) => Basis::default(),
        }
    }
}

impl Assessment {
    pub(crate) fn basis(&self, classification: &Classification, inventory: &Inventory) -> Basis {
        let mut basis = match self.plan() {
            Some(plan) => plan.basis(inventory),
            None if Self::may_reach_data(classification) || self.effect().deletes_data() => Basis {
                required: self.effect().premises.required.clone(),
                ..whole_cluster(inventory)
            },
            // while the cluster is down, its dialog says so, and a script may still repair it
            None if Self::may_stop_pods(classification)
                && inventory.is_listed(Kind::Claim.as_str()) =>
            {
                let kinds = DELETIONS.iter();
                Basis {
                    lists: kinds
                        .flat_map(|kind| lists(inventory, kind.as_str(), ""))
                        .collect(),
                    ..Basis::default()
                }
            }
            None => Basis::default(),
        };
        let guests = self.parts().iter().flat_map(|part| &part.premises.guests);
        basis.guests.extend(guests.cloned());
        basis
    }
}

impl OperationPlan {
    pub(crate) fn basis(&self, inventory: &Inventory) -> Basis {
        let mut basis = Basis::default();
        if self.is_checked_by_executor() {
            return basis;
        }
        let mut kinds: Vec<&str> = Vec::new();
        let deletes_more = self.tier >= Tier::Destroy
            && !matches!(
                self.operation,
                Operation::Pod(_) | Operation::Workload(_) | Operation::Node(_)
            )
            || self.operation.deploys();
        // its PVC may have come back since, with pods of its own
        let is_rebind = self.operation == Operation::REBIND_VOLUME;
        if !self.scopes.is_empty() {
            kinds.extend(DELETIONS.map(Kind::as_str));
        }
        if deletes_more || is_rebind || self.may_stop_pods() {
            kinds.extend(PODS_AND_VOLUMES.map(Kind::as_str));
            let mut pods = self
                .stopped
                .iter()
                .filter_map(|key| inventory.pods.get(key));
            if !matches!(self.operation, Operation::Pod(_) | Operation::Workload(_))
                || pods.any(|pod| pod.meta.holds_vm_disks())
            {
                kinds.extend(VMS.map(Kind::as_str));
            }
        }
        if self.operation == Operation::Node(NodeOperation::Drain) {
            kinds.push(Kind::DisruptionBudget.as_str());
        }
        // a selector may match other objects by now
        if self.selects_again() {
            kinds.extend(
                self.targets
                    .iter()
                    .map(|target| target.object.kind.as_str()),
            );
        }
        for namespace in self.namespaces() {
            basis.lists.extend(
                kinds
                    .iter()
                    .flat_map(|kind| lists(inventory, kind, namespace)),
            );
        }
        if deletes_more || self.deletes_data() {
            let shared = BACKUPS.into_iter().chain([Kind::App.as_str()]);
            let shared = shared.chain(secret_kinds(inventory));
            basis
                .lists
                .extend(shared.flat_map(|kind| lists(inventory, kind, "")));
        }
        basis.has_sealing_keys = deletes_more || self.may_stop_pods();
        let listed = |kind: &Text| basis.lists.iter().any(|(listed, _)| listed == kind);
        let targets = self.targets.iter().filter(|target| target.is_identified());
        let single = targets
            .map(|target| target.object.clone())
            .filter(|object| object.kind != Kind::App.as_str() && !listed(&object.kind));
        basis.objects = single.collect();
        basis.required.clone_from(&self.premises.required);
        basis.guests.clone_from(&self.premises.guests);
        basis
    }

    /// Whether it can stop a pod, even if the inventory shows none.
    pub(crate) fn may_stop_pods(&self) -> bool {
        !self.stopped.is_empty()
            || self.rollback().is_some()
            || matches!(
                self.operation,
                Operation::Pod(_)
                    | Operation::Workload(_)
                    | Operation::Node(NodeOperation::Drain)
                    | Operation::Vm(VmOperation::Stop | VmOperation::Restart)
            )
    }

    /// The namespaces that it can affect. An empty name stands for all.
    fn namespaces(&self) -> BTreeSet<&str> {
        let reaches_further = |object: &'_ ObjectRef| match Kind::parse(&object.kind) {
            // these affect objects in other namespaces than their own
            Some(Kind::App | Kind::Backup) | None => true,
            Some(_) => object.key.namespace.is_empty(),
        };
        let own: BTreeSet<&str> = self
            .targets
            .iter()
            .map(|target| target.object.key.namespace.as_str())
            .collect();
        let is_wide = self
            .targets
            .iter()
            .any(|target| reaches_further(&target.object))
            || self.premises.has_all_namespaces;
        if is_wide || own.len() > MAX_NAMESPACES {
            [""].into()
        } else {
            own
        }
    }
}

/// Returns the lists of a kind that the account may read in a namespace, or with an empty one in all.
fn lists(inventory: &Inventory, name: &str, namespace: &str) -> Vec<(Text, Text)> {
    let namespace = if inventory.has_cluster_scoped(name) {
        ""
    } else {
        namespace
    };
    let namespaces = match Kind::parse(name).map(|kind| inventory.freshness(kind)) {
        Some(Freshness::Forbidden(_) | Freshness::NotInstalled | Freshness::NotConfigured) => {
            Vec::new()
        }
        Some(Freshness::Partial(allowed, _)) => allowed
            .iter()
            .filter(|allowed| namespace.is_empty() || *allowed == namespace)
            .cloned()
            .collect(),
        None if !inventory.is_listed(name) && inventory.objects_of_kind(name).is_empty() => {
            Vec::new()
        }
        _ => vec![namespace.into()],
    };
    namespaces
        .into_iter()
        .map(|namespace| (name.into(), namespace))
        .collect()
}

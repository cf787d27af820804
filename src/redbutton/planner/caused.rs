//! The impact of what a controller does because of an operation.

use std::collections::BTreeSet;

use super::impact::{self, context::ImpactContext, ownership::Deletion};
use crate::{
    domain::{Key, ObjectRef, Profile, Time, Vmi},
    insight::{graph::Graph, volumes::backup::Backups},
    inventory::Inventory,
    redbutton::{
        DataChanged, ImpactLine, OperationPlan,
        model::data_effect::DataEffect,
        operation::{Operation, VmOperation},
    },
};

/// Objects that KubeVirt deletes once it has restored a snapshot, and what that does to volumes.
#[derive(Debug)]
pub(in crate::redbutton) struct CausedDeletion {
    objects: Vec<ObjectRef>,
    vm_snapshot: Key,
    pub plan: OperationPlan,
}

impl CausedDeletion {
    pub(in crate::redbutton) fn of(
        inventory: &Inventory,
        profile: &Profile,
        objects: Vec<ObjectRef>,
        vm_snapshot: &Key,
        now: Time,
    ) -> Self {
        let operation = Operation::DELETE;
        let backups =
            Backups::new(inventory, profile.backup_max_age_days, now).after_restoring(vm_snapshot);
        let plan = plan(inventory, profile, operation, &backups, |plan, cx| {
            impact::of_caused_deletion(plan, cx, &objects);
        });
        Self {
            objects,
            vm_snapshot: vm_snapshot.clone(),
            plan,
        }
    }

    /// Compares its volumes and their backups with those in a later inventory.
    pub(in crate::redbutton) fn check_again(
        &self,
        inventory: &Inventory,
        profile: &Profile,
        now: Time,
    ) -> Result<(), DataChanged> {
        let current = Self::of(
            inventory,
            profile,
            self.objects.clone(),
            &self.vm_snapshot,
            now,
        );
        DataEffect::of(&self.plan).compare(&DataEffect::of(&current.plan))
    }
}

/// Describes the clients and the disks that are affected when a guest is powered off.
pub(in crate::redbutton) fn power_off(
    inventory: &Inventory,
    profile: &Profile,
    vmi: &Vmi,
    now: Time,
) -> Vec<ImpactLine> {
    let backups = Backups::new(inventory, profile.backup_max_age_days, now);
    let planned = plan(
        inventory,
        profile,
        Operation::Vm(VmOperation::Stop),
        &backups,
        |plan, cx| {
            impact::of_power_off(plan, cx, vmi);
        },
    );
    planned.impact
}

/// Builds a plan without targets.
fn plan(
    inventory: &Inventory,
    profile: &Profile,
    operation: Operation,
    backups: &Backups<'_>,
    add_impact: impl FnOnce(&mut OperationPlan, &ImpactContext<'_>),
) -> OperationPlan {
    let mut out = OperationPlan::new(operation, String::new());
    let cx = ImpactContext {
        inventory,
        graph: &Graph::new(inventory),
        profile,
        targets: &BTreeSet::new(),
        backups,
        deletion: &Deletion::of(inventory, &[]),
        dependent_pvcs: &[],
    };
    add_impact(&mut out, &cx);
    out.finish(String::new())
}

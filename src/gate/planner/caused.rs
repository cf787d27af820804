//! The impact of what a controller does because of an operation.

use std::{cell::OnceCell, collections::BTreeSet};

use super::impact::{
    self,
    context::ImpactContext,
    ownership::Deletion,
    stopping::{self, Template},
};
use crate::{
    domain::{Key, Kind, ObjectRef, Pod, PodSpec, Profile, Time, Vmi, Workload},
    gate::{
        DataAtRisk, OperationPlan, Tier,
        operation::{Inputs, Operation},
    },
    insight::{graph::Graph, volumes::backup::Backups},
    inventory::{Inventory, ObjectChange, Update},
};

/// Plans what KubeVirt deletes once it has restored a snapshot.
pub(in crate::gate) fn deletion(
    inputs: &Inputs<'_>,
    objects: &[ObjectRef],
    vm_snapshot: &Key,
) -> OperationPlan {
    let backups = backups(inputs).after_restoring(vm_snapshot);
    plan(inputs, &backups, |plan, cx| {
        impact::of_caused_deletion(plan, cx, objects)
    })
}

/// Plans what a guest and its clients lose by a forced stop.
pub(in crate::gate) fn power_off(inputs: &Inputs<'_>, vmi: &Vmi) -> OperationPlan {
    plan(inputs, &backups(inputs), |plan, cx| {
        impact::of_forced_stop(plan, cx, vmi)
    })
}

/// Plans the rollout of a pod template.
pub(in crate::gate) fn rollout(
    inputs: &Inputs<'_>,
    workload: &Workload,
    template: &PodSpec,
) -> OperationPlan {
    plan(inputs, &backups(inputs), |plan, cx| {
        stopping::of_rollout(plan, cx, workload, Template::Known(template));
    })
}

/// Plans the other PVCs that go when the pods of these are stopped.
pub(in crate::gate) fn replacement(inputs: &Inputs<'_>, pvcs: &[&Key]) -> OperationPlan {
    let pods = pvcs
        .iter()
        .flat_map(|pvc| inputs.inventory.pods_of_claim(pvc));
    let pods: Vec<&Pod> = pods.map(|pod| &**pod).collect();
    let mut others = inputs.inventory.clone();
    others.apply(Update::Changes(
        pvcs.iter()
            .map(|pvc| ObjectChange::Gone(Kind::Claim, Key::clone(pvc)))
            .collect(),
    ));
    let inputs = &Inputs {
        inventory: &others,
        ..*inputs
    };
    plan(inputs, &backups(inputs), |plan, cx| {
        stopping::of_volumes(plan, cx, &pods)
    })
}

/// Returns a plan with the Terminating PVCs that its parts delete only together.
pub(super) fn of_stopped(
    inventory: &Inventory,
    profile: &Profile,
    joined: &OperationPlan,
    now: Time,
) -> OperationPlan {
    let inputs = &Inputs::new(inventory, profile, now);
    plan(inputs, &backups(inputs), |plan, cx| {
        plan.clone_from(joined);
        stopping::of_terminating(plan, cx);
    })
}

/// Adds to a plan the PVCs in its scopes that are being deleted.
pub(in crate::gate) fn add_scoped_pvcs(inputs: &Inputs<'_>, scoped: &mut OperationPlan) {
    if scoped.scopes.is_empty() {
        return;
    }
    *scoped = plan(inputs, &backups(inputs), |plan, cx| {
        plan.clone_from(scoped);
        impact::write_scope::add_pvcs(plan, cx);
        if plan.unsaved == DataAtRisk::Lost {
            plan.raise_tier(Tier::Catastrophe);
        }
    });
}

fn backups<'a>(inputs: &Inputs<'a>) -> Backups<'a> {
    Backups::new(
        inputs.inventory,
        inputs.profile.backup_max_age_days,
        inputs.now,
    )
}

/// Builds a plan without targets, whose tier is only what its impact needs.
fn plan(
    inputs: &Inputs<'_>,
    backups: &Backups<'_>,
    add_impact: impl FnOnce(&mut OperationPlan, &ImpactContext<'_>),
) -> OperationPlan {
    let inventory = inputs.inventory;
    let mut out = OperationPlan::new(Operation::DELETE, String::new());
    out.tier = Tier::Observe;
    let cx = ImpactContext {
        inventory,
        graph: &Graph::new(inventory),
        profile: inputs.profile,
        targets: &BTreeSet::new(),
        backups,
        deletion: &Deletion::of(inventory, &[]),
        dependent_pvcs: &[],
        replacements: &OnceCell::new(),
    };
    add_impact(&mut out, &cx);
    out.sort();
    out
}

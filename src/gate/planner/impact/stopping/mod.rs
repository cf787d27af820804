//! The one judgement of stopping pods: what goes with them, and whether new ones can come.
//!
//! A deletion, an eviction, a drain, a rollout, a scale, a sync and a push only say which pods stop.

use super::{
    argocd::of_possible,
    context::ImpactContext,
    ownership::{CRD, Deletion},
};
use crate::{
    domain::{Kind, ObjectRef, Pod, PodSpec, Vmi, VolumeSource, Workload, WorkloadKind},
    gate::{
        OperationPlan,
        model::{
            prediction::{Predicted, Prediction, Scratch},
            stakes::Loss,
        },
        operation::{Operation, WorkloadOperation},
    },
    insight::{
        capacity::{Forecast, is_hotplug_pod},
        volumes::terminating::holders,
    },
};

mod replacement;
mod volumes;

pub(super) use replacement::blocker;
pub(in crate::gate::planner) use volumes::{of_pods as of_volumes, of_terminating};

/// The pod template that a rollout starts.
#[derive(Clone, Copy)]
pub(in crate::gate) enum Template<'a> {
    Known(&'a PodSpec),
    /// It differs from the present one.
    Changed,
}

/// Judges a pod that is deleted or evicted. Returns whether it is replaced, and then what it loses.
pub(super) fn of_pod(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    pod: &Pod,
    forecast: &Forecast,
) -> Vec<Predicted> {
    of_volumes(plan, cx, &[pod]);
    // `insight::vm_fate` says what becomes of a VM
    if pod.meta.runs_vm() && !cx.deletes_controllers_of(&pod.meta) {
        return Vec::new();
    }
    let replaced = replacement::of(plan, cx, pod, forecast);
    let has_empty_dir = pod.has_scratch() && pod.node.is_some() && !is_hotplug_pod(pod);
    let scratch = [
        has_empty_dir.then_some(Scratch::EmptyDir),
        ephemeral_pvcs(&[pod]),
    ];
    let object = replaced.object.clone();
    let lost = scratch.into_iter().flatten().map(|scratch| Predicted {
        object: object.clone(),
        result: Prediction::LosesScratch(scratch),
    });
    std::iter::once(replaced).chain(lost).collect()
}

/// Adds a rollout. Returns whether its new pods are expected to start.
pub(in crate::gate) fn of_rollout(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    workload: &Workload,
    template: Template<'_>,
) -> bool {
    let pods = pods_of(cx, workload);
    let stops_all = workload.stopped_first() >= workload.desired;
    let spec = match template {
        _ if workload.strategy == "OnDelete" => return true,
        Template::Known(spec) => spec,
        Template::Changed if stops_all => {
            of_empty_dirs(plan, workload, &pods);
            of_volumes(plan, cx, &pods);
            return true;
        }
        Template::Changed => {
            of_empty_dirs(plan, workload, &pods);
            volumes::of_owned(plan, cx, &pods);
            of_unknown_change(plan, cx, &workload.reference());
            return true;
        }
    };
    let blocker = replacement::rollout_blocker(plan, cx, workload, spec, &pods);
    let is_blocked = blocker.is_some();
    match blocker {
        Some(blocker) if workload.stopped_first() == 0 => {
            plan.loss = Loss::Nothing;
            plan.predict(workload.reference(), Prediction::RolloutHangs(blocker));
            return false;
        }
        Some(blocker) => plan.predict(workload.reference(), Prediction::StaysDown(blocker)),
        None => {}
    }
    if is_blocked && !stops_all {
        volumes::of_owned(plan, cx, &pods);
        of_unknown_change(plan, cx, &workload.reference());
    } else {
        of_volumes(plan, cx, &pods);
    }
    of_empty_dirs(plan, workload, &pods);
    if let Some(scratch) = ephemeral_pvcs(&pods) {
        plan.predict(workload.reference(), Prediction::LosesScratch(scratch));
    }
    !is_blocked
}

/// Adds the pods that a workload loses when it is scaled down.
pub(super) fn of_scale_down(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    workload: &Workload,
    left: i32,
) {
    let mut pods = pods_of(cx, workload);
    if workload.kind == WorkloadKind::StatefulSet {
        let ordinal = |pod: &Pod| {
            let (_, number) = pod.meta.name().rsplit_once('-')?;
            number.parse().ok()
        };
        pods.retain(|pod| {
            ordinal(pod).is_none_or(|number| !workload.ordinals(left).contains(&number))
        });
    } else if left > 0 {
        // The controller chooses, and keeps the pods that run.
        of_empty_dirs(plan, workload, &pods);
        return volumes::of_owned(plan, cx, &pods);
    }
    of_empty_dirs(plan, workload, &pods);
    of_volumes(plan, cx, &pods);
}

/// Names the loss of emptyDir volumes. It raises no tier, because any rollout has it. Only a restart takes
/// its way back from it: other changes have their own.
fn of_empty_dirs(plan: &mut OperationPlan, workload: &Workload, pods: &[&Pod]) {
    if !pods
        .iter()
        .any(|pod| pod.has_scratch() && pod.node.is_some())
    {
        return;
    }
    let predicted = Predicted {
        object: workload.reference(),
        result: Prediction::StartsEmpty,
    };
    let line = if plan.operation == Operation::Workload(WorkloadOperation::Restart) {
        plan.record(predicted)
    } else {
        predicted.line()
    };
    plan.impact.push(line);
}

/// Adds the pods of a VM that is shut down.
pub(super) fn of_guest(plan: &mut OperationPlan, cx: &ImpactContext<'_>, vmi: &Vmi) {
    let launchers = cx.inventory.launchers(vmi);
    // a hot-plugged disk is held by a pod that the launcher owns
    let pods = launchers.flat_map(|pod| cx.inventory.pods_owned_by(&pod.meta.uid).chain([pod]));
    of_volumes(plan, cx, &pods.map(|pod| &**pod).collect::<Vec<_>>());
}

/// Adds the pods that go with their owners, as far as they hold a Terminating PVC.
pub(super) fn of_dependents(plan: &mut OperationPlan, cx: &ImpactContext<'_>) {
    let pods = volumes::terminating(cx).flat_map(|pvc| holders(cx.inventory, pvc));
    let deleted = pods.filter(|pod| cx.deletion.includes(&pod.reference()));
    plan.stopped.extend(deleted.map(|pod| pod.meta.key.clone()));
    of_terminating(plan, cx);
}

/// Adds the Terminating PVCs that are lost if a change to an object stops the pods that it owns.
pub(super) fn of_unknown_change(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    object: &ObjectRef,
) {
    // what these contain does not restart with them
    if [Kind::Namespace.as_str(), Kind::App.as_str(), CRD].contains(&object.kind.as_str()) {
        return;
    }
    let deletion = &Deletion::of(cx.inventory, std::slice::from_ref(object));
    let reason = format!("the pods of {} may stop", object.short());
    of_possible(plan, &reason, |plan| {
        of_dependents(plan, &ImpactContext { deletion, ..*cx })
    });
}

fn pods_of<'a>(cx: &ImpactContext<'a>, workload: &'a Workload) -> Vec<&'a Pod> {
    let inventory = cx.inventory;
    let meta = &workload.meta;
    let sets = inventory.replica_sets.in_namespace(meta.namespace());
    let sets = sets.filter(|set| {
        set.meta
            .controller()
            .is_some_and(|owner| owner.uid == meta.uid)
    });
    let owners = sets.map(|set| &set.meta).chain([meta]);
    let mut pods: Vec<&Pod> = owners
        .flat_map(|owner| inventory.pods_owned_by(&owner.uid))
        .map(|pod| &**pod)
        .collect();
    if pods.is_empty() {
        // its ReplicaSets were not read
        let all = inventory
            .pods
            .in_namespace(meta.namespace())
            .map(|pod| &**pod);
        pods.extend(all.filter(|pod| inventory.top_owner(&pod.meta) == Some(workload.reference())));
    }
    pods
}

fn ephemeral_pvcs(pods: &[&Pod]) -> Option<Scratch> {
    let mut names = Vec::new();
    for pod in pods {
        let volumes = pod.spec.volumes.iter();
        let ephemeral =
            volumes.filter(|volume| matches!(volume.source, VolumeSource::Ephemeral { .. }));
        names.extend(ephemeral.map(|volume| format!("{}-{}", pod.meta.name(), volume.name)));
    }
    (!names.is_empty()).then_some(Scratch::EphemeralPvcs(names))
}

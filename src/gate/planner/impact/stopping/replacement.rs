//! Decides whether a new pod can take the place of one that stops.

use crate::{
    domain::{Kind, Lookup, Object, Pod, PodSpec, Workload},
    gate::{
        ImpactLevel, ImpactLine, OperationPlan,
        model::prediction::{Blocker, NoReplacement, Predicted, Prediction},
        planner::impact::{context::ImpactContext, placement},
    },
    insight::{
        capacity::{Forecast, PodPlacement},
        graph::required_by,
    },
};

/// The controllers that are known to replace a pod. A Node stands for the kubelet of a static pod.
const REPLACE_PODS: [&str; 5] = [
    "ReplicaSet",
    "ReplicationController",
    "StatefulSet",
    "DaemonSet",
    "Node",
];

pub(super) fn of(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    pod: &Pod,
    forecast: &Forecast,
) -> Predicted {
    let inventory = cx.inventory;
    let namespace = pod.meta.namespace();
    let reference = pod
        .meta
        .controller()
        .map(|owner| inventory.owner_reference(owner, namespace));
    let controller = reference
        .as_ref()
        .and_then(|reference| inventory.object(reference));
    let reference = reference.unwrap_or_else(|| pod.reference());
    if let Some(reason) = why_not_replaced(cx, pod, controller.as_ref()) {
        return Predicted {
            object: reference,
            result: Prediction::NotReplaced(reason),
        };
    }
    let blocker = match &controller {
        _ if pod.is_finished() => None,
        Some(Object::Workload(workload)) => blocker(plan, cx, workload, &workload.template),
        _ => missing_object(plan, cx, namespace, &pod.spec),
    };
    let result = match (blocker, forecast.placement(&pod.meta.key)) {
        _ if pod.is_finished() => Prediction::Finished,
        (Some(blocker), _) => Prediction::StaysDown(blocker),
        (None, Some(PodPlacement::Nowhere(reason))) => {
            Prediction::StaysDown(Blocker::Unschedulable(reason.to_string()))
        }
        (None, Some(PodPlacement::Tight(reason))) => Prediction::MayStayPending(reason.into()),
        (None, None)
            if pod.node.is_none()
                && pod
                    .conditions
                    .iter()
                    .any(|condition| condition.reason == "Unschedulable") =>
        {
            Prediction::MayStayPending("this pod cannot be scheduled either".into())
        }
        (None, Some(PodPlacement::On(_)) | None) => Prediction::Replaced,
    };
    Predicted {
        object: inventory.top_owner(&pod.meta).unwrap_or(reference),
        result,
    }
}

fn why_not_replaced(
    cx: &ImpactContext<'_>,
    pod: &Pod,
    controller: Option<&Object>,
) -> Option<NoReplacement> {
    Some(
        match pod.meta.controller().map(|owner| owner.kind.as_str()) {
            None if cx
                .inventory
                .apps_managing(Kind::Pod.as_str(), &pod.meta)
                .is_empty() =>
            {
                NoReplacement::NoController
            }
            None => NoReplacement::OnlyByArgoCd,
            _ if cx.deletes_controllers_of(&pod.meta) => NoReplacement::DeletedController,
            _ if controller.is_some_and(|controller| controller.meta().deleting.is_some()) => {
                NoReplacement::TerminatingController
            }
            Some("Job") if pod.is_finished() => NoReplacement::FinishedJob,
            Some("Job") => NoReplacement::RunningJob,
            Some(kind) if REPLACE_PODS.contains(&kind) => return None,
            Some(_) => NoReplacement::UnknownController,
        },
    )
}

/// Returns why a workload cannot start a pod from a template, apart from scheduling.
pub(in crate::gate::planner::impact) fn blocker(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    workload: &Workload,
    template: &PodSpec,
) -> Option<Blocker> {
    missing_object(plan, cx, workload.meta.namespace(), template).or_else(|| {
        let failure = workload
            .conditions
            .iter()
            .find(|condition| condition.kind == "ReplicaFailure")?;
        (workload.is_refused() && *template == *workload.template)
            .then(|| Blocker::Refused(failure.message.clone()))
    })
}

/// Like [`blocker`], and also schedules the new pods if they are like the present ones.
pub(super) fn rollout_blocker(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    workload: &Workload,
    template: &PodSpec,
    pods: &[&Pod],
) -> Option<Blocker> {
    blocker(plan, cx, workload, template).or_else(|| {
        let alike: &[&Pod] = if *template == *workload.template {
            pods
        } else {
            &[]
        };
        let forecast = placement::of_replacements(cx, alike.iter().copied());
        pods.iter()
            .find_map(|pod| match forecast.placement(&pod.meta.key)? {
                PodPlacement::Nowhere(reason) => Some(Blocker::Unschedulable(reason.to_string())),
                PodPlacement::On(_) | PodPlacement::Tight(_) => None,
            })
    })
}

fn missing_object(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    namespace: &str,
    spec: &PodSpec,
) -> Option<Blocker> {
    let inventory = cx.inventory;
    let mut found = None;
    for object in required_by(namespace, spec) {
        let name = &object.key.name;
        match (inventory.exists(&object), inventory.object(&object)) {
            (Lookup::Absent, _) => found = Some(Blocker::Missing(object.clone())),
            (_, Some(Object::Claim(pvc))) if pvc.meta.deleting.is_some() => {
                found = Some(Blocker::TerminatingPvc(name.clone()))
            }
            (Lookup::NotRead(reason), _) if inventory.was_checked(&object) => {
                let text = format!(
                    "whether {} {name} exists, which a new pod needs ({reason})",
                    object.kind
                );
                let introduction =
                    format!("new pods need these, which were not checked ({reason})");
                plan.impact.push(
                    ImpactLine::new(ImpactLevel::Unknown, text)
                        .listed(&introduction, name)
                        .for_whole_change(),
                );
            }
            _ => {}
        }
        if object.kind != Kind::Claim.as_str() {
            plan.premises.required.insert(object);
        }
    }
    found
}

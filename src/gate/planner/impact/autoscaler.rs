//! The effect of autoscalers on a change to a workload.

use serde_json::Value;

use super::context::ImpactContext;
use crate::{
    domain::{Custom, Kind, Workload},
    gate::{
        ImpactLevel, ImpactLine, OperationPlan,
        operation::{Operation, WorkloadOperation},
    },
};

/// Adds the autoscalers that set the workload's replicas or requests.
pub(super) fn of_autoscalers(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    workload: &Workload,
) {
    if !matches!(
        plan.operation,
        Operation::Workload(WorkloadOperation::Scale(_))
            | Operation::Workload(WorkloadOperation::Restart)
    ) {
        return;
    }
    let keda = objects_of_kind(plan, cx, Kind::ScaledObject, "KEDA's ScaledObjects");
    let by_keda = targeting(keda, "spec.scaleTargetRef", workload);
    let hpas = objects_of_kind(plan, cx, Kind::Autoscaler, "autoscalers");
    // KEDA creates an HPA of its own
    let standalone = hpas.filter(|hpa| {
        let mut owners = hpa.meta.owners.iter();
        !owners.any(|owner| &*owner.kind == Kind::ScaledObject.as_str())
    });
    if let Some(scaled_object) = by_keda {
        let count = |path| number(scaled_object, path);
        let bounds = (
            count("spec.minReplicaCount").unwrap_or(0),
            count("spec.maxReplicaCount").unwrap_or(100),
        );
        let autoscaler = format!("KEDA ScaledObject {}", scaled_object.meta.key.name);
        of_replica_bounds(
            plan,
            &autoscaler,
            bounds,
            "starts it again when a trigger fires",
        );
    } else if let Some(hpa) = targeting(standalone, "spec.scaleTargetRef", workload) {
        let bounds = (
            number(hpa, "spec.minReplicas").unwrap_or(1),
            number(hpa, "spec.maxReplicas").unwrap_or(1),
        );
        let autoscaler = format!("autoscaler hpa/{}", hpa.meta.key.name);
        of_replica_bounds(
            plan,
            &autoscaler,
            bounds,
            "is inactive until it is scaled up again",
        );
    }
    let vertical = objects_of_kind(plan, cx, Kind::VerticalAutoscaler, "vertical autoscalers");
    if let Some(vpa) = targeting(vertical, "spec.targetRef", workload) {
        of_vpa(plan, vpa);
    }
}

/// All objects of a kind. Adds a line if they could not be read.
fn objects_of_kind<'a>(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'a>,
    kind: Kind,
    label: &str,
) -> impl Iterator<Item = &'a Custom> + use<'a> {
    cx.require_kind(plan, kind, label);
    let table = cx.inventory.custom(kind.as_str());
    table
        .into_iter()
        .flat_map(|table| table.iter())
        .map(|object| &**object)
}

/// The autoscaler whose target is the workload.
fn targeting<'a>(
    mut autoscalers: impl Iterator<Item = &'a Custom>,
    path: &str,
    workload: &Workload,
) -> Option<&'a Custom> {
    autoscalers.find(|autoscaler| {
        let target_field = |field: &str| autoscaler.text(&format!("{path}.{field}"));
        autoscaler.meta.namespace() == workload.meta.namespace()
            && target_field("name") == Some(&*workload.meta.key.name)
            // KEDA's default kind is Deployment
            && target_field("kind").unwrap_or("Deployment") == workload.kind.kind().as_str()
    })
}

fn number(object: &Custom, path: &str) -> Option<i64> {
    object.at(path).and_then(Value::as_i64)
}

/// Adds the effect of an autoscaler on a new number of replicas.
fn of_replica_bounds(
    plan: &mut OperationPlan,
    autoscaler: &str,
    (min, max): (i64, i64),
    at_zero: &str,
) {
    let range = format!("{autoscaler} keeps it at {min} to {max} pods");
    match plan.operation {
        Operation::Workload(WorkloadOperation::Scale(0)) => plan.impact.push(
            ImpactLine::new(ImpactLevel::Caution, format!("{range}, and {at_zero}"))
                .with_brief(format!("{autoscaler} {at_zero}")),
        ),
        Operation::Workload(WorkloadOperation::Scale(_)) => plan.add_impact(
            ImpactLevel::Caution,
            format!(
                "{range} and resets the replica count within a minute: change its bounds instead"
            ),
        ),
        _ => plan.add_detail(range),
    }
}

/// A VPA may give the new pods different requests.
fn of_vpa(plan: &mut OperationPlan, vpa: &Custom) {
    let mode = vpa.text("spec.updatePolicy.updateMode").unwrap_or("Auto");
    if mode != "Off" {
        plan.add_impact(
            ImpactLevel::Caution,
            format!(
                "vertical autoscaler vpa/{} sets the requests of new pods: they may be higher than now",
                vpa.meta.key.name
            ),
        );
    }
}

//! The effect of autoscalers on a change to a workload.

use serde_json::Value;

use super::ImpactContext;
use crate::{
    domain::{Custom, Kind, Workload},
    redbutton::{Plan, Verb, Weight},
};

/// Adds the autoscalers that set the workload's replicas or requests.
pub(super) fn of_scalers(plan: &mut Plan, cx: &ImpactContext<'_>, workload: &Workload) {
    if !matches!(plan.verb, Verb::Scale(_) | Verb::Restart) {
        return;
    }
    let keda = of_kind(plan, cx, Kind::ScaledObject, "KEDA's ScaledObjects");
    let by_keda = governing(keda, "spec.scaleTargetRef", workload);
    let known = of_kind(plan, cx, Kind::Autoscaler, "autoscalers");
    // KEDA creates an HPA of its own
    let plain = known.filter(|one| {
        let mut owners = one.meta.owners.iter();
        !owners.any(|owner| &*owner.kind == Kind::ScaledObject.as_str())
    });
    if let Some(one) = by_keda {
        let count = |path| number(one, path);
        let bounds = (
            count("spec.minReplicaCount").unwrap_or(0),
            count("spec.maxReplicaCount").unwrap_or(100),
        );
        let who = format!("KEDA ScaledObject {}", one.meta.key.name);
        of_number(plan, &who, bounds, "starts it again when a trigger fires");
    } else if let Some(one) = governing(plain, "spec.scaleTargetRef", workload) {
        let bounds = (
            number(one, "spec.minReplicas").unwrap_or(1),
            number(one, "spec.maxReplicas").unwrap_or(1),
        );
        let who = format!("autoscaler hpa/{}", one.meta.key.name);
        of_number(
            plan,
            &who,
            bounds,
            "is inactive until it is scaled up again",
        );
    }
    let vertical = of_kind(plan, cx, Kind::VerticalAutoscaler, "vertical autoscalers");
    if let Some(one) = governing(vertical, "spec.targetRef", workload) {
        of_size(plan, one);
    }
}

/// All objects of a kind. Adds a line if they could not be read.
fn of_kind<'a>(
    plan: &mut Plan,
    cx: &ImpactContext<'a>,
    kind: Kind,
    what: &str,
) -> impl Iterator<Item = &'a Custom> + use<'a> {
    cx.needs(plan, kind, what);
    let table = cx.inventory.custom(kind.as_str());
    table
        .into_iter()
        .flat_map(|table| table.iter())
        .map(|one| &**one)
}

/// The autoscaler whose target is the workload.
fn governing<'a>(
    mut all: impl Iterator<Item = &'a Custom>,
    path: &str,
    workload: &Workload,
) -> Option<&'a Custom> {
    all.find(|one| {
        let of = |field: &str| one.text(&format!("{path}.{field}"));
        one.meta.namespace() == workload.meta.namespace()
            && of("name") == Some(&*workload.meta.key.name)
            // KEDA's default kind is Deployment
            && of("kind").unwrap_or("Deployment") == workload.kind.kind().as_str()
    })
}

fn number(one: &Custom, path: &str) -> Option<i64> {
    one.at(path).and_then(Value::as_i64)
}

/// Adds the effect of an autoscaler on a new number of replicas.
fn of_number(plan: &mut Plan, who: &str, (least, most): (i64, i64), at_none: &str) {
    let range = format!("{who} keeps it at {least} to {most} pods");
    match plan.verb {
        Verb::Scale(0) => plan.fact(Weight::Caution, format!("{range}, and {at_none}")),
        Verb::Scale(_) => plan.fact(
            Weight::Caution,
            format!("{range} and resets the replica count within a minute: change its bounds instead"),
        ),
        _ => plan.fact(Weight::Plain, range),
    }
}

/// A VPA may give the new pods different requests.
fn of_size(plan: &mut Plan, one: &Custom) {
    let mode = one.text("spec.updatePolicy.updateMode").unwrap_or("Auto");
    if mode != "Off" {
        plan.fact(
            Weight::Caution,
            format!(
                "vertical autoscaler vpa/{} sets the requests of new pods: they may be higher than now",
                one.meta.key.name
            ),
        );
    }
}

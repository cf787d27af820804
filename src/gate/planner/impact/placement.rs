//! Impact lines about where new pods are scheduled.

use super::context::ImpactContext;
use crate::{
    domain::{Kind, Pod, Workload, counted},
    gate::{ImpactLevel, ImpactLine, OperationPlan},
    insight::capacity::{Forecast, NOT_MODELLED},
};

fn add(plan: &mut OperationPlan, level: ImpactLevel, text: String) {
    plan.impact
        .push(ImpactLine::new(level, text).for_whole_change());
}

/// Adds the victims of preemption, and what the forecast could not check.
pub(super) fn of_forecast(plan: &mut OperationPlan, forecast: &Forecast) {
    const NAMED: usize = 8;
    let level = |victim| match forecast.target(victim) {
        Some(_) => ImpactLevel::Caution,
        None => ImpactLevel::Loss,
    };
    let (named, others) = forecast
        .preemptions
        .split_at(forecast.preemptions.len().min(NAMED));
    for preemption in named {
        add(
            plan,
            level(&preemption.victim),
            forecast.describe(preemption),
        );
    }
    if let Some(worst) = others
        .iter()
        .map(|preemption| level(&preemption.victim))
        .max()
    {
        add(
            plan,
            worst,
            format!("{} preempted as well", counted(others.len(), "other pod")),
        );
    }
    for gap in &forecast.unchecked {
        add(plan, ImpactLevel::Unknown, format!("not checked: {gap}"));
    }
}

/// Adds the scheduling constraints that the simulation does not model.
pub(super) fn of_limits(plan: &mut OperationPlan) {
    let text = format!("not modelled: {}", NOT_MODELLED.join(", "));
    let line = ImpactLine::new(ImpactLevel::Unknown, text);
    plan.impact.push(line.for_whole_change().in_details());
}

/// Whether nodes and pods have been read, which the simulation needs.
fn knows_nodes(cx: &ImpactContext<'_>) -> bool {
    !cx.inventory.nodes.is_empty() && cx.inventory.freshness(Kind::Pod).has_rows()
}

/// Schedules the replacements of pods that stop.
pub(super) fn of_replacements<'a>(
    cx: &ImpactContext<'a>,
    pods: impl Iterator<Item = &'a Pod>,
) -> Forecast {
    let is_rescheduled = |pod: &&Pod| {
        pod.node.is_some() && !pod.is_finished() && !pod.stays_with_node() && !pod.meta.runs_vm()
    };
    Forecast::of_replacements(
        cx.inventory,
        pods.filter(|pod| knows_nodes(cx) && is_rescheduled(pod)),
    )
}

/// Adds whether the new replicas of a workload can be scheduled.
pub(super) fn of_scale_up(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    workload: &Workload,
    more: usize,
) {
    if !knows_nodes(cx) {
        return plan.add_impact(
            ImpactLevel::Unknown,
            "whether the new pods fit: nodes or pods could not be read",
        );
    }
    let forecast = Forecast::of_scale_up(cx.inventory, workload, more);
    let key = &workload.meta.key;
    let placed = forecast
        .loss
        .moves
        .iter()
        .filter(|(pod, _)| pod == key)
        .count();
    let stranded = forecast
        .loss
        .stranded
        .iter()
        .find(|stranded| stranded.pod == *key);
    let fact = match (stranded, forecast.tight.first()) {
        (Some(stranded), _) => {
            let text = format!(
                "{} of {} cannot be scheduled: {}",
                more - placed,
                counted(more, "new pod"),
                stranded.why
            );
            ImpactLine::new(ImpactLevel::Loss, text)
                .with_plural("get new pods that cannot be scheduled")
        }
        (None, Some((_, reason))) => ImpactLine::new(
            ImpactLevel::Caution,
            format!("the nodes are tight: a new pod may stay Pending: {reason}"),
        )
        .with_plural("are tight: a new pod may stay Pending"),
        (None, None) => {
            let text = if placed == 1 {
                "the new pod fits".into()
            } else {
                format!("{placed} new pods fit")
            };
            ImpactLine::detail(text)
                .with_plural("have room for their new pods, if each is scaled alone")
        }
    };
    plan.impact.push(fact);
    of_forecast(plan, &forecast);
    if stranded.is_none() {
        of_limits(plan);
    }
}

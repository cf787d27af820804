//! The impact of a change on a workload's pods and their clients.

use super::{
    autoscaler,
    context::{ImpactContext, budgets},
    endpoints::lost_endpoints,
    format::{cores, kind_and_name, names, singular_or_plural},
    pvc::of_data,
    stopping::{self, Template},
};
use crate::{
    domain::{Conditions, CronJob, Freshness, Job, Kind, Workload, counted},
    gate::{ImpactLevel, ImpactLine, OperationPlan, model::stakes::Loss},
    insight::capacity,
};

/// Adds what any change to the pods of a workload means for its autoscalers and PDBs.
pub(in crate::gate) fn of_disruption(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    workload: &Workload,
) {
    autoscaler::of_autoscalers(plan, cx, workload);
    cx.require_kind(plan, Kind::DisruptionBudget, "PDBs");
    for budget in budgets(cx, workload.meta.namespace(), &workload.template_labels) {
        if budget.allowed < 1 {
            plan.add_impact(
                ImpactLevel::Caution,
                format!(
                    "PDB {} allows no disruption now ({} of {} are healthy), but this action bypasses it",
                    budget.meta.key.name, budget.healthy, budget.expected
                ),
            );
        }
    }
}

pub(in crate::gate) fn of_restart(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    workload: &Workload,
) {
    if !stopping::of_rollout(plan, cx, workload, Template::Known(&workload.template)) {
        return;
    }
    let strategy = &*workload.strategy;
    let (level, text, common) = match strategy {
        "OnDelete" => {
            let stay = "until they are deleted (strategy OnDelete)";
            let text = format!("its pods stay as they are {stay}");
            (
                ImpactLevel::Caution,
                text,
                format!("keep their pods as they are {stay}"),
            )
        }
        "Recreate" => {
            let gap = "before new ones start (strategy Recreate): no pod serves requests meanwhile";
            let text = format!("its pods terminate {gap}");
            (
                ImpactLevel::Caution,
                text,
                format!("terminate all their pods {gap}"),
            )
        }
        _ => {
            let suffix = match strategy {
                "" => String::new(),
                strategy => format!(" ({strategy})"),
            };
            let text = match workload.current {
                1 => format!("its pod is replaced{suffix}"),
                pods => format!("its {pods} pods are replaced one after the other{suffix}"),
            };
            let common = format!("replace their pods one after the other{suffix}");
            (ImpactLevel::Plain, text, common)
        }
    };
    plan.impact
        .push(ImpactLine::new(level, text).with_plural(common));
    let is_single = workload.kind.kind() != Kind::DaemonSet && workload.desired < 2;
    if is_single && workload.kind.kind() == Kind::StatefulSet {
        plan.add_impact(
            ImpactLevel::Caution,
            "it is a single pod: no pod serves requests meanwhile",
        );
    }
}

pub(in crate::gate) fn of_scale(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    workload: &Workload,
    replicas: i32,
) {
    let more = replicas - workload.desired;
    let level = if replicas == 0 {
        ImpactLevel::Loss
    } else {
        ImpactLevel::Plain
    };
    let verb = if workload.desired == 1 {
        "becomes"
    } else {
        "become"
    };
    let text = format!("{} {verb} {replicas}", counted(workload.desired, "replica"));
    let common = format!("go to {}", counted(replicas, "replica"));
    plan.impact.push(
        ImpactLine::new(level, text)
            .with_brief(format!(
                "it goes from {} to {replicas}",
                counted(workload.desired, "pod")
            ))
            .with_plural(common),
    );
    if replicas == 0 {
        plan.impact.push(lost_endpoints(cx, workload));
    }
    plan.undo = Some(format!("scale it back to {}", workload.desired));
    if more < 0 {
        stopping::of_scale_down(plan, cx, workload, replicas);
        plan.loss = Loss::InImpact;
    }
    if more > 0 {
        of_added_pods(plan, cx, workload, more);
    }
    if more < 0 && workload.kind.kind() == Kind::StatefulSet {
        of_claims(plan, cx, workload, replicas);
    }
}

/// Adds the PVCs of the pods that scaling down a StatefulSet removes.
fn of_claims(plan: &mut OperationPlan, cx: &ImpactContext<'_>, set: &Workload, replicas: i32) {
    if !set.drops_claims {
        return plan.add_impact(
            ImpactLevel::Plain,
            "the pods with the highest ordinals are removed; their PVCs stay",
        );
    }
    let text = "the pods with the highest ordinals are removed, and their PVCs are deleted (whenScaled: Delete)";
    plan.add_impact(ImpactLevel::Loss, text);
    if !cx.require_kind(plan, Kind::Claim, "PVCs") {
        super::kept::of_unlisted(plan, cx.inventory, "PVCs were not read");
    }
    let before = set.ordinals(set.desired.max(set.current));
    let after = set.ordinals(replicas);
    let is_removed = |ordinal: i32| before.contains(&ordinal) && !after.contains(&ordinal);
    let pvcs = cx.inventory.claims.in_namespace(set.meta.namespace());
    for pvc in pvcs.filter(|pvc| set.number_of_claim(pvc.meta.name()).is_some_and(is_removed)) {
        of_data(plan, cx, pvc);
    }
}

/// Adds the requests of the additional pods, and whether they fit.
fn of_added_pods(plan: &mut OperationPlan, cx: &ImpactContext<'_>, workload: &Workload, more: i32) {
    if let Some(blocker) = stopping::blocker(plan, cx, workload, &workload.template) {
        return plan.add_impact(ImpactLevel::Caution, format!("a new pod {blocker}"));
    }
    let cpu = workload.template.request("cpu").times(i64::from(more));
    let memory = workload.template.request("memory").times(i64::from(more));
    let nodes = capacity::nodes(cx.inventory, cx.profile);
    let cluster = capacity::cluster(cx.inventory, cx.profile, &nodes);
    plan.add_detail(format!(
        "{} more {} {} CPU and {}; free before: {} CPU and {}",
        more,
        if more == 1 {
            "pod requests"
        } else {
            "pods request"
        },
        cores(cpu),
        memory.bytes(),
        cores(cluster.cpu.free()),
        cluster.memory.free().bytes(),
    ));
    super::placement::of_scale_up(plan, cx, workload, usize::try_from(more).unwrap_or(0));
    if !matches!(cx.inventory.freshness(Kind::Pod), Freshness::Live(_)) {
        plan.add_impact(
            ImpactLevel::Unknown,
            "what capacity is free now: the pod list is not up to date",
        );
    }
}

/// Adds the impact of suspending or resuming a CronJob.
pub(in crate::gate) fn of_suspension(plan: &mut OperationPlan, job: &CronJob, suspends: bool) {
    let schedule = &job.schedule;
    let (level, text, common) = if suspends {
        (
            ImpactLevel::Caution,
            format!("it does not run on its schedule ({schedule}) until it is resumed"),
            "do not run on their schedules until they are resumed",
        )
    } else {
        (
            ImpactLevel::Plain,
            format!(
                "it runs on its schedule ({schedule}) again; a recently missed run may start at once"
            ),
            "run on their schedules again; recently missed runs may start at once",
        )
    };
    plan.impact
        .push(ImpactLine::new(level, text).with_plural(common));

    let text = match job.active {
        0 => return,
        1 => "1 active Job keeps running".to_owned(),
        runs => format!("{runs} active Jobs keep running"),
    };
    plan.add_impact(ImpactLevel::Plain, text);
}

/// Adds the impact of a manual run, which ignores what the CronJob controller would have respected.
pub(in crate::gate) fn of_manual_run(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    cron_job: &CronJob,
) {
    let text = "a Job is created from its template now, regardless of its schedule";
    let common = "create a Job from their template now, regardless of their schedule";
    plan.impact
        .push(ImpactLine::new(ImpactLevel::Caution, text).with_plural(common));
    if cron_job.suspended {
        let text = "it is suspended: this Job runs anyway, and the schedule stays suspended";
        let common = "are suspended: their Jobs run anyway, and the schedules stay suspended";
        let line = ImpactLine::new(ImpactLevel::Caution, text).with_plural(common);
        plan.impact.push(line);
    }
    // `status.active` lacks the Jobs that were started by hand
    let is_active = |job: &Job| {
        let owner = job.meta.controller();
        let conditions = job.conditions.as_slice();
        owner.is_some_and(|owner| owner.uid == cron_job.meta.uid)
            && !conditions.holds("Complete")
            && !conditions.holds("Failed")
    };
    cx.require_kind(plan, Kind::Job, "Jobs");
    let jobs = cx.inventory.jobs.in_namespace(cron_job.meta.namespace());
    let active = jobs.filter(|job| is_active(job));
    let active: Vec<String> = active.map(|job| job.meta.name().to_string()).collect();
    let state = match (active.len(), cron_job.active) {
        (0, 0) => return,
        (0, runs) => format!("it has {}", counted(runs, "active Job")),
        _ => singular_or_plural(
            &active,
            "Job {} is still active",
            "Jobs {} are still active",
        ),
    };
    let text =
        format!("{state}: the new Job runs at the same time, whatever the concurrencyPolicy");
    plan.add_impact(ImpactLevel::Caution, text);
}

/// Adds the impact of deleting a Job.
pub(in crate::gate) fn of_job(plan: &mut OperationPlan, cx: &ImpactContext<'_>, job: &Job) {
    let pods: Vec<String> = cx
        .inventory
        .pods_owned_by(&job.meta.uid)
        .map(|pod| format!("{} ({})", pod.meta.key.name, pod.status_word()))
        .collect();
    if job.active > 0 {
        plan.add_impact(
            ImpactLevel::Loss,
            format!("{} is interrupted", kind_and_name(Kind::Job, &job.meta)),
        );
    }
    if pods.is_empty() {
        plan.add_impact(ImpactLevel::Plain, "it has no pods");
    } else {
        let text = format!("its pods and their logs are deleted: {}", names(&pods));
        plan.add_impact(ImpactLevel::Caution, text);
    }
    match job.meta.controller() {
        Some(owner) => plan.add_impact(
            ImpactLevel::Plain,
            format!(
                "{} {} creates the next Job on schedule",
                owner.kind, owner.name
            ),
        ),
        None => plan.add_impact(ImpactLevel::Plain, "no CronJob creates another like it"),
    }
}

//! Scheduling rules: checks each clause of the scheduler's message against the nodes.

mod blockers;
pub(crate) mod filters;
pub(crate) mod fit;
mod labels;
pub(crate) mod message;
mod outlook;
mod pinned;

use self::{
    fit::clause_facts,
    message::{Clause, clauses, meaning},
};
use super::{
    component,
    kubevirt::{constraints, migration},
    node, pod,
    storage::lvms,
};
use crate::{
    domain::{ConditionStatus, Conditions, Kind, ObjectRef, Pod, Vmi, join_truncated},
    insight::diagnosis::{
        Evidence, cause_groups, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::{Finding, Remark},
            signal::{Signal, field},
        },
        lookup::{
            pod_stage::{self, Stage},
            workloads,
        },
    },
};

/// Maximum number of nodes to name per clause.
const MAX_NAMED: usize = 3;

/// The scheduler's message: the last `FailedScheduling` event, else the `PodScheduled` condition.
pub(crate) fn scheduler_message(cx: &Context<'_>, pod: &Pod) -> Option<Signal> {
    let object = pod.reference();
    let event = cx
        .inventory()
        .events_about("Pod", &pod.meta)
        .into_iter()
        .rfind(|event| &*event.reason == "FailedScheduling");
    if let Some(event) = event {
        return Some(Signal::event(event));
    }
    let condition = pod.conditions.as_slice().condition("PodScheduled")?;
    (condition.status == ConditionStatus::False && !condition.message.is_empty()).then(|| {
        Signal::field(
            &object,
            "condition:PodScheduled",
            "status.conditions[PodScheduled].message",
            &*condition.message,
        )
    })
}

/// Whether any pod is unschedulable because nodes are cordoned.
pub(crate) fn waits_for_cordoned(cx: &Context<'_>) -> bool {
    cx.inventory().pods.iter().any(|pod| {
        pod_stage::stage(cx, pod) == Stage::Unscheduled
            && scheduler_message(cx, pod).is_some_and(|signal| {
                let (_, parts) = clauses(&signal.text);
                parts.iter().any(|part| {
                    meaning(&part.reason).is_some_and(|(cause, _)| cause == causes::NODE_CORDONED)
                })
            })
    })
}

/// Examines an unscheduled pod.
pub(crate) fn examine(cx: &mut Context<'_>, pod: &Pod) {
    let object = pod.reference();
    if !pod.spec.gates.is_empty() {
        gated(cx, pod, &object);
        return;
    }
    cx.read_events("Pod", &pod.meta, |event| {
        event.warning && &*event.reason != "FailedScheduling"
    });
    pod::claims(cx, pod);
    let before = cx.findings.mark();
    let is_migrating = |vmi: &Vmi| migration::has_source(vmi, &workloads::launcher_pods(cx, vmi));
    if let Some(vmi) = cx.inventory().vmi_of(pod).filter(|vmi| is_migrating(vmi)) {
        return migration::unschedulable_target(cx, vmi, pod);
    }
    match scheduler_message(cx, pod) {
        Some(signal) => read_message(cx, pod, &signal),
        None if cx.inventory().is_described(&object) => cx.unknown(
            "the scheduler's reason was not checked",
            "the describe output has no FailedScheduling event",
        ),
        None => no_scheduler(cx, pod, &object),
    }
    if cx.inventory().is_only_described(Kind::Node) {
        cx.is_read(Kind::Node, "");
    }
    if cx.inventory().nodes.is_empty() {
        // The nodes' status might show a deeper cause.
        cx.unknown("nodes were not checked", "no node could be read");
        cx.findings
            .remark(before, |_| true, Remark::AtMost(confidence::SUPPORTED));
    }
}

fn gated(cx: &mut Context<'_>, pod: &Pod, object: &ObjectRef) {
    let gates = pod.spec.gates.join(", ");
    let mut evidence = vec![field(object, "spec.schedulingGates", &gates)];
    let values = Comparison::exceeds(&evidence[0], pod.spec.gates.len(), 0);
    evidence.extend(scheduler_message(cx, pod).map(|signal| signal.evidence()));
    let cause = causes::SCHEDULING_GATED;
    let facts = [("gate", &*gates)];
    let finding = Finding::new(cause, object, confidence::CERTAIN)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}

/// There is no condition and no event, so no scheduler has processed the pod.
fn no_scheduler(cx: &mut Context<'_>, pod: &Pod, object: &ObjectRef) {
    let name = if pod.spec.scheduler.is_empty() {
        "default-scheduler"
    } else {
        &pod.spec.scheduler
    };
    let runs = cx.inventory().pods.iter().any(|other| {
        other
            .meta
            .key
            .name
            .contains(name.trim_start_matches("default-"))
            && other.conditions.as_slice().holds("Ready")
    });
    cx.fail(
        format!("scheduler {name} has not processed the pod"),
        "no scheduling event or condition",
    );
    let custom = name != "default-scheduler";
    if custom || !runs {
        let named = field(object, "spec.schedulerName", name);
        let values = if runs {
            None
        } else {
            Comparison::differs(named.clone(), "default-scheduler")
        };
        let level = if custom {
            confidence::CONFIRMED
        } else {
            confidence::POSSIBLE
        };
        let cause = causes::SCHEDULER_NOT_FOUND;
        // Every cluster has the default scheduler, although its pod is often not visible.
        let facts = Vec::from_iter(custom.then_some(("scheduler", name)));
        let finding = Finding::new(cause, object, level)
            .evidence([named])
            .facts(&facts)
            .confirmed_by(values);
        cx.report(finding);
        let before = cx.findings.mark();
        component::failing_pods_of(cx, &[if custom { name } else { "kube-scheduler" }]);
        cx.demote_if_deeper(cause, before);
    }
}

fn read_message(cx: &mut Context<'_>, pod: &Pod, signal: &Signal) {
    let (total, parts) = clauses(&signal.text);
    let parts = filters::with_taints(cx.inventory(), pod, parts);
    let parts = still_true(cx, pod, signal, parts);
    let permanent = outlook::permanent(cx.inventory(), pod, &parts);
    let missing = missing_on_its_node(&parts);
    let chosen = chosen_nodes(cx, pod);
    if parts.iter().all(|part| meaning(&part.reason).is_none()) {
        cx.match_runbooks(signal);
    }
    for part in &parts {
        let Some((cause, weight)) = meaning(&part.reason) else {
            continue;
        };
        if cause == causes::PVC_PROTECTION_IN_USE && cx.has_cause(cause) {
            // The pod that uses the PVC is already known, which is more specific.
            cx.support(cause, &[signal.evidence()]);
            continue;
        }
        let candidates = if chosen == 0 { total } else { chosen };
        let share = if candidates == 0 || part.nodes == 0 || permanent == Some(part) {
            1.0
        } else {
            (f64::from(part.nodes) / f64::from(candidates)).min(1.0)
        };
        let weight = if chosen == 0 { weight } else { 1.0 };
        let cause = refine_cause(cx, pod, cause);
        let blocked = cause == causes::BACKEND_OUT_OF_SPACE && cx.has_any_cause(cause_groups::LVM);
        // The volume's node lacks something else; its node affinity is not the fault.
        let blocked = blocked || cause == causes::PV_NODE_AFFINITY_CONFLICT && missing;
        let blocked = blocked || cause == causes::NODE_SELECTOR_MISMATCH && chosen > 0;
        let nodes = filters::of(cx.inventory(), pod, part);
        // Nodes that the pod does not select anyway do not block it.
        let unwanted = !nodes.is_empty() && !nodes.iter().any(|node| pod.spec.selects(node));
        let blocked = blocked || unwanted && chosen > 0;
        // Clearing this one would not help.
        let blocked = blocked || permanent.is_some_and(|other| other != part);
        let confidence = (0.58 + 0.36 * share) * if blocked { 0.6 } else { weight };
        let names: Vec<&str> = nodes.iter().map(|node| &**node.meta.name()).collect();
        let node_list = match part.nodes {
            0 => String::new(),
            count if names.is_empty() => format!("{count} of {total} nodes"),
            _ => join_truncated(&names, MAX_NAMED),
        };
        cx.fail(
            format!("cannot be scheduled: {}", part.reason),
            node_list.clone(),
        );
        let refusal = quoted(signal, part);
        if constraints::trace(cx, pod, (cause, &part.reason), &refusal, confidence) {
            continue;
        }
        let mut evidence = vec![refusal];
        evidence.extend(
            nodes
                .first()
                .and_then(|node| filters::taint_evidence(pod, node)),
        );
        let mut facts = clause_facts(cx, pod, cause, &part.reason, &mut evidence);
        let before = cx.findings.mark();
        facts.extend(blockers::examine(cx, pod, cause, &mut evidence));
        let mut all_facts = vec![("nodes", node_list.as_str()), ("why", part.reason.as_str())];
        all_facts.extend(facts.iter().map(|(name, value)| (*name, value.as_str())));
        let object = object_of(cx, pod, cause);
        // The scheduler's word is a hypothesis until a value of the pod or of a node bears it out.
        let values = evidence
            .get(1)
            .and_then(|value| Comparison::against(evidence.first(), value));
        let finding = Finding::new(cause, &object, confidence)
            .evidence(evidence)
            .facts(&all_facts)
            .confirmed_by(values);
        cx.report(finding);
        cx.demote_if_deeper(cause, before);
    }
}

/// Drops the clauses that no longer hold. What blocks the pod now takes their place.
fn still_true(cx: &mut Context<'_>, pod: &Pod, signal: &Signal, all: Vec<Clause>) -> Vec<Clause> {
    let inventory = cx.inventory();
    let (outdated, valid): (Vec<_>, Vec<_>) = all
        .into_iter()
        .partition(|clause| outlook::is_outdated(inventory, pod, clause));
    let Some(first) = outdated.first() else {
        return valid;
    };
    cx.pass(
        format!("no longer true: {}", first.reason),
        "the scheduler's message is out of date",
    );
    let condition = pod.conditions.as_slice().condition("PodScheduled");
    let (_, mut latest) = condition
        .map(|condition| clauses(&condition.message))
        .unwrap_or_default();
    latest = filters::with_taints(inventory, pod, latest);
    latest.retain(|clause| !outlook::is_outdated(inventory, pod, clause));
    let mut sources = [outlook::current_clauses(inventory, pod), latest, valid].into_iter();
    let current = sources.find(|clauses| !clauses.is_empty());
    if current.is_none() {
        let finding = Finding::new(
            causes::SCHEDULER_MESSAGE_OUTDATED,
            &pod.reference(),
            confidence::WEAK,
        )
        .evidence([quoted(signal, first)])
        .fact("why", &first.reason);
        cx.report(finding);
    }
    current.unwrap_or_default()
}

/// The scheduler's message as evidence, with one clause highlighted. A clause that has replaced an
/// outdated one is not in the message, and is quoted instead of it.
fn quoted(signal: &Signal, part: &Clause) -> Evidence {
    let find_span = |needle: &str| signal.text.find(needle).map(|at| (at, at + needle.len()));
    match find_span(&part.reason).or_else(|| find_span(filters::NAMELESS_TAINT)) {
        None => field(&signal.object, "(compared with the nodes)", &part.reason),
        telling => Evidence {
            telling,
            ..signal.evidence()
        },
    }
}

/// How many nodes the pod selects by selector or affinity, or 0 if it selects all. The cause is
/// what blocks it on these nodes, not that the others do not match.
fn chosen_nodes(cx: &Context<'_>, pod: &Pod) -> u32 {
    let nodes = &cx.inventory().nodes;
    let fit = nodes.iter().filter(|node| pod.spec.selects(node)).count();
    if fit == nodes.iter().count() || cx.inventory().is_only_described(Kind::Node) {
        return 0;
    }
    u32::try_from(fit).unwrap_or(u32::MAX)
}

/// Whether the nodes that a volume allows lack something that the pod needs.
fn missing_on_its_node(parts: &[Clause]) -> bool {
    parts.iter().any(|part| {
        meaning(&part.reason).is_some_and(|(cause, _)| {
            cause_groups::INSUFFICIENT_RESOURCE.contains(&cause)
                || matches!(
                    cause,
                    causes::RWOP_IN_USE
                        | causes::TOO_MANY_PODS
                        | causes::MAX_VOLUME_COUNT
                        | causes::HOST_PORT_CONFLICT
                )
        })
    })
}

/// Refines a clause's cause: a node that is not ready for lack of a CNI, or a volume group without
/// space because it was never created.
fn refine_cause(cx: &mut Context<'_>, pod: &Pod, cause: &'static str) -> &'static str {
    match cause {
        causes::NODE_NOT_READY => node::common_cause(cx),
        causes::BACKEND_OUT_OF_SPACE => {
            let inventory = cx.inventory();
            for claim in pod.claims().filter_map(|key| inventory.claims.get(&key)) {
                let named = claim
                    .class_name()
                    .map(|name| inventory.classes.find("", name));
                if let Some(class) = named.unwrap_or_else(|| inventory.default_class()) {
                    lvms::examine(cx, &class.provisioner);
                }
            }
            cause
        }
        _ => cause,
    }
}

/// The object to change for a clause: usually the pod, sometimes a node or PVC.
fn object_of(cx: &Context<'_>, pod: &Pod, cause: &str) -> ObjectRef {
    let nodes = cx.inventory().nodes.iter().filter(|node| match cause {
        causes::NODE_CORDONED => node.unschedulable,
        causes::NODE_NOT_READY | causes::CNI_NOT_READY => {
            !node.conditions.as_slice().holds("Ready")
        }
        causes::NODE_DISK_PRESSURE => node.conditions.as_slice().holds("DiskPressure"),
        _ => false,
    });
    // Pick the node that the pod would be scheduled on: prefer one that it selects, then a worker,
    // then the one cordoned last.
    let node = nodes.rev().max_by_key(|node| {
        let is_worker = node.roles().contains(&"worker");
        let events = cx.events("Node", &***node);
        let cordoned = events
            .iter()
            .rfind(|event| event.reason == "NodeNotSchedulable");
        (
            pod.spec.selects(node),
            is_worker,
            cordoned.and_then(|event| event.last),
        )
    });
    if let Some(node) = node {
        return node.reference();
    }
    if cause == causes::PV_NODE_AFFINITY_CONFLICT
        && let Some(object) = pinned::object(cx.inventory(), pod)
    {
        return object;
    }
    if cause == causes::BACKEND_OUT_OF_SPACE {
        let claims = pod
            .claims()
            .filter_map(|key| cx.inventory().claims.get(&key));
        let mut waiting = claims.filter(|claim| &*claim.phase == "Pending");
        if let (Some(claim), None) = (waiting.next(), waiting.next()) {
            return claim.reference();
        }
    }

    pod.reference()
}

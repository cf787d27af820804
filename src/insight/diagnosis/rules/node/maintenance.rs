//! What is done to a node on purpose or by its own helpers: a cordon that was forgotten, a drain that
//! does not end, an agent that does not answer.

use std::sync::Arc;

use crate::{
    domain::{DisruptionBudget, Kind, Node, Pod, Text, Time},
    insight::diagnosis::{
        Evidence,
        engine::{
            context::Context,
            signal::{Signal, field},
        },
        lookup::{
            controller_logs, log_evidence,
            pod_stage::{self, Stage},
        },
        rules::{
            kubevirt::{migration, vm},
            scheduling,
        },
    },
};

/// virt-handler reports every minute; after so many seconds without a word it counts as hung.
const HEARTBEAT: i64 = 300;
/// A drain that takes longer than this is held up, seconds.
const LONG_DRAIN: i64 = 900;
/// Controllers that drain nodes for their upkeep, by the names of their pods.
const DRAINERS: [&str; 2] = ["machine-config-controller", "kured"];
/// Where OpenShift notes at a node why its upkeep does not go on.
const REASON: &str = "machineconfiguration.openshift.io/reason";

/// Looks at all three. Says whether one of them is a fault.
pub(crate) fn examine(cx: &mut Context<'_>, node: &Node) -> bool {
    let stuck = node.unschedulable && drain(cx, node);
    cordon(cx, node) | stuck | machines(cx, node)
}

/// Somebody cordoned it on purpose: it is named as what it is, and a fault only where pods find no
/// other place.
fn cordon(cx: &mut Context<'_>, node: &Node) -> bool {
    let missed = node.unschedulable && scheduling::waits_for_cordoned(cx);
    cx.check(
        "it takes new pods, or nobody misses it",
        !missed,
        if node.unschedulable { "cordoned" } else { "" },
    );
    if node.unschedulable {
        let object = node.reference();
        let mut evidence = vec![field(&object, "spec.unschedulable", "true")];
        evidence.extend(last_event(cx, node, "NodeNotSchedulable"));
        let confidence = if missed { 0.8 } else { 0.6 };
        let name = node.meta.name();
        cx.report(
            "node-cordoned",
            &object,
            confidence,
            evidence,
            &[("node", name), ("each", name)],
        );
    }
    missed
}

/// A drain that does not end: what holds it are machines that cannot leave, or pods that may not.
fn drain(cx: &mut Context<'_>, node: &Node) -> bool {
    let name = node.meta.name();
    let machines = cx.inventory().vmis.iter();
    let machines: Vec<_> = machines.filter(|one| one.node == *name).cloned().collect();
    let pods = cx.inventory().pods_on(name);
    let pods: Vec<&Arc<Pod>> = pods
        .filter(|one| !one.is_finished() && !one.stays_with_node())
        .collect();
    if machines.is_empty() && pods.is_empty() {
        // a later drain went to its end
        return false;
    }
    let names_one = |line: &str| pods.iter().any(|one| line.contains(&**one.meta.name()));
    let tells = |line: &str| line.contains("error when evicting") && names_one(line);
    let mut drainers = DRAINERS.into_iter();
    let said = drainers.find_map(|one| log_evidence::written_by(cx, one, tells));
    // others drain nodes too: a job that patches them, a script
    let said = said.or_else(|| controller_logs::line(cx, tells));
    let given_up = given_up(cx, node);
    let proof: Vec<Evidence> = given_up.clone().into_iter().chain(said).collect();
    let Some(first) = proof
        .first()
        .filter(|_| given_up.is_some() || is_long(cx, node))
    else {
        return false;
    };
    cx.check("it can be drained", false, first.quote.to_string());
    let before = cx.findings.len();
    for one in machines {
        let object = one.reference();
        cx.descend(&object, |cx| {
            migration::migratable(cx, &one, &object);
        });
    }
    let held: Vec<Text> = cx.findings[before..]
        .iter()
        .map(|found| found.cause.clone())
        .collect();
    for cause in &held {
        cx.support(cause, &proof);
    }
    if held.is_empty() {
        refused(cx, node, &pods, proof);
    }
    true
}

/// Who says that a drain failed: an event, or the node's own account of its upkeep.
fn given_up(cx: &Context<'_>, node: &Node) -> Option<Evidence> {
    last_event(cx, node, "FailedToDrain").or_else(|| {
        let reason = node.meta.annotations.get(REASON)?;
        let path = format!("metadata.annotations[{REASON}]");
        let told = reason.contains("drain");
        told.then(|| field(&node.reference(), &path, &**reason))
    })
}

/// Whether it is cordoned for longer than pods need that only wait for their replacement.
fn is_long(cx: &Context<'_>, node: &Node) -> bool {
    let mut taints = node.taints.iter();
    let cordon = taints.find(|one| &*one.key == "node.kubernetes.io/unschedulable");
    let since = cordon.and_then(|one| one.since);
    since.is_some_and(|since| cx.age(since) > LONG_DRAIN)
}

/// Pods that may not leave, mostly because a disruption budget lets none go.
fn refused(cx: &mut Context<'_>, node: &Node, pods: &[&Arc<Pod>], mut proof: Vec<Evidence>) {
    let holds = |budget: &DisruptionBudget| {
        let mut own = pods
            .iter()
            .filter(|one| one.meta.namespace() == budget.meta.namespace());
        budget.allowed == 0 && own.any(|one| budget.selector.matches(&one.meta.labels))
    };
    let mut budgets = cx.inventory().budgets.iter();
    let budget = budgets.find(|one| holds(one)).map(|one| &one.meta.key);
    if let Some(key) = budget {
        let object = Kind::DisruptionBudget.at(key);
        proof.push(field(&object, "status.disruptionsAllowed", "0"));
    }
    let budget = budget.map_or_else(String::new, ToString::to_string);
    let facts = [("node", &**node.meta.name()), ("budget", &*budget)];
    cx.report("drain-blocked", &node.reference(), 0.9, proof, &facts);
}

/// Where virt-handler hangs, no machine can start, though the node is ready.
fn machines(cx: &mut Context<'_>, node: &Node) -> bool {
    if !node.meta.labels.is("kubevirt.io/schedulable", "false") {
        return false;
    }
    let runs = |one: &&Arc<Pod>| {
        let mut owners = one.meta.owners.iter();
        owners.any(|owner| &*owner.name == vm::HANDLER)
    };
    let Some(handler) = cx.inventory().pods_on(node.meta.name()).find(runs) else {
        return false;
    };
    let handler = handler.clone();
    let heartbeat = node.meta.annotations.get("kubevirt.io/heartbeat");
    let last: Option<Time> = heartbeat.and_then(|time| time.parse().ok());
    let hung = last.is_some_and(|last| cx.age(last) > HEARTBEAT)
        || pod_stage::stage(cx, &handler) != Stage::Well;
    cx.check("virt-handler answers there", !hung, "");
    if !hung {
        return false;
    }
    let object = node.reference();
    let label = "metadata.labels[kubevirt.io/schedulable]";
    let mut evidence = vec![field(&object, label, "kubevirt.io/schedulable=false")];
    let beat = "metadata.annotations[kubevirt.io/heartbeat]";
    evidence.extend(heartbeat.map(|time| field(&object, beat, &**time)));
    evidence.extend(last_event(cx, node, "NodeUnresponsive"));
    let name = node.meta.name();
    cx.report(
        "virt-handler-not-running",
        &handler.reference(),
        0.92,
        evidence,
        &[("nodes", name)],
    );
    true
}

fn last_event(cx: &Context<'_>, node: &Node, reason: &str) -> Option<Evidence> {
    let events = cx.inventory().events_about("Node", &node.meta);
    let last = events.iter().rfind(|event| &*event.reason == reason);
    last.map(|event| Signal::event(event).evidence())
}

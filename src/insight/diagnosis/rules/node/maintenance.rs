//! Node maintenance rules: a confirmed drain, a forgotten cordon, a blocked drain, an unresponsive virt-handler.

use std::sync::Arc;

use crate::{
    domain::{DisruptionBudget, Key, Kind, Node, Pod, Vmi},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
            lookup::controller_logs,
            rules::{
                kubevirt::{handler, migratable, migration},
                node::update,
                scheduling,
            },
        },
        maintenance::{Blocker, Maintenance, Record},
        upgrades::node_update::{self, REASON},
        vm_fate::{Disruption, Fate, fate},
    },
};

/// Seconds after which a drain counts as blocked.
const LONG_DRAIN: i64 = 900;
/// Pod names of controllers that drain nodes for maintenance.
const DRAINERS: [&str; 2] = ["machine-config-controller", "kured"];

/// Checks cordon, update, drain and virt-handler. Returns whether one of them is a fault.
pub(crate) fn examine(cx: &mut Context<'_>, node: &Node) -> bool {
    let stuck =
        node.unschedulable && (drain(cx, node) || evacuations(cx, node) || immobile_vms(cx, node));
    let fault = if let Some(maintenance) = Maintenance::of(node) {
        report(cx, &maintenance) | stuck
    } else if node_update::is_updating(node) || node_update::has_failed(node) {
        stuck || update::examine(cx, node)
    } else {
        cordon(cx, node) | stuck
    };
    fault | handler::examine_node(cx, node)
}

/// Reports a maintenance. Returns whether something blocks its drain.
pub(super) fn report(cx: &mut Context<'_>, maintenance: &Maintenance<'_>) -> bool {
    let inventory = cx.inventory();
    let node = maintenance.node;
    let object = node.reference();
    let path = format!("metadata.annotations[{}]", Node::MAINTENANCE);
    let Record { since, reason, .. } = &maintenance.record;
    let record = field(&object, &path, format!("since {since} {reason}").trim_end());
    let progress = maintenance.progress(inventory);
    cx.pass("the node is in maintenance", progress.clone());
    let mut is_blocked = false;
    for blocked in maintenance.blockers(inventory) {
        if blocked.by == Blocker::NotEvicted {
            continue;
        }
        is_blocked = true;
        cx.fail("the drain is blocked", blocked.to_string());
        if let Blocker::StrictBudget(pdb) | Blocker::BudgetWithoutRoom(pdb) = &blocked.by {
            report_budget(cx, node, Some(pdb), vec![record.clone()]);
        }
    }
    let cordon = field(&object, "spec.unschedulable", "true");
    let values = Comparison::against(Some(&record), &cordon);
    let finding = Finding::new(causes::NODE_MAINTENANCE, &object, confidence::CONFIRMED)
        .evidence([record, cordon])
        .facts(&[("progress", &progress)])
        .confirmed_by(values);
    cx.report(finding);
    is_blocked
}

/// Reports the VMs that were evicted from a node and do not get off it.
fn evacuations(cx: &mut Context<'_>, node: &Node) -> bool {
    let vmis = cx.inventory().vmis.iter();
    let mut is_blocked = false;
    for vmi in vmis.filter(|vmi| vmi.node == *node.meta.name() && migration::is_leaving(vmi)) {
        cx.descend(&vmi.reference(), |cx| {
            if migration::examine_all(cx, vmi) {
                cx.fail(format!("VM {} blocks the drain", vmi.meta.key), "");
                is_blocked = true;
            }
        });
    }
    is_blocked
}

/// Reports the VMs on a cordoned node whose eviction KubeVirt refuses. A drain that was typed leaves
/// no other trace of that.
fn immobile_vms(cx: &mut Context<'_>, node: &Node) -> bool {
    if node_update::is_updating(node) || scheduling::waits_for_cordoned(cx) {
        return false;
    }
    let inventory = cx.inventory();
    let blocks = |vmi: &&Arc<Vmi>| {
        vmi.node == *node.meta.name()
            && !vmi.has_ended()
            && matches!(fate(inventory, vmi, Disruption::Eviction), Fate::Blocks(_))
    };
    let mut is_blocked = false;
    for vmi in inventory.vmis.iter().filter(blocks) {
        let object = vmi.reference();
        cx.descend(&object, |cx| {
            is_blocked |= migratable::examine(cx, vmi, &object)
        });
    }
    is_blocked
}

/// Reports a cordon. It is deliberate, so it is a fault only if pods cannot be scheduled elsewhere.
fn cordon(cx: &mut Context<'_>, node: &Node) -> bool {
    let blocks_pods = node.unschedulable && scheduling::waits_for_cordoned(cx);
    let value = format!("unschedulable: {}", node.unschedulable);
    match (node.unschedulable, blocks_pods) {
        (false, _) => cx.pass("the node is not cordoned", value),
        (true, false) => cx.pass("the node is cordoned, but no pod is waiting for it", value),
        (true, true) => cx.fail("the node is cordoned and pods cannot be scheduled", value),
    }
    if node.unschedulable {
        let object = node.reference();
        let mut evidence = vec![field(&object, "spec.unschedulable", "true")];
        evidence.extend(cx.last_event(&object, &node.meta, "NodeNotSchedulable"));
        let confidence = if blocks_pods {
            confidence::STRONG
        } else {
            confidence::LIKELY
        };
        let finding = Finding::new(causes::NODE_CORDONED, &object, confidence).evidence(evidence);
        cx.report(finding);
    }
    blocks_pods
}

/// Reports a drain that is blocked by non-migratable VMs or by pods that cannot be evicted.
fn drain(cx: &mut Context<'_>, node: &Node) -> bool {
    let name = node.meta.name();
    let vmis = cx.inventory().vmis.iter();
    let vmis: Vec<_> = vmis.filter(|vmi| vmi.node == *name).cloned().collect();
    let pods = cx.inventory().pods_on(name);
    let pods: Vec<&Arc<Pod>> = pods
        .filter(|pod| !pod.is_finished() && !pod.stays_with_node())
        .collect();
    if vmis.is_empty() && pods.is_empty() {
        // A later drain completed.
        return false;
    }
    let names_pod = |line: &str| pods.iter().any(|pod| line.contains(&**pod.meta.name()));
    let relevant = |line: &str| line.contains("error when evicting") && names_pod(line);
    let mut drainers = DRAINERS.into_iter();
    let log_line =
        drainers.find_map(|drainer| controller_logs::find_line_of(cx, drainer, relevant));
    // Jobs and scripts drain nodes too.
    let log_line = log_line.or_else(|| controller_logs::find_line(cx, relevant));
    let drain_failure = drain_failure(cx, node);
    let evidence: Vec<Evidence> = drain_failure.clone().into_iter().chain(log_line).collect();
    let Some(first) = evidence.first() else {
        return false;
    };
    if drain_failure.is_none() && !is_long(cx, node) {
        return false;
    }
    cx.fail("the drain is blocked", first.quote.to_string());
    let before = cx.findings.mark();
    for vmi in vmis {
        let object = vmi.reference();
        cx.descend(&object, |cx| {
            if !migratable::examine(cx, &vmi, &object) && migration::is_leaving(&vmi) {
                migration::examine_all(cx, &vmi);
            }
        });
    }
    for item in &evidence {
        cx.support_since(before, item.clone());
    }
    if cx.findings.since(before).all(|found| found.is_note) {
        eviction_blocked(cx, node, &pods, evidence);
    }
    true
}

/// Evidence of a failed drain: an event or the machine config annotation.
fn drain_failure(cx: &Context<'_>, node: &Node) -> Option<Evidence> {
    cx.last_event(&node.reference(), &node.meta, "FailedToDrain")
        .or_else(|| {
            let reason = node.meta.annotations.get(REASON)?;
            let path = format!("metadata.annotations[{REASON}]");
            let about_drain = reason.contains("drain");
            about_drain.then(|| field(&node.reference(), &path, &**reason))
        })
}

/// Whether the node has been cordoned for longer than a normal drain takes.
fn is_long(cx: &Context<'_>, node: &Node) -> bool {
    node_update::cordoned_since(node).is_some_and(|since| cx.is_older_than(since, LONG_DRAIN))
}

/// Reports pods that cannot be evicted, usually because a PDB allows no disruption.
fn eviction_blocked(
    cx: &mut Context<'_>,
    node: &Node,
    pods: &[&Arc<Pod>],
    evidence: Vec<Evidence>,
) {
    let is_named = |pod: &Pod| {
        evidence
            .iter()
            .any(|item| item.quote.contains(&**pod.meta.name()))
    };
    let names_any = pods.iter().any(|pod| is_named(pod));
    let blocks = |pdb: &DisruptionBudget| {
        let mut own = pods.iter().filter(|pod| {
            pod.meta.namespace() == pdb.meta.namespace() && (!names_any || is_named(pod))
        });
        pdb.allowed == 0 && own.any(|pod| pdb.selector.matches(&pod.meta.labels))
    };
    let mut budgets = cx.inventory().budgets.iter();
    let pdb = budgets.find(|pdb| blocks(pdb)).map(|pdb| &pdb.meta.key);
    report_budget(cx, node, pdb, evidence);
}

fn report_budget(cx: &mut Context<'_>, node: &Node, pdb: Option<&Key>, evidence: Vec<Evidence>) {
    let object = pdb.map_or_else(|| node.reference(), |key| Kind::DisruptionBudget.at(key));
    let values = pdb.and_then(|_| {
        let allowed = field(&object, "status.disruptionsAllowed", "0");
        Comparison::against(evidence.first(), &allowed)
    });
    let pdb = pdb.map_or_else(String::new, ToString::to_string);
    let cause = causes::DRAIN_BLOCKED;
    let facts = [("budget", &*pdb), ("node", node.meta.name())];
    let finding = Finding::new(cause, &object, confidence::CONFIRMED)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}

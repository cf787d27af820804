//! The pods that keep a pod off its nodes, through anti-affinity or a host port.

use std::sync::Arc;

use super::filters;
use crate::{
    domain::{CompactSort, Node, Pod, PodTerm, join_truncated},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
        lookup::stopping,
        rules,
    },
    inventory::Inventory,
};

/// Returns the pods on a node that keep a waiting pod away.
type FindBlockers = fn(&Inventory, &Pod, &Node) -> Vec<Arc<Pod>>;

/// Maximum number of nodes on which to look for blocking pods.
const MAX_NODES: usize = 16;
/// Maximum number of pods to name.
const MAX_NAMED: usize = 3;

/// Names the pods behind a conflict in its facts and evidence. If only a terminating pod keeps the pod
/// off a node, reports that one as the cause.
pub(crate) fn examine(
    cx: &mut Context<'_>,
    waiting: &Pod,
    cause: &str,
    evidence: &mut Vec<Evidence>,
) -> Vec<(&'static str, String)> {
    let inventory = cx.inventory();
    let (rule, find): (_, FindBlockers) = match cause {
        causes::AFFINITY_CONFLICT => ("required anti-affinity", repelling),
        causes::HOST_PORT_CONFLICT => ("hostPort", holding_port),
        _ => return Vec::new(),
    };
    let nodes = filters::eligible_nodes(inventory, waiting).take(MAX_NODES);
    let by_node: Vec<_> = nodes.map(|node| find(inventory, waiting, node)).collect();
    let is_leaving = |pods: &&Vec<Arc<Pod>>| pods.iter().all(|pod| pod.meta.deleting.is_some());
    if let Some(leaving) = by_node.iter().filter(is_leaving).flatten().next() {
        terminating(cx, waiting, leaving, rule, evidence);
    }
    let mut blockers: Vec<&Arc<Pod>> = by_node.iter().flatten().collect();
    blockers.compact_sort_by_key(|pod| &pod.meta.key);
    blockers.dedup_by_key(|pod| pod.meta.key.clone());
    if blockers.is_empty() {
        return Vec::new();
    }
    evidence.extend(blockers.iter().take(MAX_NAMED).map(|pod| placement(pod)));
    let names: Vec<&str> = blockers.iter().map(|pod| &**pod.meta.name()).collect();
    let mut facts = vec![("blockers", join_truncated(&names, MAX_NAMED))];
    let workload = inventory.workload_of(&waiting.reference());
    let is_predecessor = |other: &&Arc<Pod>| {
        other.meta.controller() != waiting.meta.controller()
            && inventory.workload_of(&other.reference()) == workload
    };
    if workload.kind == "Deployment" && blockers.iter().any(is_predecessor) {
        facts.push(("surging", workload.key.name.to_string()));
    }
    facts
}

fn terminating(
    cx: &mut Context<'_>,
    waiting: &Pod,
    leaving: &Pod,
    rule: &str,
    of_clause: &[Evidence],
) {
    let Some(since) = leaving.meta.deleting.time() else {
        return;
    };
    let object = leaving.reference();
    let mut evidence = vec![
        field(&object, "metadata.deletionTimestamp", since.to_string()),
        placement(leaving),
    ];
    let values = Comparison::against(of_clause.first(), &evidence[0]);
    evidence.extend_from_slice(of_clause);
    let facts = [
        ("waiting", &**waiting.meta.name()),
        ("holder", leaving.meta.name()),
        ("rule", rule),
    ];
    if stopping::is_on_time(cx, leaving) {
        return cx.report(
            Finding::note(causes::WAITING_FOR_STOPPING_POD, &object)
                .evidence(evidence)
                .facts(&facts),
        );
    }
    let cause = causes::BLOCKED_BY_TERMINATING_POD;
    let before = cx.findings.mark();
    rules::resource(cx, &object);
    let finding = Finding::new(cause, &object, confidence::CERTAIN)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    cx.demote_if_deeper(cause, before);
}

fn placement(pod: &Pod) -> Evidence {
    let node = pod.node.as_deref().unwrap_or_default();
    field(&pod.reference(), "spec.nodeName", node)
}

/// Returns the pods in a node's topology domains that the anti-affinity of either side rules out.
fn repelling(inventory: &Inventory, waiting: &Pod, node: &Node) -> Vec<Arc<Pod>> {
    let selects = |term: &PodTerm, own: &Pod, other: &Pod| {
        let namespace = || inventory.namespaces.find("", other.meta.namespace());
        term.selects(&own.meta, &other.meta, || Some(&namespace()?.meta.labels))
    };
    let mut found = Vec::new();
    for term in &waiting.spec.affinity.anti_required {
        let key = &term.topology_key;
        let Some(domain) = node.meta.labels.get(key) else {
            continue;
        };
        let hosts = inventory.nodes.iter();
        let hosts = hosts.filter(|host| host.meta.labels.is(key, domain));
        let pods = hosts.flat_map(|host| occupants(inventory, host));
        found.extend(pods.filter(|other| selects(term, waiting, other)).cloned());
    }
    let repels = |other: &&Arc<Pod>| {
        let mut terms = other.spec.affinity.anti_required.iter();
        terms.any(|term| selects(term, other, waiting))
    };
    found.extend(occupants(inventory, node).filter(repels).cloned());
    found
}

/// Returns the pods on a node that have one of the pod's host ports.
fn holding_port(inventory: &Inventory, waiting: &Pod, node: &Node) -> Vec<Arc<Pod>> {
    let collides = |other: &&Arc<Pod>| {
        other.spec.host_ports().any(|taken| {
            let mut wanted = waiting.spec.host_ports();
            wanted.any(|port| port.host == taken.host && port.protocol == taken.protocol)
        })
    };
    occupants(inventory, node)
        .filter(collides)
        .cloned()
        .collect()
}

fn occupants<'a>(inventory: &'a Inventory, node: &'a Node) -> impl Iterator<Item = &'a Arc<Pod>> {
    let pods = inventory.pods_on(node.meta.name());
    pods.filter(|pod| !pod.is_finished())
}

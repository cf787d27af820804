//! The work behind a diagnosis, for a reader who wants to judge for themselves.

use std::sync::Arc;

use super::{
    DiagnosisInput,
    compare::{admission, difference::Difference, node, revision},
    engine::context::Context,
};
use crate::domain::{Node, Object, ObjectRef, Pod, join_truncated};

/// Maximum number of peers that are named.
const MAX_PEERS: usize = 3;

/// Returns every object that the rules examine for a subject, including those that they find healthy.
pub(crate) fn examined(input: &DiagnosisInput<'_>, subject: &ObjectRef) -> Vec<ObjectRef> {
    let mut cx = Context::new(*input, &Arc::default());
    if let Some(object) = super::find(input.inventory, subject) {
        let brief = super::Description::Brief;
        super::diagnose_object(&mut cx, &object, super::Keep::Notable, brief);
    }
    cx.seen().cloned().collect()
}

/// Returns how a pod or a node differs from what works, one line for each difference.
pub(crate) fn differences(input: &DiagnosisInput<'_>, object: &Object) -> Vec<String> {
    match object {
        Object::Pod(pod) => of_pod(input, pod),
        Object::Node(own) => of_node(input, own, &node::healthy_peers(input.inventory, own)),
        _ => Vec::new(),
    }
}

fn of_pod(input: &DiagnosisInput<'_>, pod: &Pod) -> Vec<String> {
    let inventory = input.inventory;
    let admitted = admission::changes(inventory, pod).unwrap_or_default();
    let mut lines = labelled("compared with its template", &admitted);
    if pod.is_ready() {
        return lines;
    }
    if let Some(rollout) = revision::suspect(&Context::new(*input, &Arc::default()), pod) {
        let state = if rollout.baseline_is_ready {
            "has a ready pod"
        } else {
            "came before it"
        };
        let new = rollout.number;
        let old = rollout.baseline;
        let label = format!("revision {new} compared with revision {old}, which {state}");
        lines.extend(labelled(&label, &rollout.differences));
    }
    if let Some(own) = pod
        .node
        .as_ref()
        .and_then(|name| inventory.nodes.find("", name))
    {
        let hosts = node::hosts_of_ready_replicas(inventory, pod);
        if !hosts.is_empty() {
            lines.push(format!("its replicas are ready on {}", names(&hosts)));
        }
        lines.extend(of_node(input, own, &hosts));
    }
    lines
}

fn of_node(input: &DiagnosisInput<'_>, own: &Node, peers: &[&Node]) -> Vec<String> {
    let label = format!("node {} compared with {}", own.meta.name(), names(peers));
    labelled(&label, &node::differences(input.inventory, own, peers))
}

fn names(nodes: &[&Node]) -> String {
    let names: Vec<&str> = nodes.iter().map(|node| node.meta.name().as_str()).collect();
    join_truncated(&names, MAX_PEERS)
}

fn labelled(label: &str, differences: &[Difference]) -> Vec<String> {
    let line = |difference: &Difference| format!("{label}: {difference}");
    differences.iter().map(line).collect()
}

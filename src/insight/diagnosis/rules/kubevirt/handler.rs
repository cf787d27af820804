//! virt-handler, which labels a node for VMs, offers its devices, and starts and stops its guests.
//! Whatever its failure blocks belongs to its own incident.

use std::sync::Arc;

use crate::{
    domain::{Conditions, Node, Pod, Time, Vmi, Workload, join_truncated},
    insight::{
        capacity::SCHEDULABLE,
        diagnosis::{
            Evidence, causes, confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
            lookup::{
                pod_stage::{self, Stage},
                workloads,
            },
            rules,
        },
        upgrades::node_update,
    },
};

/// The name of its DaemonSet.
pub(super) const NAME: &str = "virt-handler";
/// The device that it offers on every node, and that every VM with a network requests.
pub(super) const TUN: &str = "devices.kubevirt.io/tun";
const HEARTBEAT: &str = "kubevirt.io/heartbeat";
/// Seconds without a heartbeat after which it counts as hung. It sends one every minute.
const MAX_SILENCE: i64 = 300;
/// Maximum number of nodes to name.
const MAX_NAMED: usize = 3;

fn daemon_set<'a>(cx: &Context<'a>) -> Option<&'a Arc<Workload>> {
    let mut all = cx.inventory().daemon_sets.iter();
    all.find(|daemon_set| daemon_set.meta.name() == NAME)
}

fn pod_on<'a>(cx: &Context<'a>, node: &Node) -> Option<&'a Arc<Pod>> {
    let mut pods = cx.inventory().pods_on(node.meta.name());
    pods.find(|pod| {
        pod.meta
            .controller()
            .is_some_and(|owner| owner.name == NAME)
    })
}

/// Whether KubeVirt has marked a node as unable to run VMs. That takes it minutes.
fn is_marked(cx: &Context<'_>, node: &Node) -> bool {
    node.meta.labels.is(SCHEDULABLE, "false") && !node_update::is_rebooting(node, cx.input.now)
}

/// Whether it is known not to work on a node.
pub(super) fn is_down(cx: &Context<'_>, node: &Node) -> bool {
    let has_no_pods = || daemon_set(cx).is_some_and(|daemon_set| daemon_set.ready == 0);
    is_marked(cx, node) || pod_on(cx, node).map_or_else(has_no_pods, |pod| !pod.is_ready())
}

/// Reports it for a node that is ready and can run no VMs. Returns whether that is so.
pub(crate) fn examine_node(cx: &mut Context<'_>, node: &Node) -> bool {
    let Some(pod) = is_marked(cx, node).then(|| pod_on(cx, node)).flatten() else {
        return false;
    };
    let heartbeat = node.meta.annotations.get(HEARTBEAT);
    let last: Option<Time> = heartbeat.and_then(|time| time.parse().ok());
    let is_hung = last.is_some_and(|last| cx.is_older_than(last, MAX_SILENCE))
        || pod_stage::stage(cx, pod) != Stage::Healthy;
    cx.expect(
        !is_hung,
        "virt-handler responds on the node",
        "virt-handler does not respond on the node",
        last.map_or_else(
            || pod.status_word(),
            |last| format!("last heartbeat at {last}"),
        ),
    );
    if is_hung {
        let object = node.reference();
        let path = format!("metadata.annotations[{HEARTBEAT}]");
        let mut evidence = Vec::from_iter(heartbeat.map(|time| field(&object, &path, &**time)));
        evidence.extend(cx.last_event(&object, &node.meta, "NodeUnresponsive"));
        report(cx, &[node], evidence);
    }
    is_hung
}

/// Reports it for a VMI that waits on its node to be started or stopped. Returns whether it is down.
pub(super) fn examine_under(cx: &mut Context<'_>, vmi: &Vmi) -> bool {
    let node = cx.inventory().nodes.find("", &vmi.node);
    let Some(node) =
        node.filter(|node| node.conditions.as_slice().holds("Ready") && is_down(cx, node))
    else {
        return false;
    };
    let placement = field(&vmi.reference(), "status.nodeName", &*vmi.node);
    report(cx, &[node], vec![placement]);
    true
}

/// Reports it for a VMI whose pod is not visible, if KubeVirt has marked all of them.
pub(super) fn examine_all_nodes(cx: &mut Context<'_>, vmi: &Vmi) {
    let nodes = cx.inventory().nodes.iter().map(|node| &**node);
    let nodes = Vec::from_iter(nodes.filter(|node| node.meta.labels.get(SCHEDULABLE).is_some()));
    if !nodes.is_empty() && nodes.iter().all(|node| is_marked(cx, node)) {
        let phase = field(&vmi.reference(), "status.phase", &*vmi.phase);
        report(cx, &nodes, vec![phase]);
    }
}

/// Reports that it does not work on these nodes, and looks for the reason. `evidence` shows what
/// that blocks.
pub(super) fn report(cx: &mut Context<'_>, nodes: &[&Node], mut evidence: Vec<Evidence>) {
    let Some(first) = nodes.first() else {
        return;
    };
    let daemon_set = daemon_set(cx);
    let pod = nodes.iter().find_map(|node| pod_on(cx, node));
    let label = match first.meta.labels.get(SCHEDULABLE) {
        Some(value) => format!("{SCHEDULABLE}={value}"),
        None => format!("no label {SCHEDULABLE}"),
    };
    let label = field(&first.reference(), "metadata.labels", label);
    let lacking = daemon_set.and_then(|set| {
        Comparison::exceeds(&workloads::counts(set), set.desired.max(1), set.ready)
    });
    let values =
        lacking.or_else(|| Comparison::differs(label.clone(), &format!("{SCHEDULABLE}=true")));
    if !first.meta.labels.is(SCHEDULABLE, "true") {
        evidence.push(label);
    }
    let names = Vec::from_iter(nodes.iter().map(|node| node.meta.name()));
    let object = match (pod, daemon_set) {
        (Some(pod), _) => cx.inventory().workload_of(&pod.reference()),
        (None, Some(daemon_set)) => daemon_set.reference(),
        (None, None) => first.reference(),
    };
    let cause = causes::VIRT_HANDLER_NOT_RUNNING;
    let mut finding = Finding::new(cause, &object, confidence::CERTAIN)
        .evidence(evidence)
        .fact("nodes", &join_truncated(&names, MAX_NAMED))
        .confirmed_by(values);
    if let Some(set) = daemon_set.filter(|set| pod.is_none() && set.ready == set.desired) {
        let labels = set.template.node_selector.iter();
        let selector = Vec::from_iter(labels.map(|(label, value)| format!("{label}={value}")));
        let path = "spec.template.spec.nodeSelector";
        let selector = (!selector.is_empty()).then(|| field(&object, path, selector.join(", ")));
        finding = finding
            .evidence(selector)
            .fact("left_out", first.meta.name());
    }
    let before = cx.findings.mark();
    if let Some(pod) = pod {
        let state = if pod.is_ready() {
            "silent_pod"
        } else {
            "failing_pod"
        };
        finding = finding.fact(state, pod.meta.name());
        rules::resource(cx, &pod.reference());
    }
    rules::resource(cx, &object);
    cx.report(finding);
    cx.explain(|found| found.cause == cause, before, confidence::LIKELY);
}

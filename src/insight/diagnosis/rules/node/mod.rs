//! Node rules: not ready, under pressure, cordoned or overcommitted.

pub(crate) mod maintenance;
pub(crate) mod overcommit;
mod update;

use crate::{
    domain::{Condition, ConditionStatus, Conditions, Node, ObjectRef, Pod},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
            lookup::{controller_logs, pod_stage},
        },
        maintenance::Maintenance,
        upgrades::node_update,
    },
};

/// Node conditions with their cause and the phrases in the messages of pods evicted for them.
const CAUSES: [(&str, &str, &[&str]); 4] = [
    (
        "DiskPressure",
        causes::NODE_DISK_PRESSURE,
        &[
            "resource: ephemeral-storage",
            "resource: inodes",
            "DiskPressure",
        ],
    ),
    (
        "MemoryPressure",
        causes::NODE_MEMORY_PRESSURE,
        &["resource: memory", "MemoryPressure"],
    ),
    (
        "PIDPressure",
        causes::NODE_PID_PRESSURE,
        &["resource: pids", "PIDPressure"],
    ),
    ("NetworkUnavailable", causes::CNI_NOT_READY, &[]),
];

fn condition_evidence(node: &Node, condition: &Condition) -> Evidence {
    let text = format!("{}: {}", condition.reason, condition.message);
    let path = format!(
        "status.conditions[{}]={}",
        condition.kind,
        condition.status.as_str()
    );
    field(&node.reference(), &path, text)
}

/// Reports a cause that a failing condition of a node states.
fn report_condition(
    cx: &mut Context<'_>,
    cause: &str,
    node: &Node,
    condition: &Condition,
    mut evidence: Vec<Evidence>,
) {
    evidence.insert(0, condition_evidence(node, condition));
    let object = node.reference();
    let values = Comparison::failing(&evidence[0], condition);
    let finding = Finding::new(cause, &object, confidence::CERTAIN)
        .evidence(evidence)
        .confirmed_by(values);
    cx.report(finding);
}

/// Checks the node that a pod runs on.
pub(crate) fn under(cx: &mut Context<'_>, pod: &Pod) {
    let Some(name) = &pod.node else { return };
    let Some(node) = cx.inventory().nodes.find("", name).cloned() else {
        return;
    };
    let Some(ready) = node.conditions.as_slice().condition("Ready") else {
        return cx.unknown(
            format!("node {name} was not checked"),
            "it has no Ready condition",
        );
    };
    cx.expect(
        !ready.is_bad(),
        format!("node {name} is ready"),
        format!("node {name} is not ready"),
        format!("Ready {}", ready.status.as_str()),
    );
    if ready.is_bad() {
        let evidence = Vec::from_iter(cx.last_event(&pod.reference(), &pod.meta, "NodeNotReady"));
        report_condition(cx, not_ready_cause(&node), &node, ready, evidence);
    }
}

/// Reports the node of a pod that is not ready yet after that node has come back.
pub(crate) fn awaits(cx: &mut Context<'_>, pod: &Pod) {
    let Some((name, back)) = pod.node.as_ref().zip(pod_stage::returning_since(cx, pod)) else {
        return;
    };
    let node = ObjectRef::new("Node", "", name);
    let ready = field(&node, "status.conditions[Ready]", format!("back at {back}"));
    let finding = Finding::new(causes::NODE_RETURNED, &node, confidence::STRONG).evidence([ready]);
    cx.report(finding);
    cx.skip("Containers and logs", "its node has only just come back");
}

/// The cause that all unready nodes share, or the generic one.
pub(crate) fn common_cause(cx: &Context<'_>) -> &'static str {
    let mut causes = cx
        .inventory()
        .nodes
        .iter()
        .filter(|node| !node.conditions.as_slice().holds("Ready"))
        .map(|node| not_ready_cause(node));
    match causes.next() {
        Some(first) if causes.all(|cause| cause == first) => first,
        _ => causes::NODE_NOT_READY,
    }
}

/// Distinguishes an unready CNI from other reasons for NotReady.
fn not_ready_cause(node: &Node) -> &'static str {
    let message = node
        .conditions
        .as_slice()
        .condition("Ready")
        .map_or("", |ready| &ready.message);
    let network = [
        "NetworkPluginNotReady",
        "cni plugin not initialized",
        "network is not ready",
        "No CNI configuration",
    ];
    if network.iter().any(|word| message.contains(word)) {
        causes::CNI_NOT_READY
    } else {
        causes::NODE_NOT_READY
    }
}

/// Returns the names of the nodes in the state that a cause describes, and appends their evidence.
pub(crate) fn in_state(cx: &Context<'_>, cause: &str, evidence: &mut Vec<Evidence>) -> Vec<String> {
    let mut names = Vec::new();
    for node in cx.inventory().nodes.iter() {
        let conditions = node.conditions.as_slice();
        let is_csi = cause == causes::CSI_NODE_PLUGIN_NOT_RUNNING;
        let mut taints = node.taints.iter();
        let agent_taint = taints.find(|taint| {
            taint.key.ends_with("agent-not-ready") && taint.key.contains("csi") == is_csi
        });
        let found = match cause {
            causes::CNI_NOT_READY | causes::CSI_NODE_PLUGIN_NOT_RUNNING
                if agent_taint.is_some() =>
            {
                agent_taint.map(|taint| field(&node.reference(), "spec.taints", &*taint.key))
            }
            causes::NODE_CORDONED if node.unschedulable => {
                Some(field(&node.reference(), "spec.unschedulable", "true"))
            }
            causes::NODE_DISK_PRESSURE => conditions
                .condition("DiskPressure")
                .filter(|condition| condition.status == ConditionStatus::True)
                .map(|condition| condition_evidence(node, condition)),
            causes::NODE_NOT_READY | causes::CNI_NOT_READY => conditions
                .condition("Ready")
                .filter(|condition| condition.status != ConditionStatus::True)
                .map(|condition| condition_evidence(node, condition)),
            _ => None,
        };
        if let Some(found) = found {
            names.push(node.meta.key.name.to_string());
            if evidence.len() < 6 {
                evidence.push(found);
            }
        }
    }
    names
}

/// Messages of the pods that the node evicted or rejected under this pressure.
fn evicted(cx: &Context<'_>, node: &Node, phrases: &[&str]) -> impl Iterator<Item = Evidence> {
    let pods = cx.inventory().pods_on(node.meta.name());
    let out = pods.filter(|pod| &*pod.reason == "Evicted");
    let out = out.filter(|pod| phrases.iter().any(|word| pod.message.contains(word)));
    out.map(|pod| field(&pod.reference(), "status.message", &*pod.message))
}

/// Evidence that an unresponsive node is rejected for its certificate or clock, from the logs of
/// its pods or of the API server.
fn certificate_rejected(cx: &mut Context<'_>, node: &Node) -> Option<Evidence> {
    let relevant = |line: &str| line.contains("certificate has expired or is not yet valid");
    let in_pod_logs = cx
        .inventory()
        .pods_on(node.meta.name())
        .flat_map(|pod| controller_logs::lines(cx, pod, "log:app"))
        .find(|line| relevant(&line.text))
        .map(|line| line.evidence());
    // A kubelet that cannot start logs this to the node's journal, which a collector may forward.
    let collected = || {
        let expired = |line: &str| line.contains("certificate") && line.contains("expired");
        controller_logs::line_about(cx, &node.reference(), expired)
    };
    let found = in_pod_logs.or_else(collected);
    found.or_else(|| controller_logs::find_line_of(cx, "kube-apiserver", relevant))
}

/// Examines a node. Returns whether it has a fault.
pub(crate) fn examine(cx: &mut Context<'_>, node: &Node) -> bool {
    let object = node.reference();
    let conditions = node.conditions.as_slice();
    if !conditions.holds("Ready") && node_update::is_rebooting(node, cx.input.now) {
        cx.skip("Conditions", "the node is rebooting for its update");
        return update::examine(cx, node);
    }
    if let Some(planned) = Maintenance::of(node).filter(|own| own.down_since().is_some()) {
        cx.skip("Conditions", "the node is down for its maintenance");
        return maintenance::report(cx, &planned);
    }
    let mut fault = false;
    if let Some(ready) = conditions
        .condition("Ready")
        .filter(|condition| condition.status != ConditionStatus::True)
    {
        fault = true;
        let mut evidence = Vec::new();
        // A node that reports Ready=False can still reach the API server.
        if ready.status == ConditionStatus::Unknown {
            evidence.extend(certificate_rejected(cx, node));
        }
        report_condition(cx, not_ready_cause(node), node, ready, evidence);
    }
    for (kind, cause, phrases) in CAUSES {
        let Some(condition) = conditions.condition(kind) else {
            continue;
        };
        match condition.status {
            ConditionStatus::False => cx.pass(format!("no {kind}"), format!("{kind} False")),
            ConditionStatus::Unknown => {
                cx.unknown(format!("{kind} was not checked"), &*condition.message)
            }
            ConditionStatus::True => {
                fault = true;
                cx.fail(format!("the node reports {kind}"), &*condition.message);
                let mut evidence = cx.warnings(&object, &node.meta);
                evidence.extend(evicted(cx, node, phrases).take(2));
                report_condition(cx, cause, node, condition, evidence);
            }
        }
    }
    let others = node.ailments();
    for condition in
        others.filter(|condition| !CAUSES.iter().any(|(kind, ..)| *condition.kind == **kind))
    {
        fault = true;
        cx.fail(
            format!("the node reports {}", condition.kind),
            condition.message.to_string(),
        );
    }
    fault |= maintenance::examine(cx, node);
    if fault {
        cx.read_events("Node", &node.meta, |event| event.warning);
    }
    fault | overcommit::examine(cx, node, &object)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        domain::{ConditionData, Container, Key, Object, PodSpec, Taint},
        insight::diagnosis::with_objects,
    };

    #[test]
    fn a_memory_eviction_is_no_evidence_of_disk_pressure() {
        let mut node = Node::default();
        node.meta.key = Key::new("", "n1");
        let pod = Pod {
            node: Some("n1".into()),
            reason: "Evicted".into(),
            message: "The node was low on resource: memory.".into(),
            ..Pod::default()
        };
        with_objects(vec![Object::Pod(pod.into())], |cx| {
            let counts = CAUSES.map(|(.., phrases)| evicted(cx, &node, phrases).count());
            assert_eq!(counts, [0, 1, 0, 0]);
        });
    }

    #[test]
    fn only_an_unresponsive_node_is_checked_for_certificate_errors() {
        let server = Container {
            name: "kube-apiserver".into(),
            ..Container::default()
        };
        let mut pod = Pod {
            spec: std::sync::Arc::new(PodSpec {
                containers: vec![server.into()].into(),
                ..PodSpec::default()
            }),
            ..Pod::default()
        };
        pod.meta.key = Key::new("kube-system", "kube-apiserver-m0");
        for (status, logs) in [(ConditionStatus::Unknown, 1), (ConditionStatus::False, 0)] {
            let data = ConditionData {
                kind: "Ready".into(),
                status,
                ..ConditionData::default()
            };
            let ready = Condition {
                said: data.into(),
                ..Condition::default()
            };
            let node = Node {
                conditions: vec![ready].into(),
                ..Node::default()
            };
            with_objects(vec![Object::Pod(pod.clone().into())], |cx| {
                assert!(examine(cx, &node));
                assert_eq!(cx.wanted.len(), logs, "{status:?}");
            });
        }
    }

    #[test]
    fn one_agents_taint_is_no_evidence_for_another() {
        for (key, found) in [
            ("node.cilium.io/agent-not-ready", [1, 0]),
            ("ebs.csi.aws.com/agent-not-ready", [0, 1]),
        ] {
            let taint = Taint {
                key: key.into(),
                ..Taint::default()
            };
            let node = Node {
                taints: vec![taint],
                ..Node::default()
            };
            let causes = ["cni-not-ready", "csi-node-plugin-not-running"];
            let counts = with_objects(vec![Object::Node(node.into())], |cx| {
                causes.map(|cause| in_state(cx, cause, &mut Vec::new()).len())
            });
            assert_eq!(counts, found, "{key}");
        }
    }
}

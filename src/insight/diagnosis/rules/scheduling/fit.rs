//! Facts and evidence for a scheduler clause: free resources, labels, conflicting pods.

use crate::{
    domain::{Kind, Pod, Quantity},
    insight::diagnosis::{
        Evidence, causes,
        engine::{
            context::Context,
            signal::{field, uses},
        },
        rules::{
            kubevirt::{constraints, memory},
            node,
            scheduling::{filters, labels, outlook, pinned},
        },
    },
    text::shell_words,
};

/// Returns the facts for a clause and appends its evidence.
pub(crate) fn clause_facts(
    cx: &Context<'_>,
    pod: &Pod,
    cause: &str,
    reason: &str,
    evidence: &mut Vec<Evidence>,
) -> Vec<(&'static str, String)> {
    let object = pod.reference();
    let mut facts: Vec<(&'static str, String)> = Vec::new();
    match cause {
        causes::INSUFFICIENT_CPU => {
            facts.extend(resource_facts(cx, pod, "cpu", evidence));
        }
        causes::INSUFFICIENT_MEMORY => {
            facts.extend(resource_facts(cx, pod, "memory", evidence));
        }
        causes::INSUFFICIENT_EPHEMERAL_STORAGE => {
            facts.extend(resource_facts(cx, pod, "ephemeral-storage", evidence));
        }
        causes::INSUFFICIENT_EXTENDED_RESOURCE | causes::KVM_UNAVAILABLE => {
            let resource = reason.trim_start_matches("Insufficient ").to_owned();
            facts.extend(resource_facts(cx, pod, &resource, evidence));
            if pod.meta.runs_vm() {
                facts.push(("requested_in", constraints::requesting(&resource).into()));
            }
            facts.push(("resource", resource));
        }
        causes::NODE_SELECTOR_MISMATCH => {
            let wanted = wanted_labels(pod);
            if !wanted.is_empty() {
                evidence.push(field(&object, "spec.nodeSelector", wanted.clone()));
            }
            facts.push(("selector", wanted));
            facts.extend(labels::selector_facts(cx.inventory(), pod));
        }
        causes::UNTOLERATED_TAINT => {
            let taint = reason
                .split_once('{')
                .and_then(|(_, rest)| rest.split_once('}'))
                .map(|(inside, _)| inside.trim_end_matches([' ', ':']));
            facts.extend(taint.map(|taint| ("taint", taint.to_owned())));
        }
        causes::NODE_CORDONED
        | causes::NODE_NOT_READY
        | causes::CNI_NOT_READY
        | causes::CSI_NODE_PLUGIN_NOT_RUNNING
        | causes::NODE_DISK_PRESSURE => {
            let names = node::in_state(cx, cause, evidence);
            if let Some(first) = names.first() {
                facts.push(("node", first.clone()));
                facts.push(("each", shell_words(&names)));
            }
            if names.len() > 1 {
                facts.push(("several", names.join(", ")));
            }
        }
        causes::TOPOLOGY_SPREAD_CONFLICT | causes::AFFINITY_CONFLICT => {
            let (path, text) = placement_terms(pod, cause);
            if cause == causes::AFFINITY_CONFLICT && !reason.contains("anti-affinity") {
                facts.push(("company", text.clone()));
            }
            if cause == causes::TOPOLOGY_SPREAD_CONFLICT {
                facts.extend(labels::spread_fact(cx.inventory(), pod));
            }
            if !text.is_empty() {
                evidence.push(field(&object, path, text));
            }
        }
        causes::PV_NODE_AFFINITY_CONFLICT => {
            facts.extend(pinned::facts(cx.inventory(), pod, evidence));
        }
        causes::PVC_MISSING | causes::PV_LOST => {
            if let Some(name) = reason.split('"').nth(1) {
                facts.push(("claim", name.to_owned()));
            }
        }
        causes::RWOP_IN_USE => facts.extend(holder(cx, pod, evidence)),
        causes::HOST_PORT_CONFLICT => {
            let ports = host_ports(pod);
            let path = "spec.containers[].ports[].hostPort";
            evidence.push(field(&object, path, ports.clone()));
            facts.push(("port", ports));
        }
        _ => {}
    }
    facts
}

fn resource_facts(
    cx: &Context<'_>,
    pod: &Pod,
    resource: &str,
    evidence: &mut Vec<Evidence>,
) -> Vec<(&'static str, String)> {
    let wanted = pod.request(resource);
    let is_bytes =
        matches!(resource, "memory" | "ephemeral-storage") || resource.starts_with("hugepages-");
    let object = pod.reference();
    evidence.push(field(
        &object,
        &format!("spec.containers[].resources.requests.{resource}"),
        if is_bytes {
            wanted.in_manifest()
        } else {
            wanted.to_string()
        },
    ));
    let inventory = cx.inventory();
    let best = filters::eligible_nodes(inventory, pod)
        .map(|node| (filters::free(inventory, node, resource), node.meta.name()))
        // A node with enough room rejects the pod for another reason.
        .filter(|(free, _)| *free < wanted)
        .max();
    let format_amount = |amount: Quantity| {
        if resource == "cpu" {
            // Not rounded: a request based on a rounded-up value would still not fit.
            amount.as_f64().to_string()
        } else {
            amount.in_manifest()
        }
    };
    let mut facts = vec![("request", format_amount(wanted))];
    if let Some(largest) = outlook::exceeded_maximum(inventory, pod, resource) {
        facts.push(if largest.is_zero() {
            ("absent", resource.to_owned())
        } else if is_bytes {
            ("largest", format_amount(in_mebibytes(largest)))
        } else {
            ("largest", format_amount(largest))
        });
    }
    let launcher = if resource == "memory" {
        memory::of_launcher(inventory, pod)
    } else {
        None
    };
    let overhead = launcher.as_ref().map_or(Quantity::ZERO, |own| own.overhead);
    if let Some(launcher) = launcher {
        facts.push(("sized_by", launcher.setting));
        facts.push(("overhead", format_amount(overhead)));
    }
    // The room that is left depends on all nodes and all pods.
    let is_partial = [Kind::Node, Kind::Pod]
        .into_iter()
        .any(|kind| inventory.is_unlisted_in_paste(kind));
    if !is_partial && let Some((free, node)) = best {
        let free = if is_bytes { in_mebibytes(free) } else { free };
        facts.push(("free", format_amount(free)));
        facts.push(("best", node.to_string()));
        facts.push(("lacking", format_amount(wanted - free)));
        if free > overhead {
            facts.push(("most", format_amount(free - overhead)));
        }
    }
    facts
}

/// Rounds down to Mi for readability: nodes report Ki.
fn in_mebibytes(bytes: Quantity) -> Quantity {
    Quantity::whole(bytes.value() >> 20 << 20)
}

/// Labels and required affinity of a pod in one line.
fn wanted_labels(pod: &Pod) -> String {
    let mut terms: Vec<String> = pod
        .spec
        .node_selector
        .iter()
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    terms.extend(labels::of_terms(&pod.spec.affinity.node_required).map(ToString::to_string));
    terms.join(", ")
}

/// The host ports of a pod.
fn host_ports(pod: &Pod) -> String {
    let ports = pod.spec.host_ports();
    let ports: Vec<String> = ports.map(|port| port.host.to_string()).collect();
    ports.join(", ")
}

/// The pod's spread or pod affinity constraints: the field, and its terms on one line.
fn placement_terms(pod: &Pod, cause: &str) -> (&'static str, String) {
    let affinity = &pod.spec.affinity;
    if cause == causes::TOPOLOGY_SPREAD_CONFLICT {
        let terms = pod
            .spec
            .spread
            .iter()
            .map(|term| format!("{}, maxSkew {}", term.topology_key, term.max_skew));
        let text = terms.collect::<Vec<_>>().join("; ");
        return ("spec.topologySpreadConstraints", text);
    }
    let terms = affinity.anti_required.iter().chain(&affinity.pod_required);
    let descriptions = terms.map(|term| {
        let labels = term.selector.labels.iter();
        let labels: Vec<_> = labels
            .map(|(key, value)| format!("{key}={value}"))
            .collect();
        format!("{} {}", term.topology_key, labels.join(","))
    });
    ("spec.affinity", descriptions.collect::<Vec<_>>().join("; "))
}

/// The other pod that is using a ReadWriteOncePod PVC.
fn holder(
    cx: &Context<'_>,
    pod: &Pod,
    evidence: &mut Vec<Evidence>,
) -> Vec<(&'static str, String)> {
    for name in pod.spec.claims() {
        let key = crate::domain::Key {
            namespace: pod.meta.key.namespace.clone(),
            name: name.clone(),
        };
        let other = cx.inventory().pods_of_claim(&key).find(|other| {
            other.meta.key != pod.meta.key && other.node.is_some() && !other.is_finished()
        });
        if let Some(other) = other {
            evidence.push(uses(other, name));
            return vec![
                ("holder", other.meta.key.name.to_string()),
                ("claim", name.to_string()),
            ];
        }
    }
    Vec::new()
}

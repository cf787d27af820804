//! CSI node plugins: whether a driver is registered on the nodes, and why its DaemonSet has no pod.

use std::sync::Arc;

use crate::{
    domain::{Claim, CsiNode, Key, Pod, PodSpec, Workload},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            signal::{Signal, field},
        },
        lookup::{csi_drivers, words, workloads},
        rules::{self, workload},
    },
};

/// Checks that the driver of a pending PVC is registered on the selected node, or else on any node.
/// Without that it has no topology to provision in, and no node could mount the volume.
pub(crate) fn for_pending(cx: &mut Context<'_>, claim: &Claim, driver: &str) {
    let (inventory, selected) = (cx.inventory(), claim.selected_node());
    let is_relevant =
        |node: &&Arc<CsiNode>| selected.is_none_or(|name| **node.meta.name() == **name);
    let nodes: Vec<_> = inventory.csi_nodes.iter().filter(is_relevant).collect();
    let sets = daemon_sets(cx, driver);
    let is_csi = !sets.is_empty() || inventory.csi_drivers.find("", driver).is_some();
    let Some(first) = nodes.first().filter(|_| is_csi) else {
        return;
    };
    let registered = nodes.iter().find(|node| has(node, driver));
    let (is_registered, listed) = (registered.is_some(), drivers(registered.unwrap_or(first)));
    let place = selected.map_or("any node", |name| name);
    cx.expect(
        is_registered,
        format!(
            "CSI driver {driver} is registered on {}",
            selected.map_or("a node", |name| name)
        ),
        format!("CSI driver {driver} is not registered on {place}"),
        &listed.quote,
    );
    if is_registered || cx.has_root_cause(confidence::LIKELY) {
        return;
    }
    let events = cx.events("PersistentVolumeClaim", claim);
    let failure = events.iter().rfind(|event| event.warning);
    let names_topology = failure.is_some_and(|event| event.message.contains("topology"));
    let failing = sets.iter().find(|set| set.ready < set.desired.max(1));
    if failing.is_none() && !names_topology {
        return;
    }
    let mut evidence = Vec::from_iter(failure.map(|event| Signal::event(event).evidence()));
    let values = Comparison::against(evidence.first(), &listed);
    evidence.push(listed);
    let before = cx.findings.mark();
    if let Some(set) = failing {
        evidence.push(workloads::counts(set));
        rules::resource(cx, &set.reference());
    }
    let object = failing
        .or(sets.first())
        .map_or_else(|| first.reference(), |set| set.reference());
    let level = match names_topology {
        true => confidence::CONFIRMED,
        false => confidence::SUPPORTED,
    };
    let facts = [
        ("driver", driver),
        ("node", selected.map_or("", |name| name)),
    ];
    let cause = causes::CSI_NODE_PLUGIN_NOT_RUNNING;
    cx.confirm(values, cause, &object, level, evidence, &facts);
    cx.demote_if_deeper(cause, before);
}

/// Whether a driver is registered on a node.
pub(crate) fn has(node: &CsiNode, driver: &str) -> bool {
    node.drivers.iter().any(|(name, _)| name == driver)
}

/// Returns the drivers that are registered on a node as evidence.
pub(crate) fn drivers(node: &CsiNode) -> Evidence {
    let names: Vec<&str> = node.drivers.iter().map(|(name, _)| &**name).collect();
    let list = Some(names.join(", ")).filter(|list| !list.is_empty());
    field(
        &node.reference(),
        "spec.drivers",
        list.as_deref().unwrap_or("none"),
    )
}

/// Examines why a driver's DaemonSets have no pod on a node. Returns their pod counts.
pub(crate) fn without_pod(cx: &mut Context<'_>, driver: &str) -> Vec<Evidence> {
    let sets = daemon_sets(cx, driver);
    for set in sets.iter().filter(|set| set.ready < set.desired.max(1)) {
        cx.descend(&set.reference(), |cx| {
            workload::creation(cx, set);
        });
    }
    sets.iter().map(|set| workloads::counts(set)).collect()
}

/// Returns the pod of a driver's node plugin on a node.
pub(crate) fn pod_on(cx: &Context<'_>, driver: &str, node: &str) -> Option<Arc<Pod>> {
    let is_plugin = |pod: &&Arc<Pod>| {
        let owner = pod.meta.controller();
        owner.is_some_and(|owner| owner.kind == "DaemonSet")
            && serves(&pod.spec, &pod.meta.key, driver)
    };
    cx.inventory().pods_on(node).find(is_plugin).cloned()
}

fn daemon_sets(cx: &Context<'_>, driver: &str) -> Vec<Arc<Workload>> {
    let sets = cx.inventory().daemon_sets.iter();
    let sets = sets.filter(|set| serves(&set.template, &set.meta.key, driver));
    sets.cloned().collect()
}

/// Whether a pod spec is a CSI plugin that mentions the driver or is named after it.
fn serves(spec: &PodSpec, key: &Key, driver: &str) -> bool {
    let stem = csi_drivers::stem(driver);
    (csi_drivers::is_driver(spec) || words::contains_word(&key.name, "csi"))
        && (csi_drivers::mentions(spec, driver)
            || key.name.contains(stem)
            || key.namespace.contains(stem))
}

//! CSI node plugins: whether a driver is registered on the nodes, and why its DaemonSet has no pod.

use std::sync::Arc;

use crate::{
    domain::{Claim, CsiNode, Event, ObjectRef, Pod, Volume, Workload},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::{Finding, Mark, Remark},
            signal::{Signal, field},
        },
        logs::csi::Operation,
        lookup::{csi_drivers, log_tail, workloads},
        rules::{self, storage::controller, workload},
    },
};

/// Checks that the driver of a pending PVC is registered on the selected node, or else on any node.
/// Without that it has no topology to provision in, and no node could mount the volume.
pub(crate) fn for_pending(cx: &mut Context<'_>, claim: &Claim, driver: &str) {
    let inventory = cx.inventory();
    let selected = claim.selected_node();
    let is_relevant =
        |node: &&Arc<CsiNode>| selected.is_none_or(|name| **node.meta.name() == **name);
    let nodes: Vec<_> = inventory.csi_nodes.iter().filter(is_relevant).collect();
    let sets = daemon_sets(cx, driver);
    let is_csi = !sets.is_empty() || inventory.csi_drivers.find("", driver).is_some();
    if !is_csi {
        return;
    }
    let Some(first) = nodes.first() else {
        return;
    };
    let registered = nodes.iter().find(|node| has(node, driver));
    let is_registered = registered.is_some();
    let listed = drivers(registered.unwrap_or(first));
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
    let level = if names_topology {
        confidence::CONFIRMED
    } else {
        confidence::SUPPORTED
    };
    let facts = [
        ("driver", driver),
        ("node", selected.map_or("", |name| name)),
    ];
    let cause = causes::CSI_NODE_PLUGIN_NOT_RUNNING;
    let finding = Finding::new(cause, &object, level)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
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

/// Checks that the driver of a pod's volume is registered on its node, and reports why if it is not.
/// Returns `false` if it is known not to be.
pub(super) fn for_pod(
    cx: &mut Context<'_>,
    pod: &Pod,
    volume: &Volume,
    driver: &str,
    node: &str,
) -> bool {
    let Some(csi_node) = cx.inventory().csi_nodes.find("", node) else {
        return true;
    };
    let listed = drivers(csi_node);
    let is_registered = has(csi_node, driver);
    cx.expect(
        is_registered,
        format!("CSI driver {driver} is registered on {node}"),
        format!("CSI driver {driver} is not registered on {node}"),
        &listed.quote,
    );
    if is_registered {
        return true;
    }
    let own = pod.reference();
    let names_driver = |event: &Event| event.warning && event.message.contains(driver);
    let events = cx.quote_events(&own, &pod.meta, names_driver);
    let level = match events.first() {
        Some(_) => confidence::CERTAIN,
        // A driver that responds on this node is present, whatever the CSINode lists.
        None if cx.has_root_cause(confidence::STRONG) => confidence::POSSIBLE,
        None => confidence::SUPPORTED,
    };
    let cause = causes::CSI_NODE_PLUGIN_NOT_RUNNING;
    let is_match = |found: &Finding| found.cause == cause && found.object == own;
    cx.findings
        .remark(Mark::START, is_match, Remark::Superseded);
    let before = cx.findings.mark();
    let absence = match (
        pod_on(cx, driver, node),
        daemon_sets(cx, driver).iter().max_by_key(|set| set.desired),
    ) {
        (Some(plugin), _) => failing_pod(cx, &plugin),
        (None, Some(set)) => without_pod(cx, set, node),
        (None, None) => {
            unknown_driver(cx, volume, driver).unwrap_or_else(|| Absence::at(csi_node.reference()))
        }
    };
    let values = Comparison::against(events.first(), &listed);
    absence.report(
        cx,
        values,
        level,
        [events, vec![listed]].concat(),
        driver,
        node,
    );
    cx.demote_if_deeper(cause, before);
    false
}

/// Returns a driver's node plugin on a node, and reports it if it is not ready. A plugin stays
/// registered while only the driver's container crashes.
pub(super) fn examine_on(
    cx: &mut Context<'_>,
    driver: &str,
    node: &str,
    waiting: &[Evidence],
) -> Option<Arc<Pod>> {
    let plugin = pod_on(cx, driver, node)?;
    let is_down = plugin.spec.containers.iter().any(|container| {
        controller::takes_part(container, Operation::Mount)
            && plugin
                .status_of(&container.name)
                .is_some_and(|status| !status.ready)
    });
    if is_down {
        let before = cx.findings.mark();
        let absence = Absence {
            runbook: causes::CSI_NODE_PLUGIN_DOWN,
            ..failing_pod(cx, &plugin)
        };
        absence.report(
            cx,
            None,
            confidence::CONFIRMED,
            waiting.to_vec(),
            driver,
            node,
        );
        cx.demote_if_deeper(causes::CSI_NODE_PLUGIN_NOT_RUNNING, before);
    }
    Some(plugin)
}

/// Why a node has no working plugin of a driver.
struct Absence {
    runbook: &'static str,
    object: ObjectRef,
    evidence: Vec<Evidence>,
    facts: Vec<(&'static str, String)>,
}

impl Absence {
    const fn at(object: ObjectRef) -> Self {
        Self {
            runbook: causes::CSI_NODE_PLUGIN_NOT_RUNNING,
            object,
            evidence: Vec::new(),
            facts: Vec::new(),
        }
    }

    fn report(
        self,
        cx: &mut Context<'_>,
        values: Option<Comparison>,
        level: f64,
        mut evidence: Vec<Evidence>,
        driver: &str,
        node: &str,
    ) {
        let mut facts = vec![("driver", driver), ("node", node)];
        facts.extend(self.facts.iter().map(|(name, value)| (*name, &**value)));
        evidence.extend(self.evidence);
        let finding = Finding::new(self.runbook, &self.object, level)
            .evidence(evidence)
            .facts(&facts)
            .confirmed_by(values);
        cx.report(finding);
    }
}

fn failing_pod(cx: &mut Context<'_>, plugin: &Pod) -> Absence {
    let object = plugin.reference();
    rules::resource(cx, &object);
    // A plugin that cannot reach its backend from this node counts as not running.
    cx.cap_confidence_at(
        &object,
        causes::PROVISIONER_UNREACHABLE_BACKEND,
        confidence::LIKELY,
    );
    let mut absence = Absence {
        evidence: vec![field(&object, "status.phase", plugin.status_word())],
        facts: vec![
            ("plugin", object.key.name.to_string()),
            ("plugin_ns", object.key.namespace.to_string()),
        ],
        ..Absence::at(object)
    };
    if let Some((line, error)) = controller::crash(cx, plugin) {
        absence.runbook = causes::CSI_NODE_PLUGIN_DOWN;
        absence.evidence.push(line.evidence());
        absence.facts.push(("error", error));
    }
    let registrars = plugin
        .all_statuses()
        .filter(|status| status.name.contains("registrar"));
    let lines = registrars.flat_map(|status| log_tail::last_lines(cx, plugin, status));
    absence
        .evidence
        .extend(lines.take(2).map(|line| line.evidence()));
    absence
}

/// Examines why a DaemonSet has no pod on a node.
fn without_pod(cx: &mut Context<'_>, set: &Workload, node: &str) -> Absence {
    let mut absence = Absence::at(set.reference());
    let node = cx.inventory().nodes.find("", node);
    let selector = set.template.node_selector.iter();
    let unmet =
        selector.filter(|(key, value)| node.is_some_and(|node| !node.meta.labels.is(key, value)));
    let unmet: Vec<String> = unmet.map(|(key, value)| format!("{key}={value}")).collect();
    if !unmet.is_empty() {
        let labels = unmet.join(", ");
        absence.runbook = causes::CSI_NODE_PLUGIN_NOT_SELECTED;
        absence.evidence.push(field(
            &absence.object,
            "spec.template.spec.nodeSelector",
            &labels,
        ));
        absence.facts.push(("labels", labels));
    } else if set.ready < set.desired.max(1) {
        cx.descend(&absence.object, |cx| {
            workload::creation(cx, set);
        });
    }
    absence.evidence.push(workloads::counts(set));
    absence
}

/// Finds that nothing in the cluster knows the driver that a PV names, while it has other drivers.
fn unknown_driver(cx: &Context<'_>, volume: &Volume, driver: &str) -> Option<Absence> {
    let inventory = cx.inventory();
    let installed: Vec<&str> = inventory
        .csi_drivers
        .iter()
        .map(|own| &**own.meta.name())
        .collect();
    let is_known = installed.contains(&driver)
        || inventory.csi_nodes.iter().any(|node| has(node, driver))
        || !csi_drivers::provisioners(cx, driver).is_empty();
    (!installed.is_empty() && !is_known).then(|| Absence {
        runbook: causes::PV_DRIVER_UNKNOWN,
        object: volume.reference(),
        evidence: vec![field(&volume.reference(), "spec.csi.driver", driver)],
        facts: vec![("drivers", installed.join(", "))],
    })
}

/// Returns the pod of a driver's node plugin on a node.
fn pod_on(cx: &Context<'_>, driver: &str, node: &str) -> Option<Arc<Pod>> {
    let is_plugin = |pod: &&Arc<Pod>| {
        let owner = pod.meta.controller();
        owner.is_some_and(|owner| owner.kind == "DaemonSet")
            && csi_drivers::is_node_plugin(cx, &pod.meta.key, &pod.spec, driver)
    };
    cx.inventory().pods_on(node).find(is_plugin).cloned()
}

fn daemon_sets(cx: &Context<'_>, driver: &str) -> Vec<Arc<Workload>> {
    let sets = cx.inventory().daemon_sets.iter();
    let sets =
        sets.filter(|set| csi_drivers::is_node_plugin(cx, &set.meta.key, &set.template, driver));
    sets.cloned().collect()
}

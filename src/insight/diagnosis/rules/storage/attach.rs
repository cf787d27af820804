//! Attaching and mounting: volumes held by another node, drivers not registered on this one.

use std::sync::Arc;

use crate::{
    domain::{
        Backend, Claim, Conditions, Event, Key, ObjectRef, Pod, PodSpec, Volume, VolumeAttachment,
        WorkloadKind,
    },
    insight::diagnosis::{
        Evidence,
        engine::{
            context::{Context, is_ended},
            signal::{Signal, field},
        },
        lookup::{conditions, csi_drivers, log_tail, workloads},
        rules::{node, pod, workload},
    },
    inventory::Table,
};

/// The cause where another node or pod holds a volume.
const HELD: &str = "volume-in-use-multi-attach";

/// Looks why a pod with a node cannot have a bound claim's volume.
pub(crate) fn examine(cx: &mut Context<'_>, one: &Pod, claim: &Claim) {
    let Some(node) = one.node.clone() else { return };
    let Some(volume) = cx.inventory().volumes.find("", &claim.volume).cloned() else {
        return;
    };
    held_elsewhere(cx, one, claim, &node);
    noted(cx, &volume);
    let Backend::Csi { driver, .. } = &volume.backend else {
        return;
    };
    let Some(csi_node) = cx.inventory().csi_nodes.find("", &node).cloned() else {
        return;
    };
    let registered = csi_node.drivers.iter().any(|(name, _)| name == driver);
    cx.check(
        format!("driver {driver} is registered on {node}"),
        registered,
        "",
    );
    if registered {
        return;
    }
    let mut evidence: Vec<_> = cx
        .events("Pod", one)
        .into_iter()
        .filter(|event| event.warning && event.message.contains(&**driver))
        .map(|event| Signal::event(event).evidence())
        .collect();
    let told = !evidence.is_empty();
    // a driver that answers on this node is there, whatever the list says
    let answered = !told && cx.knows(0.8);
    let object = csi_node.reference();
    let list: Vec<&str> = csi_node.drivers.iter().map(|(name, _)| &**name).collect();
    let list = if list.is_empty() {
        "none".to_owned()
    } else {
        list.join(", ")
    };
    evidence.push(field(&object, "spec.drivers", list));
    let plugin = plugin_on(cx, driver, &node);
    let target = plugin
        .as_ref()
        .map_or_else(|| object.clone(), |plugin| plugin.reference());
    let before = cx.findings.len();
    if let Some(plugin) = &plugin {
        evidence.push(field(&target, "status.phase", plugin.status_word()));
        cx.descend(&target, |cx| {
            pod::examine(cx, plugin);
        });
        let registrars = plugin
            .all_statuses()
            .filter(|one| one.name.contains("registrar"));
        let words = registrars.flat_map(|one| log_tail::last_lines(cx, plugin, one));
        evidence.extend(words.take(2).map(|signal| signal.evidence()));
        // one that does not reach its back end from here is what does not run
        cx.cap_confidence_at(&target, "provisioner-unreachable-backend", 0.6);
    } else {
        evidence.extend(unmade_plugin(cx, driver));
    }
    let confidence = match (answered, told) {
        (true, _) => 0.5,
        (false, true) => 0.95,
        // the list alone: nobody has complained yet
        (false, false) => 0.75,
    };
    let mut names = vec![("driver", &**driver), ("node", &*node)];
    if let Some(plugin) = &plugin {
        names.push(("plugin", &plugin.meta.key.name));
        names.push(("plugin_ns", &plugin.meta.key.namespace));
    }
    cx.report(
        "csi-node-plugin-not-running",
        &target,
        confidence,
        evidence,
        &names,
    );
    cx.demote_if_deeper("csi-node-plugin-not-running", before);
}

/// Some back ends note at the volume itself why it cannot be had, or at an object of their own that bears
/// its name, as Longhorn does.
fn noted(cx: &mut Context<'_>, volume: &Volume) {
    let customs = cx.inventory().customs.values();
    let name = volume.meta.name();
    let same: Vec<_> = customs
        .flat_map(Table::iter)
        .filter(|one| one.meta.name() == name)
        .cloned()
        .collect();
    for one in same {
        conditions::read_bad(cx, &one);
    }
    // logs speak of a volume by its name, not by the claim's
    cx.visit(&volume.reference());
    let object = volume.reference();
    for (name, text) in volume.meta.annotations.iter() {
        if name.contains("error") && !text.is_empty() {
            let path = format!("metadata.annotations[{name}]");
            cx.match_runbooks(&Signal::field(&object, "status", &path, &**text));
        }
    }
}

/// Looks into the DaemonSets of a driver that has no pod on a node: what refuses their pods is at fault.
fn unmade_plugin(cx: &mut Context<'_>, driver: &str) -> Vec<Evidence> {
    let sets = cx.inventory().daemon_sets.iter();
    let sets: Vec<_> = sets
        .filter(|one| serves(&one.template, &one.meta.key, driver))
        .cloned()
        .collect();
    let mut counts = Vec::new();
    for one in sets {
        let object = one.reference();
        counts.push(workloads::counts(&one));
        if one.ready < one.desired.max(1) {
            cx.descend(&object, |cx| {
                workload::creation(cx, &one);
            });
        }
    }
    counts
}

/// Whether pods of a template serve a driver: they say so, or they are a driver's and bear its name.
fn serves(spec: &PodSpec, key: &Key, driver: &str) -> bool {
    let stem = csi_drivers::stem(driver);
    (csi_drivers::is_driver(spec) || csi_drivers::bears(&key.name, "csi"))
        && (csi_drivers::mentions(spec, driver)
            || key.name.contains(stem)
            || key.namespace.contains(stem))
}

/// The pod of the node plugin on a node.
fn plugin_on(cx: &Context<'_>, driver: &str, node: &str) -> Option<Arc<Pod>> {
    cx.inventory()
        .pods_on(node)
        .find(|other| {
            other
                .meta
                .controller()
                .is_some_and(|owner| &*owner.kind == "DaemonSet")
                && serves(&other.spec, &other.meta.key, driver)
        })
        .cloned()
}

/// The newest word that a volume of the pod is attached elsewhere, where no success came after it.
fn said_to_be_held<'a>(cx: &Context<'a>, one: &Pod) -> Option<&'a Arc<Event>> {
    let elsewhere = [
        "Multi-Attach",
        "attached to different node",
        "already attached",
    ];
    let events = cx.events("Pod", one);
    events
        .iter()
        .copied()
        .rfind(|event| elsewhere.iter().any(|word| event.message.contains(word)))
        .filter(|event| !is_ended(event, &events))
}

/// A volume for one node that a pod on another one still uses.
fn held_elsewhere(cx: &mut Context<'_>, one: &Pod, claim: &Claim, node: &str) {
    if claim
        .modes
        .iter()
        .any(|mode| matches!(&**mode, "ReadWriteMany" | "ReadOnlyMany"))
    {
        return;
    }
    let said = said_to_be_held(cx, one);
    let holder = cx
        .inventory()
        .pods_of_claim(&claim.meta.key)
        .find(|other| {
            other.meta.key != one.meta.key
                && !other.is_finished()
                && other.node.as_deref().is_some_and(|at| at != node)
        })
        .cloned();
    let attached = cx
        .inventory()
        .attachments
        .iter()
        .find(|held| held.volume == claim.volume && *held.node != *node && held.attached)
        .cloned();
    if said.is_none() && (holder.is_none() || attached.is_none()) {
        return;
    }
    let evidence = held_proof(said, holder.as_deref(), attached.as_deref());
    let strategy = cx.inventory().top_owner(&one.meta).and_then(|owner| {
        cx.inventory()
            .workloads(WorkloadKind::Deployment)
            .get(&owner.key)
            .map(|workload| workload.strategy.to_string())
    });
    let holder_name = holder.as_ref().map_or_else(
        || "another pod".to_owned(),
        |holder| holder.meta.key.name.to_string(),
    );
    let object = holder
        .as_ref()
        .map_or_else(|| claim.reference(), |holder| holder.reference());
    let confidence = if said.is_some() { 0.95 } else { 0.6 };
    let before = cx.findings.len();
    let place = holder.as_deref().and_then(|one| one.node.as_deref());
    let place = place.or_else(|| attached.as_deref().map(|one| &*one.node));
    let dead = dead_holder(cx, node, said, place);
    cx.report(
        HELD,
        &object,
        confidence,
        evidence,
        &[
            ("holder", &holder_name),
            ("claim", &claim.meta.key.name),
            ("node", node),
            ("strategy", &strategy.unwrap_or_default()),
        ],
    );
    cx.demote_if_deeper(HELD, before);
    // whether the node that holds it lives decides what is to be fixed
    if dead || cx.inventory().nodes.is_empty() {
        cx.cap_confidence(HELD, if dead { 0.6 } else { 0.7 });
    }
}

/// What says that a volume is held, by which pod and on which node.
fn held_proof(
    said: Option<&Arc<Event>>,
    holder: Option<&Pod>,
    attached: Option<&VolumeAttachment>,
) -> Vec<Evidence> {
    let on = |object: ObjectRef, node: &str| field(&object, "spec.nodeName", node);
    let holder = holder.map(|one| on(one.reference(), one.node.as_deref().unwrap_or_default()));
    let told = said.map(|event| Signal::event(event).evidence());
    let kept = attached.filter(|one| !one.detach_error.is_empty());
    let kept = kept.map(|one| {
        let path = "status.detachError.message";
        field(&one.reference(), path, &*one.detach_error)
    });
    let attached = attached.map(|one| on(one.reference(), &one.node));
    [told, holder, kept, attached]
        .into_iter()
        .flatten()
        .collect()
}

/// A node that is not ready lets nothing go that is attached to it. Says whether there is one.
fn dead_holder(
    cx: &mut Context<'_>,
    own: &str,
    said: Option<&Arc<Event>>,
    holder: Option<&str>,
) -> bool {
    let told = |name: &str| {
        holder == Some(name) || said.is_some_and(|event| csi_drivers::bears(&event.message, name))
    };
    let nodes = cx.inventory().nodes.iter();
    let dead = nodes
        .filter(|one| &*one.meta.key.name != own && told(&one.meta.key.name))
        .find(|one| !one.conditions.as_slice().holds("Ready"))
        .cloned();
    if let Some(dead) = &dead {
        node::examine(cx, dead);
    }
    dead.is_some()
}

//! Impact of a change on a KubeVirt VM and its clients.

use super::{ImpactContext, by_number, placement, services};
use crate::{
    domain::{Condition, Conditions, DiskSource, Key, Kind, Meta, Pod, Truth, VmSpec, Vmi},
    insight::capacity::{self, Forecast, Placement},
    redbutton::{Fact, Plan, Verb, Weight, planner::kubevirt},
};

/// Adds the impact on a VM or VMI.
pub(super) fn of_machine(plan: &mut Plan, cx: &ImpactContext<'_>, meta: &Meta, spec: &VmSpec) {
    let Some(effect) = kubevirt::impact(plan.verb) else {
        return;
    };
    let instance = cx.inventory.vmis.get(&meta.key);
    if plan.verb == Verb::Migrate
        && let Some(why) = instance.and_then(|one| fixed(one))
    {
        let text = format!("it cannot migrate: {}", why.message);
        return plan.fact(Weight::Loss, text);
    }
    let weight = if effect.is_outage {
        Weight::Caution
    } else {
        Weight::Plain
    };
    plan.impact
        .push(Fact::new(weight, effect.text).of_several(effect.several));
    if let Some(instance) = instance {
        if effect.is_outage {
            of_outage(plan, cx, instance);
        }
        if plan.verb == Verb::Migrate {
            of_move(plan, cx, instance);
        }
    }
    if matches!(plan.verb, Verb::Stop | Verb::RestartMachine) {
        of_agent(plan, instance);
        of_disks(plan, spec);
    }
}

/// Adds the disks whose data is lost with the VMI.
fn of_disks(plan: &mut Plan, spec: &VmSpec) {
    let is_lost = |source: &DiskSource| match source {
        DiskSource::Container(_) => true,
        DiskSource::Kind(kind) => matches!(&**kind, "emptyDisk" | "ephemeral"),
        _ => false,
    };
    let lost = spec.disks.iter().filter(|disk| is_lost(&disk.source));
    let lost: Vec<String> = lost.map(|disk| disk.name.to_string()).collect();
    if !lost.is_empty() {
        let one = "data that the guest wrote to disk {} is lost: the disk is not persistent";
        let several = "data that the guest wrote to disks {} is lost: the disks are not persistent";
        let fact = Fact::new(Weight::Loss, by_number(&lost, one, several));
        plan.impact
            .push(fact.of_several("lose the data on their non-persistent disks"));
    }
}

/// Adds the clients that lose access to the VM.
pub(super) fn of_outage(plan: &mut Plan, cx: &ImpactContext<'_>, instance: &Vmi) {
    if !instance.addresses.is_empty() {
        let all: Vec<String> = instance.addresses.iter().map(ToString::to_string).collect();
        let text = by_number(&all, "{} stops responding", "{} stop responding");
        plan.fact(Weight::Plain, text);
    }
    let behind = services(cx, instance.meta.namespace(), &instance.meta.labels);
    if !behind.is_empty() {
        let text = by_number(&behind, "Service {} routes to it", "Services {} route to it");
        plan.fact(Weight::Caution, text);
    }
    plan.fact(Weight::Unknown, "other clients of the services in the guest");
}

/// A guest without an agent is shut down through ACPI only.
fn of_agent(plan: &mut Plan, instance: Option<&std::sync::Arc<Vmi>>) {
    if instance.is_some_and(|one| !one.conditions.as_slice().holds("AgentConnected")) {
        plan.fact(
            Weight::Caution,
            "no guest agent is connected: if the guest ignores the ACPI shutdown request, it is powered off when its grace period ends",
        );
    }
}

/// Returns the virt-launcher pod that a VM runs in now.
fn launcher<'a>(cx: &ImpactContext<'a>, instance: &'a Vmi) -> Option<&'a Pod> {
    let mut pods = cx.inventory.launchers(instance).map(|pod| &**pod);
    pods.find(|pod| !pod.is_finished() && pod.node.as_ref() == Some(&instance.node))
}

/// Adds the likely target node of a VM, given that the plan's other VMs migrate too.
fn of_move(plan: &mut Plan, cx: &ImpactContext<'_>, instance: &Vmi) {
    let Some(pod) = launcher(cx, instance).filter(|_| !cx.inventory.nodes.is_empty()) else {
        let text = format!(
            "whether it fits on another node: it runs on {}, but its pod or the nodes are not known",
            instance.node
        );
        return plan.fact(Weight::Unknown, text);
    };
    let instances = cx.taken.iter().filter_map(|key| cx.inventory.vmis.get(key));
    let launchers = instances
        .filter(|vmi| fixed(vmi).is_none())
        .filter_map(|vmi| launcher(cx, vmi));
    of_target(plan, &Forecast::of_migrations(cx.inventory, launchers), pod);
}

/// Adds the node that the VM in an evicted pod would migrate to.
pub(super) fn of_eviction(plan: &mut Plan, cx: &ImpactContext<'_>, pod: &Pod) {
    if capacity::migrates(cx.inventory, pod) && !cx.inventory.nodes.is_empty() {
        let pods = cx
            .taken
            .iter()
            .filter_map(|key| cx.inventory.pods.get(key))
            .map(|pod| &**pod);
        let launchers =
            pods.filter(|pod| !pod.is_finished() && capacity::migrates(cx.inventory, pod));
        of_target(plan, &Forecast::of_migrations(cx.inventory, launchers), pod);
    }
}

fn of_target(plan: &mut Plan, forecast: &Forecast, launcher: &Pod) {
    let (Some(node), Some(found)) = (&launcher.node, forecast.placement(&launcher.meta.key)) else {
        return;
    };
    let (weight, text) = match found {
        Placement::On(target) => (Weight::Plain, format!("and fits on {target}")),
        Placement::Tight(reason) => (
            Weight::Caution,
            format!("and the other nodes are tight: {reason}"),
        ),
        Placement::Nowhere(reason) => (
            Weight::Caution,
            format!("and fits on no other node now: {reason}"),
        ),
    };
    plan.fact(weight, format!("it runs on {node}, {text}"));
    placement::of_forecast(plan, forecast);
    if !matches!(found, Placement::Nowhere(_)) {
        placement::of_limits(plan);
    }
}

/// Returns the condition that says why a VMI cannot migrate.
fn fixed(instance: &Vmi) -> Option<&Condition> {
    instance
        .conditions
        .as_slice()
        .condition("LiveMigratable")
        .filter(|one| one.status == Truth::False)
}

/// Adds the impact on the VMs of a node that is drained.
pub(super) fn on_node(plan: &mut Plan, cx: &ImpactContext<'_>, node: &str, forecast: &Forecast) {
    cx.needs(plan, Kind::Vmi, "VMs");
    for instance in cx.inventory.vmis.iter().filter(|vmi| *vmi.node == *node) {
        let target = launcher(cx, instance).and_then(|pod| forecast.placement(&pod.meta.key));
        let (weight, text) = on_drain(instance, target);
        plan.fact(weight, text);
    }
}

/// Returns the effect of a drain on a VM. It depends on the eviction strategy and on whether the VM
/// fits on another node.
fn on_drain(instance: &Vmi, target: Option<Placement<'_>>) -> (Weight, String) {
    let name: &Key = &instance.meta.key;
    match (&*instance.spec.eviction, fixed(instance), target) {
        ("LiveMigrate", Some(condition), _) => (
            Weight::Loss,
            format!(
                "VM {name} cannot migrate and blocks the drain until it is stopped: {}",
                condition.message
            ),
        ),
        ("LiveMigrate" | "LiveMigrateIfPossible", None, Some(Placement::Nowhere(reason))) => (
            Weight::Loss,
            format!("VM {name} cannot migrate to any other node, so the drain hangs: {reason}"),
        ),
        ("LiveMigrate" | "LiveMigrateIfPossible", None, Some(Placement::Tight(reason))) => (
            Weight::Caution,
            format!(
                "VM {name} may find no node to migrate to, and then blocks the drain: {reason}"
            ),
        ),
        ("LiveMigrate" | "LiveMigrateIfPossible", None, _) => {
            (Weight::Caution, format!("VM {name} migrates"))
        }
        ("LiveMigrateIfPossible" | "None", ..) => (
            Weight::Loss,
            format!(
                "VM {name} is shut down with its pod, and boots elsewhere if its run strategy says so"
            ),
        ),
        ("External", ..) => (
            Weight::Caution,
            format!("VM {name} waits for another controller to move it (strategy External)"),
        ),
        (_, Some(condition), _) => (
            Weight::Loss,
            format!(
                "VM {name} cannot migrate: it stops, or blocks the drain ({})",
                condition.message
            ),
        ),
        (_, None, Some(Placement::Nowhere(reason))) => (
            Weight::Loss,
            format!(
                "VM {name} cannot migrate to any other node: it stops, or the drain hangs ({reason})"
            ),
        ),
        (_, None, _) => (
            Weight::Unknown,
            format!(
                "whether VM {name} migrates or stops: this depends on KubeVirt's cluster-wide setting, which is not read"
            ),
        ),
    }
}

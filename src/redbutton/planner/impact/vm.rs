//! Impact of a change on a KubeVirt VM and its clients.

use super::{
    context::{ImpactContext, services},
    format::singular_or_plural,
    placement,
};
use crate::{
    domain::{
        Condition, ConditionStatus, Conditions, DiskSource, Key, Kind, Meta, Pod, VmSpec, Vmi,
    },
    insight::capacity::{self, Forecast, PodPlacement},
    redbutton::{Action, ChangePlan, ImpactLevel, ImpactLine, planner::kubevirt},
};

/// Adds the impact on a VM or VMI.
pub(super) fn of_vm(plan: &mut ChangePlan, cx: &ImpactContext<'_>, meta: &Meta, spec: &VmSpec) {
    let Some(effect) = kubevirt::impact(plan.verb) else {
        return;
    };
    let instance = cx.inventory.vmis.get(&meta.key);
    if plan.verb == Action::Migrate
        && let Some(condition) = instance.and_then(|vmi| migration_blocker(vmi))
    {
        let text = format!("it cannot migrate: {}", condition.message);
        return plan.add_impact(ImpactLevel::Loss, text);
    }
    let weight = if effect.is_outage {
        ImpactLevel::Caution
    } else {
        ImpactLevel::Plain
    };
    plan.impact
        .push(ImpactLine::new(weight, effect.text).with_plural(effect.several));
    if let Some(instance) = instance {
        if effect.is_outage {
            of_outage(plan, cx, instance);
        }
        if plan.verb == Action::Migrate {
            of_migration(plan, cx, instance);
        }
    }
    if matches!(plan.verb, Action::Stop | Action::RestartMachine) {
        of_agent(plan, instance);
        of_disks(plan, spec);
    }
}

/// Adds the disks whose data is lost with the VMI.
fn of_disks(plan: &mut ChangePlan, spec: &VmSpec) {
    let is_lost = |source: &DiskSource| match source {
        DiskSource::Container(_) => true,
        DiskSource::Kind(kind) => matches!(&**kind, "emptyDisk" | "ephemeral"),
        _ => false,
    };
    let lost = spec.disks.iter().filter(|disk| is_lost(&disk.source));
    let lost: Vec<String> = lost.map(|disk| disk.name.to_string()).collect();
    if !lost.is_empty() {
        let singular = "data that the guest wrote to disk {} is lost: the disk is not persistent";
        let plural = "data that the guest wrote to disks {} is lost: the disks are not persistent";
        let fact = ImpactLine::new(
            ImpactLevel::Loss,
            singular_or_plural(&lost, singular, plural),
        );
        plan.impact
            .push(fact.with_plural("lose the data on their non-persistent disks"));
    }
}

/// Adds the clients that lose access to the VM.
pub(super) fn of_outage(plan: &mut ChangePlan, cx: &ImpactContext<'_>, instance: &Vmi) {
    if !instance.addresses.is_empty() {
        let all: Vec<String> = instance.addresses.iter().map(ToString::to_string).collect();
        let text = singular_or_plural(&all, "{} stops responding", "{} stop responding");
        plan.add_impact(ImpactLevel::Plain, text);
    }
    let service_names = services(cx, instance.meta.namespace(), &instance.meta.labels);
    if !service_names.is_empty() {
        let text = singular_or_plural(
            &service_names,
            "Service {} routes to it",
            "Services {} route to it",
        );
        plan.add_impact(ImpactLevel::Caution, text);
    }
    plan.add_impact(
        ImpactLevel::Unknown,
        "other clients of the services in the guest",
    );
}

/// A guest without an agent is shut down through ACPI only.
fn of_agent(plan: &mut ChangePlan, instance: Option<&std::sync::Arc<Vmi>>) {
    if instance.is_some_and(|vmi| !vmi.conditions.as_slice().holds("AgentConnected")) {
        plan.add_impact(
            ImpactLevel::Caution,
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
fn of_migration(plan: &mut ChangePlan, cx: &ImpactContext<'_>, instance: &Vmi) {
    let Some(pod) = launcher(cx, instance).filter(|_| !cx.inventory.nodes.is_empty()) else {
        let text = format!(
            "whether it fits on another node: it runs on {}, but its pod or the nodes are not known",
            instance.node
        );
        return plan.add_impact(ImpactLevel::Unknown, text);
    };
    let instances = cx
        .targets
        .iter()
        .filter_map(|key| cx.inventory.vmis.get(key));
    let launchers = instances
        .filter(|vmi| migration_blocker(vmi).is_none())
        .filter_map(|vmi| launcher(cx, vmi));
    of_target(plan, &Forecast::of_migrations(cx.inventory, launchers), pod);
}

/// Adds the node that the VM in an evicted pod would migrate to.
pub(super) fn of_eviction(plan: &mut ChangePlan, cx: &ImpactContext<'_>, pod: &Pod) {
    if capacity::migrates(cx.inventory, pod) && !cx.inventory.nodes.is_empty() {
        let pods = cx
            .targets
            .iter()
            .filter_map(|key| cx.inventory.pods.get(key))
            .map(|pod| &**pod);
        let launchers =
            pods.filter(|pod| !pod.is_finished() && capacity::migrates(cx.inventory, pod));
        of_target(plan, &Forecast::of_migrations(cx.inventory, launchers), pod);
    }
}

fn of_target(plan: &mut ChangePlan, forecast: &Forecast, launcher: &Pod) {
    let (Some(node), Some(found)) = (&launcher.node, forecast.placement(&launcher.meta.key)) else {
        return;
    };
    let (weight, text) = match found {
        PodPlacement::On(target) => (ImpactLevel::Plain, format!("and fits on {target}")),
        PodPlacement::Tight(reason) => (
            ImpactLevel::Caution,
            format!("and the other nodes are tight: {reason}"),
        ),
        PodPlacement::Nowhere(reason) => (
            ImpactLevel::Caution,
            format!("and cannot be scheduled on any other node now: {reason}"),
        ),
    };
    plan.add_impact(weight, format!("it runs on {node}, {text}"));
    placement::of_forecast(plan, forecast);
    if !matches!(found, PodPlacement::Nowhere(_)) {
        placement::of_limits(plan);
    }
}

/// Returns the condition that says why a VMI cannot migrate.
fn migration_blocker(instance: &Vmi) -> Option<&Condition> {
    instance
        .conditions
        .as_slice()
        .condition("LiveMigratable")
        .filter(|condition| condition.status == ConditionStatus::False)
}

/// Adds the impact on the VMs of a node that is drained.
pub(super) fn on_node(
    plan: &mut ChangePlan,
    cx: &ImpactContext<'_>,
    node: &str,
    forecast: &Forecast,
) {
    cx.require_kind(plan, Kind::Vmi, "VMs");
    for instance in cx.inventory.vmis.iter().filter(|vmi| *vmi.node == *node) {
        let target = launcher(cx, instance).and_then(|pod| forecast.placement(&pod.meta.key));
        let (weight, text) = on_drain(instance, target);
        plan.add_impact(weight, text);
    }
}

/// Returns the effect of a drain on a VM. It depends on the eviction strategy and on whether the VM
/// fits on another node.
fn on_drain(instance: &Vmi, target: Option<PodPlacement<'_>>) -> (ImpactLevel, String) {
    let name: &Key = &instance.meta.key;
    match (
        &*instance.spec.eviction,
        migration_blocker(instance),
        target,
    ) {
        ("LiveMigrate", Some(condition), _) => (
            ImpactLevel::Loss,
            format!(
                "VM {name} cannot migrate and blocks the drain until it is stopped: {}",
                condition.message
            ),
        ),
        ("LiveMigrate" | "LiveMigrateIfPossible", None, Some(PodPlacement::Nowhere(reason))) => (
            ImpactLevel::Loss,
            format!("VM {name} cannot migrate to any other node, so the drain hangs: {reason}"),
        ),
        ("LiveMigrate" | "LiveMigrateIfPossible", None, Some(PodPlacement::Tight(reason))) => (
            ImpactLevel::Caution,
            format!(
                "VM {name} may find no node to migrate to, and then blocks the drain: {reason}"
            ),
        ),
        ("LiveMigrate" | "LiveMigrateIfPossible", None, _) => {
            (ImpactLevel::Caution, format!("VM {name} migrates"))
        }
        ("LiveMigrateIfPossible" | "None", ..) => (
            ImpactLevel::Loss,
            format!(
                "VM {name} is shut down with its pod, and boots elsewhere if its run strategy says so"
            ),
        ),
        ("External", ..) => (
            ImpactLevel::Caution,
            format!("VM {name} waits for another controller to move it (strategy External)"),
        ),
        (_, Some(condition), _) => (
            ImpactLevel::Loss,
            format!(
                "VM {name} cannot migrate: it stops, or blocks the drain ({})",
                condition.message
            ),
        ),
        (_, None, Some(PodPlacement::Nowhere(reason))) => (
            ImpactLevel::Loss,
            format!(
                "VM {name} cannot migrate to any other node: it stops, or the drain hangs ({reason})"
            ),
        ),
        (_, None, _) => (
            ImpactLevel::Unknown,
            format!(
                "whether VM {name} migrates or stops: this depends on KubeVirt's cluster-wide setting, which is not read"
            ),
        ),
    }
}

//! What a change does to a virtual machine and to those who use it.

use super::{ImpactContext, by_number, services};
use crate::{
    domain::{Condition, Conditions, DiskSource, Key, Kind, Meta, Truth, VmSpec, Vmi},
    insight::capacity,
    redbutton::{Fact, Plan, Verb, Weight, planner::kubevirt},
};

/// Adds what becomes of a machine, or of a running instance of one.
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

/// Disks that end with the running instance.
fn of_disks(plan: &mut Plan, spec: &VmSpec) {
    let is_lost = |source: &DiskSource| match source {
        DiskSource::Container(_) => true,
        DiskSource::Kind(kind) => matches!(&**kind, "emptyDisk" | "ephemeral"),
        _ => false,
    };
    let lost = spec.disks.iter().filter(|disk| is_lost(&disk.source));
    let lost: Vec<String> = lost.map(|disk| disk.name.to_string()).collect();
    if !lost.is_empty() {
        let one = "what the guest wrote to disk {} is lost: nothing is kept there";
        let several = "what the guest wrote to disks {} is lost: nothing is kept there";
        let fact = Fact::new(Weight::Loss, by_number(&lost, one, several));
        plan.impact
            .push(fact.of_several("lose what they wrote to disks that are not kept"));
    }
}

/// Who no longer reaches it.
pub(super) fn of_outage(plan: &mut Plan, cx: &ImpactContext<'_>, instance: &Vmi) {
    if !instance.addresses.is_empty() {
        let all: Vec<String> = instance.addresses.iter().map(ToString::to_string).collect();
        let text = by_number(&all, "{} stops answering", "{} stop answering");
        plan.fact(Weight::Plain, text);
    }
    let behind = services(cx, instance.meta.namespace(), &instance.meta.labels);
    if !behind.is_empty() {
        let text = by_number(&behind, "service {} sends to it", "services {} send to it");
        plan.fact(Weight::Caution, text);
    }
    plan.fact(Weight::Unknown, "who else needs what runs in the guest");
}

/// A guest without an agent hears the power button only.
fn of_agent(plan: &mut Plan, instance: Option<&std::sync::Arc<Vmi>>) {
    if instance.is_some_and(|one| !one.conditions.as_slice().holds("AgentConnected")) {
        plan.fact(
            Weight::Caution,
            "no guest agent answers: if the guest ignores the power button, it is cut off when its grace period ends",
        );
    }
}

/// Where it would go as the blades are now.
fn of_move(plan: &mut Plan, cx: &ImpactContext<'_>, instance: &Vmi) {
    let node = &instance.node;
    let mut pods = cx.inventory.launchers(instance);
    let place = pods
        .find(|pod| !pod.is_finished())
        .map(|pod| capacity::elsewhere(cx.inventory, pod));
    let (weight, text) = match place {
        Some(Ok(other)) => (
            Weight::Plain,
            format!("it runs on {node}, and fits on {other}"),
        ),
        Some(Err(why)) => (
            Weight::Caution,
            format!("it runs on {node}, and no other blade takes it now: {why}"),
        ),
        None => (
            Weight::Plain,
            format!("it runs on {node}; the scheduler chooses where it goes"),
        ),
    };
    plan.fact(weight, text);
}

/// Why it cannot move.
fn fixed(instance: &Vmi) -> Option<&Condition> {
    instance
        .conditions
        .as_slice()
        .condition("LiveMigratable")
        .filter(|one| one.status == Truth::False)
}

/// Adds what becomes of the machines on a node that is emptied. `contested` says why one finds its room
/// elsewhere only where the others leave it.
pub(super) fn on_node(
    plan: &mut Plan,
    cx: &ImpactContext<'_>,
    node: &str,
    contested: &dyn Fn(&Vmi) -> Option<String>,
) {
    cx.needs(plan, Kind::Vmi, "virtual machines");
    for instance in cx.inventory.vmis.iter().filter(|one| *one.node == *node) {
        let (weight, text) = on_drain(instance, contested(instance));
        plan.fact(weight, text);
    }
}

/// What a drain makes of a machine depends on its eviction strategy.
fn on_drain(instance: &Vmi, contested: Option<String>) -> (Weight, String) {
    let name: &Key = &instance.meta.key;
    let strategy = &*instance.spec.eviction;
    match (strategy, fixed(instance)) {
        ("LiveMigrate", Some(why)) => (
            Weight::Loss,
            format!(
                "machine {name} cannot migrate and holds the drain up until somebody stops it: {}",
                why.message
            ),
        ),
        ("LiveMigrate" | "LiveMigrateIfPossible", None) => (
            Weight::Caution,
            match contested {
                None => format!("machine {name} migrates"),
                Some(why) => format!(
                    "machine {name} migrates only if the other pods leave it room, else the drain waits for it: {why}"
                ),
            },
        ),
        ("LiveMigrateIfPossible" | "None", _) => (
            Weight::Loss,
            format!(
                "machine {name} is shut down with its pod, and boots elsewhere if its run strategy says so"
            ),
        ),
        ("External", _) => (
            Weight::Caution,
            format!("machine {name} waits for another controller to move it (strategy External)"),
        ),
        (_, Some(why)) => (
            Weight::Loss,
            format!(
                "machine {name} cannot migrate: it stops, or holds the drain up ({})",
                why.message
            ),
        ),
        (_, None) => (
            Weight::Unknown,
            format!(
                "whether machine {name} migrates or stops: KubeVirt's own setting decides, which is not read"
            ),
        ),
    }
}

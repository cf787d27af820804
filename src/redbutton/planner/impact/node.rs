//! What a blade that is closed or emptied leaves to the others.

use std::{collections::BTreeMap, sync::Arc};

use super::{
    ImpactContext, budgets, cores, maker,
    pod::{loses_scratch, own_claims},
    terminating_pvc, vm,
};
use crate::{
    domain::{Conditions, Key, Kind, Node, Object, Pod, Quantity, Text},
    insight::capacity::{self, Blade},
    inventory::{Change, Inventory, Update},
    redbutton::{
        Fact, Plan, Target, Verb, Weight,
        model::{
            batch::{self, ObjectImpact},
            target::target,
        },
    },
};

/// Adds what becomes of a blade and of what runs on it.
pub(super) fn of_node(plan: &mut Plan, cx: &ImpactContext<'_>, node: &Node) {
    let name = node.meta.key.name.clone();
    match plan.verb {
        Verb::Cordon => plan.fact(Weight::Plain, "no new pod is placed here; what runs stays"),
        Verb::Uncordon => plan.fact(Weight::Plain, "new pods may be placed here again"),
        Verb::Drain => of_drain(plan, cx, &name),
        _ => return,
    }
    of_room(plan, cx);
}

/// Free CPU and memory for new pods before and after, with all blades that this is done to.
fn of_room(plan: &mut Plan, cx: &ImpactContext<'_>) {
    if !cx.needs(plan, Kind::Pod, "pods") {
        return;
    }
    let (opens, drains) = (plan.verb == Verb::Uncordon, plan.verb == Verb::Drain);
    let blades = capacity::blades(cx.inventory, cx.profile);
    let free = |is_open: &dyn Fn(&Blade) -> bool| {
        let open = blades.iter().filter(|blade| blade.ready && is_open(blade));
        open.fold((Quantity::ZERO, Quantity::ZERO), |(cpu, memory), blade| {
            (cpu + blade.cpu.free(), memory + blade.memory.free())
        })
    };
    let is_taken = |blade: &Blade| cx.taken.iter().any(|key| key.name == blade.node);
    let before = free(&|blade| !blade.cordoned);
    let after = free(&|blade| match is_taken(blade) {
        true => opens,
        false => !blade.cordoned,
    });
    let drained = cx.taken.iter().filter(|_| drains);
    let moved: (Quantity, Quantity) = drained
        .flat_map(|key| running_on(cx, &key.name))
        .filter(|pod| !pod.stays_with_node() && pod.meta.controller().is_some())
        .fold((Quantity::ZERO, Quantity::ZERO), |(cpu, memory), pod| {
            (cpu + pod.request("cpu"), memory + pod.request("memory"))
        });
    let said =
        |(cpu, memory): (Quantity, Quantity)| format!("{} CPU and {}", cores(cpu), memory.bytes());
    let left = (after.0 - moved.0, after.1 - moved.1);
    let short = left.0 < Quantity::ZERO || left.1 < Quantity::ZERO;
    let weight = if short {
        Weight::Caution
    } else {
        Weight::Plain
    };
    let mut text = format!(
        "free for new pods: {} now, {} after",
        said(before),
        said(after)
    );
    if drains {
        text.push_str(&format!("; what moves asks for {}", said(moved)));
    }
    plan.impact.push(Fact::new(weight, text).of_whole());
}

/// The pods on a blade that have not ended.
fn running_on<'a>(cx: &ImpactContext<'a>, node: &'a str) -> impl Iterator<Item = &'a Arc<Pod>> {
    let pods = cx.inventory.pods_on(node);
    pods.filter(|pod| !pod.is_finished())
}

/// Every pod that is asked to go, with what becomes of it.
fn of_drain(plan: &mut Plan, cx: &ImpactContext<'_>, name: &Text) {
    let (stay, go): (Vec<Arc<Pod>>, Vec<Arc<Pod>>) = running_on(cx, name)
        .cloned()
        .partition(|pod| pod.stays_with_node());
    if cx.taken.len() > 1 {
        let words = "all of them are closed before the first is emptied";
        plan.impact.push(Fact::new(Weight::Plain, words).of_whole());
    }
    plan.fact(
        Weight::Caution,
        format!(
            "{} asked to go; {} of DaemonSets and of the blade itself {}",
            match go.len() {
                1 => "1 pod is".into(),
                pods => format!("{pods} pods are"),
            },
            stay.len(),
            if stay.len() == 1 { "stays" } else { "stay" }
        ),
    );
    let closed = "no new pod is placed here until somebody uncordons it";
    let fact = Fact::new(Weight::Caution, closed);
    plan.impact
        .push(fact.of_several("take no new pod until somebody uncordons them"));
    terminating_pvc::of_node(plan, cx, name);
    let places = Places::of(cx, name);
    let (mut alone, mut scratch) = (false, false);
    let mut all = Vec::with_capacity(go.len());
    for pod in &go {
        alone |= pod.meta.controller().is_none();
        scratch |= pod.has_scratch();
        all.push(ObjectImpact {
            name: pod.meta.key.to_string(),
            facts: fate(pod, &places),
        });
    }
    let targets = go.iter().map(|pod| target(&Object::Pod(pod.clone())));
    plan.evicted
        .push(targets.filter(Target::is_identified).collect());
    plan.impact.extend(batch::together(&all));
    plan.fates.extend(all.iter().map(|own| {
        let words: Vec<&str> = own.facts.iter().map(|fact| &*fact.text).collect();
        own.fate(words.join("; "))
    }));
    // of forty pods those come first that somebody has to think about
    plan.fates
        .sort_by_key(|fate| std::cmp::Reverse(fate.weight));
    of_budgets(plan, cx, &go);
    vm::on_node(plan, cx, name, &|machine| {
        let mut pods = go.iter().filter(|pod| machine.pods.contains(&pod.meta.uid));
        match pods.find_map(|pod| places.find(&pod.meta.key)) {
            Some(Place::Contested(why)) => Some(why.to_owned()),
            _ => None,
        }
    });
    if alone && let Some(line) = plan.commands.last_mut() {
        line.push_str(" --force");
    }
    if !scratch && let Some(line) = plan.commands.last_mut() {
        *line = line.replace(" --delete-emptydir-data", "");
    }
}

/// Where the pods of a blade would go: as it is likely to go, and with the largest first.
struct Places {
    likely: capacity::Loss,
    best: capacity::Loss,
}

/// What a pod finds.
enum Place<'a> {
    On(&'a Text),
    /// Room, but only where the others leave it: why not.
    Contested(&'a str),
    Nowhere(&'a str),
}

impl Places {
    fn of(cx: &ImpactContext<'_>, node: &str) -> Self {
        let inventory = all_on(cx, node);
        Self {
            likely: capacity::lose(&inventory, node),
            best: capacity::lose_at_best(&inventory, node),
        }
    }

    fn find(&self, pod: &Key) -> Option<Place<'_>> {
        match (refusal(&self.likely, pod), refusal(&self.best, pod)) {
            (Some(why), Some(_)) => Some(Place::Nowhere(why)),
            (Some(why), None) | (None, Some(why)) => Some(Place::Contested(why)),
            (None, None) => {
                let mut moves = self.likely.moves.iter();
                moves
                    .find(|(one, _)| one == pod)
                    .map(|(_, to)| Place::On(to))
            }
        }
    }
}

/// The cluster as if the other blades that are emptied with this one were closed, and all that leaves them
/// were here: it looks for its places together.
fn all_on(cx: &ImpactContext<'_>, node: &str) -> Inventory {
    let mut inventory = cx.inventory.clone();
    for key in cx.taken.iter().filter(|key| *key.name != *node) {
        let other = cx.inventory.nodes.get(key).map(|other| Node {
            unschedulable: true,
            ..(**other).clone()
        });
        let leaving = running_on(cx, &key.name).filter(|pod| !pod.stays_with_node());
        let here = leaving.map(|pod| Pod {
            node: Some(node.into()),
            ..(**pod).clone()
        });
        let here = here.map(|pod| Object::Pod(pod.into()));
        let changed = other.map(|other| Object::Node(other.into())).into_iter();
        let changes = changed.chain(here).map(Change::Put).collect();
        inventory.apply(Update::Changes(changes));
    }
    inventory
}

/// Why a pod finds no place.
fn refusal<'l>(loss: &'l capacity::Loss, pod: &Key) -> Option<&'l str> {
    let stranded = loss.stranded.iter().find(|one| one.pod == *pod);
    stranded.map(|one| &*one.why)
}

/// What becomes of one pod.
fn fate(pod: &Pod, places: &Places) -> Vec<Fact> {
    let (weight, text, common) = match (maker(pod), places.find(&pod.meta.key)) {
        (None, _) => (
            Weight::Loss,
            "has no controller and does not come back".into(),
            "have no controller and do not come back",
        ),
        (_, Some(Place::Nowhere(why))) => (
            Weight::Loss,
            format!("finds no other blade: {why}"),
            "find no other blade",
        ),
        (_, Some(Place::Contested(why))) => (
            Weight::Caution,
            format!("finds another blade only if the others leave room: {why}"),
            "find another blade only if the others leave room",
        ),
        (_, Some(Place::On(node))) => (
            Weight::Plain,
            format!("fits on {node}"),
            "fit on another blade",
        ),
        (_, None) => (Weight::Unknown, "may go anywhere".into(), "may go anywhere"),
    };
    let mut facts = vec![Fact::new(weight, text).of_several(common)];
    if loses_scratch(pod) {
        let fact = Fact::new(Weight::Caution, "loses its emptyDir");
        facts.push(fact.of_several("lose their emptyDir"));
    }
    facts.extend(own_claims(pod));
    facts
}

/// Budgets that hold some of these pods back.
fn of_budgets(plan: &mut Plan, cx: &ImpactContext<'_>, pods: &[Arc<Pod>]) {
    cx.needs(plan, Kind::DisruptionBudget, "disruption budgets");
    let mut held: BTreeMap<String, (i32, Vec<&str>)> = BTreeMap::new();
    for pod in pods {
        for budget in budgets(cx, pod.meta.namespace(), &pod.meta.labels) {
            let entry = held
                .entry(budget.meta.key.to_string())
                .or_insert((budget.allowed, Vec::new()));
            entry.1.push(&pod.meta.key.name);
        }
    }
    for (budget, (allowed, names)) in held {
        let here = names.len();
        if allowed < 1 {
            plan.fact(
                Weight::Caution,
                format!(
                    "disruption budget {budget} lets no pod go now, and holds {} until it does",
                    names.join(", ")
                ),
            );
        } else if usize::try_from(allowed).is_ok_and(|allowed| allowed < here) {
            plan.fact(
                Weight::Plain,
                format!(
                    "disruption budget {budget} lets {allowed} of its {here} pods here go at a time"
                ),
            );
        }
    }
    let unready = pods
        .iter()
        .filter(|pod| !pod.conditions.as_slice().holds("Ready"))
        .count();
    if unready > 0 {
        plan.fact(
            Weight::Plain,
            match unready {
                1 => "1 pod that goes is not ready even now".into(),
                pods => format!("{pods} pods that go are not ready even now"),
            },
        );
    }
}

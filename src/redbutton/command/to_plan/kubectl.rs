//! Plans typed `oc`, `kubectl` and `virtctl` commands.

use std::collections::BTreeSet;

use super::kubectl_args::{DROPS_SCRATCH, FORCE, SPARES_SETS, Typed};
use crate::{
    domain::{ObjectRef, Profile, Time, counted},
    inventory::Inventory,
    redbutton::{Plan, Refusal, Verb, Weight, planner::plan_typed},
};

/// The plan of a command. `None` if the command or one of its flags is not known.
pub(super) fn plan_of(
    line: &[String],
    inventory: &Inventory,
    profile: &Profile,
    now: Time,
) -> Option<Result<Plan, Refusal>> {
    let typed = Typed::read(line)?;
    let (mut verb, objects) = typed.meaning(inventory)?;
    let Some(first) = objects.first() else {
        return Some(Err(Refusal::Unseen("such object".into())));
    };
    let mut facts = Vec::new();
    if typed.has(FORCE) {
        facts.push((Weight::Loss, of_force(verb).to_owned()));
    }
    if verb == Verb::Drain
        && let Some(why) = refused(&typed, inventory, first)
    {
        let text = format!("the command only cordons the node and then fails: {why}");
        facts = vec![(Weight::Caution, text)];
        verb = Verb::Cordon;
    }
    let kinds: BTreeSet<&str> = objects.iter().map(|object| &*object.kind).collect();
    for kind in kinds.into_iter().filter(|kind| !inventory.is_listed(kind)) {
        let text = format!("objects of kind {kind} were not read, or their list is out of date");
        facts.push((Weight::Unknown, text));
    }
    let planned = plan_rest(inventory, profile, verb, objects, now);
    Some(planned.map(|mut plan| {
        for (weight, text) in facts {
            plan.fact(weight, text);
        }
        plan
    }))
}

/// Plans for the objects that still exist. A deleted or terminating object must not hide the impact
/// on the others.
fn plan_rest(
    inventory: &Inventory,
    profile: &Profile,
    verb: Verb,
    mut objects: Vec<ObjectRef>,
    now: Time,
) -> Result<Plan, Refusal> {
    let mut aside: Vec<Refusal> = Vec::new();
    loop {
        let refusal = match plan_typed(inventory, profile, verb, &objects, now) {
            Ok(mut plan) => {
                for refusal in aside {
                    plan.fact(Weight::Caution, refusal.to_string());
                }
                return Ok(plan);
            }
            Err(refusal) => refusal,
        };
        let (Refusal::Gone(one) | Refusal::Going(one, ..)) = &refusal else {
            return Err(refusal);
        };
        objects.retain(|object| object != one);
        if objects.is_empty() {
            return Err(refusal);
        }
        aside.push(refusal);
    }
}

/// The additional risk of `--force`.
const fn of_force(verb: Verb) -> &'static str {
    match verb {
        Verb::Drain => {
            "--force: pods without a controller are deleted too, and will not be recreated"
        }
        Verb::Stop | Verb::RestartMachine => {
            "--force: the guest is powered off as in a power failure: data not yet written to disk is lost"
        }
        _ => "--force: termination is not awaited, so its processes may keep running",
    }
}

/// Returns why a drain would fail as typed: the missing flags that the node's pods require.
fn refused(typed: &Typed, inventory: &Inventory, node: &ObjectRef) -> Option<String> {
    let drops_scratch = typed.has(DROPS_SCRATCH) || typed.has("--delete-local-data");
    let (mut of_sets, mut with_scratch, mut alone) = (0, 0, 0);
    let pods = inventory.pods_on(&node.key.name);
    for pod in pods.filter(|pod| !pod.is_finished()) {
        let owner = pod.meta.controller();
        if owner.is_some_and(|owner| &*owner.kind == "DaemonSet") {
            of_sets += usize::from(!typed.has(SPARES_SETS));
        } else if !pod.stays_with_node() {
            with_scratch += usize::from(!drops_scratch && pod.has_scratch());
            alone += usize::from(!typed.has(FORCE) && owner.is_none());
        }
    }
    let wants = [
        (of_sets, "of DaemonSets", SPARES_SETS),
        (with_scratch, "with an emptyDir", DROPS_SCRATCH),
        (alone, "without a controller", FORCE),
    ];
    let wants = wants.into_iter().filter(|(count, ..)| *count > 0);
    let wants = wants.map(|(count, which, flag)| {
        let pods = counted(count, "pod");
        format!("{flag} is missing for {pods} {which}")
    });
    Some(wants.collect::<Vec<_>>().join(", ")).filter(|why| !why.is_empty())
}

//! Builds a [`Plan`] from the inventory, without I/O.

pub(super) mod argocd;
mod available;
mod concurrent;
mod equivalent_command;
pub(super) mod impact;
pub(super) mod kubevirt;
mod no_op;
pub(super) mod proxmox;

use std::collections::BTreeSet;

use crate::{
    domain::{AppResource, Key, Kind, Object, ObjectRef, Profile, Time},
    inventory::Inventory,
    redbutton::{
        Plan, Refusal, Target, Verb,
        model::{batch::ObjectImpact, target::target},
    },
};
use impact::ImpactContext;
use no_op::refusal_if_no_op;

/// Makes a plan for one or several objects.
///
/// # Errors
/// [`Refusal`].
pub fn plan(
    inventory: &Inventory,
    profile: &Profile,
    verb: Verb,
    objects: &[ObjectRef],
    now: Time,
) -> Result<Plan, Refusal> {
    if !objects.is_empty() && objects.iter().all(ObjectRef::is_guest) {
        return proxmox::plan(inventory, profile, verb, objects, None, now);
    }
    plan_part(inventory, profile, verb, objects, &[], now)
}

/// Makes a plan for some of the resources of one application; for all of them where none is named.
///
/// # Errors
/// [`Refusal`].
pub fn plan_part(
    inventory: &Inventory,
    profile: &Profile,
    verb: Verb,
    objects: &[ObjectRef],
    resources: &[AppResource],
    now: Time,
) -> Result<Plan, Refusal> {
    let found = objects.iter().map(|object| found(inventory, verb, object));
    let found = found.collect::<Result<Vec<Object>, Refusal>>()?;
    if found.is_empty() {
        return Err(Refusal::Nothing);
    }
    let mut out = Plan::new(verb, inventory.identity.context.to_string());
    out.apps.resources = resources.to_vec();
    let taken: BTreeSet<&Key> = found.iter().map(|one| &one.meta().key).collect();
    let cx = ImpactContext {
        inventory,
        profile,
        now,
        taken: &taken,
    };
    let on_openshift = !inventory.identity.openshift.is_empty();
    let mut own = Vec::with_capacity(found.len());
    for one in &found {
        let target = target(one)?;
        argocd::take_in(&mut out, one)?;
        let of_app = match one {
            Object::App(app) => argocd::command(verb, app, resources),
            _ => None,
        };
        out.commands
            .push(of_app.unwrap_or_else(|| verb.command(&target.object, on_openshift)));
        let name = target.object.key.to_string();
        out.targets.push(target);
        impact::of(&mut out, &cx, one);
        let facts = std::mem::take(&mut out.impact);
        own.push(ObjectImpact { name, facts });
    }
    out.take_in(own);
    let scope = scope(&out.targets);
    Ok(out.weighed(scope))
}

/// An object as it is, where this can be done to it.
fn found(inventory: &Inventory, verb: Verb, object: &ObjectRef) -> Result<Object, Refusal> {
    let one = inventory
        .object(object)
        .ok_or_else(|| Refusal::Gone(object.clone()))?;
    let refusal = argocd::objection(verb, &one).or_else(|| refusal_if_no_op(verb, &one, inventory));
    if let Some(why) = refusal {
        return Err(why);
    }
    let mut verbs = Verb::for_object(&one).into_iter();
    if matches!(verb, Verb::Delete { .. }) || verbs.any(|other| other.is_like(verb)) {
        Ok(one)
    } else {
        Err(Refusal::Wrong(object.clone(), verb.words()))
    }
}

/// How far it reaches, in the words that the Red Button has used from the start.
fn scope(targets: &[Target]) -> String {
    match targets {
        [one] if one.object.key.namespace.is_empty() => format!("resource={}", one.object.short()),
        [one] => format!(
            "namespace={}, resource={}/{}",
            one.object.key.namespace,
            Kind::parse(&one.object.kind).map_or("object", Kind::short),
            one.object.key.name
        ),
        many => {
            let namespaces: BTreeSet<&str> =
                many.iter().map(|one| &*one.object.key.namespace).collect();
            let some: Vec<&str> = namespaces.iter().copied().take(3).collect();
            let names = some.join(", ");
            match namespaces.len() {
                _ if names.is_empty() => format!("{} objects of the cluster", many.len()),
                0..=3 => format!("{} objects, namespace={names}", many.len()),
                count => format!("{} objects in {count} namespaces", many.len()),
            }
        }
    }
}

//! Builds a [`Plan`] from the inventory, without I/O.

pub(super) mod argocd;
mod available;
mod concurrent;
mod equivalent_command;
pub(super) mod impact;
pub(super) mod kubevirt;
mod no_op;
pub(super) mod proxmox;
mod revise;

use std::collections::BTreeSet;

use crate::{
    domain::{AppResource, Custom, Key, Kind, Object, ObjectRef, Profile, Time},
    insight::backup::Backups,
    inventory::Inventory,
    redbutton::{
        Plan, Refusal, Target, Verb,
        model::{app_preview::Preview, batch::ObjectImpact, target::target},
    },
};
use impact::{ImpactContext, ownership::Deletion};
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

/// Makes a plan for some of the resources of one application, or for all of them if `resources` is
/// empty.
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
    let plan = build(inventory, profile, verb, &found, &[], resources, now)?;
    match plan.targets.iter().find(|target| !target.is_identified()) {
        Some(target) => Err(Refusal::Unidentified(target.object.clone())),
        None => Ok(plan),
    }
}

/// Makes the plan of a typed command. The command runs as typed, so its targets need no UID, and an
/// object whose kind was not read can still be followed to the PVCs that it owns.
pub(in crate::redbutton) fn plan_typed(
    inventory: &Inventory,
    profile: &Profile,
    verb: Verb,
    objects: &[ObjectRef],
    now: Time,
) -> Result<Plan, Refusal> {
    let found = objects
        .iter()
        .map(|object| match found(inventory, verb, object) {
            Err(Refusal::Gone(_)) if verb.takes_away() && !inventory.is_listed(&object.kind) => {
                Ok(placeholder(object))
            }
            found => found,
        });
    let found = found.collect::<Result<Vec<Object>, Refusal>>()?;
    build(inventory, profile, verb, &found, &[], &[], now)
}

/// Makes a plan for the given applications, each with its preview.
pub(in crate::redbutton) fn plan_apps(
    inventory: &Inventory,
    profile: &Profile,
    verb: Verb,
    apps: Vec<(Object, Preview)>,
    resources: &[AppResource],
    now: Time,
) -> Result<Plan, Refusal> {
    let (apps, previews): (Vec<Object>, Vec<Preview>) = apps.into_iter().unzip();
    for app in &apps {
        check_action(inventory, verb, app)?;
    }
    build(inventory, profile, verb, &apps, &previews, resources, now)
}

/// Returns a placeholder for an object that was not read.
fn placeholder(object: &ObjectRef) -> Object {
    let mut custom = Custom {
        kind: object.kind.clone(),
        ..Custom::default()
    };
    custom.meta.key = object.key.clone();
    Object::Custom(custom.into())
}

fn build(
    inventory: &Inventory,
    profile: &Profile,
    verb: Verb,
    found: &[Object],
    previews: &[Preview],
    resources: &[AppResource],
    now: Time,
) -> Result<Plan, Refusal> {
    if found.is_empty() {
        return Err(Refusal::Nothing);
    }
    let mut out = Plan::new(verb, inventory.identity.context.to_string());
    out.apps.resources = resources.to_vec();
    let taken: BTreeSet<&Key> = found.iter().map(|one| &one.meta().key).collect();
    let deleted = found
        .iter()
        .filter(|object| impact::deletes_dependents(verb, object));
    let deletion = Deletion::of(
        inventory,
        &deleted.map(Object::reference).collect::<Vec<_>>(),
    );
    let cx = ImpactContext {
        inventory,
        profile,
        taken: &taken,
        backups: &Backups::new(inventory, profile.backup_max_age_days, now),
        dependent_pvcs: &deletion.pvcs().collect::<Vec<_>>(),
        deletion: &deletion,
    };
    let on_openshift = !inventory.identity.openshift.is_empty();
    let mut own = Vec::with_capacity(found.len());
    for (nth, one) in found.iter().enumerate() {
        let target = target(one);
        argocd::take_in(
            &mut out,
            one,
            previews.get(nth).cloned().unwrap_or_default(),
        )?;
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

/// Returns an object from the inventory, provided that the action applies to it.
fn found(inventory: &Inventory, verb: Verb, object: &ObjectRef) -> Result<Object, Refusal> {
    let found = inventory.object(object);
    let found = found.ok_or_else(|| Refusal::Gone(object.clone()))?;
    check_action(inventory, verb, &found)?;
    Ok(found)
}

fn check_action(inventory: &Inventory, verb: Verb, object: &Object) -> Result<(), Refusal> {
    let refusal =
        argocd::objection(verb, object).or_else(|| refusal_if_no_op(verb, object, inventory));
    if let Some(refusal) = refusal {
        return Err(refusal);
    }
    let mut verbs = Verb::for_object(object).into_iter();
    if matches!(verb, Verb::Delete { .. }) || verbs.any(|other| other.is_like(verb)) {
        Ok(())
    } else {
        Err(Refusal::Wrong(object.reference(), verb.words()))
    }
}

/// Returns the scope line of the dialog.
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
                _ if names.is_empty() => format!("{} cluster-scoped objects", many.len()),
                0..=3 => format!("{} objects, namespace={names}", many.len()),
                count => format!("{} objects in {count} namespaces", many.len()),
            }
        }
    }
}

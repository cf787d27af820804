//! Builds a [`Plan`] from the inventory, without I/O.

mod addressing;
pub(super) mod argocd;
mod available;
pub(super) mod caused;
mod concurrent;
mod equivalent_command;
pub(super) mod impact;
pub(super) mod kubevirt;
mod no_op;
pub(super) mod proxmox;
pub(super) mod push;
pub(super) mod replan;
mod revise;
#[cfg(test)]
mod tests;

use std::collections::BTreeSet;

use crate::{
    domain::{AppResource, Custom, Key, Kind, Object, ObjectRef, Profile, Time},
    insight::{backup::Backups, graph::Graph},
    inventory::{Inventory, Supplement},
    redbutton::{
        Action, ChangePlan, ImpactLevel, Plan, Refusal, Target,
        model::{app_preview::Preview, batch::ObjectImpact, target::target},
    },
};
use impact::{
    context::ImpactContext,
    ownership::{Deletion, root_of},
};
use no_op::refusal_if_no_op;

/// Makes a plan for one or several objects.
///
/// # Errors
/// [`Refusal`].
pub fn plan(
    inventory: &Inventory,
    profile: &Profile,
    action: Action,
    objects: &[ObjectRef],
    now: Time,
) -> Result<Plan, Refusal> {
    plan_part(inventory, profile, action, objects, &[], now)
}

/// Makes a plan for some of the resources of one application, or for all of them if `resources` is
/// empty.
///
/// # Errors
/// [`Refusal`].
pub fn plan_part(
    inventory: &Inventory,
    profile: &Profile,
    action: Action,
    objects: &[ObjectRef],
    resources: &[AppResource],
    now: Time,
) -> Result<Plan, Refusal> {
    let nothing = &Supplement::default();
    let planned = plan_change(inventory, nothing, profile, action, objects, resources, now)?;
    Ok(planned.plan)
}

/// Makes a plan for objects that may be known only from a supplement.
pub(crate) fn plan_change(
    inventory: &Inventory,
    supplement: &Supplement,
    profile: &Profile,
    action: Action,
    objects: &[ObjectRef],
    resources: &[AppResource],
    now: Time,
) -> Result<ChangePlan, Refusal> {
    if !objects.is_empty() && objects.iter().all(ObjectRef::is_guest) {
        let options = proxmox::GuestOptions::default();
        return proxmox::plan(inventory, profile, action, objects, options, now);
    }
    let inventory = &inventory.with_supplement(supplement);
    let found = objects
        .iter()
        .map(|object| find_target(inventory, action, object));
    let found = found.collect::<Result<Vec<Object>, Refusal>>()?;
    let mut plan = build(inventory, profile, action, &found, &[], resources, now)?;
    if let Some(target) = plan.targets.iter().find(|target| !target.is_identified()) {
        return Err(Refusal::Unidentified(target.object.clone()));
    }
    addressing::add_resources(&mut plan, inventory)?;
    for unread in &supplement.unread {
        plan.add_impact(ImpactLevel::Unknown, format!("not checked: {unread}"));
    }
    plan.sort();
    Ok(plan)
}

/// Makes the plan of a typed command. The command runs as typed, so its targets need no UID, and an
/// object whose kind was not read can still be followed to the PVCs that it owns.
pub(in crate::redbutton) fn plan_typed(
    inventory: &Inventory,
    profile: &Profile,
    action: Action,
    objects: &[ObjectRef],
    now: Time,
) -> Result<ChangePlan, Refusal> {
    let found = objects
        .iter()
        .map(|object| match find_target(inventory, action, object) {
            Err(Refusal::Gone(_))
                if action.takes_away()
                    && (!inventory.is_listed(&object.kind)
                        || inventory.original_csv(object).is_some()) =>
            {
                Ok(placeholder(object))
            }
            Ok(found) => kubevirt::typed_objection(action, &found).map_or(Ok(found), Err),
            refused => refused,
        });
    let found = found.collect::<Result<Vec<Object>, Refusal>>()?;
    build(inventory, profile, action, &found, &[], &[], now)
}

/// Makes a plan for the given applications, each with its preview.
pub(in crate::redbutton) fn plan_apps(
    inventory: &Inventory,
    profile: &Profile,
    action: Action,
    apps: Vec<(Object, Preview)>,
    resources: &[AppResource],
    now: Time,
) -> Result<ChangePlan, Refusal> {
    let (apps, previews): (Vec<Object>, Vec<Preview>) = apps.into_iter().unzip();
    for (app, preview) in apps.iter().zip(&previews) {
        // `argocd app set` also changes the settings of an auto-sync that is already on
        let flags = preview.typed;
        if action != Action::AutoSync(true) || !(flags.prune || flags.drops_settings) {
            check_action(inventory, action, app)?;
        }
    }
    build(inventory, profile, action, &apps, &previews, resources, now)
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
    action: Action,
    found: &[Object],
    previews: &[Preview],
    resources: &[AppResource],
    now: Time,
) -> Result<ChangePlan, Refusal> {
    if found.is_empty() {
        return Err(Refusal::Nothing);
    }
    let mut out = ChangePlan::new(action, inventory.identity.context.to_string());
    out.apps.resources = resources.to_vec();
    let taken: BTreeSet<&Key> = found.iter().map(|object| &object.meta().key).collect();
    let deleted = found
        .iter()
        .filter(|object| impact::deletes_dependents(action, object));
    let roots = deleted.map(|object| root_of(inventory, object));
    let deletion = Deletion::of(inventory, &roots.collect::<Vec<_>>());
    let cx = ImpactContext {
        inventory,
        graph: &Graph::new(inventory),
        profile,
        targets: &taken,
        backups: &Backups::new(inventory, profile.backup_max_age_days, now),
        dependent_pvcs: &deletion.pvcs().collect::<Vec<_>>(),
        deletion: &deletion,
    };
    let on_openshift = !inventory.identity.openshift.is_empty();
    let mut impacts = Vec::with_capacity(found.len());
    for (index, object) in found.iter().enumerate() {
        let target = target(object);
        argocd::add_app(
            &mut out,
            object,
            previews.get(index).cloned().unwrap_or_default(),
        )?;
        let own = match object {
            Object::App(app) => argocd::command(action, app, resources),
            _ => kubevirt::halt_command(action, object, on_openshift),
        };
        out.commands
            .push(own.unwrap_or_else(|| action.command(&target.object, on_openshift)));
        let name = target.object.key.to_string();
        out.targets.push(target);
        impact::of(&mut out, &cx, object);
        let facts = std::mem::take(&mut out.impact);
        impacts.push(ObjectImpact { name, facts });
    }
    out.add_object_impacts(impacts);
    impact::last_copy::of(&mut out, &cx);
    let scope = scope(&out.targets);
    Ok(out.finish(scope))
}

/// Returns an object from the inventory, provided that the action applies to it.
fn find_target(
    inventory: &Inventory,
    action: Action,
    object: &ObjectRef,
) -> Result<Object, Refusal> {
    let found = inventory.object(object);
    let found = found.ok_or_else(|| Refusal::Gone(object.clone()))?;
    check_action(inventory, action, &found)?;
    Ok(found)
}

fn check_action(inventory: &Inventory, action: Action, object: &Object) -> Result<(), Refusal> {
    let refusal = argocd::objection(action, object)
        .or_else(|| kubevirt::objection(inventory, action, object))
        .or_else(|| refusal_if_no_op(action, object, inventory));
    if let Some(refusal) = refusal {
        return Err(refusal);
    }
    let mut verbs = Action::offered(object, Some(inventory)).into_iter();
    if matches!(action, Action::Delete { .. }) || verbs.any(|other| other.is_like(action)) {
        Ok(())
    } else {
        Err(Refusal::Wrong(object.reference(), action.describe()))
    }
}

/// Returns the scope line of the dialog.
fn scope(targets: &[Target]) -> String {
    match targets {
        [target] if target.object.key.namespace.is_empty() => {
            format!("resource={}", target.object.short())
        }
        [target] => format!(
            "namespace={}, resource={}/{}",
            target.object.key.namespace,
            Kind::parse(&target.object.kind).map_or("object", Kind::short),
            target.object.key.name
        ),
        many => {
            let namespaces: BTreeSet<&str> = many
                .iter()
                .map(|target| &*target.object.key.namespace)
                .collect();
            let first_few: Vec<&str> = namespaces.iter().copied().take(3).collect();
            let names = first_few.join(", ");
            match namespaces.len() {
                _ if names.is_empty() => format!("{} cluster-scoped objects", many.len()),
                0..=3 => format!("{} objects, namespace={names}", many.len()),
                count => format!("{} objects in {count} namespaces", many.len()),
            }
        }
    }
}

//! Builds a [`OperationPlan`] from the inventory, without I/O.

mod addressing;
pub(super) mod argocd;

pub(super) mod caused;
mod concurrent;

pub(super) mod impact;

mod no_op;

pub(super) mod push;
pub(super) mod replan;
mod revise;
#[cfg(test)]
mod tests;

use std::{cell::OnceCell, collections::BTreeSet};

use crate::{
    domain::{AppResource, Custom, Key, Kind, Object, ObjectRef, Profile, Time},
    gate::{
        GuestOptions, ImpactLevel, OperationPlan, Refusal, Target,
        model::{app_preview::Preview, batch::ObjectImpact, target::target},
        operation::{AppOperation, Operation, definition::Definition, kubernetes::CommandWords},
        plan_guests,
    },
    insight::{graph::Graph, volumes::backup::Backups},
    inventory::{Inventory, Supplement},
};
use impact::{
    context::ImpactContext,
    ownership::{Deletion, root_of},
};
use no_op::refusal_if_no_op;

/// Plans an operation on one or several objects.
pub fn plan_operation(
    inventory: &Inventory,
    profile: &Profile,
    operation: Operation,
    objects: &[ObjectRef],
    now: Time,
) -> Result<OperationPlan, Refusal> {
    let nothing = &Supplement::default();
    plan_change(inventory, nothing, profile, operation, objects, &[], now)
}

/// Like [`plan_operation`], for objects that may be known only from a supplement. `resources` selects
/// among those of one Application, unless it is empty.
pub fn plan_change(
    inventory: &Inventory,
    supplement: &Supplement,
    profile: &Profile,
    operation: Operation,
    objects: &[ObjectRef],
    resources: &[AppResource],
    now: Time,
) -> Result<OperationPlan, Refusal> {
    if !objects.is_empty() && objects.iter().all(ObjectRef::is_guest) {
        let options = GuestOptions::default();
        return plan_guests(inventory, profile, operation, objects, options, now);
    }
    let inventory = &inventory.with_supplement(supplement);
    let found = objects
        .iter()
        .map(|object| find_target(inventory, operation, object));
    let found = found.collect::<Result<Vec<Object>, Refusal>>()?;
    let mut plan = build(inventory, profile, operation, &found, &[], resources, now)?;
    if let Some(target) = plan.targets.iter().find(|target| !target.is_identified()) {
        return Err(Refusal::Unidentified(target.object.clone()));
    }
    finish_action(&mut plan, inventory, supplement)?;
    Ok(plan)
}

/// Adds what a plan needs whose requests the executor sends.
fn finish_action(
    plan: &mut OperationPlan,
    inventory: &Inventory,
    supplement: &Supplement,
) -> Result<(), Refusal> {
    addressing::add_resources(plan, inventory)?;
    note_order(plan);
    plan.premises.supplement = supplement.clone();
    for unread in &supplement.unread {
        plan.add_impact(ImpactLevel::Unknown, format!("not checked: {unread}"));
    }
    plan.sort();
    Ok(())
}

/// Makes the plan of a typed command. The command runs as typed, so its targets need no UID, and an
/// object whose kind was not read can still be followed to the PVCs that it owns.
pub(in crate::gate) fn plan_typed(
    inventory: &Inventory,
    profile: &Profile,
    operation: Operation,
    objects: &[ObjectRef],
    now: Time,
) -> Result<OperationPlan, Refusal> {
    let found = objects
        .iter()
        .map(|object| match find_target(inventory, operation, object) {
            Err(Refusal::Gone(_))
                if operation.deletes_target()
                    && (!inventory.is_listed(&object.kind)
                        || inventory.original_csv(object).is_some()) =>
            {
                Ok(placeholder(object))
            }
            Ok(found) => match operation {
                Operation::Vm(on_vm) => on_vm.typed_refusal(&found).map_or(Ok(found), Err),
                _ => Ok(found),
            },
            refused => refused,
        });
    let found = found.collect::<Result<Vec<Object>, Refusal>>()?;
    build(inventory, profile, operation, &found, &[], &[], now)
}

/// Makes a plan for the given applications, each with its preview.
pub(in crate::gate) fn plan_apps(
    inventory: &Inventory,
    profile: &Profile,
    operation: Operation,
    apps: Vec<(Object, Preview)>,
    resources: &[AppResource],
    now: Time,
) -> Result<OperationPlan, Refusal> {
    let (apps, previews): (Vec<Object>, Vec<Preview>) = apps.into_iter().unzip();
    for (app, preview) in apps.iter().zip(&previews) {
        // `argocd app set` also changes the settings of an auto-sync that is already on
        let flags = preview.typed;
        if operation != Operation::App(AppOperation::AutoSync(true))
            || !(flags.prune || flags.drops_settings)
        {
            check_applicable(inventory, operation, app)?;
        }
    }
    build(
        inventory, profile, operation, &apps, &previews, resources, now,
    )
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
    operation: Operation,
    found: &[Object],
    previews: &[Preview],
    resources: &[AppResource],
    now: Time,
) -> Result<OperationPlan, Refusal> {
    if found.is_empty() {
        return Err(Refusal::Nothing);
    }
    let mut out = OperationPlan::new(operation, inventory.identity.context.to_string());
    out.apps.resources = resources.to_vec();
    out.premises.objects = found.to_vec();
    let taken: BTreeSet<&Key> = found.iter().map(|object| &object.meta().key).collect();
    let deleted = found
        .iter()
        .filter(|object| impact::deletes_dependents(operation, object));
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
        replacements: &OnceCell::new(),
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
        match (operation.definition(), object) {
            (Definition::Kubernetes(definition), _) => {
                let words = CommandWords::of(&target.object, on_openshift);
                out.commands.push(definition.command_for(object, &words));
                out.targets.push(target);
                definition.add_impact(&mut out, &cx, object);
            }
            (Definition::ArgoCd(definition), Object::App(app)) => {
                out.commands.push(definition.command(app, resources));
                out.targets.push(target);
                definition.add_impact(&mut out, &cx, app);
            }
            // an Application that is no longer listed, when its change is planned again
            _ => out.targets.push(target),
        }
        let name = object.meta().key.to_string();
        impact::of_consequences(&mut out, &cx, object);
        let facts = std::mem::take(&mut out.impact);
        impacts.push(ObjectImpact { name, facts });
    }
    out.add_object_impacts(impacts);
    impact::last_copy::of(&mut out, &cx);
    let mut alone = Vec::new();
    if operation == Operation::DELETE_ALONE {
        alone.extend(found.iter().map(Object::reference));
    }
    impact::secrets::of_deletion(&mut out, &cx, &alone);
    impact::secrets::of_stopped_controllers(&mut out, &cx);
    impact::write_scope::add_pvcs(&mut out, &cx);
    let scope = scope(&out.targets);
    Ok(out.finish(scope))
}

/// Returns an object from the inventory, provided that the action applies to it.
fn find_target(
    inventory: &Inventory,
    operation: Operation,
    object: &ObjectRef,
) -> Result<Object, Refusal> {
    let found = inventory.object(object);
    let found = found.ok_or_else(|| Refusal::Gone(object.clone()))?;
    check_applicable(inventory, operation, &found)?;
    Ok(found)
}

fn check_applicable(
    inventory: &Inventory,
    operation: Operation,
    object: &Object,
) -> Result<(), Refusal> {
    let refusal = match operation.definition() {
        Definition::Kubernetes(definition) => definition.refusal(inventory, object),
        Definition::ArgoCd(definition) => definition.refusal(object),
        Definition::Proxmox(_) | Definition::Guided(_) => None,
    };
    if let Some(refusal) = refusal.or_else(|| refusal_if_no_op(operation, object, inventory)) {
        return Err(refusal);
    }
    let mut offered = Operation::offered(object, Some(inventory)).into_iter();
    if operation.is_generic_deletion() || offered.any(|other| other.is_like(operation)) {
        Ok(())
    } else {
        Err(Refusal::Wrong(object.reference(), operation.label()))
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

/// Says how the executor goes through a batch. A typed command has its tool's own order.
pub(in crate::gate) fn note_order(plan: &mut OperationPlan) {
    if plan.targets.len() > 1 && !plan.runs_concurrently() {
        let text = "they are done one at a time: the first failure stops the rest";
        plan.add_impact(ImpactLevel::Plain, text);
    }
}

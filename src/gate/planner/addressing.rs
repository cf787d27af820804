//! Fixes the API group and version of the actions that apply to any kind.

use std::collections::BTreeSet;

use crate::{
    domain::{Kind, ObjectRef, Text, namespace_there},
    gate::{OperationPlan, Refusal, model::api_resource::ApiResource},
    inventory::Inventory,
};

/// Adds the API resource of each kind to a plan, and names it in the equivalent commands wherever
/// the kind alone may mean another group.
pub(super) fn add_resources(
    plan: &mut OperationPlan,
    inventory: &Inventory,
) -> Result<(), Refusal> {
    let is_deletion = plan.operation.is_generic_deletion();
    if !is_deletion && !plan.operation.removes_finalizers() {
        return Ok(());
    }
    let on_openshift = !inventory.identity.openshift.is_empty();
    let mut added: BTreeSet<Text> = BTreeSet::new();
    for (nth, target) in plan.targets.clone().iter().enumerate() {
        let object = &target.object;
        let known = Kind::parse(&object.kind);
        if known.is_some() && !is_deletion {
            continue;
        }
        let resource = ApiResource::of(inventory, &object.kind)
            .ok_or_else(|| Refusal::Unseen(format!("API resource for {}", object.kind)))?;
        let is_built_in = known.is_some_and(|kind| kind.resource().builtin);
        if !is_built_in {
            let kind = resource.kind.plural_group();
            let key = &object.key;
            let qualified = ObjectRef::new(&kind, namespace_there(key), &key.name);
            if let Some(command) = plan.operation.command(&qualified, on_openshift) {
                plan.commands[nth] = command;
            }
        }
        if (!is_built_in || resource.is_static) && added.insert(object.kind.clone()) {
            plan.add_resource(resource);
        }
    }
    plan.sort();
    Ok(())
}

//! Finds the object that a reference to a missing one may have meant.

use crate::{
    domain::{Meta, ObjectRef},
    insight::diagnosis::lookup::similar,
    inventory::Inventory,
};

/// Describes an object with a similar name, or with the same name and a related kind or another
/// namespace.
pub(crate) fn instead_of(inventory: &Inventory, missing: &ObjectRef) -> Option<String> {
    let kind = &*missing.kind;
    let namespace = &*missing.key.namespace;
    let name = &missing.key.name;
    let exists = |kind: &str, namespace: &str| {
        inventory
            .object(&ObjectRef::new(kind, namespace, name))
            .is_some()
    };
    if exists(kind, namespace) {
        return None;
    }
    let (related, scope) = match kind {
        "Secret" => ("ConfigMap".into(), namespace),
        "ConfigMap" => ("Secret".into(), namespace),
        _ => (format!("Cluster{kind}"), ""),
    };
    if let Some(near) = similar_name(inventory, missing) {
        return Some(format!("{kind} {near}"));
    }
    if exists(&related, scope) {
        return Some(format!("{related} {name}"));
    }
    // A name that several namespaces use says nothing.
    let kind = kind.trim_start_matches("Cluster");
    let namespaces = inventory.namespaces.iter().map(|other| other.meta.name());
    let mut holders = namespaces.filter(|other| exists(kind, other));
    let only = holders.next()?;
    if holders.next().is_some() {
        return None;
    }
    Some(format!("{kind} {name} in namespace {only}"))
}

/// Returns the name of a known object that a missing one is a near miss of.
pub(crate) fn similar_name(inventory: &Inventory, missing: &ObjectRef) -> Option<String> {
    let namespace = &missing.key.namespace;
    let wanted = &missing.key.name;
    let is_near = |meta: &Meta| {
        let name = meta.name();
        name != wanted && (similar::is_typo(wanted, name) || similar::extends(wanted, name))
    };
    let table = match &*missing.kind {
        "ConfigMap" => &inventory.config_maps,
        "Secret" => &inventory.secrets,
        kind => {
            let mut all = inventory.custom(kind)?.in_namespace(namespace);
            return Some(all.find(|at| is_near(&at.meta))?.meta.name().to_string());
        }
    };
    let mut all = table.in_namespace(namespace);
    Some(all.find(|at| is_near(&at.meta))?.meta.name().to_string())
}

//! Finds the object that a reference to a missing one may have meant.

use std::cmp::Reverse;

use crate::{
    domain::{Key, Meta, ObjectRef},
    insight::diagnosis::{engine::placeholders::kind_word, lookup::similar},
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
        return Some(format!("{} {near}", kind_word(kind)));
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
    let wanted = &missing.key.name;
    let mut names = siblings(inventory, missing).into_iter();
    names.find(|name| similar::is_typo(wanted, name) || similar::extends(wanted, name))
}

/// Returns the names of the known objects of a missing one's kind and namespace. Those that begin
/// like it come first.
pub(crate) fn siblings(inventory: &Inventory, missing: &ObjectRef) -> Vec<String> {
    let Key { namespace, name } = &missing.key;
    let all: Vec<&Meta> = match &*missing.kind {
        "ConfigMap" => Vec::from_iter(
            inventory
                .config_maps
                .in_namespace(namespace)
                .map(|one| &one.meta),
        ),
        "Secret" => Vec::from_iter(
            inventory
                .secrets
                .in_namespace(namespace)
                .map(|one| &one.meta),
        ),
        "Service" => Vec::from_iter(
            inventory
                .services
                .in_namespace(namespace)
                .map(|one| &one.meta),
        ),
        "PersistentVolumeClaim" => Vec::from_iter(
            inventory
                .claims
                .in_namespace(namespace)
                .map(|one| &one.meta),
        ),
        kind => {
            let table = inventory.custom(kind).into_iter();
            let all = table.flat_map(|table| table.in_namespace(namespace));
            all.map(|one| &one.meta).collect()
        }
    };
    let others = all
        .into_iter()
        .map(Meta::name)
        .filter(|other| *other != name);
    let mut names: Vec<String> = others.map(ToString::to_string).collect();
    names.sort_by_key(|other| {
        let pairs = other.bytes().zip(name.bytes());
        Reverse(pairs.take_while(|(a, b)| a == b).count())
    });
    names
}

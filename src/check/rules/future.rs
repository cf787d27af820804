//! The cluster as it is with some manifests applied.

use std::sync::Arc;

use serde_json::Value;

use super::Changed;
use crate::{
    domain::{
        Custom, Freshness, Kind, Labels, Lookup, Object, ObjectRef, SecretData, Time,
        declared::manifest::object_of,
    },
    insight::{
        diagnosis::preview::pod_of,
        graph::secrets::{Writer, Writing},
    },
    inventory::{Detail, DetailKey, Inventory, Update},
};

/// Returns a cluster that has nothing, for a check without one. Of cluster-scoped kinds nothing is known.
pub(crate) fn empty_cluster(now: Time) -> Inventory {
    let mut inventory = Inventory::new();
    for kind in Kind::ALL.iter().filter(|kind| kind.resource().namespaced) {
        inventory.apply(Update::Freshness(*kind, Freshness::Live(now)));
    }
    inventory
}

/// Adds the decoded object of a manifest, with what its controller makes of it.
pub(crate) fn apply(inventory: &mut Inventory, manifest: &Value, mut object: Object) {
    let reference = object.reference();
    inventory.set_checked(reference.clone(), Lookup::Found(()));
    match (&mut object, inventory.object(&reference)) {
        (Object::Claim(_), Some(Object::Claim(live))) if live.phase == "Bound" => return,
        (Object::Volume(_), Some(Object::Volume(live))) if live.phase == "Bound" => return,
        (Object::App(_) | Object::Node(_), _) => return,
        (Object::Volume(pv), _) => Arc::make_mut(pv).phase = "Available".into(),
        (Object::Namespace(new), live) => {
            let meta = &mut Arc::make_mut(new).meta;
            let own_name = Labels::new(vec![(
                "kubernetes.io/metadata.name".into(),
                meta.key.name.clone(),
            )]);
            meta.labels = with_others(
                &meta.labels,
                live.as_ref().map_or(&own_name, |live| &live.meta().labels),
            );
            if let Some(live) = live {
                meta.annotations = with_others(&meta.annotations, &live.meta().annotations);
            }
        }
        (Object::Workload(workload), _) => {
            if manifest["spec"]["replicas"].is_null() {
                Arc::make_mut(workload).desired = 1;
            }
            let runs = workload.desired > 0;
            remove_pods(inventory, &reference);
            if runs && let Some(pod) = pod_of(&object) {
                inventory.put(Object::Pod(pod.into()));
            }
        }
        (Object::Custom(custom), _) => replace_in_list(inventory, &reference, Some(custom.clone())),
        _ => {}
    }
    inventory.put(object);
}

fn with_others(own: &Labels, others: &Labels) -> Labels {
    let all = own
        .iter()
        .chain(others.iter().filter(|(key, _)| !own.has(key)));
    Labels::new(
        all.map(|(key, value)| (key.clone(), value.clone()))
            .collect(),
    )
}

/// Removes an object, and what it generates.
pub(crate) fn remove(inventory: &mut Inventory, manifest: &Value) {
    for object in [object_of(manifest)]
        .into_iter()
        .chain(owned_secret(manifest))
    {
        remove_pods(inventory, &object);
        replace_in_list(inventory, &object, None);
        inventory.forget(&object);
        inventory.set_checked(object, Lookup::Absent);
    }
}

fn remove_pods(inventory: &mut Inventory, workload: &ObjectRef) {
    let pods = inventory
        .pods
        .in_namespace(&workload.key.namespace)
        .map(|pod| pod.reference());
    for pod in pods
        .filter(|pod| inventory.workload_of(pod) == *workload)
        .collect::<Vec<_>>()
    {
        inventory.forget(&pod);
    }
}

/// Updates a list that was read on demand, such as that of the RoleBindings.
fn replace_in_list(inventory: &mut Inventory, object: &ObjectRef, new: Option<Arc<Custom>>) {
    let key = DetailKey::List {
        kind: object.kind.clone(),
        namespace: object.key.namespace.clone(),
    };
    if let Some(Lookup::Found(Detail::List(list))) = inventory.details().get(&key) {
        let list = list
            .iter()
            .filter(|other| other.meta.key != object.key)
            .cloned()
            .chain(new)
            .collect();
        inventory
            .details_mut()
            .put(key, Lookup::Found(Detail::List(list)));
    }
}

/// Returns the Secret that is deleted with an object.
pub(super) fn owned_secret(manifest: &Value) -> Option<ObjectRef> {
    Writer::declared(manifest)?.owned_secret()
}

/// Returns the Secret that an ExternalSecret deletes, because it gets another target.
pub(super) fn replaced_secret(change: Changed<'_>) -> Option<ObjectRef> {
    let old = owned_secret(change.before)?;
    let new = owned_secret(change.after)?;
    (old != new).then_some(old)
}

/// Records what becomes of the Secret that a writer had before a change.
pub(crate) fn leave_secret(inventory: &mut Inventory, change: Changed<'_>) {
    if let Some(secret) = replaced_secret(change) {
        inventory.forget(&secret);
        inventory.set_checked(secret, Lookup::Absent);
    } else if let Some(writer) = Writer::declared(change.before)
        && writer.writing() == Writing::Creates
        && let Some(secret) = writer.secret()
    {
        inventory.set_checked(secret, Lookup::Found(()));
    }
}

/// Adds the Secrets that operators generate from some manifests. Key names are not encrypted.
pub(crate) fn generate_secrets(inventory: &mut Inventory, manifests: &[&Value]) {
    let writers: Vec<(ObjectRef, Writer<'_>)> = manifests
        .iter()
        .filter_map(|manifest| Writer::declared(manifest))
        .filter_map(|writer| Some((writer.secret()?, writer)))
        .collect();
    for (secret, _) in &writers {
        let own = || {
            writers
                .iter()
                .filter(|(other, _)| other == secret)
                .map(|(_, writer)| writer)
        };
        let is_created = own().any(|writer| writer.writing() != Writing::Merges);
        let keys = if is_created {
            own().map(Writer::keys).collect::<Option<Vec<_>>>()
        } else {
            None
        };
        let data = keys.map(|keys| SecretData {
            values: keys
                .concat()
                .into_iter()
                .map(|key| (key.into(), None))
                .collect(),
            changed: None,
        });
        let detail = data.map_or_else(
            || Lookup::NotRead("an operator writes it".into()),
            |data| Lookup::Found(Detail::Secret(data.into())),
        );
        inventory
            .details_mut()
            .put(DetailKey::Secret(secret.key.clone()), detail);
        if is_created {
            inventory.set_checked(secret.clone(), Lookup::Found(()));
        }
    }
}

//! The cluster as it is with some manifests applied.

use std::sync::Arc;

use serde_json::Value;

use crate::{
    domain::{
        Custom, Freshness, Key, Kind, Labels, Lookup, Object, ObjectRef, SecretData, Time,
        declared::manifest::{annotation, kind, namespace, object_of},
        json::{items, name, text},
    },
    insight::diagnosis::preview::pod_of,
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
            if let Some(pod) = pod_of(&object).filter(|_| runs) {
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

/// Returns the Secret that an object writes to.
pub(crate) fn written_secret(manifest: &Value) -> Option<ObjectRef> {
    let spec = &manifest["spec"];
    let target = match kind(manifest) {
        "SealedSecret" => name(manifest),
        "ExternalSecret" => spec["target"]["name"].as_str().unwrap_or(name(manifest)),
        "Certificate" => text(&spec["secretName"]),
        _ => return None,
    };
    Some(Kind::Secret.at(&Key::new(namespace(manifest), target)))
}

fn creates_secret(manifest: &Value) -> bool {
    !matches!(
        text(&manifest["spec"]["target"]["creationPolicy"]),
        "Merge" | "None"
    )
}

/// Returns the Secret that is deleted with an object.
pub(super) fn owned_secret(manifest: &Value) -> Option<ObjectRef> {
    let is_owner = kind(manifest) != "Certificate"
        && matches!(
            text(&manifest["spec"]["target"]["creationPolicy"]),
            "" | "Owner"
        )
        && !manifest["metadata"]["annotations"]
            .to_string()
            .contains("sealedsecrets.bitnami.com/skip-set-owner-references");
    written_secret(manifest).filter(|_| is_owner)
}

/// Returns the keys that an object writes to its Secret, if the manifest tells them all.
fn written_keys(manifest: &Value) -> Option<Vec<&str>> {
    fn keys(map: &Value) -> impl Iterator<Item = &str> {
        map.as_object()
            .into_iter()
            .flat_map(|map| map.keys().map(String::as_str))
    }
    let (spec, template) = (&manifest["spec"], &manifest["spec"]["target"]["template"]);
    match kind(manifest) {
        "SealedSecret"
            if annotation(&spec["template"], "sealedsecrets.bitnami.com/patch").is_empty() =>
        {
            Some(
                keys(&spec["encryptedData"])
                    .chain(keys(&spec["template"]["data"]))
                    .collect(),
            )
        }
        "ExternalSecret" if template["templateFrom"].is_array() => None,
        "ExternalSecret" if template["data"].is_object() && template["mergePolicy"] != "Merge" => {
            Some(keys(&template["data"]).collect())
        }
        "ExternalSecret" if items(&spec["dataFrom"]).is_empty() => Some(
            items(&spec["data"])
                .iter()
                .map(|entry| text(&entry["secretKey"]))
                .chain(keys(&template["data"]))
                .collect(),
        ),
        _ => None,
    }
}

/// Adds the Secrets that operators generate from some manifests. Key names are not encrypted.
pub(crate) fn generate_secrets(inventory: &mut Inventory, manifests: &[&Value]) {
    let writers: Vec<(ObjectRef, &Value)> = manifests
        .iter()
        .filter_map(|manifest| Some((written_secret(manifest)?, *manifest)))
        .collect();
    for (secret, _) in &writers {
        let own = || {
            writers
                .iter()
                .filter(|(other, _)| other == secret)
                .map(|(_, writer)| *writer)
        };
        let is_created = own().any(creates_secret);
        let keys = own()
            .map(written_keys)
            .collect::<Option<Vec<_>>>()
            .filter(|_| is_created);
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

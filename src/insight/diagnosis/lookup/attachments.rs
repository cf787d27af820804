//! The NetworkAttachmentDefinitions of a pod.

use serde_json::Value;

use crate::{
    domain::{Object, ObjectRef, Pod},
    inventory::Inventory,
};

pub(crate) const KIND: &str = "NetworkAttachmentDefinition";
const ANNOTATION: &str = "k8s.v1.cni.cncf.io/networks";

/// Returns those that a pod asks for, in a JSON list or as `[NAMESPACE/]NAME[@INTERFACE]` with commas.
pub(crate) fn of(pod: &Pod) -> Vec<ObjectRef> {
    let Some(text) = pod.meta.annotations.get(ANNOTATION) else {
        return Vec::new();
    };
    let own = pod.meta.namespace().as_str();
    if let Ok(Value::Array(items)) = serde_json::from_str(text) {
        let named = items.iter().filter_map(|item| {
            let namespace = item["namespace"].as_str().unwrap_or(own);
            Some(ObjectRef::new(KIND, namespace, item["name"].as_str()?))
        });
        return named.collect();
    }
    let names = text
        .split(',')
        .filter_map(|item| item.trim().split('@').next());
    let named = names.filter(|name| !name.is_empty()).map(|name| {
        let (namespace, name) = name.split_once('/').unwrap_or((own, name));
        ObjectRef::new(KIND, namespace, name)
    });
    named.collect()
}

/// Returns the CNI configuration of one, if it was read.
pub(crate) fn config(inventory: &Inventory, attachment: &ObjectRef) -> Option<Value> {
    let Object::Custom(found) = inventory.any_object(attachment)? else {
        return None;
    };
    serde_json::from_str(found.text("spec.config")?).ok()
}

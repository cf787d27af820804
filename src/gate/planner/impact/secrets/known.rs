//! The Secrets that other objects show to exist, where Secrets are not listed.

use std::collections::BTreeMap;

use super::{keys::active_key_labels, status::WriterStatus};
use crate::{
    domain::{Custom, Key, Labels},
    gate::planner::impact::ownership::EVERY_NAME,
    insight::graph::{
        Graph,
        secrets::{SOURCE_KINDS, Source},
    },
    inventory::Inventory,
};

/// Returns all stores and issuers.
pub(super) fn sources(inventory: &Inventory) -> impl Iterator<Item = &Custom> {
    let tables = SOURCE_KINDS
        .iter()
        .filter_map(|kind| inventory.custom(kind));
    tables
        .flat_map(|table| table.iter())
        .map(|source| &**source)
}

/// Returns the sealing keys, the Secrets of writers and those of stores and issuers, each with its
/// labels if they can be told. Keys that were not read are one Secret, such as `sealed-secrets-key*`.
pub(in crate::gate) fn known_secrets(inventory: &Inventory) -> BTreeMap<Key, Option<Labels>> {
    let graph = Graph::new(inventory);
    let mut known = BTreeMap::new();
    for source in sources(inventory).filter_map(Source::of) {
        let credentials = graph.credentials(&source);
        let secrets = credentials.iter().filter_map(|needed| needed.secret());
        known.extend(secrets.map(|secret| (secret, None)));
    }
    for object in graph.writers(None) {
        if let Some(status) = WriterStatus::of(object) {
            known.insert(status.secret.clone(), Some(status.secret_labels(inventory)));
        }
    }
    for controller in graph.sealing_controllers() {
        let namespace = controller.namespace();
        let Some(keys) = inventory.sealing_keys(namespace).found() else {
            let name = format!("{}{EVERY_NAME}", controller.key_prefix());
            known.insert(Key::new(namespace, &name), Some(active_key_labels()));
            continue;
        };
        for key in keys {
            known.insert(Key::new(namespace, &key.name), Some(key.labels()));
        }
    }
    known
}

//! The secret store of the ExternalSecrets, and the names that the neighbours give their items in it.

use serde::Serialize;
use serde_json::Value;

use super::{
    Site, Syntax,
    conventions::{Comparison, Example, Names, applications, commonest, mentions, parts},
    neighbours::origin,
    provider::Provider,
};
use crate::{
    domain::{Declared, distinct, distinct_by, json::text},
    insight::graph::secrets::Writer,
};

const CLUSTER_STORE: &str = "ClusterSecretStore";
/// Stands for every field of an item that an ExternalSecret extracts whole.
const EXTRACTED: &str = "extracted";

/// A `secretStoreRef`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Store {
    pub kind: &'static str,
    pub name: String,
}

impl Store {
    pub(super) fn of_cluster(name: &str) -> Self {
        Self {
            kind: CLUSTER_STORE,
            name: name.to_owned(),
        }
    }

    /// Returns the store of the neighbours, otherwise the only ClusterSecretStore, or the only one for passwords.
    pub(super) fn usual(site: Site<'_>, namespace: &str, notes: &mut Vec<String>) -> Option<Self> {
        let usual = site.usual(namespace, |object| {
            let mut stores = Self::used_by(object);
            stores.retain(|store| store.kind == CLUSTER_STORE || object.namespace == namespace);
            stores
        });
        let (store, source) = match usual {
            Some(usual) => (usual.value, usual.file),
            None => Self::only(site, notes)?,
        };
        notes.push(origin(&format!("{} {}", store.kind, store.name), source));
        Some(store)
    }

    /// Returns the ClusterSecretStore that needs no choice, and where it was found.
    fn only<'a>(site: Site<'a>, notes: &mut Vec<String>) -> Option<(Self, &'a str)> {
        let declared = site
            .declared(CLUSTER_STORE)
            .map(|store| (store.name.as_str(), store.file.as_str()));
        let live = site
            .inventory
            .custom(CLUSTER_STORE)
            .into_iter()
            .flat_map(|table| table.keys());
        let live = live.map(|key| (&*key.name, "the cluster"));
        let mut names = Vec::new();
        for mut stores in [Vec::from_iter(declared), Vec::from_iter(live)] {
            stores.retain(|(name, _)| Syntax::Subdomain.accepts(name));
            stores = distinct_by(stores, |(name, _)| *name).collect();
            names.extend(stores.iter().map(|(name, _)| *name));
            if stores.len() > 1 {
                stores.retain(|(name, _)| {
                    Self::of_cluster(name).provider(site, "").reads_passwords()
                });
            }
            if let [(name, source)] = stores[..] {
                return Some((Self::of_cluster(name), source));
            }
        }
        if !names.is_empty() {
            let names: Vec<&str> = distinct(names).collect();
            notes.push(format!(
                "The Secret is sealed, because no neighbour uses a store. --secret-store chooses one of {}.",
                names.join(", ")
            ));
        }
        None
    }

    /// Returns the stores of an ExternalSecret, the default one first.
    fn used_by(object: &Declared) -> Vec<Self> {
        let sources = Writer::declared(&object.manifest).map(|writer| writer.sources());
        let stores = sources.into_iter().flatten().filter_map(|source| {
            let kind = [CLUSTER_STORE, "SecretStore"]
                .into_iter()
                .find(|kind| source.object.kind == *kind)?;
            Some(Self {
                kind,
                name: source.object.key.name.to_string(),
            })
        });
        stores
            .filter(|store| Syntax::Subdomain.accepts(&store.name))
            .collect()
    }

    /// Returns its provider, from the checkout or else from the cluster.
    pub(super) fn provider(&self, site: Site<'_>, namespace: &str) -> Provider {
        let is_cluster_wide = self.kind == CLUSTER_STORE;
        let mut declared = site.declared(self.kind);
        if let Some(store) = declared.find(|store| {
            store.name == self.name && (is_cluster_wide || store.namespace == namespace)
        }) {
            return Provider::of(&store.manifest["spec"]);
        }
        let namespace = if is_cluster_wide { "" } else { namespace };
        let live = site
            .inventory
            .custom(self.kind)
            .and_then(|table| table.find(namespace, &self.name));
        live.map_or(Provider::Any, |store| Provider::of(&store.body["spec"]))
    }

    /// Returns the `remoteRef` for the variable `key` of the Secret `secret`. `is_only` says that the
    /// application has no other, so that the name of the application is enough for the item.
    pub(super) fn reference(
        &self,
        site: Site<'_>,
        (namespace, name): (&str, &str),
        (secret, key): (&str, &str),
        is_only: bool,
    ) -> Vec<(String, String)> {
        let mut entries = Vec::new();
        for object in site
            .checkout
            .iter()
            .filter(|neighbour| Self::used_by(neighbour).first() == Some(self))
        {
            let names = Names::of(object, (namespace, name)).also(&object.name, secret);
            let own = references(object).into_iter();
            entries.extend(own.map(|(old, value)| (value, names.clone().renaming(old, key))));
        }
        let all: Vec<Example<'_>> = entries
            .iter()
            .map(|(value, names)| Example { value, names })
            .collect();
        let usual = |field: &str| {
            let values = parts(&all, |one| Some(&one[field])).unwrap_or_default();
            commonest(&values)
        };
        let with_property = all.iter().filter(|one| one.value["property"].is_string());
        let provider = self.provider(site, namespace);
        let has_property = provider
            .has_own_property()
            .unwrap_or(with_property.count() * 2 > all.len());
        let property = if has_property {
            usual("property")
        } else {
            None
        };
        // An item that the neighbours share is theirs, unless each has its own fields in it.
        let has_own_fields = property
            .as_ref()
            .is_some_and(|(one, _)| mentions(one, name));
        let item = usual("key").map(|(item, _)| item).filter(|item| {
            mentions(item, name)
                || mentions(item, key)
                || (has_own_fields && applications(&all) > 1)
        });
        let is_for_key = |text: &String| mentions(text, key);
        let folder = usual("folder").map_or_else(String::new, |(folder, _)| folder);
        let per_key = || {
            if mentions(&folder, name) {
                format!("{folder}{key}")
            } else {
                folder.clone()
                    + &format!("{name}_{key}")
                        .replace(['-', '.'], "_")
                        .to_uppercase()
            }
        };
        // The item or the property has to tell one variable from another.
        let (item, property) = match property {
            _ if provider == Provider::Login => {
                let item = item.filter(is_for_key);
                (item.unwrap_or_else(per_key), Some("password".to_owned()))
            }
            _ if provider == Provider::ItemAndField => (format!("{name}/{key}"), None),
            Some((fixed, count))
                if !is_for_key(&fixed) && (count > 1 || item.as_ref().is_some_and(is_for_key)) =>
            {
                let item = item.filter(|item| is_only || is_for_key(item));
                (item.unwrap_or_else(per_key), Some(fixed))
            }
            _ if has_property => {
                let property = property.map(|(one, _)| one).filter(is_for_key);
                let item = item.unwrap_or_else(|| {
                    if mentions(&folder, name) {
                        folder.trim_end_matches('/').to_owned()
                    } else {
                        format!("{folder}{name}")
                    }
                });
                (item, property.or_else(|| Some(key.to_owned())))
            }
            _ => (item.filter(is_for_key).unwrap_or_else(per_key), None),
        };
        let item = match provider {
            Provider::Dashed => item.replace(['_', '.'], "-"),
            _ => item,
        };
        let mut reference = vec![("key".to_owned(), item)];
        reference.extend(property.map(|property| ("property".to_owned(), property)));
        let comparison = Comparison {
            assumes_patterns: false,
            skipped: &["folder", "key", "property", "version"],
        };
        if let Some(Value::Object(others)) = comparison.shared("remoteRef", &all)
            && applications(&all) > 1
        {
            let others = others.into_iter();
            reference.extend(
                others.filter_map(|(field, value)| Some((field, value.as_str()?.to_owned()))),
            );
        }
        reference
    }
}

/// Returns each key of an ExternalSecret with its `remoteRef`, and in that the `folder` of the item.
fn references(object: &Declared) -> Vec<(&str, Value)> {
    let entries = object.items("/spec/data").iter();
    let entries = entries.filter(|entry| entry["sourceRef"].is_null());
    let entries = entries.map(|entry| (text(&entry["secretKey"]), entry["remoteRef"].clone()));
    let extracted = object.items("/spec/dataFrom").iter().filter_map(|source| {
        let mut reference = source["extract"].as_object()?.clone();
        reference.insert("property".to_owned(), EXTRACTED.into());
        Some((EXTRACTED, Value::Object(reference)))
    });
    let references = entries.chain(extracted).filter_map(|(key, mut reference)| {
        let item = reference["key"].as_str()?;
        let folder = item[..item.rfind('/').map_or(0, |at| at + 1)].to_owned();
        reference["folder"] = folder.into();
        Some((key, reference))
    });
    references.collect()
}

//! The secret store of the ExternalSecrets, and the names that the neighbours give their items in it.

use serde::Serialize;
use serde_json::Value;

use super::{
    Site, Syntax,
    conventions::{Comparison, Example, Names, applications, commonest, mentions, parts},
    neighbours::origin,
};
use crate::domain::{Declared, json::text};

pub(super) const CLUSTER_STORE: &str = "ClusterSecretStore";
/// Stands for every field of an item that an ExternalSecret extracts whole.
const EXTRACTED: &str = "extracted";

/// A `secretStoreRef`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub(super) struct Store<'a> {
    pub kind: &'a str,
    pub name: &'a str,
}

impl<'a> Store<'a> {
    /// Returns the store of the neighbours, otherwise the only ClusterSecretStore.
    pub(super) fn usual(site: Site<'a>, namespace: &str, notes: &mut Vec<String>) -> Option<Self> {
        let usual = site.usual(namespace, |object| {
            let store = Self::of(object)?;
            (store.kind == CLUSTER_STORE || object.namespace == namespace).then_some(store)
        });
        let only = || {
            let mut declared = site.declared(CLUSTER_STORE);
            let first = declared.next();
            let first = first.filter(|first| declared.all(|one| one.name == first.name));
            let first = first.filter(|one| Syntax::Subdomain.accepts(&one.name));
            let in_checkout = first.map(|one| (one.name.as_str(), one.file.as_str()));
            let (name, source) =
                in_checkout.or_else(|| Some((site.only(CLUSTER_STORE)?, "the cluster")))?;
            let kind = CLUSTER_STORE;
            Some((Self { kind, name }, source))
        };
        let (store, source) = usual.map(|usual| (usual.value, usual.file)).or_else(only)?;
        notes.push(origin(&format!("{} {}", store.kind, store.name), source));
        Some(store)
    }

    fn of(object: &'a Declared) -> Option<Self> {
        let name = object.text("/spec/secretStoreRef/name")?;
        let kind = match object.text("/spec/secretStoreRef/kind") {
            Some(CLUSTER_STORE) => CLUSTER_STORE,
            _ => "SecretStore",
        };
        Syntax::Subdomain
            .accepts(name)
            .then_some(Self { kind, name })
    }

    /// Whether the checkout has the store, and its provider looks a value up by its property.
    fn needs_property(self, site: Site<'_>) -> bool {
        site.checkout.iter().any(|store| {
            store.kind() == self.kind
                && store.name == self.name
                && store.manifest["spec"]
                    .to_string()
                    .contains(".remoteRef.property")
        })
    }

    /// Returns the `remoteRef` for the variable `key` of the Secret `secret`. `is_only` says that the
    /// application has no other, so that the name of the application is enough for the item.
    pub(super) fn reference(
        self,
        site: Site<'_>,
        (namespace, name): (&str, &str),
        (secret, key): (&str, &str),
        is_only: bool,
    ) -> Vec<(String, String)> {
        let mut entries = Vec::new();
        for object in site
            .checkout
            .iter()
            .filter(|one| Store::of(one) == Some(self))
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
        let has_property = with_property.count() * 2 > all.len() || self.needs_property(site);
        let property = usual("property").filter(|_| has_property);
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
        let per_key = || match mentions(&folder, name) {
            true => format!("{folder}{key}"),
            false => {
                folder.clone()
                    + &format!("{name}_{key}")
                        .replace(['-', '.'], "_")
                        .to_uppercase()
            }
        };
        // The item or the property has to tell one variable from another.
        let (item, property) = match property {
            Some((fixed, count))
                if !is_for_key(&fixed) && (count > 1 || item.as_ref().is_some_and(is_for_key)) =>
            {
                let item = item.filter(|item| is_only || is_for_key(item));
                (item.unwrap_or_else(per_key), Some(fixed))
            }
            _ if has_property => {
                let property = property.map(|(one, _)| one).filter(is_for_key);
                let item = item.unwrap_or_else(|| match mentions(&folder, name) {
                    true => folder.trim_end_matches('/').to_owned(),
                    false => format!("{folder}{name}"),
                });
                (item, property.or_else(|| Some(key.to_owned())))
            }
            _ => (item.filter(is_for_key).unwrap_or_else(per_key), None),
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

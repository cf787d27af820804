//! Details that are read on demand, because they are too large or too sensitive to watch.

use std::{
    collections::BTreeMap,
    hash::{DefaultHasher, Hash, Hasher},
    sync::{Arc, LazyLock},
};

use super::Inventory;
use crate::domain::{
    ConfigData, Custom, Key, Kind, Lookup, Object, ObjectRef, Recorder, SecretData, Text,
};

/// Masking is slow, and a dump has many large ConfigMaps that no diagnosis opens.
type LazyConfigData = LazyLock<ConfigData, Box<dyn FnOnce() -> ConfigData + Send>>;

/// Names something that is read on demand.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum DetailKey {
    ConfigMap(Key),
    Secret(Key),
    /// All objects of a kind outside [`Kind`]. The namespace is empty for a cluster-scoped kind.
    List {
        kind: Text,
        namespace: Text,
    },
}

impl DetailKey {
    const fn namespace(&self) -> &Text {
        match self {
            Self::ConfigMap(key) | Self::Secret(key) => &key.namespace,
            Self::List { namespace, .. } => namespace,
        }
    }
}

/// What was read for a [`DetailKey`].
#[derive(Clone, Debug)]
pub(crate) enum Detail {
    /// With a hash of what it is made from, so that a repeated read is not masked again to compare it.
    ConfigMap(Arc<LazyConfigData>, u64),
    Secret(Arc<SecretData>),
    List(Arc<[Arc<Custom>]>),
}

impl Detail {
    /// Returns the contents of a ConfigMap, which `read` makes from `source` when they are first used.
    pub(crate) fn config_map<S: Hash + Send + 'static>(
        source: S,
        read: fn(S) -> ConfigData,
    ) -> Self {
        let mut hasher = DefaultHasher::new();
        source.hash(&mut hasher);
        Self::ConfigMap(
            Arc::new(LazyLock::new(Box::new(move || read(source)))),
            hasher.finish(),
        )
    }
}

impl PartialEq for Detail {
    fn eq(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::ConfigMap(_, left), Self::ConfigMap(_, right)) => left == right,
            (Self::Secret(left), Self::Secret(right)) => left == right,
            (Self::List(left), Self::List(right)) => left == right,
            _ => false,
        }
    }
}

/// The details that were asked for, each with the answer.
#[derive(Clone, Debug, Default)]
pub(crate) struct Details {
    entries: Arc<BTreeMap<DetailKey, Lookup<Detail>>>,
    /// The number of changes in each namespace. Cluster-scoped kinds count under the empty name.
    changes: Arc<BTreeMap<Text, u64>>,
    version: u64,
    pub(super) recorder: Recorder,
}

impl Details {
    /// Stores an answer. An answer that is already stored is no change.
    pub(crate) fn put(&mut self, key: DetailKey, answer: Lookup<Detail>) {
        if self.entries.get(&key) != Some(&answer) {
            self.record_change(&key);
            Arc::make_mut(&mut self.entries).insert(key, answer);
        }
    }

    pub(crate) fn forget(&mut self, key: &DetailKey) {
        if Arc::make_mut(&mut self.entries).remove(key).is_some() {
            self.record_change(key);
        }
    }

    pub(crate) fn get(&self, key: &DetailKey) -> Option<&Lookup<Detail>> {
        // Every namespace depends on the cluster-scoped lists.
        if !key.namespace().is_empty() {
            self.recorder.namespace(key.namespace());
        }
        self.entries.get(key)
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&DetailKey, &Lookup<Detail>)> {
        self.recorder.cluster();
        self.entries.iter()
    }

    /// Returns the objects in the lists of a namespace, or with `None` in all lists. The caller
    /// records the read.
    pub(super) fn listed_in(&self, namespace: Option<&str>) -> impl Iterator<Item = &Arc<Custom>> {
        let kind = Text::new();
        let first = Text::new();
        let lists = self.entries.range(
            DetailKey::List {
                kind,
                namespace: first,
            }..,
        );
        let lists =
            lists.filter(move |(key, _)| namespace.is_none_or(|own| key.namespace() == own));
        lists.flat_map(|(_, answer)| match answer {
            Lookup::Found(Detail::List(list)) => &list[..],
            _ => &[],
        })
    }

    /// Returns a counter that grows with every change.
    pub(crate) const fn version(&self) -> u64 {
        self.version
    }

    /// Returns a counter that grows with every change that a namespace may depend on.
    pub(super) fn changes_in(&self, namespace: &str) -> u64 {
        let count = |namespace| self.changes.get(namespace).copied().unwrap_or_default();
        count(namespace) + count("")
    }

    fn record_change(&mut self, key: &DetailKey) {
        let changes = Arc::make_mut(&mut self.changes);
        *changes.entry(key.namespace().clone()).or_default() += 1;
        self.version += 1;
    }
}

impl Inventory {
    /// Returns the contents of a ConfigMap.
    pub(crate) fn config_data(&self, key: &Key) -> Lookup<&ConfigData> {
        let detail = self.detail(&DetailKey::ConfigMap(key.clone()));
        let detail = detail.unwrap_or_else(|| {
            let object = self.look_up(Kind::ConfigMap, &self.config_maps, key);
            object.and_then(|_| not_collected())
        });
        detail.and_then(|detail| match detail {
            Detail::ConfigMap(data, _) => Lookup::Found(&***data),
            Detail::Secret(_) | Detail::List(_) => not_collected(),
        })
    }

    /// Returns the keys of a Secret, with what may be known of their values.
    pub(crate) fn secret_data(&self, key: &Key) -> Lookup<&SecretData> {
        let detail = self.detail(&DetailKey::Secret(key.clone()));
        let detail = detail.unwrap_or_else(|| {
            let object = self.look_up(Kind::Secret, &self.secrets, key);
            object.and_then(|_| not_collected())
        });
        detail.and_then(|detail| match detail {
            Detail::Secret(data) => Lookup::Found(&**data),
            Detail::ConfigMap(..) | Detail::List(_) => not_collected(),
        })
    }

    /// Returns all objects of a kind outside [`Kind`] in a namespace, which is empty for a
    /// cluster-scoped kind. The list is absent if the server has no such kind.
    pub(crate) fn list_of(&self, kind: &str, namespace: &str) -> Lookup<Vec<&Custom>> {
        let key = DetailKey::List {
            kind: kind.into(),
            namespace: namespace.into(),
        };
        if let Some(detail) = self.detail(&key) {
            return detail.and_then(|detail| match detail {
                Detail::List(list) => Lookup::Found(list.iter().map(|item| &**item).collect()),
                Detail::ConfigMap(..) | Detail::Secret(_) => not_collected(),
            });
        }
        let table = self.custom(kind).into_iter();
        let objects = table.flat_map(|table| table.in_namespace(namespace));
        let objects: Vec<&Custom> = objects.map(|object| &**object).collect();
        let is_covered = !objects.is_empty() || self.may_cover(namespace);
        if self.is_listed(kind) && is_covered {
            Lookup::Found(objects)
        } else {
            not_collected()
        }
    }

    /// Like [`Self::object`], but also searches the lists that were read on demand.
    pub(crate) fn any_object(&self, reference: &ObjectRef) -> Option<Object> {
        self.object(reference).or_else(|| {
            let kind = reference.kind.clone();
            let namespace = reference.key.namespace.clone();
            let Detail::List(list) = self.detail(&DetailKey::List { kind, namespace })?.found()?
            else {
                return None;
            };
            let found = list.iter().find(|one| one.meta.key == reference.key);
            found.cloned().map(Object::Custom)
        })
    }

    /// The details that were read on demand.
    pub(crate) const fn details(&self) -> &Details {
        &self.details
    }

    pub(crate) const fn details_mut(&mut self) -> &mut Details {
        &mut self.details
    }

    fn detail(&self, key: &DetailKey) -> Option<Lookup<&Detail>> {
        self.details.get(key).map(Lookup::as_ref)
    }
}

fn not_collected<T>() -> Lookup<T> {
    Lookup::NotRead("not collected".into())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_config_map_that_is_read_again_is_compared_without_masking_it() {
        let mut details = Details::default();
        let versions = ["a", "a", "b"].map(|text| {
            let detail = Detail::config_map(text, |_| unreachable!("nothing uses its contents"));
            details.put(
                DetailKey::ConfigMap(ObjectRef::new("ConfigMap", "media", "app").key),
                Lookup::Found(detail),
            );
            details.version()
        });
        assert_eq!(versions, [1, 1, 2]);
    }
}

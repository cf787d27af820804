//! The keys of Sealed Secrets. They are Secrets, of which only the names, labels and ages are known.

use std::sync::Arc;

use serde::{Deserialize, Serialize};

use super::Inventory;
use crate::domain::{Kind, Labels, Lookup, Meta, ReadState, Text, Time};

pub(crate) const SEALING_KEY_LABEL: &str = "sealedsecrets.bitnami.com/sealed-secrets-key";
/// The name of the keys among the kinds that were not read.
pub(super) const SEALING_KEYS: &str = "sealing keys";

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SealingKey {
    pub name: Text,
    pub created: Option<Time>,
    labels: Vec<(Text, Text)>,
}

impl SealingKey {
    /// Returns the key that a Secret is, if it has the label.
    pub(crate) fn of(secret: &Meta) -> Option<Self> {
        if !secret.labels.has(SEALING_KEY_LABEL) {
            return None;
        }
        let labels = secret.labels.iter();
        Some(Self {
            name: secret.name().clone(),
            created: secret.created.time(),
            labels: labels
                .map(|(name, value)| (name.clone(), value.clone()))
                .collect(),
        })
    }

    pub(crate) fn labels(&self) -> Labels {
        Labels::new(self.labels.clone())
    }

    /// Whether the controller loads it when it starts. Another value of the label retires a key.
    pub(crate) fn is_active(&self) -> bool {
        self.labels().is(SEALING_KEY_LABEL, "active")
    }
}

/// A key that a watch has seen go.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DeletedKey {
    pub name: Text,
    /// The last time at which it is known to have existed.
    pub seen: Time,
}

/// The keys in the namespace of a controller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyList {
    pub namespace: Text,
    pub state: ReadState,
    pub present: Vec<SealingKey>,
    pub deleted: Vec<DeletedKey>,
}

impl KeyList {
    pub(crate) const fn loading(namespace: Text) -> Self {
        Self {
            namespace,
            state: ReadState::Loading,
            present: Vec::new(),
            deleted: Vec::new(),
        }
    }

    /// Takes the keys that exist now. Those that are missing were last seen at `seen`.
    pub(crate) fn replace(&mut self, present: Vec<SealingKey>, seen: Time) {
        let is_present = |name: &Text| present.iter().any(|key| key.name == *name);
        let former = self.present.drain(..).map(|key| key.name);
        self.deleted
            .extend(former.map(|name| DeletedKey { name, seen }));
        self.deleted.retain(|key| !is_present(&key.name));
        self.present = present;
        self.state = ReadState::Listed;
    }

    /// Returns why the keys are not known, if they are not.
    pub(super) fn why_not_read(&self) -> Option<String> {
        match &self.state {
            ReadState::Forbidden => Some(format!(
                "forbidden: cannot list secrets in {}",
                self.namespace
            )),
            state => state.incomplete_reason(),
        }
    }
}

impl Inventory {
    /// Returns the keys in a namespace: those that were listed, or those among the Secrets of a dump.
    pub(crate) fn sealing_keys(&self, namespace: &str) -> Lookup<Vec<SealingKey>> {
        if let Some(list) = self.key_lists.get(namespace) {
            return match list.why_not_read() {
                Some(reason) => Lookup::NotRead(reason.into()),
                None => Lookup::Found(list.present.clone()),
            };
        }
        if let Some(reason) = self.why_not_read(Kind::Secret, namespace) {
            return Lookup::NotRead(reason);
        }
        // The Secrets of one other namespace do not show that this one has none.
        let mut namespaces = self.secrets.keys().map(|secret| &secret.namespace);
        let first = namespaces.next();
        if first.is_none_or(|first| first != namespace && namespaces.all(|other| other == first)) {
            return Lookup::NotRead(format!("not collected in {namespace}").into());
        }
        let secrets = self.secrets.in_namespace(namespace);
        let keys = secrets.filter_map(|secret| SealingKey::of(&secret.meta));
        Lookup::Found(keys.collect())
    }

    /// Returns the keys in a namespace that were seen to go after a time.
    pub(crate) fn keys_deleted_since(&self, namespace: &str, since: Time) -> Vec<Text> {
        let lists = self.key_lists.get(namespace).into_iter();
        lists
            .flat_map(|list| &list.deleted)
            .filter(|key| key.seen > since)
            .map(|key| key.name.clone())
            .collect()
    }

    /// Returns a list for each namespace in which a controller was seen.
    pub(crate) fn key_lists(&self) -> impl Iterator<Item = &KeyList> {
        self.key_lists.values()
    }

    pub(crate) fn put_key_list(&mut self, list: KeyList) {
        Arc::make_mut(&mut self.key_lists).insert(list.namespace.clone(), list);
        self.changes.record_global();
    }
}

//! Translates wire types to domain types. Shares strings and templates, and drops fields that are
//! never read.

mod claim;
mod cluster;
mod event;
mod managers;
mod meta;
mod network;
mod node;
mod pod;
mod podspec;
mod podvolume;
mod replica;
mod storage;
mod workload;

use std::{
    collections::BTreeMap,
    hash::Hash,
    sync::{Arc, Mutex, PoisonError},
};

use hashbrown::HashSet;

pub(crate) use podspec::TOKEN_VOLUME;

use super::wire;
use crate::{
    domain::{
        self, CollectList, ConditionData, Container, Interner, Labels, List, Owner, PodSpec,
        ResourceList, Shared, Text, Which,
    },
    mask::Masked,
};

/// Fewer new values than this are not worth a sweep.
const MIN_GROWTH: usize = 2_000;

/// Translates the objects of one source and interns the values that they share.
#[derive(Debug, Default)]
pub(crate) struct Translator {
    strings: Interner,
    /// Texts that have passed the masking.
    messages: Interner,
    templates: HashSet<Arc<PodSpec>>,
    containers: HashSet<Arc<Container>>,
    labels: HashSet<Labels>,
    amounts: HashSet<ResourceList>,
    owners: HashSet<Shared<Owner>>,
    conditions: HashSet<Arc<ConditionData>>,
    container_identities: HashSet<Arc<Which>>,
    specs: replica::DecodedSpecs,
    /// Number of values that the last sweep left.
    swept_size: usize,
}

impl Translator {
    /// Interns a string.
    pub(crate) fn text(&mut self, text: &str) -> Text {
        self.strings.text(text)
    }

    /// Masks and interns a free text or a URL, so that no screen or report can show its secrets.
    pub(crate) fn message(&mut self, text: &str) -> Text {
        let known = self.messages.get(text);
        known.unwrap_or_else(|| self.messages.text(&Masked::message(text)))
    }

    /// Returns the interned name of a kind, qualified with its group if another group has a kind of
    /// that name.
    pub(crate) fn kind(&mut self, kind: &str, api_version: &str) -> Text {
        self.text(&domain::kind_name(kind, domain::group_of(api_version)))
    }

    pub(crate) fn texts<L: From<List<Text>>>(&mut self, texts: &[String]) -> L {
        let interned = texts.iter().map(|text| self.strings.text(text));
        interned.collect_list().into()
    }

    pub(crate) fn pairs(&mut self, map: &BTreeMap<String, String>) -> Labels {
        let pairs = map
            .iter()
            .map(|(key, value)| (self.strings.text(key), self.strings.text(value)))
            .collect();
        self.shared_pairs(pairs)
    }

    /// Interns key-value pairs. All pods of one template have the same ones.
    fn shared_pairs(&mut self, pairs: Vec<(Text, Text)>) -> Labels {
        let labels = Labels::new(pairs);
        self.labels
            .get_or_insert_with(&labels, Clone::clone)
            .clone()
    }

    pub(crate) fn resources(&mut self, map: &BTreeMap<String, wire::Quantity>) -> ResourceList {
        let list = ResourceList::new(
            map.iter()
                .map(|(name, amount)| (self.strings.text(name), amount.amount()))
                .collect(),
        );
        self.amounts.get_or_insert_with(&list, Clone::clone).clone()
    }

    /// Interns a container. A template and its pods usually have equal containers, even though the
    /// server adds to other parts of the pod spec.
    fn shared_container(&mut self, container: Container) -> Arc<Container> {
        intern(&mut self.containers, container)
    }

    /// Frees the values that no object uses any more, once there are half as many again as the last
    /// sweep left. A long-lived source calls this after its changes.
    pub(crate) fn sweep_if_grown(&mut self) {
        if self.size() > self.swept_size * 3 / 2 + MIN_GROWTH {
            self.sweep();
            self.swept_size = self.size();
        }
    }

    fn size(&self) -> usize {
        self.strings.len()
            + self.messages.len()
            + self.templates.len()
            + self.labels.len()
            + self.owners.len()
            + self.conditions.len()
    }

    fn sweep(&mut self) {
        self.specs.clear();
        self.templates
            .retain(|template| Arc::strong_count(template) > 1);
        self.containers
            .retain(|container| Arc::strong_count(container) > 1);
        self.labels.clear();
        self.amounts.clear();
        self.owners.clear();
        self.conditions.retain(|data| Arc::strong_count(data) > 1);
        self.container_identities
            .retain(|identity| Arc::strong_count(identity) > 1);
        self.strings.sweep();
        self.messages.sweep();
    }
}

/// Returns the shared instance equal to `new`, inserting it if there is none.
fn intern<T: Eq + Hash>(pool: &mut HashSet<Arc<T>>, new: T) -> Arc<T> {
    if let Some(existing) = pool.get(&new) {
        return existing.clone();
    }
    let new = Arc::new(new);
    pool.insert(new.clone());
    new
}

/// A translator shared by all kinds of one cluster, because a Deployment, its ReplicaSet and their
/// pods have the same template. The lock is held for one object at a time and never across an
/// `await`.
#[derive(Clone, Debug, Default)]
pub(crate) struct SharedTranslator(Arc<Mutex<Translator>>);

impl SharedTranslator {
    /// Locks the translator and runs `work` on it.
    pub(crate) fn with<T>(&self, work: impl FnOnce(&mut Translator) -> T) -> T {
        // A poisoned lock is safe to use: entries are inserted one at a time, so a panic leaves the
        // state consistent.
        work(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }
}

/// Converts an optional wire timestamp.
pub(crate) fn timestamp(time: Option<wire::Time>) -> Option<domain::Time> {
    time.and_then(wire::Time::timestamp)
}

#[cfg(test)]
mod tests;

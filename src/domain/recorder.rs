//! Records what a computation reads, so that its result can be kept until that changes.

use std::{
    collections::BTreeSet,
    mem::{replace, take},
    sync::{Arc, Mutex, PoisonError},
};

use super::{Kind, Text};

/// The parts of the inventory and of the logs that were read.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ReadSet {
    /// The namespaces whose objects were read. The empty name stands for custom objects and events
    /// without a namespace. None is added once `cluster` is set.
    pub namespaces: BTreeSet<Text>,
    /// The kinds that were listed in all namespaces. `None` stands for all custom objects.
    pub kinds: BTreeSet<Option<Kind>>,
    /// Whether a change of any object may matter.
    pub cluster: bool,
    /// Whether a change of usage may matter too.
    pub usage: bool,
    /// The hashes of the groups of logs that were read, such as those of one pod.
    pub logs: BTreeSet<u64>,
    /// Whether the text of every log was read.
    pub all_logs: bool,
    /// Whether the Applications that manage an object were looked up.
    pub apps: bool,
}

impl ReadSet {
    pub(crate) fn add_namespace(&mut self, namespace: &str) {
        if !self.cluster && !self.namespaces.contains(namespace) {
            self.namespaces.insert(namespace.into());
        }
    }

    pub(crate) fn add(&mut self, other: &Self) {
        self.cluster |= other.cluster;
        self.usage |= other.usage;
        self.all_logs |= other.all_logs;
        self.apps |= other.apps;
        self.kinds.extend(&other.kinds);
        self.logs.extend(&other.logs);
        for namespace in &other.namespaces {
            self.add_namespace(namespace);
        }
    }
}

/// Collects the reads of the tables that share it. The default one is off, and records nothing.
#[derive(Clone, Debug, Default)]
pub(crate) struct Recorder {
    reads: Option<Arc<Mutex<ReadSet>>>,
    /// The kind of the table that carries it, unless that has custom objects.
    kind: Option<Kind>,
}

/// A recorder is no part of the value that carries it.
impl PartialEq for Recorder {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Eq for Recorder {}

impl Recorder {
    pub(crate) fn on() -> Self {
        Self {
            reads: Some(Arc::default()),
            kind: None,
        }
    }

    /// Returns the recorder for the table of a kind.
    pub(crate) fn of_kind(&self, kind: Kind) -> Self {
        Self {
            reads: self.reads.clone(),
            kind: Some(kind),
        }
    }

    pub(crate) const fn is_on(&self) -> bool {
        self.reads.is_some()
    }

    fn edit<T>(&self, edit: impl FnOnce(&mut ReadSet) -> T) -> Option<T> {
        let mut reads = self
            .reads
            .as_ref()?
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        Some(edit(&mut reads))
    }

    pub(crate) fn namespace(&self, namespace: &str) {
        self.edit(|reads| reads.add_namespace(namespace));
    }

    pub(crate) fn cluster(&self) {
        self.edit(|reads| reads.cluster = true);
    }

    pub(crate) fn usage(&self) {
        self.edit(|reads| (reads.cluster, reads.usage) = (true, true));
    }

    pub(crate) fn whole_table(&self) {
        self.edit(|reads| reads.kinds.insert(self.kind));
    }

    pub(super) fn logs(&self, group: u64) {
        self.edit(|reads| reads.logs.insert(group));
    }

    pub(crate) fn all_logs(&self) {
        self.edit(|reads| reads.all_logs = true);
    }

    pub(crate) fn apps(&self) {
        self.edit(|reads| reads.apps = true);
    }

    /// Records the reads behind a result that was computed earlier.
    pub(crate) fn replay(&self, earlier: &ReadSet) {
        self.edit(|reads| reads.add(earlier));
    }

    /// Runs `work`, and returns what it read instead of recording it.
    pub(crate) fn capture<T>(&self, work: impl FnOnce() -> T) -> (T, ReadSet) {
        let outer = self.edit(take).unwrap_or_default();
        let result = work();
        let inner = self.edit(|reads| replace(reads, outer));
        (result, inner.unwrap_or_default())
    }
}

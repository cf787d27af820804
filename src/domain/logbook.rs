//! Container logs at hand, and why others are not.

use std::{collections::BTreeMap, hash::BuildHasher, sync::Arc};

use rustc_hash::FxBuildHasher;

use super::{Key, Text};

/// Which log.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LogKey {
    /// Namespace.
    pub namespace: Text,
    /// Pod.
    pub pod: Text,
    /// Container.
    pub container: Text,
    /// Of the container that ended before the present one.
    pub previous: bool,
}

impl LogKey {
    /// The present log of a container, or that of the one before it.
    #[must_use]
    pub fn of(pod: &Key, container: &Text, previous: bool) -> Self {
        Self {
            namespace: pod.namespace.clone(),
            pod: pod.name.clone(),
            container: container.clone(),
            previous,
        }
    }
}

/// Logs by container. What was never asked for is not in it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogBook {
    /// Each log, or why it cannot be had, with a hash of that.
    logs: BTreeMap<LogKey, (Result<Arc<str>, Text>, u64)>,
    /// The sum of all hashes.
    fingerprint: u64,
}

impl LogBook {
    /// An empty book.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Puts in a log, or why it cannot be had.
    pub fn put(&mut self, key: LogKey, log: Result<Arc<str>, Text>) {
        self.forget(&key);
        let hash = FxBuildHasher.hash_one((&key, &log));
        self.fingerprint = self.fingerprint.wrapping_add(hash);
        self.logs.insert(key, (log, hash));
    }

    /// Takes a log out.
    pub fn forget(&mut self, key: &LogKey) {
        if let Some((_, hash)) = self.logs.remove(key) {
            self.fingerprint = self.fingerprint.wrapping_sub(hash);
        }
    }

    /// The log, or why it cannot be had; `None` where nobody asked.
    #[must_use]
    pub fn get(
        &self,
        namespace: &str,
        pod: &str,
        container: &str,
        previous: bool,
    ) -> Option<Result<&str, &str>> {
        self.at(&LogKey {
            namespace: namespace.into(),
            pod: pod.into(),
            container: container.into(),
            previous,
        })
    }

    /// The same by its key.
    #[must_use]
    pub fn at(&self, key: &LogKey) -> Option<Result<&str, &str>> {
        self.logs
            .get(key)
            .map(|(log, _)| log.as_ref().map(|text| &**text).map_err(|why| &**why))
    }

    /// All logs of a pod that are at hand.
    pub fn of_pod<'a>(
        &'a self,
        namespace: &'a str,
        pod: &'a str,
    ) -> impl Iterator<Item = (&'a LogKey, &'a str)> {
        self.from(namespace, pod)
            .take_while(move |(key, _)| *key.pod == *pod)
            .filter_map(|(key, (log, _))| Some((key, log.as_deref().ok()?)))
    }

    /// All logs that are at hand.
    pub fn iter(&self) -> impl Iterator<Item = (&LogKey, &str)> {
        self.logs
            .iter()
            .filter_map(|(key, (log, _))| Some((key, log.as_deref().ok()?)))
    }

    /// The logs of a namespace, from those of a pod on.
    fn from<'a>(
        &'a self,
        namespace: &'a str,
        pod: &str,
    ) -> impl Iterator<Item = (&'a LogKey, &'a (Result<Arc<str>, Text>, u64))> + use<'a> {
        let first = LogKey::of(&Key::new(namespace, pod), &Text::default(), false);
        self.logs
            .range(first..)
            .take_while(move |(key, _)| *key.namespace == *namespace)
    }

    /// The logs of a namespace that were asked for.
    pub(crate) fn in_namespace<'a>(
        &'a self,
        namespace: &'a str,
    ) -> impl Iterator<Item = &'a LogKey> {
        self.from(namespace, "").map(|(key, _)| key)
    }

    /// A log that is at hand, with a hash of its text.
    pub(crate) fn hashed(&self, key: &LogKey) -> Option<(&str, u64)> {
        let (log, hash) = self.logs.get(key)?;
        Some((log.as_deref().ok()?, *hash))
    }

    /// Keeps only the last lines of a log, in so many bytes. It counts as the same log, so a digest of the whole
    /// that was made before stays valid.
    pub(crate) fn shorten(&mut self, key: &LogKey, bytes: usize) {
        if let Some((Ok(text), _)) = self.logs.get_mut(key)
            && let Some(from) = text.len().checked_sub(bytes).filter(|from| *from > 0)
        {
            let start = memchr::memchr(b'\n', &text.as_bytes()[from..]).map(|at| from + at + 1);
            *text = text[start.unwrap_or(text.len())..].into();
        }
    }

    /// Changes whenever a log does.
    pub(crate) const fn fingerprint(&self) -> u64 {
        self.fingerprint
    }

    /// Changes whenever a log of a namespace does.
    pub(crate) fn fingerprint_of(&self, namespace: &str) -> u64 {
        self.from(namespace, "")
            .fold(0, |sum, (_, (_, hash))| sum.wrapping_add(*hash))
    }

    /// How many logs are at hand.
    #[must_use]
    pub fn len(&self) -> usize {
        self.logs.values().filter(|(log, _)| log.is_ok()).count()
    }

    /// Whether there is none.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

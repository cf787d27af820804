//! Cache of container logs, and of the errors for logs that could not be fetched.

use std::{
    collections::{BTreeMap, BTreeSet},
    hash::BuildHasher,
    sync::Arc,
};

use rustc_hash::{FxBuildHasher, FxHashMap};

use super::{Key, Moment, ReadSet, Recorder, Text, Time};

/// Identifies a container log.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct LogKey {
    /// Namespace.
    pub namespace: Text,
    /// Pod.
    pub pod: Text,
    /// Container.
    pub container: Text,
    /// Whether it is the log of the previous container instance.
    pub previous: bool,
}

impl LogKey {
    /// Returns the key of a container's current or previous log.
    pub fn of(pod: &Key, container: &Text, previous: bool) -> Self {
        Self {
            namespace: pod.namespace.clone(),
            pod: pod.name.clone(),
            container: container.clone(),
            previous,
        }
    }
}

/// How much of the end of a log is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LogSize {
    /// Enough to see why a container died, without timestamps.
    Tail,
    /// As many lines, with the timestamps that show whether the errors of a ready pod go on.
    Sample,
    /// For reading many logs at once.
    Recent,
    /// As much as a kubelet keeps by default.
    Whole,
}

impl LogSize {
    pub(crate) const fn lines(self) -> u32 {
        match self {
            Self::Tail | Self::Sample => 400,
            Self::Recent => 10_000,
            Self::Whole => 300_000,
        }
    }

    pub(crate) const fn bytes(self) -> usize {
        match self {
            Self::Tail | Self::Sample | Self::Recent => 512 << 10,
            Self::Whole => 10 << 20,
        }
    }
}

/// The end of a log as it was fetched.
#[derive(Clone, Debug, Default)]
pub(crate) struct Log {
    pub text: Arc<str>,
    /// The kubelet's timestamp of each line, or none.
    pub times: Arc<[Moment]>,
    /// Whether it may have older lines.
    pub is_partial: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Entry {
    /// The log, or the error from fetching it.
    log: Result<Arc<str>, Text>,
    /// The hash of the log as it was fetched.
    hash: u64,
    /// The hash of what it says, once it is compacted.
    meaning: Option<u64>,
}

impl Entry {
    fn version(&self) -> u64 {
        self.meaning.unwrap_or(self.hash)
    }
}

/// Logs that a result can depend on.
#[derive(Clone, Copy, Hash)]
enum Group<'a> {
    /// What the logs of a namespace say.
    Namespace(&'a str),
    /// What those of a pod say, by its namespace and name.
    Pod(&'a str, &'a str),
    /// Every line of them.
    PodText(&'a str, &'a str),
}

impl Group<'_> {
    fn id(self) -> u64 {
        FxBuildHasher.hash_one(self)
    }
}

/// Logs by container. Logs that were never requested have no entry. Cloning is cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogBook {
    logs: Arc<BTreeMap<LogKey, Entry>>,
    /// When each log was fetched, for those that are kept between scans.
    read_at: Arc<BTreeMap<LogKey, Time>>,
    /// The sum of all hashes.
    fingerprint: u64,
    /// The version of each [`Group`] that has a log.
    versions: Arc<FxHashMap<u64, u64>>,
    /// The kubelet's timestamp of each line, for the logs that had them.
    times: Arc<BTreeMap<LogKey, Arc<[Moment]>>>,
    /// The logs whose older lines were not read.
    partial: Arc<BTreeSet<LogKey>>,
    recorder: Recorder,
}

/// Whether a text is what the kubelet, the runtime or kubectl prints when there is no log.
fn is_placeholder(text: &str) -> bool {
    const MAX_BYTES: usize = 2048;
    const PHRASES: [&str; 8] = [
        "unable to retrieve container logs for ",
        "failed to try resolving symlinks in path \"/var/log/",
        "failed to open log file \"/var/log/pods/",
        "failed to get parse function: unsupported log format",
        "an error occurred when try to find container",
        "previous terminated container \"",
        "\" is waiting to start: ",
        " is not valid for pod ",
    ];
    text.len() <= MAX_BYTES
        && !text.trim().contains('\n')
        && PHRASES.iter().any(|phrase| text.contains(phrase))
}

impl LogBook {
    /// Creates an empty cache.
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns a clone that reports every read to `recorder`.
    pub(crate) fn recorded_by(&self, recorder: &Recorder) -> Self {
        Self {
            recorder: recorder.clone(),
            ..self.clone()
        }
    }

    /// Stores a log, or the error from fetching it. The message that the kubelet sends in place of a
    /// log is stored as an error.
    pub fn put(&mut self, key: LogKey, log: Result<Arc<str>, Text>) {
        let log = log.and_then(|text| {
            if is_placeholder(&text) {
                Err(text.trim().into())
            } else {
                Ok(text)
            }
        });
        self.forget(&key);
        let hash = FxBuildHasher.hash_one((&key, &log));
        self.insert(
            key,
            Entry {
                log,
                hash,
                meaning: None,
            },
        );
    }

    fn insert(&mut self, key: LogKey, entry: Entry) {
        self.update_versions(&key, &entry, u64::wrapping_add);
        Arc::make_mut(&mut self.logs).insert(key, entry);
    }

    fn remove(&mut self, key: &LogKey) -> Option<Entry> {
        Arc::make_mut(&mut self.times).remove(key);
        let entry = Arc::make_mut(&mut self.logs).remove(key)?;
        self.update_versions(key, &entry, u64::wrapping_sub);
        Some(entry)
    }

    fn update_versions(&mut self, key: &LogKey, entry: &Entry, combine: fn(u64, u64) -> u64) {
        self.fingerprint = combine(self.fingerprint, entry.hash);
        let versions = Arc::make_mut(&mut self.versions);
        for (group, part) in [
            (Group::Namespace(&key.namespace), entry.version()),
            (Group::Pod(&key.namespace, &key.pod), entry.version()),
            (Group::PodText(&key.namespace, &key.pod), entry.hash),
        ] {
            let sum = combine(versions.remove(&group.id()).unwrap_or(0), part);
            if sum != 0 {
                versions.insert(group.id(), sum);
            }
        }
    }

    fn record(&self, group: Group<'_>) {
        self.recorder.logs(group.id());
    }

    /// Like [`Self::put`], with what else is known of the log.
    pub(crate) fn put_log(&mut self, key: LogKey, log: Result<Log, Text>) {
        let log = match log {
            Ok(log) => log,
            Err(reason) => return self.put(key, Err(reason)),
        };
        self.put(key.clone(), Ok(log.text));
        if log.is_partial {
            self.mark_partial(key.clone());
        }
        if !log.times.is_empty() {
            self.put_times(key, log.times);
        }
    }

    /// Records when a stored log was fetched. It says nothing about the time since.
    pub(crate) fn mark_read(&mut self, key: LogKey, at: Time) {
        Arc::make_mut(&mut self.read_at).insert(key, at);
    }

    /// See [`Self::mark_read`].
    pub(crate) fn read_at(&self, key: &LogKey) -> Option<Time> {
        self.record(Group::Pod(&key.namespace, &key.pod));
        self.read_at.get(key).copied()
    }

    /// Records that the older lines of a stored log were not read.
    pub(crate) fn mark_partial(&mut self, key: LogKey) {
        Arc::make_mut(&mut self.partial).insert(key);
    }

    /// Whether the older lines of a log were not read.
    pub(crate) fn is_partial(&self, key: &LogKey) -> bool {
        self.record(Group::Pod(&key.namespace, &key.pod));
        self.partial.contains(key)
    }

    /// Stores the time of each line of a stored log.
    pub(crate) fn put_times(&mut self, key: LogKey, times: Arc<[Moment]>) {
        Arc::make_mut(&mut self.times).insert(key, times);
    }

    /// Returns the time of each line of a log; empty if they are not known.
    pub(crate) fn times(&self, key: &LogKey) -> &[Moment] {
        self.record(Group::Pod(&key.namespace, &key.pod));
        self.times.get(key).map_or(&[], |times| times)
    }

    /// Returns the time of the newest line, among the logs whose times are known.
    pub(crate) fn newest(&self) -> Option<Time> {
        self.recorder.all_logs();
        let last_lines = self.times.values().filter_map(|times| times.last());
        last_lines.filter_map(|moment| moment.time()).max()
    }

    /// Removes a log.
    pub fn forget(&mut self, key: &LogKey) {
        Arc::make_mut(&mut self.partial).remove(key);
        Arc::make_mut(&mut self.read_at).remove(key);
        self.remove(key);
    }

    /// Returns the log or the fetch error; `None` if the log was never requested.
    pub fn at(&self, key: &LogKey) -> Option<Result<&str, &str>> {
        self.record(Group::Pod(&key.namespace, &key.pod));
        self.logs
            .get(key)
            .map(|entry| entry.log.as_ref().map(|text| &**text).map_err(|err| &**err))
    }

    /// Returns all available logs of a pod.
    pub fn of_pod<'a>(
        &'a self,
        namespace: &'a str,
        pod: &'a str,
    ) -> impl Iterator<Item = (&'a LogKey, &'a str)> {
        self.record(Group::Pod(namespace, pod));
        self.from(namespace, pod)
            .take_while(move |(key, _)| *key.pod == *pod)
            .filter_map(|(key, entry)| Some((key, entry.log.as_deref().ok()?)))
    }

    /// Like [`Self::of_pod`], for a caller that searches the text and not the digest.
    pub(crate) fn texts_of_pod<'a>(
        &'a self,
        pod: &'a Key,
    ) -> impl Iterator<Item = (&'a LogKey, &'a str)> {
        self.record(Group::PodText(&pod.namespace, &pod.name));
        self.of_pod(&pod.namespace, &pod.name)
    }

    /// Returns all available logs.
    pub fn iter(&self) -> impl Iterator<Item = (&LogKey, &str)> {
        self.recorder.all_logs();
        self.logs
            .iter()
            .filter_map(|(key, entry)| Some((key, entry.log.as_deref().ok()?)))
    }

    /// Returns the entries of a namespace, starting at the given pod.
    fn from<'a>(
        &'a self,
        namespace: &'a str,
        pod: &str,
    ) -> impl Iterator<Item = (&'a LogKey, &'a Entry)> + use<'a> {
        let first = LogKey::of(&Key::new(namespace, pod), &Text::default(), false);
        self.logs
            .range(first..)
            .take_while(move |(key, _)| *key.namespace == *namespace)
    }

    /// Returns the keys of the requested logs of a namespace.
    pub(crate) fn in_namespace<'a>(
        &'a self,
        namespace: &'a str,
    ) -> impl Iterator<Item = &'a LogKey> {
        self.record(Group::Namespace(namespace));
        self.from(namespace, "").map(|(key, _)| key)
    }

    /// Returns an available log and its hash.
    pub(crate) fn hashed(&self, key: &LogKey) -> Option<(&str, u64)> {
        self.record(Group::Pod(&key.namespace, &key.pod));
        let Entry { log, hash, .. } = self.logs.get(key)?;
        Some((log.as_deref().ok()?, *hash))
    }

    /// Returns the available logs that were not compacted yet.
    pub(crate) fn uncompacted(&self) -> impl Iterator<Item = (&LogKey, &str)> {
        let whole = self
            .logs
            .iter()
            .filter(|(_, entry)| entry.meaning.is_none());
        whole.filter_map(|(key, entry)| Some((key, entry.log.as_deref().ok()?)))
    }

    /// Replaces a log with a part of it. Its hash stays, so the digest of the whole log is still valid.
    /// A later copy with the same `meaning` has the same version.
    pub(crate) fn compact(&mut self, key: &LogKey, part: Arc<str>, meaning: u64) {
        if let Some(entry) = self.remove(key) {
            let meaning = Some(FxBuildHasher.hash_one((key, meaning)));
            self.insert(
                key.clone(),
                Entry {
                    log: Ok(part),
                    meaning,
                    ..entry
                },
            );
        }
    }

    /// Returns a hash that changes whenever any log does.
    pub(crate) fn fingerprint(&self) -> u64 {
        self.recorder.all_logs();
        self.fingerprint
    }

    /// Returns a hash that changes when a log says something else.
    pub(crate) fn version_of(&self, key: &LogKey) -> u64 {
        self.logs.get(key).map_or(0, Entry::version)
    }

    /// Returns a hash that changes with the groups of logs that were read.
    pub(crate) fn version_for(&self, reads: &ReadSet) -> u64 {
        let versions = reads.logs.iter().filter_map(|id| self.versions.get(id));
        versions.copied().fold(0, u64::wrapping_add)
    }

    /// Returns the number of available logs.
    pub fn len(&self) -> usize {
        self.recorder.all_logs();
        self.logs.values().filter(|entry| entry.log.is_ok()).count()
    }

    /// Whether no log is available.
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

//! Cache of container logs, and of the errors for logs that could not be fetched.

use std::{
    collections::{BTreeMap, BTreeSet},
    hash::BuildHasher,
    sync::Arc,
};

use rustc_hash::FxBuildHasher;

use super::{Key, Moment, Recorder, Text, Time};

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

/// A log or a fetch error, with its hash.
type Entry = (Result<Arc<str>, Text>, u64);

/// Logs by container. Logs that were never requested have no entry. Cloning is cheap.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogBook {
    logs: Arc<BTreeMap<LogKey, Entry>>,
    /// When each log was fetched, for those that are kept between scans.
    read_at: Arc<BTreeMap<LogKey, Time>>,
    /// The sum of all hashes.
    fingerprint: u64,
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
    #[must_use]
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
        let log = log.and_then(|text| match is_placeholder(&text) {
            true => Err(text.trim().into()),
            false => Ok(text),
        });
        self.forget(&key);
        let hash = FxBuildHasher.hash_one((&key, &log));
        self.fingerprint = self.fingerprint.wrapping_add(hash);
        Arc::make_mut(&mut self.logs).insert(key, (log, hash));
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
        self.recorder.logs_of(&key.namespace);
        self.read_at.get(key).copied()
    }

    /// Records that the older lines of a stored log were not read.
    pub(crate) fn mark_partial(&mut self, key: LogKey) {
        Arc::make_mut(&mut self.partial).insert(key);
    }

    /// Whether the older lines of a log were not read.
    pub(crate) fn is_partial(&self, key: &LogKey) -> bool {
        self.recorder.logs_of(&key.namespace);
        self.partial.contains(key)
    }

    /// Stores the time of each line of a stored log.
    pub(crate) fn put_times(&mut self, key: LogKey, times: Arc<[Moment]>) {
        Arc::make_mut(&mut self.times).insert(key, times);
    }

    /// Returns the time of each line of a log; empty if they are not known.
    pub(crate) fn times(&self, key: &LogKey) -> &[Moment] {
        self.recorder.logs_of(&key.namespace);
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
        Arc::make_mut(&mut self.times).remove(key);
        Arc::make_mut(&mut self.partial).remove(key);
        Arc::make_mut(&mut self.read_at).remove(key);
        if let Some((_, hash)) = Arc::make_mut(&mut self.logs).remove(key) {
            self.fingerprint = self.fingerprint.wrapping_sub(hash);
        }
    }

    /// Returns the log or the fetch error; `None` if the log was never requested.
    #[must_use]
    pub fn at(&self, key: &LogKey) -> Option<Result<&str, &str>> {
        self.recorder.logs_of(&key.namespace);
        self.logs
            .get(key)
            .map(|(log, _)| log.as_ref().map(|text| &**text).map_err(|err| &**err))
    }

    /// Returns all available logs of a pod.
    pub fn of_pod<'a>(
        &'a self,
        namespace: &'a str,
        pod: &'a str,
    ) -> impl Iterator<Item = (&'a LogKey, &'a str)> {
        self.from(namespace, pod)
            .take_while(move |(key, _)| *key.pod == *pod)
            .filter_map(|(key, (log, _))| Some((key, log.as_deref().ok()?)))
    }

    /// Returns all available logs.
    pub fn iter(&self) -> impl Iterator<Item = (&LogKey, &str)> {
        self.recorder.all_logs();
        self.logs
            .iter()
            .filter_map(|(key, (log, _))| Some((key, log.as_deref().ok()?)))
    }

    /// Returns the entries of a namespace, starting at the given pod.
    fn from<'a>(
        &'a self,
        namespace: &'a str,
        pod: &str,
    ) -> impl Iterator<Item = (&'a LogKey, &'a Entry)> + use<'a> {
        self.recorder.logs_of(namespace);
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
        self.from(namespace, "").map(|(key, _)| key)
    }

    /// Returns an available log and its hash.
    pub(crate) fn hashed(&self, key: &LogKey) -> Option<(&str, u64)> {
        self.recorder.logs_of(&key.namespace);
        let (log, hash) = self.logs.get(key)?;
        Some((log.as_deref().ok()?, *hash))
    }

    /// Truncates a log to the last lines that fit in `bytes`. The hash does not change, so a digest
    /// computed earlier from the full log stays valid.
    pub(crate) fn shorten(&mut self, key: &LogKey, bytes: usize) {
        if let Some((Ok(text), _)) = Arc::make_mut(&mut self.logs).get_mut(key)
            && let Some(from) = text.len().checked_sub(bytes).filter(|from| *from > 0)
        {
            let start = memchr::memchr(b'\n', &text.as_bytes()[from..]).map(|at| from + at + 1);
            *text = text[start.unwrap_or(text.len())..].into();
            Arc::make_mut(&mut self.times).remove(key);
        }
    }

    /// Returns a hash that changes whenever any log does.
    pub(crate) fn fingerprint(&self) -> u64 {
        self.recorder.all_logs();
        self.fingerprint
    }

    /// Returns a hash that changes whenever a log in `namespace` does.
    pub(crate) fn fingerprint_of(&self, namespace: &str) -> u64 {
        self.from(namespace, "")
            .fold(0, |sum, (_, (_, hash))| sum.wrapping_add(*hash))
    }

    /// Returns the number of available logs.
    #[must_use]
    pub fn len(&self) -> usize {
        self.recorder.all_logs();
        self.logs.values().filter(|(log, _)| log.is_ok()).count()
    }

    /// Whether no log is available.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.len() == 0
    }
}

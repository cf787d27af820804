//! An index from names to the error lines that mention them, over all fetched logs.

use std::sync::Arc;

use rustc_hash::FxBuildHasher;
use std::hash::BuildHasher;

use crate::{
    domain::LogKey,
    insight::diagnosis::logs::digest::{Digest, Entry},
};

/// Minimum length of an indexed name. Shorter ones match unrelated text too often.
const MIN_NAME_LEN: usize = 3;

/// The error lines of all logs, indexed by the names that they mention.
#[derive(Debug)]
pub(crate) struct Mentions {
    /// Each log with its version.
    logs: Vec<(LogKey, u64, Arc<Digest>)>,
    /// Sorted tuples of name hash, log index and entry index.
    names: Vec<(u64, u32, u32)>,
}

impl Mentions {
    pub(crate) fn new(logs: Vec<(LogKey, u64, Arc<Digest>)>) -> Self {
        let mut names = Vec::new();
        for (log, (.., digest)) in (0..).zip(&logs) {
            for (nth, entry) in (0..)
                .zip(&digest.entries)
                .filter(|(_, entry)| entry.is_error)
            {
                names.extend(words(&entry.text).map(|word| (Self::hash(word), log, nth)));
            }
        }
        names.sort_unstable();
        names.dedup();
        Self { logs, names }
    }

    pub(crate) fn hash(name: &str) -> u64 {
        FxBuildHasher.hash_one(name)
    }

    /// Returns the log index and the entry index of each line that has the name with this hash.
    fn positions(&self, hash: u64) -> impl Iterator<Item = (usize, usize)> {
        let from = self.names.partition_point(|(name, ..)| *name < hash);
        let same = self.names[from..]
            .iter()
            .take_while(move |(name, ..)| *name == hash);
        same.map(|(_, log, nth)| (*log as usize, *nth as usize))
    }

    /// Returns a value that changes with the logs that mention the name with this hash.
    pub(crate) fn version_of(&self, hash: u64) -> u64 {
        let logs = self.positions(hash).map(|(log, _)| &self.logs[log]);
        let versions = logs.map(|(_, version, _)| *version);
        versions.fold(0, u64::wrapping_add)
    }

    pub(crate) const fn of(self: Arc<Self>, name: &str) -> MentionsOf<'_> {
        MentionsOf { index: self, name }
    }
}

/// The part of the index that is about one name.
pub(crate) struct MentionsOf<'a> {
    index: Arc<Mentions>,
    name: &'a str,
}

impl MentionsOf<'_> {
    /// Returns the error lines that contain the name as a whole word, in log order.
    pub(crate) fn lines(&self) -> impl Iterator<Item = (&LogKey, &Entry)> {
        let lines = self
            .index
            .positions(Mentions::hash(self.name))
            .map(|(log, nth)| {
                let (key, _, digest) = &self.index.logs[log];
                (key, &digest.entries[nth])
            });
        lines.filter(|(_, entry)| entry.text.contains(self.name))
    }
}

/// Splits a text into names. A dotted name, such as an address or a host name, also yields each of
/// its parts.
fn words(text: &str) -> impl Iterator<Item = &str> {
    let dotted = text.split(|c: char| !(c.is_ascii_alphanumeric() || matches!(c, '-' | '.')));
    dotted
        .map(|word| word.trim_matches(['.', '-']))
        .flat_map(|word| {
            std::iter::once(word).chain(word.split('.').filter(move |part| *part != word))
        })
        .filter(|word| word.len() >= MIN_NAME_LEN)
}

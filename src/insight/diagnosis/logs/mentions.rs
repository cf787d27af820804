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
    logs: Vec<(LogKey, Arc<Digest>)>,
    /// Sorted tuples of name hash, log index and entry index.
    names: Vec<(u64, u32, u32)>,
}

impl Mentions {
    pub(crate) fn new(logs: Vec<(LogKey, Arc<Digest>)>) -> Self {
        let mut names = Vec::new();
        for (log, (_, digest)) in (0..).zip(&logs) {
            for (nth, entry) in (0..)
                .zip(&digest.entries)
                .filter(|(_, entry)| entry.is_error)
            {
                names.extend(
                    words(&entry.text).map(|word| (FxBuildHasher.hash_one(word), log, nth)),
                );
            }
        }
        names.sort_unstable();
        names.dedup();
        Self { logs, names }
    }

    /// Returns the error lines that contain `name` as a whole word, in log order.
    pub(crate) fn lines_with<'a>(
        &'a self,
        name: &'a str,
    ) -> impl Iterator<Item = (&'a LogKey, &'a Entry)> {
        let hash = FxBuildHasher.hash_one(name);
        let from = self
            .names
            .partition_point(|(name_hash, ..)| *name_hash < hash);
        let same = self.names[from..]
            .iter()
            .take_while(move |(name_hash, ..)| *name_hash == hash);
        same.map(|(_, log, nth)| {
            let (key, digest) = &self.logs[*log as usize];
            (key, &digest.entries[*nth as usize])
        })
        .filter(move |(_, entry)| entry.text.contains(name))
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

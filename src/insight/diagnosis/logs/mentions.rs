//! An index from names to the error lines that mention them, over all logs at hand.

use std::sync::Arc;

use rustc_hash::FxBuildHasher;
use std::hash::BuildHasher;

use crate::{
    domain::LogKey,
    insight::diagnosis::logs::digest::{Digest, Entry},
};

/// Shorter names occur in logs for other things too.
const SHORTEST: usize = 3;

/// The error lines of all logs, by the names in them.
#[derive(Debug)]
pub(crate) struct Mentions {
    logs: Vec<(LogKey, Arc<Digest>)>,
    /// Hash of a name, log and entry; sorted.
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

    /// The error lines that have a name as a word of its own, in order of their logs.
    pub(crate) fn of<'a>(&'a self, name: &'a str) -> impl Iterator<Item = (&'a LogKey, &'a Entry)> {
        let hash = FxBuildHasher.hash_one(name);
        let from = self.names.partition_point(|(known, ..)| *known < hash);
        let same = self.names[from..]
            .iter()
            .take_while(move |(known, ..)| *known == hash);
        same.map(|(_, log, nth)| {
            let (key, digest) = &self.logs[*log as usize];
            (key, &digest.entries[*nth as usize])
        })
        .filter(move |(_, entry)| entry.text.contains(name))
    }
}

/// Names with dots, as an address or a full host name, and each of their parts.
fn words(text: &str) -> impl Iterator<Item = &str> {
    let dotted = text.split(|c: char| !(c.is_ascii_alphanumeric() || matches!(c, '-' | '.')));
    dotted
        .map(|word| word.trim_matches(['.', '-']))
        .flat_map(|word| {
            std::iter::once(word).chain(word.split('.').filter(move |part| *part != word))
        })
        .filter(|word| word.len() >= SHORTEST)
}

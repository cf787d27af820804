//! Searches a text for many phrases in one pass.

use aho_corasick::{AhoCorasick, AhoCorasickKind};

/// Phrases in lower case, each with a meaning.
pub(super) struct Phrases<T> {
    automaton: Option<AhoCorasick>,
    meanings: Vec<T>,
}

impl<T: Copy> Phrases<T> {
    pub(super) fn new<P: IntoIterator<Item = &'static str>>(
        groups: impl IntoIterator<Item = (T, P)>,
    ) -> Self {
        let pairs = groups.into_iter().flat_map(|(meaning, phrases)| {
            phrases.into_iter().map(move |phrase| (phrase, meaning))
        });
        let (phrases, meanings): (Vec<_>, Vec<_>) = pairs.unzip();
        let automaton = AhoCorasick::builder()
            .kind(Some(AhoCorasickKind::ContiguousNFA))
            .build(phrases)
            .ok();
        Self {
            automaton,
            meanings,
        }
    }

    /// Returns the meaning of the first listed phrase that a text in lower case contains.
    pub(super) fn first_in(&self, lower: &str) -> Option<T> {
        let found = self.automaton.as_ref()?.find_overlapping_iter(lower);
        Some(self.meanings[found.map(|found| found.pattern().as_usize()).min()?])
    }
}

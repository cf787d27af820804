//! Labels, annotations and other maps of strings.

use std::sync::Arc;

use crate::domain::Text;

/// Sorted, shared string pairs: labels, annotations, node selectors, StorageClass parameters.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Labels(Option<Arc<Pairs>>);

/// Boxed, so that the `Arc` around it is one word.
type Pairs = Box<[(Text, Text)]>;

impl Labels {
    /// Creates labels from pairs in any order. Keys must be unique.
    pub fn new(mut pairs: Vec<(Text, Text)>) -> Self {
        if pairs.is_empty() {
            return Self(None);
        }
        pairs.sort();
        // A new allocation, because shrinking the vector may leave its block as large as it is.
        let mut exact = Vec::with_capacity(pairs.len());
        exact.append(&mut pairs);
        Self(Some(Arc::new(exact.into_boxed_slice())))
    }

    fn pairs(&self) -> &[(Text, Text)] {
        self.0.as_deref().map_or(&[], |pairs| pairs)
    }

    /// The value of `key`.
    pub fn get(&self, key: &str) -> Option<&Text> {
        let pairs = self.pairs();
        let at = pairs.binary_search_by(|(name, _)| (**name).cmp(key)).ok()?;
        let (_, value) = &pairs[at];
        Some(value)
    }

    /// Whether `key` is present.
    pub fn has(&self, key: &str) -> bool {
        self.get(key).is_some()
    }

    /// Whether `key` is present and has `value`.
    pub fn is(&self, key: &str, value: &str) -> bool {
        self.get(key).is_some_and(|found| **found == *value)
    }

    /// Iterates over all pairs, sorted by key.
    pub fn iter(&self) -> impl Iterator<Item = (&Text, &Text)> {
        self.pairs().iter().map(|(key, value)| (key, value))
    }

    /// Whether there is no pair.
    pub fn is_empty(&self) -> bool {
        self.pairs().is_empty()
    }

    /// Whether every pair of `wanted` is present.
    pub fn contains(&self, wanted: &Self) -> bool {
        wanted
            .iter()
            .all(|(key, value)| self.get(key) == Some(value))
    }
}

/// Whether a text can be the key of a label, such as `app` or `app.kubernetes.io/name`.
pub(crate) fn is_label_key(text: &str) -> bool {
    let is_alphanumeric = |character: char| character.is_ascii_alphanumeric();
    let is_allowed = |character: char| is_alphanumeric(character) || "-_.".contains(character);
    text.splitn(2, '/').all(|part| {
        part.starts_with(is_alphanumeric)
            && part.ends_with(is_alphanumeric)
            && part.chars().all(is_allowed)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn labels_are_one_pointer_and_empty_ones_allocate_nothing() {
        assert_eq!(size_of::<Labels>(), size_of::<usize>());
        assert!(Labels::new(Vec::new()).0.is_none());
    }
}

//! The words of an alert's name or of a sentence.

/// Lowercase words.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Words(Vec<String>);

impl Words {
    /// Splits at punctuation and at changes of case: `CPUThrottlingHigh` has three words.
    pub(super) fn of(text: &str) -> Self {
        let mut spaced = String::with_capacity(text.len() + 8);
        let mut letters = text.chars().peekable();
        let mut previous = ' ';
        while let Some(letter) = letters.next() {
            let ends_acronym = letters.peek().is_some_and(char::is_ascii_lowercase);
            let starts_word =
                letter.is_ascii_uppercase() && (!previous.is_ascii_uppercase() || ends_acronym);
            if starts_word || !letter.is_ascii_alphanumeric() {
                spaced.push(' ');
            }
            if letter.is_ascii_alphanumeric() {
                spaced.push(letter.to_ascii_lowercase());
            }
            previous = letter;
        }
        Self(spaced.split_whitespace().map(str::to_owned).collect())
    }

    /// Whether any word is in a space-separated list. An entry that ends in `*` is a prefix.
    pub(super) fn any(&self, list: &str) -> bool {
        list.split(' ').any(|entry| {
            self.0.iter().any(|word| match entry.strip_suffix('*') {
                Some(prefix) => word.starts_with(prefix),
                None => word == entry,
            })
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn splits_names_in_any_style() {
        for (text, words) in [
            ("CPUThrottlingHigh", "cpu throttling high"),
            ("ContainerOOMKilled", "container oom killed"),
            ("VMCannotBeEvicted", "vm cannot be evicted"),
            ("pvc_almost-FULL", "pvc almost full"),
            ("K8sPodDown", "k8s pod down"),
        ] {
            assert_eq!(Words::of(text).0.join(" "), words);
        }
    }

    #[test]
    fn matches_whole_words_and_marked_prefixes() {
        let words = Words::of("NamespaceDownloadThrottled");
        assert!(!words.any("space down throttl"));
        assert!(words.any("cpu throttl*"));
    }
}

//! Reads the flags and operands of a program that the catalog does not describe, such as `cp` or `curl`.

use super::Word;

#[derive(Clone, Copy)]
pub(super) struct Arguments<'w>(pub &'w [Word]);

impl<'w> Arguments<'w> {
    pub(super) fn texts(self) -> impl Iterator<Item = &'w str> {
        super::words::texts(self.0)
    }

    /// The words that are neither flags nor the values of these. `{}` of `find` is none.
    pub(super) fn operands(self, with_values: &[&str]) -> Vec<&'w str> {
        let is_value = |at: usize| at > 0 && with_values.contains(&self.0[at - 1].text.as_str());
        let words = self.texts().enumerate();
        let operands =
            words.filter(|(at, word)| !word.starts_with('-') && *word != "{}" && !is_value(*at));
        operands.map(|(_, word)| word).collect()
    }

    /// Whether it has one of some flags.
    pub(super) fn has(self, flags: &[&str]) -> bool {
        self.texts()
            .any(|word| flags.iter().any(|flag| after(word, flag).is_some()))
    }

    /// The values of some flags: `-o X`, `-so X`, `-oX`, `--output X` and `--output=X`.
    pub(super) fn values(self, flags: &[&str]) -> Vec<&'w str> {
        let value =
            |(at, word): (usize, &'w str)| match flags.iter().find_map(|flag| after(word, flag))? {
                "" => self.texts().nth(at + 1),
                joined => Some(joined),
            };
        self.texts().enumerate().filter_map(value).collect()
    }
}

/// Returns what follows a flag in a word, if the word has it.
fn after<'w>(word: &'w str, flag: &str) -> Option<&'w str> {
    if flag.starts_with("--") {
        let rest = word.strip_prefix(flag)?;
        return rest.strip_prefix('=').or(rest.is_empty().then_some(rest));
    }
    let (before, rest) = word.strip_prefix('-')?.split_once(&flag[1..])?;
    // Most capitals take the rest of the word, as in `-XPOST`.
    let is_switch = |letter: char| letter.is_ascii_lowercase() || "ELRS".contains(letter);
    before.chars().all(is_switch).then_some(rest)
}

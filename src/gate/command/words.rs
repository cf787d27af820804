//! Helpers for lists of words.

use super::{Word, lexer::is_syntax};

/// Skips assignments and reserved words at the start of a command.
pub(super) fn strip_syntax(words: &[Word]) -> &[Word] {
    let is_name = |name: &str| {
        !name.is_empty()
            && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
            && !name.starts_with(|c: char| c.is_ascii_digit())
    };
    let prefix = words.iter().take_while(|word| {
        let name = word
            .text
            .split_once('=')
            .map(|(name, _)| name.trim_end_matches('+'));
        let assignment = name.is_some_and(is_name);
        assignment || is_syntax(word)
    });
    &words[prefix.count()..]
}

/// A program's name without its directory.
pub(super) fn base_name(text: &str) -> &str {
    text.rsplit(['/', '\\']).next().unwrap_or(text)
}

/// Joins words with spaces.
pub(super) fn joined(words: &[Word]) -> String {
    let texts: Vec<&str> = words.iter().map(|word| word.text.as_str()).collect();
    texts.join(" ")
}

/// The texts of words.
pub(super) fn texts(words: &[Word]) -> impl Iterator<Item = &str> {
    words.iter().map(|word| word.text.as_str())
}

/// Whether a flag takes the next word: `-u`, or `-iu` where no letter before the last takes the rest.
fn takes_next<S: AsRef<str>>(values: &[S], text: &str) -> bool {
    let takes = |wanted: &str| values.iter().any(|flag| flag.as_ref() == wanted);
    if takes(text) || text.starts_with("--") {
        return takes(text);
    }
    let letters = text.trim_start_matches('-');
    let first = letters.find(|letter| takes(&format!("-{letter}")));
    letters.is_ascii() && first.is_some_and(|at| at + 1 == letters.len())
}

/// Skips leading flags and their values. Short flags may be bundled: `-iu NAME`.
pub(super) fn after_flags<'w, S: AsRef<str>>(values: &[S], words: &'w [Word]) -> &'w [Word] {
    let mut rest = words;
    while let Some(first) = rest.first() {
        let text = first.text.as_str();
        if text == "--" {
            return &rest[1..];
        }
        if !text.starts_with('-') || text == "-" {
            break;
        }
        let takes = takes_next(values, text);
        rest = rest.get(if takes { 2 } else { 1 }..).unwrap_or_default();
    }
    rest
}

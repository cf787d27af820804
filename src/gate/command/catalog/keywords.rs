//! Keywords that show what a command does, for any tool.

use super::catalog;
use crate::gate::command::Word;

/// The meaning of the first keyword in a command.
pub(in crate::gate::command) enum Keyword {
    /// It is destructive.
    Destroys(String),
    /// It is read-only.
    Reads(String),
    /// It changes something, or there is no keyword.
    Unclear,
}

fn is_listed(list: &[String], text: &str) -> bool {
    list.iter().any(|item| item == text)
}

/// Whether a word is a destructive verb, or a compound whose verb is one.
fn destroys(text: &str) -> bool {
    let verbs = &catalog().words.destroy;
    is_listed(verbs, text) || compound_verb(text).is_some_and(|verb| is_listed(verbs, verb))
}

/// The verb of a compound: first in `terminate-instances` and `purge_queue`, last in `db:drop`.
fn compound_verb(text: &str) -> Option<&str> {
    match text.split_once(':') {
        Some((_, action)) if action.starts_with('/') => None,
        Some((_, action)) => Some(action),
        None => text.split_once(['-', '_']).map(|(verb, _)| verb),
    }
}

/// Returns the first destructive verb among `words`.
pub(in crate::gate::command) fn destructive_word(words: &[Word]) -> Option<String> {
    words
        .iter()
        .map(|word| word.text.to_lowercase())
        .find(|text| destroys(text))
}

/// Returns a destructive verb that is part of a word, as in `rm$IFS-rf` or `{rm,-rf}`.
pub(in crate::gate::command) fn destructive_fragment(text: &str) -> Option<String> {
    text.to_lowercase()
        .split(|c: char| !c.is_alphanumeric())
        .find(|piece| is_listed(&catalog().words.destroy, piece))
        .map(str::to_owned)
}

/// Returns the first flag that is `--force` or is named after a destructive verb.
pub(in crate::gate::command) fn destructive_flag(arguments: &[Word]) -> Option<String> {
    arguments
        .iter()
        .map(|word| word.text.as_str())
        .filter(|text| text.starts_with('-') && !text.ends_with("=false"))
        .find(|text| {
            let bare = text.trim_start_matches('-').split('=').next();
            let bare = bare.unwrap_or_default().to_lowercase();
            bare == "force" || is_listed(&catalog().words.destroy, &bare)
        })
        .map(str::to_owned)
}

/// Returns the program name if it contains a destructive verb, as `remove-old-images.sh` does.
pub(in crate::gate::command) fn name(name: &str) -> Option<String> {
    let destroys = name
        .split(['-', '_', '.'])
        .any(|piece| is_listed(&catalog().words.destroy, piece));
    destroys.then(|| name.to_owned())
}

/// Classifies the first keyword. Nouns before it are skipped.
pub(in crate::gate::command) fn classify_first(words: &[&str]) -> Keyword {
    let verbs = &catalog().words;
    for text in words.iter().map(|word| word.to_lowercase()) {
        let verb = compound_verb(&text).unwrap_or(&text);
        if destroys(&text) {
            return Keyword::Destroys(text);
        }
        if is_listed(&verbs.change, &text) || is_listed(&verbs.change, verb) {
            return Keyword::Unclear;
        }
        if is_listed(&verbs.read, &text) || is_listed(&verbs.read, verb) {
            return Keyword::Reads(text);
        }
    }
    Keyword::Unclear
}

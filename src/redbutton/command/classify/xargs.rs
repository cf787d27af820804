//! `xargs`, which adds arguments that the line does not show.

use super::Classifier;
use crate::redbutton::command::{
    Word,
    verdict::{Verdict, asked},
    words::{joined, texts},
};

/// A placeholder for unknown input. If it changes the verdict, the input can choose the verb.
const PLACEHOLDER: &str = "delete";

/// Classifies `command` with the arguments that xargs adds. `xargs_flags` are the flags of xargs
/// itself.
pub(super) fn completed(
    classifier: &mut Classifier,
    own: &[Word],
    command: &[Word],
    input: Option<&str>,
) {
    let with = |input: &str| -> Vec<Word> {
        match replacement(own) {
            Some(replacement) => {
                let filled = |word: &Word| Word {
                    text: word.text.replace(replacement, input.trim()),
                    ..word.clone()
                };
                command.iter().map(filled).collect()
            }
            None => {
                let more = input.split_whitespace().map(Word::plain);
                command.iter().cloned().chain(more).collect()
            }
        }
    };
    if let Some(words) = input.map(with)
        && classifier.trial_verdict(&words) == Some(Verdict::Destructive)
    {
        classifier.words(&words);
    } else if classifier.trial_verdict(&with(PLACEHOLDER)) > classifier.trial_verdict(command) {
        let why = "what it does comes from its input";
        classifier.report(asked(&joined(command), why, "xargs").firm());
    }
}

/// The replacement string of `-I`, if the input is not appended.
fn replacement(own: &[Word]) -> Option<&str> {
    let mut flags = texts(own);
    while let Some(flag) = flags.next() {
        let joined = ["--replace=", "-I", "-i"]
            .iter()
            .find_map(|start| flag.strip_prefix(start));
        match (flag, joined) {
            ("-i" | "--replace", _) => return Some("{}"),
            ("-I", _) => return flags.next().filter(|replacement| !replacement.is_empty()),
            (_, Some(replacement)) if !replacement.is_empty() => return Some(replacement),
            _ => {}
        }
    }
    None
}

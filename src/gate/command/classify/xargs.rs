//! `xargs`, which adds arguments that the line does not show.

use super::Classifier;
use crate::gate::command::{
    Word,
    verdict::{Verdict, needs_confirmation},
    words::{joined, texts},
};

/// A placeholder for unknown input. If it changes the verdict, the input can choose the verb.
const PLACEHOLDER: &str = "delete";

/// Classifies `command` with the arguments that xargs adds. `xargs_flags` are the flags of xargs
/// itself.
pub(super) fn classify_with_input(
    classifier: &mut Classifier,
    xargs_flags: &[Word],
    command: &[Word],
    input: Option<&str>,
) {
    let with = |input: &str| -> Vec<Word> {
        match replacement(xargs_flags) {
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
        classifier.classify_words(&words);
    } else if classifier.trial_verdict(&with(PLACEHOLDER)) > classifier.trial_verdict(command) {
        let reason = "what it does comes from its input";
        classifier.report(needs_confirmation(&joined(command), reason, "xargs").always_confirm());
    }
}

/// The replacement string of `-I`, if the input is not appended.
fn replacement(xargs_flags: &[Word]) -> Option<&str> {
    let mut flags = texts(xargs_flags);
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

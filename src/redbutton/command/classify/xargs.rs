//! `xargs`, which adds arguments that the line does not show.

use super::Walk;
use crate::redbutton::command::{
    Word,
    verdict::{Verdict, asked},
    words::{joined, texts},
};

/// A placeholder for unknown input. If it changes the verdict, the input can choose the verb.
const WORST: &str = "delete";

/// Classifies `command` with the arguments that xargs adds. `own` are the flags of xargs.
pub(super) fn completed(walk: &mut Walk, own: &[Word], command: &[Word], input: Option<&str>) {
    let with = |input: &str| -> Vec<Word> {
        match mark(own) {
            Some(mark) => {
                let filled = |word: &Word| Word {
                    text: word.text.replace(mark, input.trim()),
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
        && walk.would(&words) == Some(Verdict::Destructive)
    {
        walk.words(&words);
    } else if walk.would(&with(WORST)) > walk.would(command) {
        let why = "what it does comes from its input";
        walk.say(asked(&joined(command), why, "xargs").firm());
    }
}

/// The replacement string of `-I`, if the input is not appended.
fn mark(own: &[Word]) -> Option<&str> {
    let mut flags = texts(own);
    while let Some(flag) = flags.next() {
        let joined = ["--replace=", "-I", "-i"]
            .iter()
            .find_map(|start| flag.strip_prefix(start));
        match (flag, joined) {
            ("-i" | "--replace", _) => return Some("{}"),
            ("-I", _) => return flags.next().filter(|mark| !mark.is_empty()),
            (_, Some(mark)) if !mark.is_empty() => return Some(mark),
            _ => {}
        }
    }
    None
}

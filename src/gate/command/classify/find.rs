//! `find`, which is read-only unless it has an action.

use super::Classifier;
use crate::gate::command::{
    Word,
    verdict::{allowed, destructive, needs_confirmation},
    words::joined,
};

/// Classifies `find` by its actions: `-delete`, `-exec CMD ;`, `-fprint FILE`.
pub(in crate::gate::command) fn find(classifier: &mut Classifier, words: &[Word]) {
    let command = joined(words);
    let mark = classifier.mark();
    let mut rest = &words[1..];
    while let Some((word, after)) = rest.split_first() {
        rest = after;
        match word.text.as_str() {
            "-delete" => classifier.report(destructive(&command, "-delete")),
            "-exec" | "-execdir" | "-ok" | "-okdir" => {
                let end = after
                    .iter()
                    .position(|item| matches!(item.text.as_str(), ";" | "+"));
                let (inner, remaining) = after.split_at(end.unwrap_or(after.len()));
                classifier.classify_words(inner);
                rest = remaining;
            }
            flag @ ("-fprint" | "-fprintf" | "-fls" | "-fprint0") => {
                classifier.report(needs_confirmation(&command, "writes to a file", flag));
            }
            _ => {}
        }
    }
    if classifier.mark() == mark {
        classifier.report(allowed(&command, "find"));
    }
}

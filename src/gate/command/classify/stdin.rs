//! Programs that run their standard input: shells, database clients and interpreters.

use super::{Classifier, dispatch};
use crate::gate::command::{
    Simple, Word, catalog::catalog, tools::db, verdict::Part, words::base_name,
};

const SHELLS: [&str; 9] = [
    "sh", "bash", "zsh", "dash", "ash", "ksh", "su", "at", "batch",
];

/// Classifies the input of a wrapped shell or client.
pub(super) fn classify_wrapped_input(classifier: &mut Classifier, words: &[Word], simple: &Simple) {
    let Some(input) = &simple.input else { return };
    let is_ssh = base_name(&words[0].text) == "ssh";
    if is_ssh
        || words
            .iter()
            .skip(1)
            .any(|word| SHELLS.contains(&base_name(&word.text)))
    {
        classifier.classify_text(input);
    }
    for (at, word) in words.iter().enumerate().skip(1) {
        if let Some(found) = interpreted(base_name(&word.text), &words[at..], input) {
            classifier.report(found);
        }
    }
}

/// Classifies the input of a database client or an interpreter.
pub(super) fn interpreted(name: &str, given: &[Word], input: &str) -> Option<Part> {
    let interpreters = &catalog().interpreters;
    if !interpreters
        .names
        .iter()
        .chain(&interpreters.clients)
        .any(|item| item == name)
    {
        return None;
    }
    let command = format!("{name} <<< {input}");
    if matches!(name, "redis-cli" | "valkey-cli") {
        return input
            .lines()
            .map(|line| {
                let words: Vec<Word> = line.split_whitespace().map(Word::plain).collect();
                db::redis(&words, &command)
            })
            .max_by_key(|part| part.verdict);
    }
    let flag = match name {
        "mongosh" | "mongo" => "--eval",
        "mysql" | "mariadb" | "perl" | "ruby" | "node" => "-e",
        _ => "-c",
    };
    let mut arguments: Vec<Word> = given.get(1..).unwrap_or_default().to_vec();
    arguments.extend([Word::plain(flag), Word::plain(input)]);
    dispatch::classify(name, &arguments, &command)
}

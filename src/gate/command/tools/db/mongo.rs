//! The MongoDB shell, classified by the methods it calls.

use crate::gate::command::{
    Word,
    catalog::catalog,
    verdict::{Part, allowed, destructive, needs_confirmation},
    words::texts,
};

/// Classifies a call of the MongoDB shell.
pub(crate) fn mongo(arguments: &[Word], command: &str) -> Part {
    let text = texts(arguments)
        .collect::<Vec<_>>()
        .join(" ")
        .to_lowercase();
    let methods = &catalog().mongo;
    let calls = calls(&text);
    let destroys = |name: &&&str| methods.destroys.iter().any(|start| name.starts_with(start));
    if let Some(call) = calls.iter().find(destroys) {
        return destructive(command, call);
    }
    // `runCommand({drop: …})`, `db["drop"]()`
    let indirect = text.contains("command(") || text.contains(['[', '`']);
    if indirect
        && let Some(verb) = methods
            .destroys
            .iter()
            .find(|verb| text.contains(verb.as_str()))
    {
        return destructive(command, verb);
    }
    let evaluates = texts(arguments).any(|word| word.starts_with("--eval"));
    let file = |word: &str| word.ends_with(".js") || matches!(word, "-f" | "--file");
    let reads = calls
        .iter()
        .all(|name| methods.reads.iter().any(|item| item == name));
    let writes = ["[", "$where", "$function", "$out", "$merge", "`"];
    if evaluates
        && reads
        && !texts(arguments).any(file)
        && !writes.iter().any(|word| text.contains(word))
    {
        allowed(command, "--eval")
    } else {
        needs_confirmation(command, "opens a database", "")
    }
}

/// The names of the functions that a text calls.
fn calls(text: &str) -> Vec<&str> {
    let ends = text.match_indices('(').map(|(at, _)| text[..at].trim_end());
    ends.map(|before| {
        let is_name = |c: char| c.is_alphanumeric() || c == '_';
        before.rsplit(|c| !is_name(c)).next().unwrap_or_default()
    })
    .collect()
}

//! Redis clients, classified by the command and its subcommand.

use crate::gate::command::{
    Word,
    catalog::catalog,
    verdict::{Part, allowed, destructive, needs_confirmation},
    words::texts,
};

/// Classifies a call of a Redis client.
pub(crate) fn redis(arguments: &[Word], command: &str) -> Part {
    let commands = &catalog().redis;
    let is_listed = |list: &[String], word: &str| list.iter().any(|item| item == word);
    let mut words = Vec::new();
    let mut rest = texts(arguments);
    while let Some(text) = rest.next() {
        if is_listed(&commands.values, text) {
            rest.next();
        } else if !text.starts_with('-') {
            words.push(text.to_lowercase());
        }
    }
    let Some(verb) = words.first() else {
        return session(arguments, command);
    };
    let second = words.get(1).map(String::as_str).unwrap_or_default();
    let group = is_listed(&commands.groups, verb);
    if is_listed(&commands.destroys, verb) || (group && is_listed(&commands.group_destroys, second))
    {
        destructive(command, verb)
    } else if is_listed(&commands.reads, verb)
        || (group && is_listed(&commands.group_reads, second))
    {
        allowed(command, verb)
    } else {
        needs_confirmation(command, "changes the server", verb)
    }
}

/// Classifies a call without a command, by its flags.
fn session(arguments: &[Word], command: &str) -> Part {
    let read_only = &catalog().redis.read_flags;
    if texts(arguments).any(|word| word.starts_with("--eval")) {
        return needs_confirmation(command, "runs a script", "--eval");
    }
    match texts(arguments).find(|word| read_only.iter().any(|item| item == word)) {
        Some(flag) => allowed(command, flag),
        None => needs_confirmation(command, "opens a session", ""),
    }
}

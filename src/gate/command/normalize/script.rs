//! Recognizes commands that run code which the line does not show.

use super::tool_name;
use crate::gate::{
    Tier,
    command::{
        Simple, Word,
        catalog::{catalog, find_tool},
        classify::{command_text, is_unknown, unwrap},
        words::texts,
    },
};

const SHELLS: [&str; 6] = ["ash", "bash", "dash", "fish", "sh", "zsh"];
/// Tools that do whatever their files say.
const RUNNERS: [&str; 17] = [
    ".",
    "ansible-playbook",
    "flux",
    "helmfile",
    "just",
    "make",
    "node",
    "perl",
    "pulumi",
    "python",
    "python3",
    "ruby",
    "source",
    "task",
    "terraform",
    "terragrunt",
    "tofu",
];

/// Whether a command starts a shell with something to do, a runner or a file of the user's own.
pub(super) fn is_script(words: &[Word], is_piped: bool) -> bool {
    let Some(program) = words.first() else {
        return false;
    };
    let name = tool_name(&program.text);
    let runs_file = SHELLS.contains(&name) && (words.len() > 1 || is_piped);
    runs_file || RUNNERS.contains(&name) || is_own_program(program)
}

fn is_own_program(program: &Word) -> bool {
    let name = tool_name(&program.text);
    let is_own_file = program.text.contains('/') && find_tool(name).is_none();
    let has_extension = [".sh", ".py"].iter().any(|end| name.ends_with(end));
    is_own_file || has_extension || program.dynamic
}

/// Whether a command runs a script, or SQL from a file. The text of `sh -c` does not count, because its
/// commands are judged one by one. `is_fed` says whether a wrapper passes on input that is not read.
pub(in crate::gate::command) fn runs_unread_code(command: &Simple, is_fed: bool) -> bool {
    let Some((program, arguments)) = command.words.split_first() else {
        return false;
    };
    let name = tool_name(&program.text);
    let is_among = |names: &[String]| names.iter().any(|known| known == name);
    let is_fed = command.has_unread_input() || (is_fed && command.input.is_none());
    let interpreters = &catalog().interpreters;
    let runs_code = if SHELLS.contains(&name) {
        let names_file = texts(arguments).any(|word| !word.starts_with('-'));
        command_text(arguments).is_none() && (is_fed || names_file)
    } else if is_among(&interpreters.clients) {
        is_fed || texts(arguments).any(names_database_script)
    } else {
        is_among(&interpreters.names)
            || RUNNERS.contains(&name)
            || program.dynamic
            || (is_own_program(program) && is_unknown(&command.words))
    };
    runs_code && !only_reads(command)
}

fn names_database_script(word: &str) -> bool {
    word == "-f" || word.starts_with("--file") || word.ends_with(".sql") || word.ends_with(".js")
}

fn only_reads(command: &Simple) -> bool {
    let parts = unwrap(command).parts;
    parts.iter().all(|part| part.tier == Tier::Observe)
}

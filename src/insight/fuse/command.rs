//! Reads `rclone mount REMOTE:FOLDER DIRECTORY` from a container's command, which may be a script.

use std::cmp::Reverse;

use crate::domain::CompactSort;

/// The words that end a command of a script.
const SEPARATORS: [&str; 5] = [";", "&", "&&", "|", "||"];
/// The endings of the options whose value, which may be the next word, resembles an operand.
const WITH_VALUE: [&str; 6] = ["-config", "-dir", "-file", "-from", "-addr", "-url"];

/// The first `rclone mount` of a command.
#[derive(Debug)]
pub(crate) struct MountCommand {
    /// Empty for a remote that the command itself defines, such as `:webdav:`.
    pub remote: String,
    /// The part of the remote that is mounted; empty for all of it.
    pub folder: String,
    pub directory: String,
    /// Whether no other command follows it.
    pub is_last: bool,
    arguments: Vec<String>,
}

impl MountCommand {
    /// Returns `None` unless the words and the variables settle the directory.
    pub(crate) fn parse(words: &[&str], variables: Vec<(&str, &str)>) -> Option<Self> {
        let line = expand(words.join(" "), variables)
            .replace("\\\n", " ")
            .replace(['"', '\''], "")
            .replace([';', '\n'], " ; ");
        let words: Vec<&str> = line.split_whitespace().collect();
        let mut commands = words.split(|word| SEPARATORS.contains(word));
        let mut found = commands.find_map(Self::of_command)?;
        found.is_last = commands.all(<[&str]>::is_empty);
        Some(found)
    }

    fn of_command(words: &[&str]) -> Option<Self> {
        let is_verb = |word: &&str| matches!(*word, "mount" | "mount2" | "cmount");
        let words = &words[words.iter().position(is_verb)?..];
        let has_value = |word: &str| {
            word.starts_with("--")
                && !word.contains('=')
                && WITH_VALUE.iter().any(|end| word.ends_with(end))
        };
        let mut operands = words
            .windows(2)
            .filter(|pair| !has_value(pair[0]) && !pair[1].starts_with('-'))
            .map(|pair| pair[1]);
        let (remote, folder) = operands.find_map(|word| word.split_once(':'))?;
        let directory = operands.find(|word| word.starts_with(['/', '$']))?;
        let is_known = !directory.contains('$');
        is_known.then(|| Self {
            remote: remote.to_owned(),
            folder: folder.to_owned(),
            directory: directory.trim_end_matches('/').to_owned(),
            is_last: true,
            arguments: words.iter().map(|word| (*word).to_owned()).collect(),
        })
    }

    /// Whether a boolean option is on.
    pub(crate) fn has_flag(&self, flag: &str) -> bool {
        let mut arguments = self.arguments.iter();
        arguments.any(|word| matches!(word.strip_prefix(flag), Some("" | "=true")))
    }

    /// The value of an option.
    pub(crate) fn value(&self, option: &str) -> Option<&str> {
        let mut arguments = self.arguments.iter().enumerate().rev();
        arguments.find_map(|(at, word)| match word.strip_prefix(option)? {
            "" => self.arguments.get(at + 1).map(String::as_str),
            rest => rest.strip_prefix('='),
        })
    }

    /// Whether a variable with an unknown value may add an option of rclone.
    pub(crate) fn has_variables(&self) -> bool {
        self.arguments.iter().any(|word| word.starts_with('$'))
    }

    /// Whether a variable with an unknown value, or a list of FUSE options, may add an option.
    pub(crate) fn has_unknown_options(&self) -> bool {
        let mut arguments = self.arguments.iter();
        self.has_variables() || arguments.any(|word| word == "-o" || word.starts_with("--option"))
    }
}

fn expand(mut line: String, mut variables: Vec<(&str, &str)>) -> String {
    // `$DIR` must not replace the start of `$DIRECTORY`.
    variables.compact_sort_by_key(|(name, _)| Reverse(name.len()));
    for (name, value) in variables {
        for form in [
            format!("$({name})"),
            format!("${{{name}}}"),
            format!("${name}"),
        ] {
            line = line.replace(&form, value);
        }
    }
    line
}

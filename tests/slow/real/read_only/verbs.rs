//! Reads the verbs of `oc` or `kubectl` from its help.

use std::{path::Path, process::Command};

pub struct Verb {
    /// Its words, such as `create service clusterip`. Empty for the program alone.
    pub name: String,
    /// The same with the aliases of each word.
    pub spellings: Vec<String>,
    pub help: String,
    pub has_subcommands: bool,
}

pub fn all(program: &Path) -> Vec<Verb> {
    let mut verbs = Vec::new();
    add(&mut verbs, program, "", &[String::new()]);
    verbs
}

fn add(verbs: &mut Vec<Verb>, program: &Path, name: &str, parents: &[String]) {
    let mut command = Command::new(program);
    // Plugins on the path would be listed too.
    command
        .args(name.split_whitespace())
        .arg("--help")
        .env_clear();
    let help = String::from_utf8(command.output().unwrap().stdout).unwrap();
    let own = name.rsplit(' ').next().unwrap();
    let aliases = help
        .split_once("\nAliases:\n")
        .and_then(|(_, rest)| rest.lines().next());
    let words: Vec<&str> = aliases.unwrap_or(own).split(',').map(str::trim).collect();
    let spelled = |parent: &String| Vec::from_iter(words.iter().map(|word| joined(parent, word)));
    let spellings: Vec<String> = parents.iter().flat_map(spelled).collect();
    let subcommands = subcommands(&help);
    for subcommand in &subcommands {
        add(verbs, program, &joined(name, subcommand), &spellings);
    }
    verbs.push(Verb {
        name: name.into(),
        spellings,
        has_subcommands: !subcommands.is_empty(),
        help,
    });
}

fn joined(parent: &str, word: &str) -> String {
    format!("{parent} {word}").trim().to_owned()
}

/// A subcommand is a row of a table below a heading.
fn subcommands(help: &str) -> Vec<String> {
    const OTHER_HEADINGS: [&str; 5] = ["Aliases:", "Examples:", "Flags:", "Options:", "Usage:"];
    let row = regex::Regex::new(r"^  ([a-z][a-z0-9-]*) {2,}\S").unwrap();
    let mut is_table = false;
    let mut found = Vec::new();
    for line in help.lines().filter(|line| !line.is_empty()) {
        if !line.starts_with(' ') {
            is_table = line.ends_with(':') && !OTHER_HEADINGS.contains(&line);
        } else if is_table && let Some(groups) = row.captures(line) {
            found.push(groups[1].to_owned());
        }
    }
    found
}

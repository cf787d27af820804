//! Searches the files of a playbook for tasks that the user has to know of.

use std::{collections::BTreeSet, path::Path, rc::Rc};

use serde_json::Value;

use super::{
    files::{File, Files, Position, extension},
    playbook::Playbook,
};
use crate::domain::{
    FileLine,
    edit::{FieldPath, PathStep},
    json::{items, text},
    secret_patterns::has_word,
};

/// Returns a playbook with the files and the roles that it names, and those that they name.
pub(super) fn task_files(files: &Files, playbook: &Playbook) -> Vec<Rc<File>> {
    let mut found = vec![playbook.file.clone()];
    let mut next = 0;
    while let Some(file) = found.get(next) {
        let mut names = named_files(files, file);
        names.retain(|name| found.iter().all(|known| known.name != *name));
        found.extend(names.iter().filter_map(|name| files.read(name).ok()));
        next += 1;
    }
    found
}

fn named_files(files: &Files, file: &File) -> BTreeSet<String> {
    let is_separator = |c: char| c.is_whitespace() || "\"',:[]{}".contains(c);
    let lines = file
        .text
        .lines()
        .filter(|line| !line.trim_start().starts_with('#'));
    let words: BTreeSet<&str> = lines.flat_map(|line| line.split(is_separator)).collect();
    let is_yaml = |name: &&str| matches!(extension(name), "yml" | "yaml");
    let included = words
        .iter()
        .copied()
        .filter(is_yaml)
        .flat_map(|word| files.at(&Path::new(&file.name).with_file_name(word)));
    let has_roles = words
        .iter()
        .any(|word| has_word("roles dependencies", word) || word.ends_with("_role"));
    let is_of_named_role = |name: &&str| {
        let mut parts = name.split('/').skip_while(|part| *part != "roles");
        has_roles && parts.nth(1).is_some_and(|role| words.contains(role))
    };
    let of_roles = files.names().filter(is_yaml).filter(is_of_named_role);
    included.chain(of_roles.map(str::to_owned)).collect()
}

/// Finds `vars_prompt`, or a `pause` without a duration. Without a terminal, Ansible skips both.
pub(super) fn first_prompt(file: &Rc<File>) -> Option<FileLine> {
    let path = prompt_in(&file.document().ok()?)?;
    Some(Position::Field(file.clone(), FieldPath(path)).line())
}

/// Searches a list of plays or tasks.
fn prompt_in(list: &Value) -> Option<Vec<PathStep>> {
    items(list).iter().enumerate().find_map(|(index, item)| {
        item.as_object()?.iter().find_map(|(key, value)| {
            let below = match key.as_str() {
                "vars_prompt" if !items(value).is_empty() => Vec::new(),
                "pause" | "ansible.builtin.pause" | "ansible.legacy.pause"
                    if !has_duration(value) && !has_duration(&item["args"]) =>
                {
                    Vec::new()
                }
                _ if has_word(
                    "pre_tasks tasks post_tasks handlers block rescue always",
                    key,
                ) =>
                {
                    prompt_in(value)?
                }
                _ => return None,
            };
            Some(
                [
                    vec![PathStep::Index(index), PathStep::Key(key.clone())],
                    below,
                ]
                .concat(),
            )
        })
    })
}

fn has_duration(arguments: &Value) -> bool {
    ["seconds", "minutes"]
        .iter()
        .any(|key| !arguments[key].is_null() || text(arguments).contains(&format!("{key}=")))
}

pub(super) fn leaves_check_mode(key: &str, value: &str) -> bool {
    key == "check_mode" && !has_word("true yes on", &value.to_lowercase())
}

/// Returns the lines whose key, with the first word of its value, is wanted.
pub(super) fn lines_with(
    files: &[Rc<File>],
    is_wanted: impl Fn(&str, &str) -> bool,
) -> Vec<FileLine> {
    let mut found = Vec::new();
    for file in files {
        for (line, text) in (1..).zip(file.text.lines()) {
            if let Some((key, value)) = text.trim_start_matches([' ', '-']).split_once(':')
                && is_wanted(key, value.split_whitespace().next().unwrap_or_default())
            {
                found.push(Position::Line(file.clone(), line).line());
            }
        }
    }
    found
}

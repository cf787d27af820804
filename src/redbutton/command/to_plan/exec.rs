//! Finds the files that `oc exec`, `oc rsh` and `oc rsync --delete` remove in a container.

use std::path::{Path, PathBuf};

use super::extent::{Reached, has_flag, scope};
use crate::{
    domain::{Kind, ObjectRef},
    inventory::Inventory,
    redbutton::{
        command::{
            Judgement, Word,
            catalog::invocation::Call,
            classify::simple_commands,
            normalize::{Command, Context, Stdin, execs},
            words::{base_name, texts},
        },
        planner::impact::{files::RemovedFiles, ownership::EVERY_NAME, reach::Extent},
    },
};

pub(super) fn add_removed_files(
    line: &mut Reached,
    judgement: &Judgement,
    inventory: &Inventory,
    context: Context<'_>,
) {
    for (command, inner) in execs(judgement, context) {
        let input = match &command.stdin {
            Stdin::Text(text) => Some(text.clone()),
            _ => None,
        };
        let paths = removed_paths(&simple_commands(&inner, input));
        if paths.is_empty() {
            continue;
        }

        let Some(call) = command.call().filter(|_| command.is_here) else {
            line.anywhere = true;
            continue;
        };
        let is_literal =
            !(command.is_expanded && command.arguments.iter().any(|word| word.dynamic));
        let named = match call.words.get(1).filter(|_| is_literal) {
            Some(name) if name.contains('/') => scope(&call).objects(&[name], inventory),
            Some(name) => scope(&call).objects(&["pod", name], inventory),
            None => None,
        };
        let any_pod = || vec![ObjectRef::new(Kind::Pod.as_str(), "", EVERY_NAME)];
        for object in named.unwrap_or_else(any_pod) {
            line.add(Extent::Files(RemovedFiles {
                object,
                container: call.values("-c", "--container").last().map(Into::into),
                paths: paths.clone(),
            }));
        }
    }
}

/// Returns the files that `oc rsync --delete` removes from the directory that it copies into.
pub(super) fn synced_files(
    command: &Command,
    call: &Call,
    inventory: &Inventory,
) -> Option<Extent> {
    let ["rsync", _, destination] = call.words[..] else {
        return None;
    };
    if !has_flag(call, &["--delete"]) {
        return None;
    }
    let (pod, path) = destination.split_once(':')?;
    let name = pod.rsplit('/').next().unwrap_or(pod);
    let object = if command.is_literal {
        scope(call).object(Kind::Pod.as_str(), name, inventory)
    } else {
        ObjectRef::new(Kind::Pod.as_str(), "", EVERY_NAME)
    };
    Some(Extent::Files(RemovedFiles {
        object,
        container: call.values("-c", "--container").last().map(Into::into),
        paths: vec![known_part(Path::new(""), path)],
    }))
}

/// Returns the paths that commands remove or empty. One that is not known is `/`.
fn removed_paths(commands: &[Vec<Word>]) -> Vec<PathBuf> {
    let (mut directory, mut paths) = (PathBuf::new(), Vec::new());
    // where the last `find` looks, which is where its `{}` and its output lie
    let mut found: Vec<&str> = vec!["/"];
    for command in commands {
        let words: Vec<&str> = texts(command).collect();
        let Some((program, arguments)) = words.split_first() else {
            continue;
        };
        let is_size =
            |at: usize| base_name(program) != "rm" && matches!(words[at], "-s" | "--size" | "-n");
        let operands = arguments
            .iter()
            .enumerate()
            .filter(|(at, word)| !word.starts_with('-') && **word != "{}" && !is_size(*at));
        let operands: Vec<&str> = operands.map(|(_, word)| *word).collect();
        let removed = match base_name(program) {
            "cd" => {
                directory = match operands.first() {
                    Some(to) if !to.contains(['$', '`', '~']) => directory.join(to),
                    _ => "$".into(),
                };
                continue;
            }
            "find" => {
                found = arguments
                    .iter()
                    .copied()
                    .take_while(|it| !it.starts_with(['-', '(', '!']))
                    .collect();
                if found.is_empty() {
                    found.push("/");
                }
                if !arguments.contains(&"-delete") {
                    continue;
                }
                found.clone()
            }
            "rm" | "unlink" | "shred" | "truncate" if operands.is_empty() => found.clone(),
            "rm" | "unlink" | "shred" | "truncate" | "wipefs" | "blkdiscard" => operands,
            "dd" => operands
                .iter()
                .filter_map(|it| it.strip_prefix("of="))
                .collect(),
            "rsync" if arguments.iter().any(|it| it.starts_with("--del")) => {
                Vec::from_iter(operands.last().copied())
            }
            name if name.starts_with("mkfs") => operands,
            _ => continue,
        };
        paths.extend(removed.into_iter().map(|path| known_part(&directory, path)));
    }
    paths
}

/// Returns a path up to the first segment that a shell fills in by other means than `*`.
fn known_part(directory: &Path, path: &str) -> PathBuf {
    const FILLED_IN: [char; 6] = ['$', '`', '~', '?', '[', '{'];
    let whole = directory.join(path);
    let known: PathBuf = whole
        .iter()
        .take_while(|it| !it.to_string_lossy().contains(FILLED_IN))
        .collect();
    if path.starts_with(FILLED_IN) || known.as_os_str().is_empty() {
        "/".into()
    } else {
        known
    }
}

//! Finds the files that the commands in a container remove or overwrite.

use std::path::{Path, PathBuf};

use crate::gate::{
    command::{
        Part, Simple, Verdict,
        arguments::Arguments,
        catalog::catalog,
        classify::Unwrapped,
        normalize::script::runs_unread_code,
        words::{base_name, joined},
    },
    planner::impact::files::Destroyed,
};

/// Stands for a path that is not known.
const ANYWHERE: &str = "/";

/// Programs that remove or replace a symbolic link, and not what it points to.
const KEEP_LINK_TARGETS: [&str; 3] = ["rm", "sed", "unlink"];

pub(super) fn destroyed_by(inner: &Unwrapped) -> Vec<Destroyed> {
    let is_fed = inner.commands.first().is_some_and(Simple::has_unread_input);
    let mut directory = PathBuf::new();
    let mut paths = Vec::new();
    let mut unexplained: Vec<&Part> = inner
        .parts
        .iter()
        .filter(|part| destroys_data(part))
        .collect();
    // where the last `find` looks, which is where its `{}` and its output lie
    let mut found = vec![ANYWHERE];
    for command in &inner.commands {
        paths.extend(truncated(command).map(|path| content(&directory, path)));
        let Some((program, arguments)) = command.words.split_first() else {
            continue;
        };
        let program = base_name(&program.text);
        let arguments = Arguments(arguments);
        if program == "cd" {
            let to = arguments.operands(&[]).pop();
            let known = to.filter(|to| !to.contains(['$', '`', '~']));
            directory = known.map_or_else(|| "$".into(), |to| directory.join(to));
        } else if program == "find" {
            let starts = arguments
                .texts()
                .take_while(|word| !word.starts_with(['-', '(', '!']));
            found = or_here(starts.collect());
        }
        if let Some(lost) = lost_files(program, arguments, &found) {
            let text = joined(&command.words);
            unexplained.retain(|part| part.command != text);
            let destroyed = if KEEP_LINK_TARGETS.contains(&program) {
                entry
            } else {
                content
            };
            paths.extend(lost.into_iter().map(|path| destroyed(&directory, path)));
        } else if runs_unread_code(command, is_fed) {
            paths.push(Destroyed::ByScript(program.to_owned()));
        }
    }
    // Only a database knows where it stores what `DROP` removes.
    if !unexplained.is_empty() {
        paths.push(Destroyed::Content(ANYWHERE.into()));
    }
    paths
}

fn destroys_data(part: &Part) -> bool {
    let program = base_name(part.command.split(' ').next().unwrap_or_default());
    let mut sparing = catalog().remote_exec.spare_data.iter();
    part.verdict == Verdict::Destructive && !sparing.any(|name| name == program)
}

/// The files that the redirections of a command empty.
fn truncated(command: &Simple) -> impl Iterator<Item = &str> {
    let redirects = command.redirects.iter();
    let emptying = redirects.filter(|redirect| redirect.writes && !redirect.appends);
    emptying
        .map(|redirect| redirect.target.text.as_str())
        .filter(|target| !is_stream(target))
}

fn is_stream(path: &str) -> bool {
    matches!(
        path,
        "-" | "/dev/null" | "/dev/stdout" | "/dev/stderr" | "/dev/tty"
    ) || ["/dev/tcp/", "/dev/udp/", "/dev/fd/"]
        .iter()
        .any(|start| path.starts_with(start))
}

/// Returns `None` for a program whose arguments do not say what it destroys.
fn lost_files<'w>(
    program: &str,
    arguments: Arguments<'w>,
    found: &[&'w str],
) -> Option<Vec<&'w str>> {
    let or_found = |files: Vec<&'w str>| {
        if files.is_empty() {
            found.to_vec()
        } else {
            files
        }
    };
    let mut directories = arguments.values(&["-t", "--target-directory"]);
    let lost = match program {
        "find" if arguments.texts().any(|word| word == "-delete") => found.to_vec(),
        "rm" | "unlink" => or_found(arguments.operands(&[])),
        "shred" | "truncate" => or_found(arguments.operands(&["-s", "--size", "-n", "-r"])),
        // The source may leave its volume.
        "mv" => [or_found(arguments.operands(&["-S"])), directories].concat(),
        "cp" if arguments.has(&["-n", "--no-clobber"]) => Vec::new(),
        "ln" if !arguments.has(&["-f", "--force"]) => Vec::new(),
        "cp" | "install" | "ln" => {
            Vec::from_iter(directories.pop().or(arguments.operands(&[]).pop()))
        }
        "rsync" if arguments.has(&["-n", "--dry-run"]) => Vec::new(),
        "rsync" if arguments.has(&["--remove-source-files"]) => arguments.operands(&["-e"]),
        "rsync" | "scp" => {
            let last = arguments.operands(&["-e"]).pop();
            Vec::from_iter(last.filter(|path| !path.contains(':')))
        }
        "tee" if !arguments.has(&["-a", "--append"]) => arguments.operands(&[]),
        "dd" => Vec::from_iter(
            arguments
                .texts()
                .filter_map(|word| word.strip_prefix("of=")),
        ),
        "sed" | "perl" if arguments.has(&["-i", "--in-place"]) => or_found(edited_files(arguments)),
        "tar" if extracts(arguments) => or_here(arguments.values(&["-C", "--directory"])),
        "unzip" if !arguments.has(&["-l", "-n", "-p", "-t"]) => or_here(arguments.values(&["-d"])),
        "curl" => arguments.values(&["-o", "--output"]),
        "wget" => arguments.values(&["-O", "--output-document"]),
        _ => return None,
    };
    Some(lost.into_iter().filter(|path| !is_stream(path)).collect())
}

fn or_here(directories: Vec<&str>) -> Vec<&str> {
    if directories.is_empty() {
        vec!["."]
    } else {
        directories
    }
}

/// The script of `sed` is its first operand, unless a flag gives it.
fn edited_files(arguments: Arguments<'_>) -> Vec<&str> {
    let scripts = ["-e", "-f", "-pe", "--expression", "--file"];
    let has_flag = arguments.texts().any(|word| scripts.contains(&word));
    let operands = arguments.operands(&scripts).into_iter();
    operands.skip(usize::from(!has_flag)).collect()
}

/// The first word of `tar` needs no dash.
fn extracts(arguments: Arguments<'_>) -> bool {
    let modes = arguments
        .texts()
        .next()
        .filter(|word| !word.starts_with('-'));
    arguments.has(&["-x", "--extract"]) || modes.is_some_and(|modes| modes.contains('x'))
}

pub(super) fn content(directory: &Path, path: &str) -> Destroyed {
    Destroyed::Content(known_part(directory, path))
}

/// A path that ends in a slash, or in something unknown, leads through its last known segment.
pub(super) fn entry(directory: &Path, path: &str) -> Destroyed {
    let known = known_part(directory, path);
    if known == directory.join(path) && !path.ends_with(['/', '.']) {
        Destroyed::Entry(known)
    } else {
        Destroyed::Content(known)
    }
}

/// Returns a path up to the first segment that a shell fills in by other means than `*`.
fn known_part(directory: &Path, path: &str) -> PathBuf {
    const FILLED_IN: [char; 6] = ['$', '`', '~', '?', '[', '{'];
    let whole = directory.join(path);
    let known: PathBuf = whole
        .iter()
        .take_while(|segment| !segment.to_string_lossy().contains(FILLED_IN))
        .collect();
    if path.starts_with(FILLED_IN) || known.as_os_str().is_empty() {
        ANYWHERE.into()
    } else {
        known
    }
}

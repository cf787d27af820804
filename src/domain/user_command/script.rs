//! Finds placeholders that would be run: as the program, or as text that an interpreter parses.

use super::{Placeholder, Template};

/// Programs whose first operand is a script, or the file of one. Version numbers are ignored.
const INTERPRETERS: [&str; 24] = [
    "sh",
    "bash",
    "rbash",
    "zsh",
    "dash",
    "ash",
    "ksh",
    "mksh",
    "fish",
    "csh",
    "tcsh",
    "nu",
    "pwsh",
    "python",
    "perl",
    "ruby",
    "node",
    "php",
    "lua",
    "osascript",
    "awk",
    "gawk",
    "mawk",
    "sed",
];
/// Programs that pass their arguments to a shell as one line.
const LINE_RUNNERS: [&str; 13] = [
    "eval", "watch", "su", "runuser", "sg", "script", "flock", "parallel", "tmux", "screen",
    "pssh", "pdsh", "clush",
];
/// Programs that pass the arguments after the destination to a remote shell.
const REMOTE_SHELLS: [&str; 3] = ["ssh", "autossh", "mosh"];
/// The options of `ssh` that take a value.
const SSH_VALUES: &str = "BbcDEeFIiJLlMmOoPpQRSWw";
/// Programs that run another one, which is named in their arguments.
const WRAPPERS: [&str; 13] = [
    "sudo", "doas", "env", "timeout", "nice", "nohup", "setsid", "stdbuf", "time", "xargs",
    "busybox", "sshpass", "chroot",
];

/// A placeholder that would be run.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ScriptError {
    #[error("{0} is in the name of a program: expected a fixed name")]
    Program(Placeholder),
    #[error(
        "{0} would become part of a script for `{1}`: expected it as a positional argument, as in [\"sh\", \"-c\", 'stern \"$1\"', \"sh\", \"{0}\"]"
    )]
    Script(Placeholder, String),
    #[error(
        "`{1}` would pass {0} to a shell as text: expected it as an argument of a program that takes it as it is, such as a script of your own"
    )]
    Line(Placeholder, String),
}

/// Checks that no placeholder would be run. An error comes with the index of its argument.
pub(crate) fn check_placeholders(run: &[Template]) -> Result<(), (usize, ScriptError)> {
    // whether the word may name a program: a wrapper's own options are not known
    let mut is_wrapped = false;
    let mut expects_program = true;
    for (at, word) in run.iter().enumerate() {
        let is_program = expects_program;
        if let Some(placeholder) = word.first_placeholder() {
            if is_program && (at == 0 || !word.head().contains('=')) {
                return Err((at, ScriptError::Program(placeholder.clone())));
            }
            continue;
        }
        let name = program_name(word.head());
        let arguments = &run[at + 1..];
        let follows_separator = at > 0 && run[at - 1].head() == "--";
        // `node` is also a kind, as in `sudo oc get node NAME`
        let may_run = is_program || follows_separator || (is_wrapped && name != "node");
        if let Some((index, error)) = parsed_placeholder(name, arguments, may_run) {
            return Err((at + 1 + index, error));
        }
        is_wrapped |= may_run && WRAPPERS.contains(&name);
        expects_program = may_run && WRAPPERS.contains(&name);
    }
    Ok(())
}

/// Returns `python` for `/usr/bin/python3.12`.
fn program_name(word: &str) -> &str {
    let name = word.rsplit('/').next().unwrap_or(word);
    name.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.')
}

/// Returns the first placeholder that the program `name` would parse, and its index. Unless the
/// word `may_run`, it counts as a program only if a script option follows.
fn parsed_placeholder(
    name: &str,
    arguments: &[Template],
    may_run: bool,
) -> Option<(usize, ScriptError)> {
    let position = |is_wanted: fn(&str) -> bool| {
        let mut words = arguments.iter();
        words.position(|word| is_wanted(word.head()))
    };
    let is_interpreter = INTERPRETERS.contains(&name);
    let parsed: Vec<usize> = match name {
        _ if is_interpreter && (may_run || position(is_script_option) == Some(0)) => {
            script_arguments(name, arguments)
        }
        _ if may_run && LINE_RUNNERS.contains(&name) => (0..arguments.len()).collect(),
        _ if may_run && REMOTE_SHELLS.contains(&name) => remote_arguments(arguments),
        "env" if may_run => {
            let from = position(|word| word.starts_with("-S") || word.starts_with("--split"))?;
            (from..arguments.len()).collect()
        }
        // `virtctl ssh -c LINE`
        "ssh" => {
            let at = position(|word| word.starts_with("-c") || word.starts_with("--command"))?;
            let has_value = !matches!(arguments[at].head(), "-c" | "--command");
            if has_value {
                vec![at]
            } else {
                vec![at, at + 1]
            }
        }
        _ => return None,
    };
    parsed.into_iter().find_map(|at| {
        let placeholder = arguments.get(at)?.first_placeholder()?.clone();
        let error = if is_interpreter {
            ScriptError::Script(placeholder, name.into())
        } else {
            ScriptError::Line(placeholder, name.into())
        };
        Some((at, error))
    })
}

/// Whether a word is `-c`, `-e` or a bundle that ends with one, such as `-lc`.
fn is_script_option(word: &str) -> bool {
    let is_short = word.starts_with('-') && !word.starts_with("--");
    (is_short && word.ends_with(['c', 'e'])) || matches!(word, "--command" | "--eval")
}

/// Returns the indexes of an interpreter's options and scripts. The rest are its positional
/// arguments.
fn script_arguments(name: &str, arguments: &[Template]) -> Vec<usize> {
    let head = |at: usize| arguments.get(at).map_or("", Template::head);
    let mut found = Vec::new();
    let mut at = 0;
    while at < arguments.len() {
        let word = head(at);
        found.push(at);
        at += 1;
        if word == "-v" && name.ends_with("awk") {
            // the value is assigned to a variable
            at += 1;
        } else if word.starts_with(['-', '+']) {
            let is_short = !word.starts_with("--");
            if (is_short && word.ends_with(['o', 'O', 'I', 'W', 'X', 'F'])) || word == "--rcfile" {
                found.push(at);
                at += 1;
            }
        } else if !(at >= 2 && head(at) == head(at - 2) && is_script_option(head(at))) {
            // the script is complete, unless its option is repeated: `perl -e A -e B`
            break;
        }
    }
    found
}

/// Returns the indexes of the arguments of `ssh`, except that of the destination.
fn remote_arguments(arguments: &[Template]) -> Vec<usize> {
    let mut destination = 0;
    let option = |at: usize| arguments.get(at)?.head().strip_prefix('-');
    while let Some(letters) = option(destination) {
        let with_value = letters.find(|letter| SSH_VALUES.contains(letter));
        destination += 1 + usize::from(with_value.is_some_and(|at| at + 1 == letters.len()));
    }
    (0..arguments.len())
        .filter(|at| *at != destination)
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the index of the refused argument.
    fn refused(line: &str) -> Option<usize> {
        let words = shlex::split(line).unwrap();
        let run: Vec<Template> = words.iter().map(|word| word.parse().unwrap()).collect();
        check_placeholders(&run).err().map(|(at, _)| at)
    }

    #[test]
    fn placeholders_that_would_be_run_are_refused() {
        for (line, at) in [
            ("{name}", 0),
            ("/opt/{kind}/show", 0),
            ("sudo {name}", 1),
            ("sh -c 'echo {name}'", 2),
            ("/bin/bash -euo pipefail -c {name}", 4),
            ("sudo -u root bash -lc {name}", 5),
            ("oc exec {name} -- sh -c 'ls {name}'", 6),
            ("oc rsh {name} sh -c {name}", 5),
            ("python3.12 -c 'print(\"{name}\")'", 2),
            ("perl -e a -e {name}", 4),
            ("awk /{name}/ file", 1),
            ("ssh -p 22 core@{node} crictl logs {name}", 6),
            ("ssh -o ProxyCommand={name} host", 2),
            ("virtctl ssh vm/{name} -c {name}", 4),
            ("watch oc get pod {name}", 4),
            ("env -S 'stern {name}'", 2),
        ] {
            assert_eq!(refused(line), Some(at), "{line}");
        }
    }

    #[test]
    fn placeholders_in_plain_arguments_are_accepted() {
        for line in [
            "stern -n {namespace} {name}",
            "sh -c 'stern \"$1\" | less' sh {name}",
            "python3 tool.py -c {container}",
            "awk -v pod={name} '$1 == pod'",
            "oc adm top node {name}",
            "sudo oc get node {name}",
            "oc logs -c sh {name}",
            "env POD={name} tool {name}",
            "ssh -t -i key core@{node} uptime",
            "virtctl ssh -n {namespace} vm/{name}",
            "oc get pod -- {name}",
        ] {
            assert_eq!(refused(line), None, "{line}");
        }
    }
}

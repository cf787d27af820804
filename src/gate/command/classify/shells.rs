//! Shells and shell builtins that run commands.

use super::{Classifier, env_prefix};
use crate::gate::{
    Tier,
    command::{
        Simple, Word,
        verdict::{Verdict, allowed, destructive, needs_confirmation, part},
        words::{after_flags, joined, texts},
    },
};

/// `sh -c TEXT`, `su -c TEXT`, `bash FILE`, or a shell that reads a pipe.
pub(in crate::gate::command) fn shell(
    classifier: &mut Classifier,
    name: &str,
    arguments: &[Word],
    simple: &Simple,
) {
    if let [flag, script] = arguments
        && flag.text == "-n"
        && !script.text.starts_with(['-', '+'])
        && !script.dynamic
        && simple.input.is_none()
        && !matches!(name, "su" | "runuser" | "script")
    {
        // `-n` only checks the syntax
        return classifier.report(allowed(name, "-n"));
    }
    if let Some(input) = &simple.input {
        classifier.classify_text(input);
    }
    if let Some(word) = command_text(arguments) {
        if word.dynamic {
            classifier.report(needs_confirmation(
                name,
                "what is run is only known at run time",
                name,
            ));
        }
        classifier.classify_text(&word.text);
        return;
    }
    if let Some(text) = texts(arguments).find_map(|text| text.strip_prefix("--command=")) {
        classifier.classify_text(text);
        return;
    }
    let reason = if simple.piped {
        "runs its standard input"
    } else {
        "runs a script or opens a shell"
    };
    classifier.report(needs_confirmation(name, reason, name));
}

/// The argument of `-c`: the first word after it that is not a flag, as in `bash -c -o pipefail --
/// TEXT`.
pub(in crate::gate::command) fn command_text(arguments: &[Word]) -> Option<&Word> {
    let at = texts(arguments).position(|text| {
        text == "--command"
            || (text.starts_with('-') && !text.starts_with("--") && text.contains('c'))
    })?;
    let flag = &arguments[at].text;
    let skip = usize::from(flag.len() > 2 && !flag.starts_with("--") && flag.ends_with(['o', 'O']));
    let rest = arguments.get(at + 1 + skip..)?;
    after_flags(&["-o", "-O"], rest).first()
}

/// `at TIME` runs its input later. `at -l` and `at -c` are read-only; `at -r` deletes a job.
pub(super) fn at(classifier: &mut Classifier, name: &str, arguments: &[Word], simple: &Simple) {
    match texts(arguments).next() {
        Some(flag @ ("-l" | "-c")) => return classifier.report(allowed(name, flag)),
        Some(flag @ ("-r" | "-d")) => return classifier.report(destructive(name, flag)),
        _ => {}
    }
    if let Some(input) = &simple.input {
        classifier.classify_text(input);
    }
    classifier.report(needs_confirmation(name, "runs something later", name));
}

/// Classifies `runuser -u NAME -- CMD`. Without `-u`, `runuser` behaves like `su`.
pub(super) fn runuser(classifier: &mut Classifier, arguments: &[Word], simple: &Simple) {
    let named = texts(arguments).any(|text| text == "-u" || text.starts_with("--user"));
    if named {
        let values = ["-u", "--user", "-g", "--group", "-G", "--supp-group"];
        classifier.classify_words(after_flags(&values, arguments));
    } else {
        shell(classifier, "runuser", arguments, simple);
    }
}

/// Classifies a builtin or reserved word that runs commands or affects what is run.
pub(super) fn builtin(classifier: &mut Classifier, name: &str, arguments: &[Word]) -> bool {
    match name {
        "eval" => {
            classifier.classify_text(&joined(arguments));
            if arguments.iter().any(|word| word.dynamic) {
                classifier.report(needs_confirmation(
                    "eval",
                    "what is run is only known at run time",
                    "eval",
                ));
            }
        }
        "for" | "select" if arguments.iter().any(|word| word.text == "in") => {}
        "function" if arguments.len() > 2 => classifier.classify_words(&arguments[1..]),
        "for" | "select" | "case" | "function" => {
            classifier.report(needs_confirmation(
                name,
                "a shell loop, case or function",
                name,
            ));
        }
        "alias" if arguments.iter().any(|word| word.text.contains('=')) => {
            alias(classifier, arguments)
        }
        "export" | "declare" | "typeset" | "readonly" | "local" => {
            env_prefix::check_assignments(classifier, arguments);
            classifier.report(allowed(name, name));
        }
        "trap" => {
            if let Some(first) = arguments.first() {
                classifier.classify_text(&first.text);
            }
        }
        _ => return false,
    }
    true
}

fn alias(classifier: &mut Classifier, arguments: &[Word]) {
    for (_, value) in texts(arguments).filter_map(|text| text.split_once('=')) {
        let reason = "defines an alias";
        classifier.report(part("alias", Verdict::Ask, Tier::Nudge, reason, "alias"));
        classifier.classify_text(value);
    }
}

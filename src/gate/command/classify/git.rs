//! Git: settings that run a program, refspecs that delete or force, and discarded changes.

use super::Classifier;
use crate::gate::{
    Tier,
    command::{
        Word,
        catalog::invocation::Call,
        verdict::{Part, Verdict, destructive, needs_confirmation},
        words::{after_flags, joined, texts},
    },
};

/// Flags before the verb that take the next word.
const VALUE_FLAGS: [&str; 4] = ["-C", "-c", "--git-dir", "--work-tree"];

/// Classifies the commands that git runs: from a setting, in each submodule, or during a bisection.
pub(in crate::gate::command) fn classify_subcommands(classifier: &mut Classifier, words: &[Word]) {
    let arguments = &words[1..];
    if let Some(part) = check_config_flags(arguments, &joined(words)) {
        classifier.report(part);
    }
    if let [group, verb, rest @ ..] = after_flags(&VALUE_FLAGS, arguments)
        && matches!(
            (&*group.text, &*verb.text),
            ("submodule", "foreach") | ("bisect", "run")
        )
    {
        classifier.classify_text(&joined(after_flags::<&str>(&[], rest)));
    }
}

/// Checks `git -c KEY=VALUE`, where the key may name a program that is run.
fn check_config_flags(arguments: &[Word], command: &str) -> Option<Part> {
    const HARMLESS_KEYS: [&str; 12] = [
        "user.",
        "color.",
        "core.quotepath",
        "http.sslverify",
        "advice.",
        "safe.",
        "log.",
        "commit.gpgsign",
        "init.",
        "push.",
        "pull.",
        "fetch.",
    ];
    // an `ext::` URL is a command
    if let Some(address) = texts(arguments).find(|text| text.starts_with("ext::")) {
        return Some(
            needs_confirmation(command, "the URL runs a program", address).always_confirm(),
        );
    }
    let mut rest = texts(arguments);
    while let Some(text) = rest.next().filter(|text| text.starts_with('-')) {
        let key = match text {
            "-C" | "--git-dir" | "--work-tree" => {
                rest.next();
                continue;
            }
            "-c" => rest.next().unwrap_or_default().to_lowercase(),
            _ if text.starts_with("--exec-path=") || text.starts_with("--config-env") => {
                text.to_owned()
            }
            _ => continue,
        };
        if !HARMLESS_KEYS.iter().any(|plain| key.starts_with(plain)) {
            // approving the git verb does not approve this program
            let unconfirmed =
                needs_confirmation(command, "a setting may run a program", &key).always_confirm();
            return Some(Part {
                tier: Tier::Destroy,
                ..unconfirmed
            });
        }
    }
    None
}

/// Classifies refspecs that delete or force without a flag.
pub(in crate::gate::command) fn push(arguments: &[Word], command: &str) -> Option<Part> {
    let at = texts(arguments).position(|text| text == "push")?;
    // `push` must be the verb: only flags and their values may precede it
    let mut before = texts(&arguments[..at]);
    while let Some(text) = before.next() {
        if VALUE_FLAGS.contains(&text) {
            before.next();
        } else if !text.starts_with('-') {
            return None;
        }
    }
    texts(&arguments[at + 1..])
        .find(|text| text.starts_with('+') || (text.starts_with(':') && text.len() > 1))
        .map(|text| destructive(command, text))
}

/// Corrects the catalog's verdict on a git call.
pub(in crate::gate::command) fn adjust(call: &Call, found: Part) -> Part {
    let command = found.command.clone();
    if call.dry_run_flag().is_some() {
        // a dry run still runs the remote program
        let program = ["--receive-pack", "--exec", "--upload-pack"];
        let program_flag = call
            .flags
            .iter()
            .find(|flag| program.contains(&flag.name()));
        return match program_flag {
            Some(flag) => {
                needs_confirmation(&command, "runs another program", flag.text).always_confirm()
            }
            None => found,
        };
    }
    match call.verb.as_str() {
        "branch" | "tag" | "remote" if names_new_ref(call) && found.verdict == Verdict::Allowed => {
            Part {
                verdict: Verdict::Ask,
                tier: Tier::Nudge,
                why: "creates a branch, tag or remote".into(),
                ..found
            }
        }
        "checkout" if found.verdict == Verdict::Ask && discards_changes(call, &command) => {
            destructive(&command, "checkout --")
        }
        "restore" if !call.has(&["--staged", "-S"]) || call.has(&["--worktree", "-W"]) => {
            destructive(&command, "restore")
        }
        _ => found,
    }
}

/// Whether the call names a new ref or remote: `git branch NAME`, but not `git branch --contains
/// NAME`.
fn names_new_ref(call: &Call) -> bool {
    const LIST_FLAGS: [&str; 14] = [
        "-l",
        "--list",
        "-a",
        "--all",
        "-r",
        "--remotes",
        "-v",
        "-vv",
        "--contains",
        "--no-contains",
        "--merged",
        "--no-merged",
        "--points-at",
        "-n",
    ];
    call.words.len() > 1
        && !call
            .flags
            .iter()
            .any(|flag| LIST_FLAGS.contains(&flag.name()))
}

/// `git checkout -- FILE` discards uncommitted changes.
fn discards_changes(call: &Call, command: &str) -> bool {
    call.words.contains(&".") || command.contains(" -- ")
}

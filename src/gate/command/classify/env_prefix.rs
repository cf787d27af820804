//! Environment assignments before a command, some of which affect what is run.

use super::Classifier;
use crate::gate::{
    Tier,
    command::{
        Word,
        catalog::catalog,
        verdict::{Verdict, part},
        words::texts,
    },
};

fn affects_execution(name: &str, value: &str) -> bool {
    let env_vars = &catalog().env_vars;
    let is_listed = |list: &[String], text: &str| list.iter().any(|item| item == text);
    if name == "LESS" {
        // `+` starts a pager command
        return value.contains('+');
    }
    if env_vars.ends.iter().any(|end| name.ends_with(end)) {
        return !is_listed(&env_vars.plain_programs, value);
    }
    !is_listed(&env_vars.plain, name)
        && (is_listed(&env_vars.names, name)
            || env_vars.starts.iter().any(|start| name.starts_with(start)))
}

/// Flags that only select objects or format output.
const PLAIN_FLAGS: [&str; 10] = ["-n", "-A", "-l", "-o", "-v", "-q", "-w", "-e", "-E", "-it"];

/// Whether a text contains a flag, `+BRANCH` or `:BRANCH`. Expanded without quotes, it becomes an
/// argument that the classifier did not see.
fn hides_flag(text: &str) -> bool {
    let mut pieces = text.split_whitespace();
    pieces.any(|piece| {
        let piece = piece.trim_matches(['"', '\'']);
        let mut letters = piece.trim_start_matches(['-', '+', ':']).chars();
        let begins = piece.starts_with(['-', '+', ':']);
        begins && letters.next().is_some_and(char::is_alphabetic) && !PLAIN_FLAGS.contains(&piece)
    })
}

/// Reports a substitution in an array index. These builtins evaluate it even inside quotes.
pub(super) fn check_array_index(classifier: &mut Classifier, name: &str, words: &[Word]) {
    const EVALUATE: [&str; 10] = [
        "[", "[[", "test", "declare", "typeset", "local", "export", "read", "printf", "unset",
    ];
    let has_substitution = |text: &&str| text.contains("[$(") || text.contains("[`");
    if EVALUATE.contains(&name)
        && let Some(text) = texts(words).find(has_substitution)
    {
        let reason = "runs a command in an array index";
        classifier.report(part(text, Verdict::Ask, Tier::Disrupt, reason, name));
    }
}

/// Reports a substitution that produces a flag: `$(echo --force)`.
pub(super) fn check_echoed_flag(classifier: &mut Classifier, inner: &str) {
    let command = inner.trim_start().split_once(char::is_whitespace);
    let echo = command.filter(|(program, _)| matches!(*program, "echo" | "printf"));
    if echo.is_some_and(|(_, text)| hides_flag(text)) {
        let reason = "a flag is built at run time";
        classifier.report(part(inner, Verdict::Ask, Tier::Disrupt, reason, inner));
    }
}

/// Reports the assignments that affect what is run, and classifies commands in their values.
pub(super) fn check_assignments(classifier: &mut Classifier, words: &[Word]) {
    for word in words {
        let Some((name, value)) = word.text.split_once('=') else {
            continue;
        };
        let name = name.trim_end_matches('+');
        if hides_flag(value) {
            let reason = format!("`{name}` contains a flag for a later command");
            classifier.report(part(&word.text, Verdict::Ask, Tier::Disrupt, reason, name));
        }
        if affects_execution(name, value) {
            let reason = format!("`{name}` affects what is run");
            classifier.report(part(&word.text, Verdict::Ask, Tier::Disrupt, reason, name));
            if value.contains(' ') {
                classifier.classify_text(value);
            }
        }
    }
}

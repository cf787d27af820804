//! Quotes the placeholder values in a runbook's commands, so that a shell takes them as text.

use super::template::{Facts, substitute};
use crate::text::{shell_word, shell_words};

/// The facts that hold several words of a command, already quoted.
const SEVERAL_WORDS: [&str; 8] = [
    "again",
    "changed_target",
    "controller",
    "each",
    "maker",
    "previous",
    "requests",
    "target",
];

/// The programs whose name starts a command in a sentence.
const PROGRAMS: &str = "argocd ceph cmctl crictl curl git helm journalctl kubectl kustomize oc pct \
    pvesh pvesm qm redbutton showmount skopeo ssh systemctl velero virtctl";

/// The texts with which a sentence goes on after a command that is not between backticks.
const SENTENCE_RESUMES: [&str; 11] = [
    ", ", "; ", ")", " and ", " for ", " in ", " of ", " on ", " or ", " to ", " with ",
];

/// Fills in a command. Returns `None` if a fact is unknown and its fallback is no argument.
pub(crate) fn fill_command(template: &str, facts: &Facts) -> Option<String> {
    let accepts =
        |before: &str, fallback: &str| is_argument(fallback) || comment_start(before).is_some();
    let (line, known) = substitute(template, facts, quoted, accepts);
    known.then_some(line)
}

/// Like [`fill_command`], for a sentence that may contain a command.
pub(crate) fn fill_step(template: &str, facts: &Facts) -> Option<String> {
    let insert = |before: &str, name: &str, value: &str| {
        open_command(before).map_or_else(|| value.into(), |command| quoted(command, name, value))
    };
    let accepts = |before: &str, fallback: &str| is_argument(fallback) || ends_in_prose(before);
    let (line, known) = substitute(template, facts, insert, accepts);
    known.then_some(line)
}

/// Whether a fallback is a value or an option, as opposed to a description such as `the pod`.
fn is_argument(fallback: &str) -> bool {
    !fallback.contains('<') && (!fallback.contains(' ') || fallback.trim_start().starts_with('-'))
}

fn ends_in_prose(sentence: &str) -> bool {
    let has_ended = |command: &str| SENTENCE_RESUMES.iter().any(|text| command.contains(text));
    !has_open_backtick(sentence) && open_command(sentence).is_none_or(has_ended)
}

fn has_open_backtick(sentence: &str) -> bool {
    sentence.matches('`').count() % 2 == 1
}

/// Returns the position of the comment in a command.
pub(crate) fn comment_start(command: &str) -> Option<usize> {
    let mut marks = command.match_indices(" #").map(|(at, _)| at);
    marks.find(|at| open_quote(&command[..*at]).is_none())
}

/// Returns the command at the end of a part of a sentence: what follows an open backtick, or the
/// last name of a program.
fn open_command(sentence: &str) -> Option<&str> {
    let tail = sentence.rsplit('`').next()?;
    if has_open_backtick(sentence) {
        return Some(tail);
    }
    let words = tail.rmatch_indices([' ', '(']).map(|(at, _)| at + 1);
    let mut rests = words.chain([0]).map(|at| &tail[at..]);
    rests.find(|rest| {
        rest.split_once(' ')
            .is_some_and(|(word, _)| PROGRAMS.split(' ').any(|program| program == word))
    })
}

/// Quotes the value of a fact that follows `before` in a command.
fn quoted(before: &str, name: &str, value: &str) -> String {
    // An empty fact leaves its argument out.
    if value.is_empty() {
        return String::new();
    }
    let word = shell_word(value);
    if word == value {
        return value.into();
    }
    if let Some(quote) = open_quote(before) {
        return format!("{quote}{word}{quote}");
    }
    // The words are quoted again, because a pattern can capture any text under these names.
    let words = if SEVERAL_WORDS.contains(&name) {
        shlex::split(value)
    } else {
        None
    };
    match words {
        Some(words) if value.starts_with(' ') => format!(" {}", shell_words(&words)),
        Some(words) => shell_words(&words),
        None => word.into_owned(),
    }
}

/// Returns the quotation mark that is open at the end of a part of a command.
fn open_quote(command: &str) -> Option<char> {
    let mut open = None;
    let mut chars = command.chars();
    while let Some(c) = chars.next() {
        match (open, c) {
            (None | Some('"'), '\\') => drop(chars.next()),
            (None, ' ') if chars.as_str().starts_with('#') => break,
            (None, '\'' | '"') => open = Some(c),
            (Some(quote), _) if quote == c => open = None,
            _ => {}
        }
    }
    open
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn facts(name: &str, value: &str) -> Facts {
        Facts::from([(name.into(), value.into())])
    }

    #[test]
    fn ordinary_values_are_unchanged() {
        for (name, value) in [
            ("selector", "app=web,tier=db"),
            ("image", "registry.example:5000/web@sha256:0a"),
            ("target", "deploy web -n shop"),
            ("previous", " --previous"),
            ("again", "oc get pod 'a b' -n shop"),
            ("path", ""),
        ] {
            let line = fill_command(&format!("oc {{{name}}}"), &facts(name, value));
            assert_eq!(line, Some(format!("oc {value}")));
        }
    }

    #[test]
    fn a_captured_value_cannot_pose_as_several_quoted_words() {
        let line = |value| fill_command("oc get {target}", &facts("target", value)).unwrap();
        assert_eq!(line("a; echo $(b)"), "oc get 'a;' echo '$(b)'");
        assert_eq!(line("it's"), r"oc get 'it'\''s'");
    }

    #[test]
    fn a_step_quotes_only_in_its_command() {
        let step = |template| fill_step(template, &facts("name", "a b")).unwrap();
        assert_eq!(
            step("Check {name}'s PVCs: oc get pvc -n {name}"),
            "Check a b's PVCs: oc get pvc -n 'a b'"
        );
        assert_eq!(step("Run `ls {name}` in {name}"), "Run `ls 'a b'` in a b");
    }

    proptest! {
        #[test]
        fn a_value_stays_one_word_in_any_quotes(value in "[ -~]{1,20}") {
            let template = "echo {name} 'a {name}' \"it's {name}\"   # it's {name}";
            let line = fill_command(template, &facts("name", &value)).unwrap();
            let expected = ["echo".into(), value.clone(), format!("a {value}"), format!("it's {value}")];
            prop_assert_eq!(shlex::split(&line).unwrap(), expected);
        }
    }
}

//! Plain pipelines. A shell connects the commands, but every word is quoted, so what runs is
//! exactly what was classified.

use super::{Simple, Word, lex, words::strip_syntax};

/// Programs that build commands from their input, which the classifier cannot see.
const COMMAND_BUILDERS: [&str; 2] = ["xargs", "parallel"];

/// The line with every word quoted, if it is a plain pipeline.
pub(crate) fn pipeline(text: &str) -> Option<String> {
    let line = lex(text);
    let only_pipes = line.whole && !line.shell && line.commands.len() == line.pipes + 1;
    if line.pipes == 0 || !only_pipes || !line.commands.iter().all(is_literal) {
        return None;
    }
    let stage = |simple: &Simple| {
        let quoted = |word: &Word| format!("'{}'", word.text.replace('\'', r"'\''"));
        simple
            .words
            .iter()
            .map(quoted)
            .collect::<Vec<_>>()
            .join(" ")
    };
    let stages: Vec<String> = line.commands.iter().map(stage).collect();
    Some(stages.join(" | "))
}

/// Whether quoting leaves a command's meaning unchanged, and nothing adds arguments to it.
fn is_literal(simple: &Simple) -> bool {
    let needs_expansion = |word: &Word| {
        word.dynamic
            || word.text.starts_with('~')
            || COMMAND_BUILDERS.iter().any(|tool| word.text.contains(tool))
    };
    strip_syntax(&simple.words).len() == simple.words.len()
        && !simple.words.iter().any(needs_expansion)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_shell_gets_nothing_to_interpret() {
        assert_eq!(
            pipeline(r#"oc get pods|grep "it's a|b" | jq '.items[]'"#).unwrap(),
            r"'oc' 'get' 'pods' | 'grep' 'it'\''s a|b' | 'jq' '.items[]'"
        );
    }

    #[test]
    fn any_other_shell_syntax_is_not_a_plain_pipeline() {
        for line in [
            "a",
            "a |",
            "| a",
            "a | | b",
            "a || b",
            "a |& b",
            "a | b &",
            "a | b; c",
            "(a | b)",
            "a 2>&1 | b",
            "a | b > c",
            "a | b # c",
            "a $x | b",
            "a `c` | b",
            "a *.log | b",
            "a ~/c | b",
            "X=1 a | b",
            "! a | b",
            "a | sudo xargs b",
            "a | b 'c",
        ] {
            assert_eq!(pipeline(line), None, "{line}");
        }
    }
}

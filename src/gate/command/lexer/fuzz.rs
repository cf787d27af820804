//! Damaged and deeply nested lines: the lexer ends, does not panic and overlooks no substitution.

use proptest::{prelude::*, sample::Index};

use super::lex;

const LINES: &[&str] = &[
    "oc get pods -o name | xargs -n1 sh -c 'echo \"$0\" >>/tmp/x' 2>&1 && echo $((1 << 3)) # é",
    "cat <<-E | oc apply -f -\n\ta: $(id \"-u\") `date`\n\tE\nwc <<<$'\\x41\\u00e9\\101'",
    "case $x in (a|'b c') ls;; *) { diff <(ls) \"${y}\"; } &>/dev/null;& esac",
];

#[rustfmt::skip]
const FRAGMENTS: &[&str] = &[
    "", " ", "\n", "'", "\"", "\\", "\\\"", "`", "$", "$(", "$((", "$'", "(", "((", ")", "))", "{ ",
    "<(", "<<E\n", "\nE\n", "<<<", ">&", "|", ";;", "#", "case x in ", "esac ", "é", "\\U",
];

#[test]
fn long_runs_of_any_fragment_are_parsed() {
    for fragment in FRAGMENTS.iter().chain(&["\\\"<<A\n\"<<A\n"]) {
        let line = lex(&format!("ls; {}", fragment.repeat(100_000)));
        assert_eq!(line.commands[0].words[0].text, "ls", "{fragment}");
    }
}

#[test]
fn quotes_in_a_here_document_do_not_hide_a_substitution() {
    let line = lex("cat <<E\n\\\" ' $(rm \"a b\") ' \\\" \\$(id)\nE");
    assert_eq!(line.nested, ["rm \"a b\""]);
    assert!(line.whole);
}

proptest! {
    #![proptest_config(ProptestConfig { cases: ProptestConfig::default().cases * 20, ..ProptestConfig::default() })]

    #[test]
    fn a_damaged_line_keeps_the_command_before_it(
        line in prop::sample::select(LINES),
        edits in prop::collection::vec((any::<Index>(), 0..4_usize, prop::sample::select(FRAGMENTS), 1..4_usize), 1..6),
        cut in any::<Index>(),
    ) {
        let mut chars: Vec<char> = line.chars().collect();
        for (place, length, fragment, times) in edits {
            let at = place.index(chars.len() + 1);
            chars.splice(at..chars.len().min(at + length), fragment.repeat(times).chars());
        }
        for end in [chars.len(), cut.index(chars.len() + 1)] {
            let text: String = chars[..end].iter().collect();
            let line = lex(&format!("ls\n{text}"));
            prop_assert_eq!(&line.commands[0].words[0].text, "ls");
            // The classifier parses substitutions in turn, so they must get shorter.
            prop_assert!(line.nested.iter().all(|inner| inner.len() <= text.len()));
        }
    }

    #[test]
    fn a_substitution_is_found_after_any_text_in_a_here_document(before in r#"([a "'#<;(]|\\["'\\$`]){0,12}"#) {
        let line = lex(&format!("cat <<E\n{before}$(id)\nE"));
        prop_assert_eq!(line.nested, ["id"]);
    }
}

//! Reads manifests as Kubernetes and Argo CD do.
//!
//! They split a file at its `---` lines, keep the first document of each part, and parse that as YAML 1.1.
//! A file that begins with `{` is first tried as a stream of JSON. `tests/slow/real/manifests.rs` compares
//! the result with that of `kubectl`.

pub(super) mod events;
mod scalar;
mod tree;

use serde_json::Value;

use self::events::{Events, Part};
pub(crate) use self::scalar::Booleans;
use super::limits::{MAX_ALIAS_BYTES, MAX_ALIAS_RATIO, MAX_DEPTH, alias_limit};

/// The first place at which a text cannot be read. It never quotes the text, which may hold secrets.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{problem} at line {line}")]
pub struct ReadError {
    pub(crate) line: usize,
    problem: Problem,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
enum Problem {
    #[error("{0}")]
    Syntax(&'static str),
    #[error("nested deeper than the limit of {MAX_DEPTH} levels")]
    TooDeep,
    #[error(
        "aliases expand to more than the limit ({} MiB, or {MAX_ALIAS_RATIO} times the size of the text)",
        MAX_ALIAS_BYTES >> 20
    )]
    TooLarge,
}

impl ReadError {
    const fn syntax(line: usize, problem: &'static str) -> Self {
        Self {
            line,
            problem: Problem::Syntax(problem),
        }
    }

    /// Whether only a limit of this program is in the way, so that Kubernetes may read the text.
    pub(crate) const fn is_limit(&self) -> bool {
        !matches!(self.problem, Problem::Syntax(_))
    }
}

/// Returns the documents up to the first error, and that error. Empty documents are left out.
pub(super) fn read(text: &str, booleans: Booleans) -> (Vec<Value>, Option<ReadError>) {
    let text = text.trim_start_matches('\u{feff}');
    if let Some(documents) = json_stream(text) {
        return (documents, None);
    }
    let mut documents = Vec::new();
    let mut spare_bytes = alias_limit(text);
    for part in parts(text) {
        match part.and_then(|part| tree::build(Events::of(&part), booleans, &mut spare_bytes)) {
            Ok(Value::Null) => {}
            Ok(document) => documents.push(document),
            Err(err) => return (documents, Some(err)),
        }
    }
    (documents, None)
}

fn json_stream(text: &str) -> Option<Vec<Value>> {
    if !text.trim_start().starts_with('{') {
        return None;
    }
    let values = serde_json::Deserializer::from_str(text).into_iter();
    values.collect::<Result<_, _>>().ok()
}

/// Splits a text before each line that begins with `---`. Only a comment may follow on such a line.
pub(super) fn parts(text: &str) -> impl Iterator<Item = Result<Part<'_>, ReadError>> {
    let mut lines = text.split_inclusive('\n').enumerate().peekable();
    let mut start = 0;
    std::iter::from_fn(move || {
        let &(first, _) = lines.peek()?;
        let mut end = start;
        let mut separator = 0;
        for (index, line) in lines.by_ref() {
            if let Some(rest) = line.strip_prefix("---") {
                if !rest.trim().is_empty() && !rest.trim().starts_with('#') {
                    let problem = "expected nothing but a comment after ---";
                    return Some(Err(ReadError::syntax(index + 1, problem)));
                }
                if end > start {
                    separator = line.len();
                    break;
                }
            }
            end += line.len();
        }
        let part = Part {
            text: &text[start..end],
            first_line: first + 1,
        };
        start = end + separator;
        Some(Ok(part))
    })
}

/// Returns the line of a `...` that more than comments follow in its part. Kubernetes skips all of that.
pub(crate) fn early_end(text: &str) -> Option<usize> {
    if !text.contains("\n...") {
        return None;
    }
    parts(text).map_while(Result::ok).find_map(|part| {
        let is_end = |line: &str| line.split([' ', '\t']).next() == Some("...");
        let is_content = |line: &str| !matches!(line.trim().chars().next(), None | Some('#'));
        let mut lines = part.text.lines();
        let end = lines.position(is_end)?;
        lines
            .any(|line| is_content(line) && !is_end(line))
            .then_some(part.first_line + end)
    })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use serde_json::json;

    use super::*;

    fn manifests(text: &str) -> Vec<Value> {
        let (documents, error) = read(text, Booleans::Words);
        assert_eq!(error, None, "{text}");
        documents
    }

    fn refusal(text: &str) -> ReadError {
        let (_, error) = read(text, Booleans::Words);
        error.expect(text)
    }

    #[test]
    fn only_the_first_document_of_each_part_counts() {
        let text = "---\na: 1\n...\nb: 2\n--- # next\n---\nc: 3\n...\n# end\n";
        assert_eq!(manifests(text), [json!({"a": 1}), json!({"c": 3})]);
        assert_eq!(early_end(text), Some(3));
        assert_eq!(early_end("a: 1\n...\n# end\n---\nb: 2\n"), None);
        assert_eq!(manifests("{\"a\": 1}\n{\"b\": 2}").len(), 2);
        assert_eq!(manifests("{a: 1}\n---\n{b: 2}").len(), 2);
    }

    #[test]
    fn the_syntax_is_that_of_libyaml() {
        assert_eq!(manifests("a: \"002\"# group"), [json!({"a": "002"})]);
        assert_eq!(manifests("a:\n  b: [\n1,\n]\n"), [json!({"a": {"b": [1]}})]);
        assert_eq!(manifests("a: |\n  x"), [json!({"a": "x\n"})]);
        assert_eq!(manifests("a: say !no, sir"), [json!({"a": "say !no, sir"})]);
        assert_eq!(refusal("a: 1\n---\nb:\n\t\n  c: 1\n").line, 4);
        assert_eq!(refusal("a: 1\n--- b\n").line, 2);
        assert_eq!(refusal("a: 1\nb: \0\n").line, 2);
        assert_eq!(refusal("a: 1\nb: *c\n").line, 2);
    }

    #[test]
    fn a_later_key_wins_also_if_it_is_merged() {
        let text = "x: &x {a: 1, b: 1}\nz: {a: 2, <<: [*x, {a: 3, c: 3}], b: 4}\n";
        assert_eq!(manifests(text)[0]["z"], json!({"a": 1, "b": 4, "c": 3}));
    }

    #[test]
    fn an_error_keeps_the_earlier_documents_and_does_not_quote_the_input() {
        let (documents, err) = read("a: 1\n---\n---\ntoken: hunter2\n b: 2\n", Booleans::Words);
        assert_eq!(documents, [json!({"a": 1})]);
        let message = err.unwrap().to_string();
        assert!(message.ends_with("line 5"), "{message}");
        assert!(!message.contains("hunter2"), "{message}");
    }

    #[test]
    fn a_limit_is_no_syntax_error() {
        let nested = |depth| format!("{}1{}", "[".repeat(depth), "]".repeat(depth));
        assert_eq!(manifests(&nested(MAX_DEPTH)).len(), 1);
        let level = |n: usize| format!("k{n}: &{n} [{}]\n", format!("*{} ,", n - 1).repeat(9));
        for text in [
            nested(MAX_DEPTH + 1),
            "[".repeat(200_000),
            "- ".repeat(100_000),
            format!("a: &a {}\nb: [[[[[*a]]]]]", nested(MAX_DEPTH - 2)),
            format!("k0: &0 x\n{}", (1..30).map(level).collect::<String>()),
        ] {
            assert!(refusal(&text).is_limit());
        }
    }

    #[test]
    fn a_tag_before_a_comma_is_refused_and_its_look_alikes_are_strings() {
        assert_eq!(refusal("a: [!tag, x]").line, 1);
        let text = r#"a: ["x !y","z", 'x:!y',w !v,u]"#;
        let expected = json!({"a": ["x !y", "z", "x:!y", "w !v", "u"]});
        assert_eq!(manifests(text), [expected]);
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(5000))]

        #[test]
        fn any_text_is_read_or_refused_at_one_of_its_lines(
            text in r#"([\[\]{},:?!&*|>%"'\\#<a1é\t\r\n -]|\n|: |- |---|\.\.\.|\u{feff}){0,24}"#
        ) {
            let (_, error) = read(&text, Booleans::Words);
            let lines = text.split(['\n', '\r']).count() + 1;
            prop_assert!(error.is_none_or(|error| (1..=lines).contains(&error.line)));
        }
    }
}

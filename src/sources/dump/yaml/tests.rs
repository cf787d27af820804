use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;

fn value(json: &str) -> Value {
    serde_json::from_str(json).unwrap_or_else(|err| panic!("{err}: {json}"))
}

/// Whether the fast path accepts the text. If it does, asserts that the result equals the full
/// parser's.
fn agrees(text: &str) -> bool {
    let Some(quick) = convert_subset(text) else {
        return false;
    };
    match crate::yaml::stream(text) {
        // Only the fast path accepts `null` as a key.
        (_, Some(crate::yaml::Error::NullIntoString { .. })) => return false,
        (_, Some(err)) => panic!("{err}: {text:?} as {quick}"),
        (full, None) => assert_eq!([value(&quick)], *full, "{text:?}"),
    }
    true
}

#[test]
fn fast_path_accepts_go_yaml_output() {
    for text in [
        "a: 1\nb:\n- c: x\n  d: {}\n- - 2\n  - []\ne:\n  f: null\ng:\n",
        "message: 0/3 nodes are available,\n  3 had taints\n\n  - and more\nnext: -x\n",
        "message: 'back-off: it''s\n  failing\n\n  '\n",
        "message: \"a \\\"b\\\"\\n\\tc \\u00e9\\\n  \\ d\n  e\"\n",
        "args:\n- |\n  set -e\n\n    echo \"a: b\" # c\n- |-\n  x\n- |+\n  y\n\n- |2\n    z\n  w\n",
        "\"80\": tcp\n'k:{\"a\":1}': {}\n.: {}\nurl: http://a/#b\nlisten: :8080\n",
        "ip: 10.128.0.1\ncpu: 100m\nuid: 86eb0872-fe94\nratio: 0.5\nmode: 0644\nlow: -3\non: True\nname: größe\n",
    ] {
        assert!(agrees(text), "{text}");
    }
}

#[test]
fn the_rest_of_the_language_is_left_to_the_full_parser() {
    let text = "# by hand\na: &x [1, 2] # two\nb: *x\nc: >\n  one\n  two\n---\n---\nd: !!str 1\n";
    let read: Vec<Value> = documents(text)
        .unwrap()
        .iter()
        .map(|document| value(document))
        .collect();
    assert_eq!(
        read,
        [
            json!({"a": [1, 2], "b": [1, 2], "c": "one two\n"}),
            json!({"d": "1"})
        ]
    );
    assert!(
        documents("a: 1\n b: 2\n")
            .unwrap_err()
            .to_string()
            .contains("line 2")
    );
    assert!(documents(&"- ".repeat(100_000)).is_err());
}

#[test]
fn a_merge_key_is_left_to_the_full_parser() {
    assert_eq!(documents("<<:\n  a: 1\n").unwrap(), [r#"{"a":1}"#]);
}

#[test]
fn documents_are_split_and_managed_fields_dropped() {
    let text = "---\nmetadata:\n  managedFields:\n  - ? long\n    : {}\n  name: a\n---\ndata:\n  managedFields: kept\n";
    assert_eq!(
        documents(text).unwrap(),
        [
            r#"{"metadata":{"managedFields":null,"name":"a"}}"#,
            r#"{"data":{"managedFields":"kept"}}"#
        ]
    );
}

fn anything() -> impl Strategy<Value = Value> {
    let text = "[-a-c01 .:#'\"\\\\|>{}\n\té]{0,12}";
    let leaf = prop_oneof![
        text.prop_map(Value::from),
        any::<i64>().prop_map(Value::from),
        Just(Value::Null)
    ];
    leaf.prop_recursive(4, 24, 4, move |inner| {
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..4).prop_map(Value::from),
            prop::collection::vec((text, inner), 0..4).prop_map(Value::from_iter),
        ]
    })
}

fn line() -> impl Strategy<Value = String> {
    const WORDS: [&str; 34] = [
        "a: ", "b: ", "c:", "- ", "-", "x", "y z", " ", "'", "\"", "''", "\\", "\\n", "\\x41", "|",
        "|-", "|+", "|1", "#", ":", "{}", "[]", "1", "0", ".", "e", "~", "true", "0x", "\t", "---",
        "?", "&", "\u{2028}",
    ];
    let words = prop::collection::vec(prop::sample::select(&WORDS[..]), 0..3);
    let start = prop::sample::select(&["", "", "a: ", "b: ", "c:", "- ", "- d: "][..]);
    (0..4_usize, start, words).prop_map(|(indent, start, words)| {
        format!("{}{start}{}\n", " ".repeat(indent), words.concat())
    })
}

proptest! {
    #![proptest_config(ProptestConfig { cases: ProptestConfig::default().cases * 20, ..ProptestConfig::default() })]

    #[test]
    fn serialized_values_match_the_full_parser(spec in anything()) {
        agrees(&crate::yaml::to_string(&json!({"spec": spec})).unwrap());
    }

    #[test]
    fn arbitrary_lines_match_the_full_parser(lines in prop::collection::vec(line(), 1..5), cut in 0..2_usize) {
        let text = format!("k: {}", lines.concat());
        agrees(&text[..text.len() - cut]);
        agrees(&format!("k:\n{}", lines.concat()));
    }
}

//! Mutation tests: for any damaged list, a shortcut gives the full parser's result or none.

use proptest::{prelude::*, sample::Index};
use serde_json::{Value, json};

use super::*;
use crate::sources::kube::ManifestReader;

#[rustfmt::skip]
const FRAGMENTS: &[&str] = &[
    "", "", " ", "  ", "\n", "\t", "\r", "{", "}", "[", "]", ",", ":", ": ", "\"", "'", "\\", "- ",
    "# ", " #", "|", ">", "&a ", "*a", "!", "? ", "---\n", "...\n", "<<: ", "<<:\n", "null", "1",
    "é", "\u{feff}", "items:\n", "items: []\n", "\"items\":[", "},{", "kind: List\n",
];

fn list() -> Value {
    let pod = |name: &str| {
        json!({
            "apiVersion": "v1",
            "kind": "Pod",
            "metadata": {"name": name, "labels": {"a": "},{\"apiVersion\":\"v1\"]"}},
            "spec": {
                "containers": [{"name": "c", "image": "i:1", "args": ["a\n- b\n", "it's: #1"]}],
                "volumes": [{"name": "v", "configMap": {"name": "m", "items": [{"key": "k"}]}}],
            },
            "status": {"phase": "Pending"},
        })
    };
    // A list on one line is split only if its items are of one kind.
    json!({"apiVersion": "v1", "items": [pod("a"), pod("b"), pod("c")], "kind": "List"})
}

/// Applies up to three edits to a text: each replaces a few characters with a fragment, drops or
/// copies a line, or cuts off the end.
fn mutated(text: String) -> impl Strategy<Value = String> {
    let fragment = prop::sample::select(FRAGMENTS);
    let edit = (0..12, any::<[Index; 2]>(), fragment, 0..3_usize);
    prop::collection::vec(edit, 1..4).prop_map(move |edits| {
        let mut chars: Vec<char> = text.chars().collect();
        for (how, places, fragment, length) in edits {
            let [at, other] = places.map(|place| place.index(chars.len() + 1));
            let line = |at: usize| {
                let start = chars[..at].iter().rposition(|c| *c == '\n');
                let end = chars[at..].iter().position(|c| *c == '\n');
                start.map_or(0, |start| start + 1)..end.map_or(chars.len(), |end| at + end + 1)
            };
            let start = line(at).start;
            let (replaced, new) = match how {
                0 => (at..chars.len(), Vec::new()),
                1 | 2 => (line(at), Vec::new()),
                3 | 4 => (start..start, chars[line(other)].to_vec()),
                5 | 6 => (start..start, fragment.chars().collect()),
                _ => (at..chars.len().min(at + length), fragment.chars().collect()),
            };
            chars.splice(replaced, new);
        }
        chars.into_iter().collect()
    })
}

/// Whether the list is read from its pieces. If it is, asserts that the objects are those of the
/// JSON document that `whole` returns.
fn split_agrees(split: Option<SplitList<'_>>, whole: impl FnOnce() -> String) -> bool {
    let Some(quick) = split.and_then(|split| ManifestReader::default().read_split(&split)) else {
        return false;
    };
    let full = ManifestReader::default().read(&whole()).unwrap();
    assert_eq!(full.errors, quick.errors);
    assert_eq!(full.objects, quick.objects);
    true
}

fn json_agrees(text: &str) -> bool {
    split_agrees(json(text.as_bytes()), || text.to_owned())
}

fn yaml_agrees(text: &str) -> bool {
    let (full, err) = crate::yaml::stream(text);
    // Only the fast path accepts `null` as a key.
    if matches!(err, Some(crate::yaml::Error::NullIntoString { .. })) {
        return false;
    }
    if let Ok(quick) = yaml::documents(text) {
        assert!(err.is_none(), "{err:?}");
        let parse = |json: &String| serde_json::from_str::<Value>(json).unwrap();
        assert_eq!(quick.iter().map(parse).collect::<Vec<_>>(), full);
        // A known difference: the fast path keeps a repeated key, and some decoders take its first
        // value, while the full parser takes the last.
        let has_repeated_key = |json: &String| parse(json).to_string().len() != json.len();
        if quick.iter().any(has_repeated_key) {
            return false;
        }
    }
    split_agrees(yaml(text.as_bytes()), || {
        assert!(err.is_none() && full.len() == 1, "{err:?} {full:?}");
        full[0].to_string()
    })
}

#[test]
fn undamaged_lists_are_split() {
    assert!(json_agrees(&list().to_string()));
    assert!(json_agrees(&format!("{:#}", list())));
    assert!(yaml_agrees(&crate::yaml::to_string(&list()).unwrap()));
}

#[test]
fn a_list_is_not_split_across_documents_or_aliases() {
    let node = "- kind: Node\n  metadata: &m {name: a}\n";
    for between in ["---\n", "...\n", "  status: *m\n"] {
        let text = format!("apiVersion: v1\nitems:\n{node}{between}{node}kind: List\n");
        assert!(!yaml_agrees(&text), "{text}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig { cases: ProptestConfig::default().cases * 4, ..ProptestConfig::default() })]

    #[test]
    fn damaged_json_on_one_line_is_not_misread(text in mutated(list().to_string())) {
        json_agrees(&text);
    }

    #[test]
    fn damaged_indented_json_is_not_misread(text in mutated(format!("{:#}", list()))) {
        json_agrees(&text);
    }

    #[test]
    fn damaged_yaml_is_not_misread(text in mutated(crate::yaml::to_string(&list()).unwrap())) {
        yaml_agrees(&text);
    }
}

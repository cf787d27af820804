use proptest::prelude::*;
use serde_json::json;

use super::*;
use crate::domain::edit::EditOp::{self, Append, Remove, Set};

fn edit(text: &str, document: usize, path: &str, op: EditOp) -> Result<String, Error> {
    let path = path.parse().unwrap();
    apply(text, document, &[FieldEdit { path, op }])
}

/// Checks an edit as it is, and with CRLF, a BOM and other documents around it.
#[track_caller]
fn check(before: &str, path: &str, op: EditOp, after: &str) {
    assert_eq!(edit(before, 0, path, op.clone()).unwrap(), after);
    let wrap = |text| {
        format!("{BOM}# top\n---\nz: 1\n---\n---\n{text}...\n---\nz: 2").replace('\n', "\r\n")
    };
    assert_eq!(edit(&wrap(before), 1, path, op).unwrap(), wrap(after));
}

fn set(value: impl Into<Value>) -> EditOp {
    Set(value.into())
}

#[test]
fn a_scalar_keeps_its_quotes_and_comment() {
    check(
        "a: 1Gi  # é\nb: 2\n",
        "a",
        set("2Gi"),
        "a: 2Gi  # é\nb: 2\n",
    );
    check("a:   'x'\n", "a", set("it's"), "a:   'it''s'\n");
    check("\"a\": \"x\"\n", "a", set("z"), "\"a\": \"z\"\n");
    check("a: \"http\"\n", "a", set(80), "a: 80\n");
    check("a:\n  x\n", "a", set("z"), "a:\n  z\n");
    check("a:\n- x # c\n- w\n", "a[0]", set("z"), "a:\n- z # c\n- w\n");
}

#[test]
fn strings_that_would_be_misread_are_quoted() {
    for text in [
        "on",
        "N",
        "0644",
        "1e3",
        "1_000",
        "12:30",
        "2026-01-02",
        "~",
        "",
        "1.10",
        "0x1F",
        "a: b",
        "a #b",
        "*a",
        " a",
        "<<",
    ] {
        check("a: x\n", "a", set(text), &format!("a: \"{text}\"\n"));
    }
    for text in ["1.2.3", "500m", "/tmp", "--port=80", "quay.example/a:1"] {
        check("a: x\n", "a", set(text), &format!("a: {text}\n"));
    }
    check("a: [x]\n", "a", Append(json!("b,c")), "a: [x, \"b,c\"]\n");
}

#[test]
fn new_fields_follow_the_indentation_of_the_file() {
    check(
        "a:\n    b:\n        - x\n    # last\n\n# next\nc: 1\n",
        "a.env[name=HOME].value",
        set("/tmp"),
        "a:\n    b:\n        - x\n    env:\n        - name: HOME\n          value: /tmp\n    # last\n\n# next\nc: 1\n",
    );
    check(
        "a:\n- name: x\n  b: 1\n    # about b\n- name: z\n",
        "a[name=x].c.d",
        Append(json!(1)),
        "a:\n- name: x\n  b: 1\n    # about b\n  c:\n    d:\n    - 1\n- name: z\n",
    );
    check(
        "a:\n-   b: 1\n",
        "a",
        Append(json!({"b": 2, "c": 3})),
        "a:\n-   b: 1\n-   b: 2\n    c: 3\n",
    );
}

#[test]
fn empty_parents_become_blocks() {
    for empty in [" {}", "", " null", " ~"] {
        let before = format!("a:{empty} # c\nz: 1\n");
        check(&before, "a.b", set(1), "a: # c\n  b: 1\nz: 1\n");
    }
    check("a: []\n", "a", Append(json!(1)), "a:\n  - 1\n");
    check("a:\n- {}\n", "a[0].b", set(1), "a:\n- b: 1\n");
    check("{}\n", "a.b", set(1), "a:\n  b: 1\n");
    assert_eq!(edit("# c", 0, "a", set(1)).unwrap(), "# c\na: 1\n");
}

#[test]
fn flow_collections_stay_flow() {
    check(
        "a: { b: 1 } # c\n",
        "a.c.d",
        set(2),
        "a: { b: 1, c: {d: 2} } # c\n",
    );
    check("a: {b: 1, c: 2}\n", "a.c", set("x"), "a: {b: 1, c: x}\n");
    check("a: {b: 1, c: 2}\n", "a.b", Remove, "a: {c: 2}\n");
    check("a: [1, 2]\n", "a[1]", Remove, "a: [1]\n");
    check("a: {b: 1}\n", "a.b", Remove, "a: {}\n");
    let one = "a: [\n  1 # c\n  ]\n";
    let two = "a: [\n  1, # c\n  2\n  ]\n";
    check(one, "a", Append(json!(2)), two);
    check(two, "a[1]", Remove, one);
}

#[test]
fn json_stays_json() {
    let after = edit("{\n\t\"a\": 1\n}\n", 0, "b.c", set("x")).unwrap();
    assert_eq!(after, "{\n\t\"a\": 1,\n\t\"b\": {\"c\": \"x\"}\n}\n");
}

#[test]
fn removing_keeps_the_comments_around() {
    check(
        "a:\n  b: 1\n  # c\n# d\ne: 1\n",
        "a",
        Remove,
        "  # c\n# d\ne: 1\n",
    );
    check(
        "z: 1\na:\n  b: 1 # b\n\n# d\ne: 1\n",
        "a",
        Remove,
        "z: 1\n\n# d\ne: 1\n",
    );
    check("a: # c\n  b: 1\nd: 2\n", "a.b", Remove, "a: {} # c\nd: 2\n");
    check("a:\n- b: 1\n  c: 2\n", "a[0].b", Remove, "a:\n- c: 2\n");
    check("a:\n- b: 1\n- 2\n", "a[0].b", Remove, "a:\n- {}\n- 2\n");
    check(
        "a:\n- 1\n- # - c\n  b: 1\n- 3\n",
        "a[1]",
        Remove,
        "a:\n- 1\n- 3\n",
    );
    check("a:\n- 1\nb: 2\n", "a[0]", Remove, "a: []\nb: 2\n");
    check("a: 1\n", "b.c", Remove, "a: 1\n");
}

#[test]
fn a_mapping_that_is_set_keeps_its_unchanged_fields() {
    let new = set(json!({"b": "x", "d": 3}));
    check(
        "a:\n  b: 'x' # c\n  c: 2\n",
        "a",
        new,
        "a:\n  b: 'x' # c\n  d: 3\n",
    );
}

#[test]
fn block_scalars_keep_their_form() {
    let before = "a: | # c\n    x: 1\n\n    # text\n# d\nb: 1\n";
    let new = set("x: 2\n\n# text\n");
    check(before, "a", new, &before.replace("x: 1", "x: 2"));
    check(before, "a", set(1), "a: 1 # c\n# d\nb: 1\n");
    check("a: >-\n  x\n", "a", set("z"), "a: >-\n  z\n");
    check(
        "a: |\n  # x\n",
        "b",
        set("x\nz"),
        "a: |\n  # x\nb: |-\n  x\n  z\n",
    );
}

#[test]
fn a_missing_final_newline_stays_missing() {
    assert_eq!(
        edit("a: 1", 0, "b", set("x\n")).unwrap(),
        "a: 1\nb: \"x\\n\""
    );
    assert_eq!(edit("a: 1\nb: 2", 0, "b", Remove).unwrap(), "a: 1");
}

#[test]
fn shared_values_are_refused_and_their_neighbours_are_not() {
    let text = "a: &x\n  b: 1\nc: *x\nd:\n  <<: *x\n  e: 1\nf: [*x]\n";
    for path in ["a.b", "a.new", "c.b", "c", "d.b", "f[0].b"] {
        let result = edit(text, 0, path, set(2));
        assert!(
            matches!(result, Err(Error::Shared(_))),
            "{path}: {result:?}"
        );
    }
    check(text, "d.e", set(2), &text.replace("e: 1", "e: 2"));
    check(text, "d.g", set(2), &text.replace("e: 1", "e: 1\n  g: 2"));
}

#[test]
fn bad_input_is_an_error() {
    let result = |text, document| edit(text, document, "a", set(3)).unwrap_err();
    assert!(matches!(result("a: 1\na: 2\n", 0), Error::Mismatch(_)));
    assert!(matches!(result("a: [", 0), Error::Parse(_)));
    assert!(matches!(result("a: 1\n", 1), Error::NoDocument(1)));
}

#[test]
fn the_line_is_that_of_the_field_or_its_nearest_parent() {
    let text = "%YAML 1.2\n---\na: 1\n---\n# c\nb:\n- name: x\n- name: z\n  c: 1\n";
    let line = |document, path: &str| line(text, document, &path.parse().unwrap());
    assert_eq!(line(0, "a"), 3);
    assert_eq!(line(1, "b[name=z].c"), 9);
    assert_eq!(line(1, "b[name=z].d.e"), 8);
    assert_eq!(line(1, "kind"), 6);
}

#[test]
fn the_line_of_an_item_is_that_of_its_dash() {
    let lines = Lines::of("a:\n- |\n  - x\n-\n  b: &c {d: 1}\n- *c\n");
    let path = |path: &str| path.parse().unwrap();
    let found = ["a[0]", "a[1]", "a[1].b.d", "a[2].d"].map(|text| lines.line(0, &path(text)));
    assert_eq!(found, [2, 4, 5, 6]);
    assert_eq!(lines.literal(0, &path("a[0]")), Some("- x\n"));
}

fn values() -> impl Strategy<Value = Value> {
    let scalar = prop_oneof![
        Just(Value::Null),
        any::<bool>().prop_map(Value::from),
        any::<i16>().prop_map(Value::from),
        "[a-c0-1é :,'\"\\[{*\n-]{0,5}".prop_map(Value::from),
    ];
    scalar.prop_recursive(4, 24, 3, |inner| {
        prop_oneof![
            prop::collection::vec(inner.clone(), 0..4).prop_map(Value::from),
            prop::collection::vec(("[a-d]", inner), 0..4).prop_map(Value::from_iter),
        ]
    })
}

proptest! {
    #![proptest_config(ProptestConfig {
        rng_seed: proptest::test_runner::RngSeed::Fixed(22),
        ..ProptestConfig::default()
    })]

    #[test]
    fn any_value_can_become_any_other(
        old in values(),
        new in values(),
        layout in prop::sample::select(vec!["", "a:\n    b:\n    - 1\n", "a:\n  b:\n  - 1\n"]),
        flow in any::<bool>(),
        newline in prop::sample::select(vec!["\n", "\r\n"]),
    ) {
        let style = Style::detect("\n", layout);
        let entry = if flow {
            style.flow_entry(Some("value"), &old)
        } else {
            style.entry(Some("value"), &old, 0)
        };
        let head = format!("{layout}first:  'x' # one\n").replace('\n', newline);
        let tail = "\n\n# two\nlast: [ 1 ]\n".replace('\n', newline);
        let before = format!("{head}{}{tail}", entry.replace('\n', newline));

        let after = edit(&before, 0, "value", Set(new.clone())).unwrap();
        prop_assert_eq!(&documents(&after).unwrap()[0]["value"], &new);
        prop_assert!(after.starts_with(&head) && after.ends_with(&tail), "{}", after);
        prop_assert_eq!(after.matches('\n').count(), after.matches(newline).count());
    }
}

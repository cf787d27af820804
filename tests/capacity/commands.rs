//! Tests the output and exit codes of the commands on a dump of the lab.

use std::process::{Command, Output};

use serde_json::Value;

fn run(arguments: &[&str]) -> Output {
    let dump = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/dump");
    Command::new(env!("CARGO_BIN_EXE_redbutton"))
        .args(arguments)
        .args(["--profile", "seed-lab", "--dump", dump])
        .env("XDG_CONFIG_HOME", "/nowhere")
        .output()
        .unwrap()
}

#[track_caller]
pub fn said(arguments: &[&str], code: i32) -> String {
    let out = run(arguments);
    let text = String::from_utf8(out.stdout).unwrap();
    let wrong = String::from_utf8(out.stderr).unwrap();
    assert_eq!(
        out.status.code(),
        Some(code),
        "{arguments:?}: {text}{wrong}"
    );
    text + &wrong
}

#[track_caller]
pub fn json(arguments: &[&str], code: i32) -> Value {
    let arguments = [arguments, &["-o", "json"]].concat();
    serde_json::from_str(&said(&arguments, code)).unwrap()
}

#[test]
fn capacity_sums_up_to_the_same_by_blade_and_by_namespace() {
    let found = json(&["capacity"], 0);
    let sum = |list: &str| -> i64 {
        let rows = found[list].as_array().unwrap().iter();
        rows.map(|one| one["memory"]["requested"].as_i64().unwrap())
            .sum()
    };
    assert!(sum("blades") > 0);
    assert_eq!(sum("blades"), sum("namespaces"));
    assert_eq!(found["cluster"]["memory"]["requested"], sum("blades"));
    let text = said(&["capacity"], 0);
    for words in [
        "node2",
        "10G",
        "lose node3: ",
        "truenas-nfs",
        "openshift-storage",
    ] {
        assert!(text.contains(words), "{words}: {text}");
    }
    assert!(said(&["capacity", "-o", "markdown"], 0).contains("| ● | node2 | 10G |"));
}

#[test]
fn a_wish_ends_with_the_verdict() {
    assert!(said(&["capacity", "--what-if", "2 x small"], 0).starts_with("● GO"));
    assert!(said(&["capacity", "--what-if", "2 x 4/50Gi"], 1).starts_with("▲ CAUTION"));
    let found = json(&["capacity", "--what-if", "40 x heavy"], 2);
    assert_eq!(found["verdict"], "NO-GO");
    assert!(found["without_place"].as_u64() > Some(0));
    assert!(said(&["capacity", "--what-if", "2 x huge"], 64).contains("small, medium, large"));
}

#[test]
fn a_lost_blade_is_named_by_either_name() {
    let found = json(&["capacity", "--lose", "node3"], 2);
    assert_eq!(found["blade"], "wow-ocp-node3");
    let why = |nth: usize| found["stranded"][nth]["why"].as_str().unwrap();
    assert!(
        why(0).starts_with("cannot migrate: PVC win2022-root"),
        "{found}"
    );
    assert_eq!(why(1), "not enough memory", "{found}");
    let text = said(&["capacity", "--lose", "wow-ocp-node3"], 2);
    assert!(text.contains("no place for 2 of 13 pods"), "{text}");
    assert!(said(&["capacity", "--lose", "node9"], 3).contains("only node2, node3, node4"));
}

#[test]
fn the_page_stands_alone_and_has_causes_with_their_fix() {
    let page = said(&["report", "-o", "html"], 2);
    for words in [
        "<!doctype html>",
        "prefers-color-scheme: dark",
        "CSI driver cannot reach 172.16.160.100",
        "<mark>",
        "<ol>",
        "truenas-nfs",
    ] {
        assert!(page.contains(words), "{words}");
    }
    for words in ["<script", "<link", "<img", "src=", "@import", "url("] {
        assert!(!page.contains(words), "{words}");
    }
    for tag in [
        "article", "table", "details", "pre", "li", "div", "ol", "ul", "mark", "td",
    ] {
        let opened =
            page.matches(&format!("<{tag}>")).count() + page.matches(&format!("<{tag} ")).count();
        assert_eq!(opened, page.matches(&format!("</{tag}>")).count(), "{tag}");
    }
}

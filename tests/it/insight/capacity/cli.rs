//! Tests the output and exit codes of the commands on a dump of the lab.

use std::process::{Command, Output};

use serde_json::Value;

fn run(arguments: &[&str]) -> Output {
    let dump = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/fixtures/dump");
    Command::new(env!("CARGO_BIN_EXE_redbutton"))
        .args(arguments)
        .args(["--profile", "seed-lab", "--dump", dump])
        .env("XDG_CONFIG_HOME", "/nowhere")
        .env("HOME", "/nowhere")
        .output()
        .unwrap()
}

#[track_caller]
pub fn output_of(arguments: &[&str], code: i32) -> String {
    let out = run(arguments);
    let text = String::from_utf8(out.stdout).unwrap();
    let stderr = String::from_utf8(out.stderr).unwrap();
    assert_eq!(
        out.status.code(),
        Some(code),
        "{arguments:?}: {text}{stderr}"
    );
    text + &stderr
}

#[track_caller]
pub fn json(arguments: &[&str], code: i32) -> Value {
    let arguments = [arguments, &["-o", "json"]].concat();
    serde_json::from_str(&output_of(&arguments, code)).unwrap()
}

#[test]
fn capacity_totals_match_by_node_and_by_namespace() {
    let found = json(&["capacity"], 0);
    let sum = |list: &str| -> i64 {
        let rows = found[list].as_array().unwrap().iter();
        rows.map(|row| row["memory"]["requested"].as_i64().unwrap())
            .sum()
    };
    assert!(sum("blades") > 0);
    assert_eq!(sum("blades"), sum("namespaces"));
    assert_eq!(found["cluster"]["memory"]["requested"], sum("blades"));
    let text = output_of(&["capacity"], 0);
    for expected in [
        "node2",
        "10G",
        "lose node3: ",
        "truenas-nfs",
        "openshift-storage",
    ] {
        assert!(text.contains(expected), "{expected}: {text}");
    }
    assert!(output_of(&["capacity", "-o", "markdown"], 0).contains("| ● | node2 | 10G |"));
}

#[test]
fn a_dump_has_no_changes_and_says_why() {
    let review = &json(&["capacity"], 0)["review"];
    let trends = review["trends"].as_array().unwrap();
    assert!(!trends.is_empty());
    for trend in trends {
        assert!(
            trend["days"] == 0 && trend["changes"]["7d"].is_null(),
            "{trend}"
        );
    }
    assert!(output_of(&["capacity"], 0).contains("no history: a dump shows only one moment"));
}

#[test]
fn the_what_if_exit_code_follows_the_verdict() {
    assert!(output_of(&["capacity", "--what-if", "2 x small"], 0).starts_with("● GO"));
    assert!(output_of(&["capacity", "--what-if", "2 x 4/50Gi"], 1).starts_with("▲ CAUTION"));
    let found = json(&["capacity", "--what-if", "40 x heavy"], 2);
    assert_eq!(found["verdict"], "NO-GO");
    assert!(found["without_place"].as_u64() > Some(0));
    assert!(output_of(&["capacity", "--what-if", "2 x huge"], 64).contains("small, medium, large"));
}

#[test]
fn lose_accepts_the_short_or_the_full_node_name() {
    let found = json(&["capacity", "--lose", "node3"], 2);
    assert_eq!(found["blade"], "wow-ocp-node3");
    let reason = |nth: usize| found["stranded"][nth]["why"].as_str().unwrap();
    assert!(
        reason(0).starts_with("cannot migrate: PVC win2022-root"),
        "{found}"
    );
    assert_eq!(reason(1), "not enough memory", "{found}");
    let text = output_of(&["capacity", "--lose", "wow-ocp-node3"], 2);
    assert!(text.contains("2 of 13 pods cannot be scheduled"), "{text}");
    assert!(
        output_of(&["capacity", "--lose", "node9"], 3).contains("known nodes: node2, node3, node4")
    );
}

#[test]
fn the_html_report_is_self_contained_and_has_causes_with_fixes() {
    let page = output_of(&["report", "-o", "html"], 2);
    for expected in [
        "<!doctype html>",
        "prefers-color-scheme: dark",
        "CSI driver cannot reach 172.16.160.100",
        "<mark>",
        "<ol>",
        "truenas-nfs",
    ] {
        assert!(page.contains(expected), "{expected}");
    }
    for forbidden in ["<script", "<link", "<img", "src=", "@import", "url("] {
        assert!(!page.contains(forbidden), "{forbidden}");
    }
    for tag in [
        "article", "table", "details", "pre", "li", "div", "ol", "ul", "mark", "td",
    ] {
        let opened =
            page.matches(&format!("<{tag}>")).count() + page.matches(&format!("<{tag} ")).count();
        assert_eq!(opened, page.matches(&format!("</{tag}>")).count(), "{tag}");
    }
}

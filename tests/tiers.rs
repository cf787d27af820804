//! Checks from the source text that the two tiers of tests stay apart. `docs/development.md`
//! describes them.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)] // a check fails by panicking

use std::{collections::BTreeSet, fs, path::Path, sync::LazyLock};

use regex::Regex;

const ROOT: &str = env!("CARGO_MANIFEST_DIR");
const SMOKE: &str = "tests/it/smoke.rs";
/// The overview, a diagnosis, a fix, and a confirmed and a refused deletion.
const SMOKE_TESTS: usize = 5;

/// The files outside `tests/slow` that may start a lab or a terminal, or that name the ways to do so.
const EXEMPT: [&str; 6] = [
    SMOKE,
    "tests/tiers.rs",
    "tests/common/dialog.rs",
    "tests/common/pty.rs",
    "tests/common/scenario.rs",
    "tests/common/world.rs",
];

/// Returns the path and the text of each Rust file under a folder.
fn sources(folder: &str) -> Vec<(String, String)> {
    let pattern = format!("{}/{folder}/**/*.rs", glob::Pattern::escape(ROOT));
    let files: Vec<_> = glob::glob(&pattern)
        .unwrap()
        .map(|path| {
            let path = path.unwrap();
            let name = path.strip_prefix(ROOT).unwrap().display().to_string();
            (name, fs::read_to_string(path).unwrap())
        })
        .collect();
    assert!(!files.is_empty(), "{folder} has no sources");
    files
}

fn read(path: &str) -> String {
    fs::read_to_string(Path::new(ROOT).join(path)).unwrap()
}

/// Returns the first piece of code that starts a lab, a terminal or a server.
fn slow_start(code: &str) -> Option<&str> {
    static WAYS: LazyLock<Regex> = LazyLock::new(|| {
        let ways = [
            r"\b(pty|portable_pty|scenario|world|Scenario)::",
            r"\blab::(\{[^}]*)?\bstart",
            r#""[^"\n]*--demo\b"#,
            r#""lab",\s*"serve"|"lab serve [^"]*--dir"#,
            r"\b(Tcp|Unix)Listener\b",
            r#"#\[path = "[^"]*slow/"#,
        ];
        Regex::new(&ways.join("|")).unwrap()
    });
    WAYS.find(code).map(|found| found.as_str())
}

#[test]
fn the_first_tier_starts_labs_and_terminals_only_in_its_smoke_tests() {
    for (path, code) in sources("tests") {
        if !path.starts_with("tests/slow/") && !EXEMPT.contains(&path.as_str()) {
            assert_eq!(
                slow_start(&code),
                None,
                "move that test from {path} to tests/slow"
            );
        }
    }
    assert_eq!(read(SMOKE).matches("test]").count(), SMOKE_TESTS);
}

#[test]
fn no_unit_test_starts_a_lab_or_a_terminal() {
    let start = Regex::new(r"\blab::(\{[^}]*)?\b(start|Scenario)|portable_pty").unwrap();
    for (path, code) in sources("src") {
        let tests = if path.contains("/tests") {
            &code
        } else {
            code.split_once("mod tests {")
                .map_or("", |(_, tests)| tests)
        };
        assert!(
            !start.is_match(tests),
            "move that test from {path} to tests/slow"
        );
    }
}

#[test]
fn each_way_to_start_something_slow_is_found() {
    for code in [
        "use crate::common::{dump, pty::Screen};",
        "use crate::common::world::World;",
        "use redbutton::internal::lab::{\n    Options,\n    start,\n};",
        "lab::start(&options)",
        "Scenario::build(&options)",
        r#"run("report --demo")"#,
        r#"command.args(["lab", "serve"])"#,
        r#"TcpListener::bind("127.0.0.1:0")"#,
        r#"#[path = "../slow/support/mod.rs"]"#,
    ] {
        assert!(slow_start(code).is_some(), "{code}");
    }
    assert_eq!(
        slow_start("use redbutton::internal::lab::Running; empty::start()"),
        None
    );
}

#[test]
fn cargo_test_uses_the_dev_profile_and_leaves_out_only_the_second_tier() {
    let manifest: toml::Table = read("Cargo.toml").parse().unwrap();
    assert_eq!(manifest["profile"].get("test"), None);
    let expected = toml::toml! { test = [{ name = "slow", test = false }] };
    assert_eq!(manifest["test"], expected["test"]);
}

/// rustc's lint cannot tell: each tier uses only some of them.
#[test]
fn every_common_function_is_used() {
    let definition = Regex::new(r"\bpub (?:async )?fn (\w+)").unwrap();
    let code: String = sources("tests").into_iter().map(|(_, code)| code).collect();
    let uses = definition.replace_all(&code, "");
    let names: BTreeSet<&str> = uses
        .split(|c: char| !c.is_alphanumeric() && c != '_')
        .collect();
    for (path, code) in sources("tests/common") {
        for found in definition.captures_iter(&code) {
            assert!(
                names.contains(&found[1]),
                "remove `{}` from {path}",
                &found[1]
            );
        }
    }
}

//! The compatibility promises of `docs/compatibility.md`: files of format version 1 open whole, and
//! the subcommands, flags and JSON fields of every release still exist. The tests that need a lab
//! are in `tests/slow/terminal/compat.rs`, and those of `check` in `tests/slow/check/compat.rs`.

use std::{
    fs,
    path::Path,
    process::{Command, Output, Stdio},
};

use clap::CommandFactory;
use redbutton::internal::{cli::Cli, sources::dump};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::common::releases::{RELEASES, file_of, fixture};

/// Each file that a release stored. Its path in the home directory is the same.
const STORED: [&str; 7] = [
    "PROGRESS.md",
    "approved.txt",
    "capture.tar.gz",
    "config.toml",
    "journal/journal.jsonl",
    "profile.toml",
    "runbook.toml",
];

/// Each file in `typed`, with its path in the home directory.
const TYPED: [(&str, &str); 5] = [
    ("approved.txt", "approved.txt"),
    ("config.toml", "config.toml"),
    ("profile.toml", "profile.toml"),
    ("runbook.toml", ".config/redbutton/runbooks/stored.toml"),
    ("theme.toml", ".config/redbutton/themes/stored.toml"),
];

/// Added to a release's configuration, so that the stored files are the ones in use.
const JOURNAL: &str = r#"
[journal]
dir = "~/journal"
approved = "~/approved.txt"
progress = "~/PROGRESS.md"
"#;

/// A temporary home directory with copies of the stored files.
struct Home(TempDir);

impl Home {
    fn of(release: &str) -> Self {
        let home = Self(tempfile::tempdir().unwrap());
        for name in STORED {
            home.copy(&file_of(release, name), name);
        }
        let config = home.read("config.toml") + JOURNAL;
        fs::write(home.0.path().join("config.toml"), config).unwrap();
        home
    }

    /// The files of the first release, with those that use every field in place of its own.
    fn typed() -> Self {
        let home = Self::of(RELEASES[0]);
        for (name, path) in TYPED {
            home.copy(&fixture("typed").join(name), path);
        }
        home
    }

    fn copy(&self, source: &Path, path: &str) {
        let path = self.0.path().join(path);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::copy(source, path).unwrap();
    }

    fn read(&self, path: &str) -> String {
        fs::read_to_string(self.0.path().join(path)).unwrap()
    }

    /// Runs the program on the stored capture, so that it contacts no server.
    fn output(&self, line: &str) -> Output {
        Command::new(env!("CARGO_BIN_EXE_redbutton"))
            .args(["--config", "config.toml", "--dump", "capture.tar.gz"])
            .args(shlex::split(line).unwrap())
            .env_clear()
            .env("HOME", self.0.path())
            .current_dir(self.0.path())
            .stdin(Stdio::null())
            .output()
            .unwrap()
    }

    /// The program reports a file or line that it skips on standard error, so any output there
    /// fails the test.
    fn run(&self, line: &str) -> Output {
        let output = self.output(line);
        assert_eq!(String::from_utf8_lossy(&output.stderr), "", "{line}");
        output
    }

    /// Returns the output of a command that must succeed.
    fn text(&self, line: &str) -> String {
        let output = self.run(line);
        let text = String::from_utf8(output.stdout).unwrap();
        assert!(output.status.success(), "{line}: {text}");
        text
    }

    fn json(&self, line: &str) -> Value {
        serde_json::from_slice(&self.run(line).stdout).unwrap_or_else(|err| panic!("{line}: {err}"))
    }
}

/// Parses a list of names into the arguments of each `$ redbutton` line and the names below it.
fn sections(list: &str) -> Vec<(String, Vec<String>)> {
    let text = fs::read_to_string(fixture(list)).unwrap();
    let sections: Vec<_> = text
        .split("\n$ redbutton")
        .skip(1)
        .map(|section| {
            let (arguments, names) = section.split_once('\n').unwrap();
            let names = names.split_whitespace().map(str::to_owned).collect();
            (arguments.trim().to_owned(), names)
        })
        .collect();
    assert!(!sections.is_empty(), "{list}");
    sections
}

/// Whether a subcommand of the built parser has a flag. Its help omits most global flags.
fn accepts_flag(parser: &clap::Command, command: &str, flag: &str) -> bool {
    let mut names = command.split_whitespace();
    let found = names.try_fold(parser, |parent, name| parent.find_subcommand(name));
    found.unwrap().get_arguments().any(|arg| {
        arg.get_long()
            .is_some_and(|long| flag == format!("--{long}"))
            || arg
                .get_short()
                .is_some_and(|short| flag == format!("-{short}"))
    })
}

/// Whether a value has a field at a path such as `.incidents[].root.name`.
fn has_field(value: &Value, path: &str) -> bool {
    if let Some(rest) = path.strip_prefix("[]") {
        let mut items = value.as_array().into_iter().flatten();
        return items.any(|item| has_field(item, rest));
    }
    let Some(path) = path.strip_prefix('.') else {
        return path.is_empty();
    };
    let (key, rest) = path.split_at(path.find(['.', '[']).unwrap_or(path.len()));
    value.get(key).is_some_and(|field| has_field(field, rest))
}

#[test]
fn released_subcommands_and_flags_exist() {
    let mut parser = Cli::command();
    parser.build();
    let top_level_only = ["-A", "--all-namespaces", "--theme", "-V", "--version"];
    let is_global = |flag: &&String| !top_level_only.contains(&flag.as_str());
    let mut missing = Vec::new();
    for release in RELEASES {
        let home = Home::of(release);
        let commands = sections(&format!("{release}/commands.txt"));
        for (command, flags) in &commands {
            home.text(&format!("{command} --help"));
            let global = commands[0].1.iter().filter(is_global);
            let flags = global
                .chain(flags)
                .filter(|flag| !accepts_flag(&parser, command, flag));
            missing.extend(flags.map(|flag| format!("{release}: {command} {flag}")));
        }
    }
    assert!(missing.is_empty(), "{missing:#?}");
}

#[test]
fn released_json_fields_exist() {
    let mut missing = Vec::new();
    for release in RELEASES {
        let home = Home::of(release);
        for (command, paths) in sections(&format!("{release}/json-fields.txt")) {
            // `fix` says on standard error that it has no checkout.
            let output = serde_json::from_slice(&home.output(&command).stdout).unwrap();
            let paths = paths.iter().filter(|path| !has_field(&output, path));
            missing.extend(paths.map(|path| format!("{release}: {command}: {path}")));
        }
    }
    assert!(missing.is_empty(), "{missing:#?}");
}

#[test]
fn released_metrics_exist() {
    // the first release had none
    for release in &RELEASES[1..] {
        let output = Home::of(release).run("report -o prometheus");
        let printed = String::from_utf8(output.stdout).unwrap();
        let names = fs::read_to_string(file_of(release, "metrics.txt")).unwrap();
        for name in names.lines() {
            let declaration = format!("# TYPE {name} ");
            assert!(printed.contains(&declaration), "{release}: {name}");
        }
    }
}

#[test]
fn released_key_and_action_names_exist() {
    let home = Home::of("9ddf86ed");
    // The first list includes the names of the earlier releases.
    let lists = ["4a5a646c/names.txt", "9ddf86ed/names.txt"];
    for (command, names) in lists.into_iter().flat_map(sections) {
        let (table, value) = match command.as_str() {
            "keys" => ("keys", "f9"),
            _ => ("tiers", "catastrophe"),
        };
        for name in names {
            let config = format!("[{table}]\n'{name}' = '{value}'\n");
            fs::write(home.0.path().join("config.toml"), config).unwrap();
            home.text("config check");
        }
    }
}

#[test]
fn the_configuration_profile_runbook_and_approvals_of_each_release_open() {
    for release in RELEASES {
        let home = Home::of(release);
        home.text("config check");
        home.text("runbooks test runbook.toml");
        home.text("--profile ./profile.toml timeline");
        let output = home.json("run --explain -o json -- oc label pvc a b=c");
        assert_eq!(output["verdict"], "allowed", "{release}");
    }
}

#[test]
fn stored_configuration_profile_and_theme_are_valid() {
    let summary = Home::typed().text("config check");
    assert!(summary.contains("3 Argo CD, 2 Proxmox VE"), "{summary}");
}

#[test]
fn stored_profile_sets_node_facts_and_thresholds() {
    let capacity = Home::typed().json("capacity -o json");
    assert_eq!(capacity["blades"][0]["label"], "node2");
    assert_eq!(capacity["blades"][0]["link_gbit"], 10);
    assert_eq!(capacity["thresholds"]["blade-warning"], 0.7);
    assert_eq!(capacity["thresholds"]["blade-critical"], 0.95);
}

#[test]
fn stored_runbook_is_loaded() {
    let runbook = Home::typed().text("runbooks show stored-cache-lock");
    for step in ["to block storage", "oc delete pod", "oc get pod"] {
        assert!(runbook.contains(step), "{runbook}");
    }
}

#[test]
fn stored_approvals_apply() {
    let home = Home::typed();
    for (command, verdict, pattern) in [
        ("touch marker", "allowed", "touch *"),
        ("oc label pvc a b=c", "allowed", "oc label *"),
        ("oc label node a b=c", "ask", "oc label node *"),
    ] {
        let output = home.json(&format!("run --explain -o json -- {command}"));
        assert_eq!(output["verdict"], verdict, "{command}");
        assert_eq!(output["matched"], pattern, "{command}");
    }
}

#[test]
fn the_journal_and_progress_log_of_each_release_are_read_and_extended() {
    for (release, entries, command) in [
        ("5129dda", 3, "--replicas=2"),
        ("79b49c70", 5, "prod-ledger"),
        ("9ca12480", 9, "plex-config"),
        ("d292bc2b", 35, "journalled"),
        ("4a5a646c", 57, "journalled"),
        ("9ddf86ed", 57, "journalled"),
    ] {
        let home = Home::of(release);
        let has_entries = |count| home.text("journal verify").contains(&format!(": {count} "));
        assert!(has_entries(entries), "{release}");
        let found = home.text(&format!("journal search -- {command}"));
        assert!(found.contains(command), "{found}");
        assert!(!found.contains("manifest of a kept PV"), "{found}");
        let found = home.text("journal search printer");
        assert!(found.contains("PROGRESS.md"), "{found}");

        let files = ["journal/journal.jsonl", "PROGRESS.md"];
        let before = files.map(|path| home.read(path));
        home.text("journal add Upgrade 'Installed a newer version'");
        assert!(has_entries(entries + 1), "{release}");
        for (path, before) in files.iter().zip(before) {
            let after = home.read(path);
            let added = after.strip_prefix(&before).expect("an append-only file");
            assert!(added.contains("Upgrade - Installed a newer version"));
        }
    }
}

#[test]
fn the_capture_of_each_release_opens_whole() {
    for (release, apps, logs) in [
        ("5129dda", [16, 24], 15),
        ("79b49c70", [17, 25], 9),
        ("9ca12480", [16, 24], 92),
        ("d292bc2b", [17, 25], 92),
        ("4a5a646c", [16, 24], 92),
        ("9ddf86ed", [16, 24], 107),
    ] {
        let report = Home::of(release).json("report -o json");
        let counts = json!({
            "blades": [3, 3],
            "pods": [112, 122],
            "claims": [21, 24],
            "apps": apps,
            "machines": [4, 4],
            "guests": [10, 12],
        });
        for (name, count) in counts.as_object().unwrap() {
            assert_eq!(&report["counts"][name], count, "{release}: {name}");
        }
        assert!(report["blades"][0]["cpu_used"].is_number());
        let sources = report["sources"].as_array().unwrap();
        assert!(sources.iter().any(|source| source["name"] == "argo gitops"));

        let dump = dump::read(&fixture(&format!("{release}/capture.tar.gz"))).unwrap();
        assert!(dump.skipped.is_empty());
        assert_eq!(dump.logs.len(), logs, "{release}");
    }
}

//! Every subcommand in every output format.

use std::{path::Path, process::Command};

use clap::CommandFactory;
use redbutton::internal::cli::Cli;
use serde_json::Value;
use tempfile::TempDir;

use super::{
    Leaks, assert_shows,
    sources::{Live, write_dump},
};
use crate::common::run::Run;

const POD: &str = "pod/homer/leaky";
const APP: &str = "app/openshift-gitops/leaky";
const PATCH: &str = r#"kubectl patch secret leaky -p '{"stringData":{"password":"CANARYr1"}}'"#;
// Against servers, all subcommands take too long for one test. These two groups have their own.
const REPORTS: [&str; 3] = ["report", "policy", "capacity"];
const DIAGNOSES: [&str; 3] = ["diagnose", "evidence", "fix"];
/// The text around one secret of each source.
const MASKED_ON_SERVERS: [&str; 5] = [
    "https://bob:***@git.example/r.git",
    "amqp://app:***@mq",
    "postgres://u:***@db:5432/x: connection refused",
    "redis://:***@cache",
    "mount -o password=***",
];

/// Returns the arguments of each run of a subcommand. One that needs arguments must be listed.
fn runs(name: &str, command: &clap::Command) -> &'static [&'static [&'static str]] {
    match name {
        "diagnose" | "timeline" => &[&[], &[POD], &[APP]],
        "evidence" => &[&[POD], &[APP]],
        "fix" => &[&[POD]],
        "advise" => &[&["ingress", "svc/homer/homer"]],
        "capture" => &[&["capture"]],
        "run" => &[&["--explain", PATCH]],
        "volumes rebind" | "volumes restore" => &[&["media/plex-config"]],
        "volumes free" => &[&["pv-1"]],
        "journal add" => &[&["rotated", "with --password CANARYr2"]],
        "journal search" => &[&["rotated"]],
        // `mcp.rs` calls its tools.
        "mcp" => &[],
        // These read no source.
        "completions" | "runbooks show" | "runbooks test" => &[],
        _ if name.starts_with("lab ") || name.starts_with("new ") => &[],
        _ => {
            let is_required = command.get_arguments().any(clap::Arg::is_required_set);
            assert!(!is_required, "list the arguments of `{name}`");
            &[&[]]
        }
    }
}

/// Returns the command lines for all subcommands below `command`.
fn command_lines(path: &[String], command: &clap::Command) -> Vec<Vec<String>> {
    if command.has_subcommands() {
        let below = |sub: &clap::Command| {
            command_lines(&[path, &[sub.get_name().to_owned()]].concat(), sub)
        };
        return command.get_subcommands().flat_map(below).collect();
    }
    let output = command.get_arguments().find(|arg| arg.get_id() == "output");
    let formats: Vec<Vec<String>> = match output {
        Some(output) => output
            .get_possible_values()
            .iter()
            .map(|format| vec!["-o".into(), format.get_name().into()])
            .collect(),
        None => vec![Vec::new()],
    };
    let mut lines = Vec::new();
    for arguments in runs(&path.join(" "), command) {
        for format in &formats {
            let line = path.iter().chain(format).cloned();
            lines.push(line.chain(arguments.iter().map(|&it| it.into())).collect());
        }
    }
    lines
}

/// Runs command lines with `home` as their only writable place. Returns all that was printed.
fn run_all(
    lines: &[Vec<String>],
    home: &Path,
    options: &[(&str, &Path)],
    leaks: &mut Leaks,
) -> String {
    let mut printed = String::new();
    for line in lines {
        let mut command = Command::new(env!("CARGO_BIN_EXE_redbutton"));
        for (option, path) in options {
            command.arg(option).arg(path);
        }
        command.args(line).current_dir(home).env_clear();
        let run = Run::of(command.env("HOME", home).env("REDBUTTON_LOG", "trace"));
        if line.iter().any(|word| word == "json") && !run.stdout.is_empty() {
            let parsed = serde_json::from_str::<Value>(&run.stdout);
            assert!(parsed.is_ok(), "{line:?}: {}", run.stdout);
        }
        let text = run.stdout + &run.stderr;
        leaks.search(&line.join(" "), &text);
        printed += &text;
    }
    leaks.search_files(home);
    printed
}

#[test]
fn no_subcommand_prints_a_secret_of_a_dump() {
    let [dump, home] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    write_dump(dump.path());
    let mut leaks = Leaks::default();
    let lines = command_lines(&[], &Cli::command());
    let printed = run_all(&lines, home.path(), &[("--dump", dump.path())], &mut leaks);
    leaks.assert_none();
    let expected = [
        "postgres://u:***@db:5432/x: connection refused",
        "https://bob:***@git.example/r.git",
        "https://***@git.example",
        "amqp://app:***@mq",
    ];
    assert_shows(&printed, &expected);
}

/// Runs the selected subcommands against servers, and checks that they print and store no secret.
/// Returns their home and all that they printed.
fn run_on_servers(live: &Live, is_selected: impl Fn(&str) -> bool) -> (TempDir, String) {
    let mut lines = command_lines(&[], &Cli::command());
    lines.retain(|line| is_selected(&line[0]));
    let home = tempfile::tempdir().unwrap();
    let file = |name| live.session.file_path(name);
    let config = file("config.toml");
    let kubeconfig = file("kubeconfig");
    let options = [("--config", &*config), ("--kubeconfig", &*kubeconfig)];
    let mut leaks = Leaks::default();
    let printed = run_all(&lines, home.path(), &options, &mut leaks);
    if file("PROGRESS.md").exists() {
        leaks.search_files(&file("PROGRESS.md"));
    }
    leaks.assert_none();
    (home, printed)
}

#[test]
fn no_report_prints_or_stores_a_secret_of_a_server() {
    let (_, printed) = run_on_servers(&Live::open(), |name| REPORTS.contains(&name));
    assert_shows(&printed, &MASKED_ON_SERVERS);
}

#[test]
fn no_diagnosis_prints_or_stores_a_secret_of_a_server() {
    let (_, printed) = run_on_servers(&Live::open(), |name| DIAGNOSES.contains(&name));
    assert_shows(&printed, &MASKED_ON_SERVERS);
}

#[test]
fn no_other_subcommand_prints_or_stores_a_secret_of_a_server() {
    let live = Live::open();
    let is_other = |name: &str| !REPORTS.contains(&name) && !DIAGNOSES.contains(&name);
    let (home, printed) = run_on_servers(&live, is_other);
    assert!(home.path().join("capture/redbutton.json").exists());
    assert!(live.session.file_path("PROGRESS.md").exists());
    assert_shows(&printed, &["amqp://app:***@mq", "with --password ***"]);
}

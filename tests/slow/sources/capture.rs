//! Tests that a capture of the running lab, opened as a dump, gives the same results as the live
//! lab.

use std::{
    collections::BTreeMap,
    io::{BufRead, BufReader},
    path::Path,
    process::{Child, Command, Stdio},
};

use crate::common::run::Run;

const PROGRAM: &str = env!("CARGO_BIN_EXE_redbutton");

struct Lab(Child);

impl Drop for Lab {
    fn drop(&mut self) {
        self.0.kill().unwrap();
        self.0.wait().unwrap();
    }
}

fn serve(folder: &Path) -> Lab {
    let mut child = Command::new(PROGRAM)
        .args(["lab", "serve", "--dir"])
        .arg(folder)
        .stdout(Stdio::piped())
        .spawn()
        .unwrap();
    let ready = BufReader::new(child.stdout.take().unwrap())
        .lines()
        .any(|line| line.unwrap().starts_with("contexts"));
    assert!(ready);
    Lab(child)
}

/// Returns a command that runs the program against the lab in `folder`.
fn program(folder: &Path, arguments: &[&str]) -> Command {
    let mut program = Command::new(PROGRAM);
    program
        .args(arguments)
        .env("HOME", folder)
        .env("XDG_STATE_HOME", folder)
        .env("XDG_CONFIG_HOME", folder)
        .env("KUBECONFIG", folder.join("kubeconfig"))
        .env("REDBUTTON_CONFIG", folder.join("config.toml"));
    program
}

/// Runs the program and returns its standard output.
fn redbutton(folder: &Path, arguments: &[&str]) -> String {
    let output = program(folder, arguments).output().unwrap();
    String::from_utf8(output.stdout).unwrap()
}

/// Returns the cause of each incident, keyed by the incident ID (cause and root).
fn incidents(json: &str) -> BTreeMap<String, String> {
    let report: serde_json::Value = serde_json::from_str(json).unwrap();
    let found = report["incidents"].as_array().unwrap();
    found
        .iter()
        .map(|incident| {
            let text = |field: &str| incident[field].as_str().unwrap().to_owned();
            (text("id"), text("cause"))
        })
        .collect()
}

/// Returns every diagnosis with its causes, checks and quotes. Numbers are masked with their units,
/// because usage and ages change between two runs.
fn diagnoses_without_numbers(json: &str) -> Vec<String> {
    let report: serde_json::Value = serde_json::from_str(json).unwrap();
    let number = regex::Regex::new(r"[0-9][0-9.]*( ?(s|m|min|h|d|days?|[KMGT]iB?)\b)?").unwrap();
    let found = report["diagnoses"].as_array().unwrap().iter();
    let mut all: Vec<String> = found
        .map(|diagnosis| number.replace_all(&diagnosis.to_string(), "N").into())
        .collect();
    all.sort();
    all
}

#[test]
fn a_capture_gives_the_same_diagnoses_as_the_live_lab() {
    let folder = tempfile::tempdir().unwrap();
    let _lab = serve(folder.path());
    let dump = folder.path().join("capture");
    let dump = dump.to_str().unwrap();
    let stdout = redbutton(folder.path(), &["capture", dump]);
    let summary = regex::Regex::new(r"\d+ kinds.* \d+ values? masked").unwrap();
    assert!(summary.is_match(&stdout), "{stdout}");
    let live = redbutton(folder.path(), &["diagnose", "-o", "json"]);
    let again = redbutton(folder.path(), &["--dump", dump, "diagnose", "-o", "json"]);
    assert_eq!(
        diagnoses_without_numbers(&live),
        diagnoses_without_numbers(&again)
    );
    let live = incidents(&live);
    let again = incidents(&again);
    assert!(live.len() > 10, "{live:?}");
    assert_eq!(live, again);
    // An existing capture is not overwritten.
    let twice = program(folder.path(), &["capture", dump]).status().unwrap();
    assert_eq!(twice.code(), Some(64));
    // Proxmox VE is included.
    assert!(
        live.values().any(|cause| cause == "guest-stopped"),
        "{live:?}"
    );
    // A context that cannot read anything leaves no folder that looks like a capture.
    let none = folder.path().join("none");
    redbutton(
        folder.path(),
        &["--context", "badtoken", "capture", none.to_str().unwrap()],
    );
    assert!(!none.exists());
    // If Argo CD rejects the token, the omission is reported.
    std::fs::write(folder.path().join("argocd-token"), "wrong").unwrap();
    let partial = program(folder.path(), &["capture", none.to_str().unwrap()])
        .output()
        .unwrap();
    let stderr = String::from_utf8(partial.stderr).unwrap();
    assert!(
        stderr.contains("skipped data of Argo CD gitops") && !partial.status.success(),
        "{stderr}"
    );
}

#[test]
fn a_killed_capture_is_no_dump_and_the_next_one_replaces_it() {
    let folder = tempfile::tempdir().unwrap();
    let _lab = serve(folder.path());
    let dir = folder.path().join("capture");
    let staging = dir.join(".redbutton-incomplete");
    let path = dir.to_str().unwrap();
    let kill_while_listing = || {
        std::fs::remove_dir_all(&dir).ok();
        let mut capture = program(folder.path(), &["capture", path]).spawn().unwrap();
        let lists = || std::fs::read_dir(staging.join("objects")).map_or(0, Iterator::count);
        while lists() < 2 && capture.try_wait().unwrap().is_none() {
            std::thread::sleep(std::time::Duration::from_millis(1));
        }
        capture.kill().unwrap();
        capture.wait().unwrap();
        // Its last file is written before anything is moved.
        !staging.join("redbutton.json").exists() && staging.join("details.json").exists()
    };
    // On a busy machine the capture may finish first.
    assert!((0..5).any(|_| kill_while_listing()));
    assert_eq!(std::fs::read_dir(&dir).unwrap().count(), 1);
    let report = || {
        program(folder.path(), &["--dump", path, "report"])
            .output()
            .unwrap()
    };
    let stderr = String::from_utf8(report().stderr).unwrap();
    assert!(
        stderr.contains("contains no Kubernetes objects"),
        "{stderr}"
    );

    let stdout = redbutton(folder.path(), &["capture", path]);
    assert!(stdout.contains(" kinds, "), "{stdout}");
    assert!(!staging.exists() && dir.join("objects/pods.json").exists());
    assert_eq!(String::from_utf8(report().stderr).unwrap(), "");
}

#[test]
fn a_capture_with_the_name_of_an_archive_is_an_archive() {
    let home = tempfile::tempdir().unwrap();
    let folder = tempfile::tempdir().unwrap();
    let run = |arguments: &[&str]| {
        let mut command = Command::new(PROGRAM);
        command.env_clear().env("HOME", home.path());
        Run::of(command.current_dir(&folder).args(arguments))
    };
    let captured = run(&["--demo", "capture", "lab.tar.gz"]);
    assert_eq!(captured.code, 0, "{captured:?}");
    for refused in ["lab.tar.gz", "lab.zip"] {
        assert_eq!(run(&["--demo", "capture", refused]).code, 64);
    }
    assert_eq!(std::fs::read_dir(&folder).unwrap().count(), 1);
    let archive = std::fs::read(folder.path().join("lab.tar.gz")).unwrap();
    assert_eq!(archive[..2], [0x1f, 0x8b]);
    let read = run(&["--dump", "lab.tar.gz", "diagnose"]);
    assert_eq!((read.code, &*read.stderr), (2, ""), "{read:?}");
    assert!(!read.stdout.contains(" 0 logs"), "{read:?}");
}

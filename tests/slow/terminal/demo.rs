//! The demo's first screen, and the way from each of its incidents to a healthy lab.

use std::process::Command;

use crate::common::{
    pty::{Screen, binary},
    run::Run,
    skip::is_installed,
    system::search_path,
};

/// A word from the title of each incident that has a fix in Git, and its cause.
const INCIDENTS: [(&str, &str); 6] = [
    ("truenas-iscsi", "provisioner-api-version"),
    ("prometheus-data", "disk-full"),
    ("nautobot-worker", "oom-killed"),
    ("keycloak-db", "dependency-refused"),
    ("tdarr", "node-selector"),
    ("bitwarden-cli", "permission-denied-home"),
];

fn run(arguments: &[&str]) -> Run {
    let home = tempfile::tempdir().unwrap();
    let mut command = Command::new(binary());
    command.args(arguments).env_clear().env("HOME", home.path());
    Run::of(command.env("PATH", search_path()))
}

#[test]
fn each_incident_of_the_demo_is_diagnosed_fixed_and_resolved() {
    if !is_installed("git") {
        return;
    }
    let state = tempfile::tempdir().unwrap();
    let mut screen = Screen::open(&["--demo"], state.path());
    screen.wait("blocks ");
    screen.send(":incidents\r");
    screen.wait("incidents · 7 critical");
    screen.wait("3/4 VMs");
    screen.break_glass("a tour");
    screen.row("vms", "build-runner");
    screen.choose("restart the VM");
    screen.wait("its kernel has panicked");
    screen.proceed();
    screen.wait_tray("was restarted");
    for (word, cause) in INCIDENTS {
        screen.row("incidents", word);
        screen.wait(cause);
        screen.send("\r");
        screen.wait("Evidence");
        screen.send("f");
        if word == "tdarr" {
            screen.wait("also empties nodeSelector");
            screen.send("1");
        }
        screen.wait("c commits");
        screen.send("p");
        screen.proceed();
        screen.wait_tray("Sync ● Argo CD app");
    }
    screen.wait_tray("Works ● the incident is resolved");
    screen.resize(40, 160);
    screen.send(":incidents\r");
    // A container that kept crashing is a warning until it has run for five minutes.
    screen.wait_until("only past crashes", |text| {
        let mut warnings = text.lines().filter(|line| line.starts_with("│▲"));
        text.contains(" · none open") && warnings.all(|line| line.contains("ready now"))
    });
}

#[test]
fn the_first_screen_names_its_keys_and_figures_at_80_columns() {
    let state = tempfile::tempdir().unwrap();
    let mut screen = Screen::open(&["--demo", "--fault=oom,crd-too-long"], state.path());
    screen.resize(24, 80);
    for text in [
        "external-secrets: a manifest is too large",
        "cpu requested",
        "f fix   z snooze   : command",
    ] {
        screen.wait(text);
    }
    let text = screen.text();
    let has_id = |(_, cause): &(&str, &str)| text.contains(cause);
    assert!(!INCIDENTS.iter().any(has_id), "{text}");
}

#[test]
fn a_dependency_that_is_scaled_to_zero_does_not_pass_as_unused() {
    let run = run(&[
        "--demo",
        "diagnose",
        "deploy/keycloak/keycloak",
        "-o",
        "json",
    ]);
    assert!(run.stdout.contains("a client needs it"), "{run:?}");
    assert!(!run.stdout.contains("no known client"), "{run:?}");
}

#[test]
fn the_fault_option_selects_what_is_wrong() {
    let count = |faults: &str| {
        let run = run(&["--demo", "report", "--fault", faults, "-o", "json"]);
        let report: serde_json::Value = serde_json::from_str(&run.stdout).unwrap();
        (run.code, report["troubles"].as_array().unwrap().len())
    };
    assert_eq!(count("none"), (0, 0));
    assert_eq!(count("oom"), (2, 1));
    assert!(count("all").1 > 14);
    for (arguments, message) in [
        (&["--demo", "report", "--fault", "x"][..], "no fault `x`"),
        (&["report", "--fault", "oom"][..], "--fault needs --demo"),
    ] {
        let run = run(arguments);
        assert!(run.code == 64 && run.stderr.contains(message), "{run:?}");
    }
}

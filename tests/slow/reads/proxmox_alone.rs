//! A user who has Proxmox VE and no kubeconfig.

use std::{fs, path::Path};

use serde_json::json;

use super::{HealthyLab, mcp, run};
use crate::{common::pty::Screen, fix::repository::Repository, support::init::answer};

/// Returns a home directory whose configuration has only the lab's Proxmox VE and Alertmanager.
pub(super) fn home(lab: &HealthyLab) -> tempfile::TempDir {
    let config = lab.file("config.toml");
    let home = tempfile::tempdir().unwrap();
    let is_kept =
        |table: &&str| table.starts_with("[[proxmox]]") || table.starts_with("[alertmanager]");
    let tables: Vec<&str> = config.split("\n\n").filter(is_kept).collect();
    fs::write(home.path().join("config.toml"), tables.join("\n\n")).unwrap();
    home
}

pub(super) fn expect(home: &Path, line: &str, code: i32, expected: &str) {
    let (actual, text) = run(home, line);
    assert!(
        actual == code && text.contains(expected),
        "`{line}` exits with {actual}: {text}"
    );
}

#[test]
fn the_subcommands_work_without_a_kubeconfig() {
    let lab = HealthyLab::start();
    let home = home(&lab);
    for (line, code, expected) in [
        ("doctor", 0, "no kubeconfig"),
        (
            "diagnose",
            0,
            "Not checked: Kubernetes objects (no kubeconfig)",
        ),
        ("report", 0, "guests running"),
        ("report -o json", 0, "\"firing\""),
        ("diagnose lxc/210", 0, "No fault found"),
        ("diagnose lxc/999", 3, "no lxc named 999 was found"),
        (
            "diagnose pvc/media/data",
            3,
            "exists in media: no kubeconfig",
        ),
        ("evidence lxc/210", 0, "traefik"),
        ("timeline", 0, "vzdump"),
        ("run --explain --impact -- pct stop 210", 0, "traefik"),
        ("capture saved", 0, "0 kinds"),
        ("--dump saved diagnose lxc/210", 0, "No fault found"),
        ("capacity", 3, "no kubeconfig"),
        ("volumes", 3, "no kubeconfig"),
        // a cluster that is asked for must be there
        ("--context prod diagnose", 3, "no kubeconfig"),
    ] {
        expect(home.path(), line, code, expected);
    }
    let (code, text) = run(home.path(), "policy");
    assert!(code < 3 && !text.contains("not everything"), "{text}");
}

#[test]
fn the_console_and_an_assistant_work_without_a_kubeconfig() {
    let lab = HealthyLab::start();
    let home = home(&lab);
    let config = home.path().join("config.toml");
    let state = home.path().join(".local/state");
    fs::create_dir_all(&state).unwrap();
    let mut screen = Screen::open(&["--config", config.to_str().unwrap()], &state);
    screen.wait("No incidents in Proxmox VE");
    assert!(!screen.text().contains("No data on"), "{}", screen.text());
    let mut client = mcp(home.path(), &[]);
    let overview = client.call("overview", json!({})).text;
    assert!(overview.contains("No incidents in"), "{overview}");
    let change = json!({"kind": "action", "subject": "lxc/210", "action": "stop"});
    client.begin(
        "request_change",
        json!({"change": change, "reason": "test"}),
    );
    screen.wait("1 request");
    screen.row("guests", "210 traefik");
    screen.choose("stop");
    screen.wait_in_dialog("Scope Proxmox VE");
    screen.wait("Reason?");
    screen.send("test\u{13}");
    screen.proceed();
    screen.wait_tray("done: 210 traefik");
    screen.wait("✖ 1 critical");
    let (_, timeline) = run(home.path(), "timeline lxc/210");
    assert!(
        timeline.contains("(test)") && !timeline.contains(" by  "),
        "{timeline}"
    );
    // ends the request that still waits
    drop(screen);
    assert!(client.finish().is_error);
}

#[test]
fn init_asks_for_the_ansible_checkout_and_for_no_argocd_account() {
    let Some(repository) = Repository::with_files(&[("site.yaml", "")]) else {
        return;
    };
    let lab = HealthyLab::start();
    let home = home(&lab);
    let config = home.path().join("config.toml");
    let checkout = repository.checkout();
    let mut screen = Screen::open(&["--config", config.to_str().unwrap(), "init"], home.path());
    answer(
        &mut screen,
        &[
            ("Address of Argo CD", "skip"),
            ("Address of Prometheus", "skip"),
            ("inventory and playbooks", checkout.to_str().unwrap()),
        ],
    );
    let (_, printed) = screen.end();
    assert!(!printed.contains("argocd account"), "{printed}");
    assert!(
        fs::read_to_string(config)
            .unwrap()
            .contains("[[repository]]")
    );
}

//! The playbook of a Proxmox VE guest, against every obstacle that it can meet.

use crate::{
    common::pty::{Screen, program},
    terminal::{
        playbook::{ENTRY, GUEST, PASSED, PLAYBOOK, open, written},
        session::Session,
    },
};

fn intents(session: &Session) -> usize {
    let journal = std::fs::read_to_string(session.file_path("journal/journal.jsonl"));
    journal.unwrap_or_default().matches("\"intent\"").count()
}

/// Chooses the entry, and expects this reason why nothing is run.
fn assert_refused(session: &mut Session, reason: &str) {
    session.screen.choose(ENTRY);
    session.screen.wait_tray(reason);
    assert_eq!(
        (written(session, "edge.probed"), intents(session)),
        (None, 0)
    );
}

fn start_check(session: &mut Session) {
    session.screen.break_glass("testing");
    session.screen.choose(ENTRY);
    session.screen.proceed();
}

#[test]
#[ignore = "waits for real time-outs"]
fn read_only() {
    let Some((mut session, _repository)) = open(&[], "", &["--read-only"]) else {
        return;
    };
    session.screen.choose(ENTRY);
    session.screen.wait_absent("esc cancel");
    session.screen.wait_tray("started with --read-only");
    assert_eq!(
        (written(&session, "edge.probed"), intents(&session)),
        (None, 0)
    );
}

#[test]
#[ignore = "waits for real time-outs"]
fn missing() {
    let Some((mut session, repository)) = open(&[], "", &[]) else {
        return;
    };
    // Git is the only program on this console's PATH.
    let path = std::env::var("PATH").unwrap();
    session.script("git", &format!("PATH='{path}'; exec git \"$@\""));
    let config = session.file_path("config.toml");
    let kubeconfig = session.file_path("kubeconfig");
    let state = session.state.path();
    let mut command = program(
        &["--config", config.to_str().unwrap(), "overview", "-A"],
        state,
        Some(&kubeconfig),
    );
    command.env("PATH", state.join("bin"));
    let mut screen = Screen::spawn(command);
    screen.wait("blocks ");
    screen.row("guests", GUEST);
    screen.choose(ENTRY);
    screen.wait("ansible-playbook is not installed (not found in PATH)");

    let checkout = repository.checkout();
    std::fs::remove_file(checkout.join(PLAYBOOK)).unwrap();
    assert_refused(&mut session, "no playbook has a play for edge");
    std::fs::remove_dir_all(checkout.join("lab ops/inventory")).unwrap();
    assert_refused(&mut session, "no Ansible inventory was read in");
    std::fs::remove_dir_all(checkout).unwrap();
    assert_refused(&mut session, "the checkout cannot be read");
}

#[test]
#[ignore = "waits for real time-outs"]
fn no_checkout() {
    let mut session = Session::with("", &["--profile", "neutral"]);
    session.screen.row("guests", GUEST);
    assert_refused(&mut session, "no checkout is configured");
}

#[test]
#[ignore = "waits for real time-outs"]
fn changed() {
    let Some((mut session, repository)) = open(&[], "", &[]) else {
        return;
    };
    start_check(&mut session);
    session.screen.wait(PASSED);
    repository.write("lab ops/own/roles/proxy/files/value", "other");
    session.screen.send("\r");
    session
        .screen
        .wait_tray("its files changed since the check");
    assert_eq!(
        (written(&session, "edge.env"), intents(&session)),
        (None, 1)
    );
}

/// Esc stops a check that does not end, and no real run follows.
#[test]
#[ignore = "waits for real time-outs"]
fn hung() {
    let playbook = "- hosts: edge\n  gather_facts: false\n  tasks:\n    - name: forever\n      pause: {seconds: 120}\n";
    let Some((mut session, _repository)) = open(&[(PLAYBOOK, playbook)], "", &[]) else {
        return;
    };
    start_check(&mut session);
    session.screen.wait("TASK [forever]");
    session.screen.send("\r");
    session.screen.close("TASK [forever]");
    let file = session.file_path("journal/journal.jsonl");
    let is_cancelled = |_: &str| {
        std::fs::read_to_string(&file)
            .unwrap()
            .contains("cancelled; ")
    };
    session.screen.wait_until("the outcome", is_cancelled);
    assert_eq!((intents(&session), session.verify_journal().0), (1, 0));
}

/// The check needs the glass, and the real run needs it again once it has closed.
#[test]
#[ignore = "waits for real time-outs"]
fn glass() {
    let Some((mut session, _repository)) = open(&[], "minutes = 1", &[]) else {
        return;
    };
    session.screen.choose(ENTRY);
    session.screen.close("Reason?");
    assert_eq!(written(&session, "edge.probed"), None);
    start_check(&mut session);
    session.screen.wait(PASSED);
    session.screen.wait_absent("GLASS OPEN");
    session.screen.send("\r");
    session.screen.wait("Reason?");
    assert_eq!(
        (written(&session, "edge.env"), intents(&session)),
        (None, 1)
    );
}

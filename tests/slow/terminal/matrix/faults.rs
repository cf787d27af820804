//! Obstacles to an action, and the outcome that each must produce.

use std::fs;

use redbutton::internal::lab::PveAccount;
use serde_json::{Value, json};

use super::{
    Action,
    attempt::{Attempt, NOT_SENT, assert_contains_any},
};
use crate::{
    common::{pty::is_answerable, world::World},
    terminal::session::Session,
};

const NOT_FOUND: [&str; 2] = ["not found", "does not exist"];

fn assert_fails(mut attempt: Attempt, reasons: &[&str]) {
    let before = attempt.state();
    let outcome = attempt.outcome_or_refusal();
    assert!(
        outcome.starts_with("failed: ") || outcome.contains(NOT_SENT),
        "{outcome}"
    );
    assert_contains_any(&outcome, reasons);
    assert_eq!(attempt.state(), before);
}

pub fn changed(action: Action) {
    let attempt = Attempt::with_dialog(action);
    match action.checks_uid_only() {
        true => action.subject.replace(&attempt.session, attempt.names[0]),
        false => action.subject.change(&attempt.session, attempt.names[0]),
    }
    assert_fails(
        attempt,
        &[
            "(409)",
            "changed since",
            "a new object with the same name",
            "metadata.uid",
        ],
    );
}

pub fn deleted(action: Action) {
    let attempt = Attempt::with_dialog(action);
    action.subject.remove(&attempt.session, attempt.names[0]);
    assert_fails(attempt, &NOT_FOUND);
}

/// Switches the console to read-only Argo CD and Proxmox VE tokens.
fn use_read_only_tokens(world: &World) {
    let file = |name: &str| world.folder.path().join(name);
    fs::write(file("argocd-token"), world.lab.argocd(true).2).unwrap();
    let [console, auditor] =
        [PveAccount::Console, PveAccount::Auditor].map(|account| world.lab.pve(account).2);
    let config = fs::read_to_string(file("config.toml")).unwrap();
    fs::write(file("config.toml"), config.replace(console, auditor)).unwrap();
}

pub fn forbidden(action: Action) {
    let mut attempt = Attempt::new(
        action,
        Session::with_setup(use_read_only_tokens, "", &["--context", "viewer"]),
    );
    let before = attempt.state();
    attempt.open_dialog();
    if action.is_refresh() {
        // Argo CD lets users refresh any application that they can read.
        assert!(attempt.outcome().starts_with("done: "));
    } else {
        attempt.assert_refused(&["forbidden", "permission denied", "the token lacks"]);
    }
    assert_eq!(attempt.state(), before);
}

pub fn hung(action: Action) {
    let mut attempt = Attempt::new(action, Session::impatient());
    attempt.open_dialog();
    let before = attempt.state();
    attempt.outage("POST", "/hang");
    let outcome = attempt.outcome_or_refusal();
    assert_contains_any(&outcome, &["no response", "the request timed out"]);
    // If the read before the write hangs, the write is never sent.
    let never_sent = outcome.contains(NOT_SENT)
        || outcome.starts_with("failed: ") && outcome.contains("nothing was done");
    assert!(never_sent || outcome.starts_with("unknown: "), "{outcome}");
    attempt.outage("DELETE", "");
    assert_eq!(attempt.state(), before);
}

pub fn response_lost(action: Action) {
    let mut attempt = Attempt::with_dialog(action);
    let before = attempt.state();
    attempt.outage("POST", "/lost");
    let outcome = attempt.outcome();
    if action.entry == "switch auto-sync on" {
        // What is lost is the refresh that precedes the write, so the write is never sent.
        assert!(outcome.contains("nothing was done"), "{outcome}");
        return assert_eq!(attempt.state(), before);
    }
    assert!(
        outcome.starts_with("unknown: ") && outcome.contains(". Now "),
        "{outcome}"
    );
    attempt.wait_for_change(&before);
}

pub fn dry_run_refused(action: Action) {
    let mut attempt = Attempt::new(action, Session::open(""));
    let before = attempt.state();
    attempt.session.outage("POST", "/deny?seconds=600");
    attempt.session.world.lab.deny_syncs("default", false);
    attempt.open_dialog();
    if action.subject.server().is_none() || action.entry.ends_with('…') {
        attempt.assert_refused(&["denied the request", "blocked by a sync window"]);
    } else {
        attempt.session.screen.show_details();
        attempt.session.screen.wait("no dry run available");
        attempt.cancel();
    }
    assert_eq!(attempt.state(), before);
}

/// The glass is closed at first, and expires again while the dialog is open.
pub fn glass(action: Action) {
    let mut attempt = Attempt::new(action, Session::open("minutes = 1"));
    let before = attempt.state();
    attempt.choose();
    if !action.needs_glass() {
        return assert!(attempt.outcome().starts_with("done: "));
    }
    attempt.session.screen.close("Reason?");
    attempt.open_dialog();
    let screen = &mut attempt.session.screen;
    screen.make_ready();
    screen.wait("Reason?");
    screen.send("y");
    attempt.cancel();
    assert_eq!(attempt.state(), before);
}

pub fn resized(action: Action) {
    let mut attempt = Attempt::with_dialog(action);
    let before = attempt.state();
    for (rows, columns) in [(50, 200), (24, 80)] {
        attempt.session.screen.resize(rows, columns);
        attempt
            .session
            .screen
            .wait_until("the complete dialog", |text| {
                let parts = ["Impact", "Undo", "Scope", "Proceed?"];
                is_answerable(text) && parts.iter().all(|part| text.contains(part))
            });
    }
    attempt.session.screen.proceed();
    attempt.wait_for_change(&before);
    let expected = match action.entry {
        "drain" => {
            // Not every pod on the node can be rescheduled.
            attempt.session.screen.wait_tray("X stop");
            attempt.session.screen.send("X");
            "stopped: "
        }
        // A pod still uses the PVC.
        "delete the PVC" => "waiting: ",
        _ => "done: ",
    };
    assert!(attempt.wait_for_outcome().starts_with(expected));
}

/// The second of two objects is deleted before the batch reaches it.
pub fn half_a_batch(action: Action) {
    let mut attempt = Attempt::new(action, Session::open(""));
    let [first, second] = attempt.names;
    let screen = &mut attempt.session.screen;
    screen.send(&format!("m/\u{15}{second}\r"));
    screen.wait_until("the second row", |text| {
        text.contains(&format!("/{second}")) && text.contains(" · 1 of ") && !text.contains('▏')
    });
    screen.send("m");
    screen.wait("2 marked");
    if action.is_single_target() {
        screen.send("x");
        screen.wait("esc cancel");
        return assert!(!screen.text().contains(action.entry));
    }
    attempt.open_dialog();
    let before = attempt.state();
    if action.entry == "evict the pod" {
        return second_eviction_is_blocked(attempt, &before);
    }
    action.subject.remove(&attempt.session, second);
    let outcome = attempt.outcome_or_refusal();
    if outcome.contains(NOT_SENT) {
        return assert_eq!(attempt.state(), before);
    }
    let parts = outcome.split_once(" · already done");
    let (failed, done) = parts.or(outcome.split_once(" · done")).expect(&outcome);
    // A restore names the PVC that it made.
    let first = match action.entry {
        "restore" => "plex-config-restored",
        _ => first,
    };
    assert!(
        failed.starts_with("failed: ") && failed.contains(second) && done.contains(first),
        "{outcome}"
    );
    assert_contains_any(failed, &NOT_FOUND);
    assert_eq!(
        failed.contains("no pod was evicted"),
        action.entry == "drain"
    );
    attempt.wait_for_change(&before);
}

/// An eviction succeeds if the pod is already deleted, so block the second pod with a new PDB
/// instead.
fn second_eviction_is_blocked(mut attempt: Attempt, before: &Value) {
    let second = attempt.names[1];
    let labels = json!({"held": "yes"});
    let pod = format!("/api/v1/namespaces/media/pods/{second}");
    attempt
        .session
        .patch(&pod, &json!({"metadata": {"labels": labels}}));
    attempt.session.create(
        "/apis/policy/v1/namespaces/media/poddisruptionbudgets",
        json!({"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "holds"}, "spec": {"minAvailable": 1, "selector": {"matchLabels": labels}}}),
    );
    attempt.session.screen.proceed();
    attempt.session.screen.wait_tray("1 of 2 pods evicted");
    attempt.session.screen.send("X");
    let outcome = attempt.wait_for_outcome();
    let expected = [
        "stopped: ",
        "1 of 2 pods evicted",
        second,
        "disruption budget",
    ];
    assert!(
        expected.iter().all(|part| outcome.contains(part)),
        "{outcome}"
    );
    attempt.wait_for_change(before);
    assert!(attempt.session.get(&pod).is_some());
}

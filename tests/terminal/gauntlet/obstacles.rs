//! Obstacles to an action, and the outcome that each must produce.

use std::fs;

use redbutton::lab::PveAccount;
use serde_json::{Value, json};

use super::{
    Action,
    attempt::{Attempt, says},
};
use crate::{
    pty::{ESC, is_answerable},
    session::Session,
    world::World,
};

const NOT_THERE: [&str; 2] = ["not found", "does not exist"];

fn fails(mut attempt: Attempt, words: &[&str]) {
    let before = attempt.seen();
    let outcome = attempt.outcome();
    assert!(outcome.starts_with("failed: "), "{outcome}");
    says(&outcome, words);
    assert_eq!(attempt.seen(), before);
}

pub fn changed(action: Action) {
    let attempt = Attempt::asked(action);
    match action.minds_identity_only() {
        true => action.subject.replace(&attempt.session, attempt.names[0]),
        false => action.subject.change(&attempt.session, attempt.names[0]),
    }
    fails(
        attempt,
        &[
            "(409)",
            "changed since",
            "a new object has its name",
            "metadata.uid",
        ],
    );
}

pub fn gone(action: Action) {
    let attempt = Attempt::asked(action);
    action.subject.remove(&attempt.session, attempt.names[0]);
    fails(attempt, &NOT_THERE);
}

/// Switches the console to read-only Argo CD and Proxmox VE tokens.
fn demote(world: &World) {
    let file = |name: &str| world.folder.path().join(name);
    fs::write(file("argocd-token"), world.lab.argocd(true).2).unwrap();
    let [own, auditor] = [PveAccount::Console, PveAccount::Auditor].map(|who| world.lab.pve(who).2);
    let config = fs::read_to_string(file("config.toml")).unwrap();
    fs::write(file("config.toml"), config.replace(own, auditor)).unwrap();
}

pub fn no_rights(action: Action) {
    let mut attempt = Attempt::new(action, Session::after(demote, "", &["--context", "viewer"]));
    let before = attempt.seen();
    attempt.ask();
    if action.is_nudge() {
        // Argo CD lets users refresh any application that they can read.
        assert!(attempt.outcome().starts_with("done: "));
    } else {
        attempt.is_refused(&["forbidden", "permission denied", "the token lacks"]);
    }
    assert_eq!(attempt.seen(), before);
}

pub fn hung(action: Action) {
    let mut attempt = Attempt::asked(action);
    let before = attempt.seen();
    attempt.outage("POST", "/hang");
    let outcome = attempt.outcome();
    says(&outcome, &["no answer"]);
    // If the read before the write hangs, the write is never sent.
    let never_sent = outcome.starts_with("failed: ") && outcome.ends_with("nothing was done");
    assert!(never_sent || outcome.starts_with("unknown: "), "{outcome}");
    attempt.outage("DELETE", "");
    assert_eq!(attempt.seen(), before);
}

pub fn answer_lost(action: Action) {
    let mut attempt = Attempt::asked(action);
    let before = attempt.seen();
    attempt.outage("POST", "/lost");
    let outcome = attempt.outcome();
    assert!(
        outcome.starts_with("unknown: ") && outcome.contains("; now "),
        "{outcome}"
    );
    attempt.is_seen_done(&before);
}

pub fn dry_run_refused(action: Action) {
    let mut attempt = Attempt::new(action, Session::open(""));
    let before = attempt.seen();
    attempt.session.outage("POST", "/deny?seconds=600");
    attempt.session.world.lab.deny_syncs("default", false);
    attempt.ask();
    if action.subject.server().is_none() || action.entry.ends_with('…') {
        attempt.is_refused(&["denied the request", "blocked by a sync window"]);
    } else {
        attempt.session.screen.wait("no dry run here");
        attempt.gives_up();
    }
    assert_eq!(attempt.seen(), before);
}

/// The glass is closed at first, and expires again while the dialog is open.
pub fn glass(action: Action) {
    let mut attempt = Attempt::new(action, Session::open("minutes = 1"));
    let before = attempt.seen();
    attempt.choose();
    if action.is_nudge() {
        return assert!(attempt.outcome().starts_with("done: "));
    }
    attempt.session.screen.wait("Why?");
    attempt.session.screen.send(ESC);
    attempt.session.screen.gone("Why?");
    attempt.ask();
    let screen = &mut attempt.session.screen;
    screen.make_ready();
    screen.wait("the glass is closed");
    screen.send("y");
    attempt.gives_up();
    assert_eq!(attempt.seen(), before);
}

pub fn resized(action: Action) {
    let mut attempt = Attempt::asked(action);
    let before = attempt.seen();
    for (rows, columns) in [(50, 200), (24, 80)] {
        attempt.session.screen.resize(rows, columns);
        attempt.session.screen.until("the complete dialog", |text| {
            let parts = ["Command", "Impact", "Scope", "[ Proceed ]"];
            is_answerable(text) && parts.iter().all(|part| text.contains(part))
        });
    }
    attempt.session.screen.proceed();
    attempt.is_seen_done(&before);
    let end = match action.entry {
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
    assert!(attempt.recorded().starts_with(end));
}

/// The second of two objects is deleted before the batch reaches it.
pub fn half_a_batch(action: Action) {
    let mut attempt = Attempt::new(action, Session::open(""));
    let [first, second] = attempt.names;
    let screen = &mut attempt.session.screen;
    screen.send(&format!("m/\u{15}{second}\r"));
    screen.until("the second row", |text| {
        text.contains(&format!("/{second}")) && text.contains(" · 1 of ") && !text.contains('▏')
    });
    screen.send("m");
    screen.wait("2 marked");
    if action.is_for_one() {
        screen.send("x");
        screen.wait("esc nothing");
        return assert!(!screen.text().contains(action.entry));
    }
    attempt.ask();
    let before = attempt.seen();
    if action.entry == "evict the pod" {
        return second_is_held_back(attempt, &before);
    }
    action.subject.remove(&attempt.session, second);
    let outcome = attempt.outcome();
    let (bad, good) = outcome.split_once(" · done").expect(&outcome);
    assert!(
        bad.starts_with("failed: ") && bad.contains(second) && good.contains(first),
        "{outcome}"
    );
    says(bad, &NOT_THERE);
    assert_eq!(bad.contains("no pod was evicted"), action.entry == "drain");
    attempt.is_seen_done(&before);
}

/// An eviction succeeds if the pod is already deleted, so block the second pod with a new PDB
/// instead.
fn second_is_held_back(mut attempt: Attempt, before: &Value) {
    let second = attempt.names[1];
    let labels = json!({"held": "yes"});
    let pod = format!("/api/v1/namespaces/media/pods/{second}");
    attempt
        .session
        .patch(&pod, &json!({"metadata": {"labels": labels}}));
    attempt.session.make(
        "/apis/policy/v1/namespaces/media/poddisruptionbudgets",
        json!({"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": "holds"}, "spec": {"minAvailable": 1, "selector": {"matchLabels": labels}}}),
    );
    attempt.session.screen.proceed();
    attempt.session.screen.wait_tray("1 of 2 pods gone");
    attempt.session.screen.send("X");
    let outcome = attempt.recorded();
    let told = ["stopped: ", "1 of 2 pods gone", second, "disruption budget"];
    assert!(
        told.iter().all(|words| outcome.contains(words)),
        "{outcome}"
    );
    attempt.is_seen_done(before);
    assert!(attempt.session.get(&pod).is_some());
}

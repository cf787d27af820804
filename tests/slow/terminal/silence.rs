//! Silencing an alert in the lab's Alertmanager.

use serde_json::{Value, json};

use super::Session;
use crate::{
    common::pty::{BREAK, ESC},
    support::alertmanager::{Alertmanager, matched_labels, minutes_left},
};

pub const REASON: &str = "a known problem";

pub fn alertmanager(session: &Session) -> Alertmanager {
    let _runtime = session.runtime.enter();
    Alertmanager::of_lab(&session.world)
}

/// Returns the silences that the console has created.
pub fn created(session: &Session) -> Vec<Value> {
    let server = alertmanager(session);
    session.runtime.block_on(server.silences(REASON))
}

/// Opens the form for the only alert that matches a filter.
pub fn open_form(session: &mut Session, filter: &str) {
    session.screen.row("alerts", filter);
    session.screen.choose("silence alert");
    session.screen.wait("Matchers");
}

#[test]
fn a_silence_shows_what_it_covers_and_passes_the_gate() {
    let mut session = Session::open("");
    open_form(&mut session, "KubePodNotReady tdarr");
    let screen = &mut session.screen;
    screen.wait("covers this alert and no other that is firing");
    screen.send("31d\r");
    screen.wait("cannot silence it: a silence lasts from 1m to 30d");
    // ctrl-u clears the field, and ctrl-a goes to its start
    screen.send("\u{15}0m\u{1}9jj ");
    screen.wait("covers this alert and 3 other firing alerts");
    screen.send("\r");
    screen.wait("Reason?");
    screen.send(&format!("{REASON}{BREAK}"));
    screen.show_details();
    for shown in [
        "for 90m",
        "also covers {pod=\"bazarr-",
        "amtool silence add",
    ] {
        screen.wait_in_dialog(shown);
    }
    assert!(created(&session).is_empty());
    session.screen.proceed();
    session.screen.wait_tray("is silenced until");
    session.screen.wait("5 silenced");

    let [silence] = &created(&session)[..] else {
        panic!("{}", session.journal());
    };
    let labels =
        json!({"alertname": "KubePodNotReady", "namespace": "media", "severity": "warning"});
    assert_eq!(matched_labels(silence), labels);
    assert!((85..=91).contains(&minutes_left(silence)), "{silence}");
    let journal = session.journal();
    let lines: Vec<&str> = journal.lines().collect();
    let [.., intent, outcome] = lines[..] else {
        panic!("{journal}");
    };
    let end = format!("--end={}", silence["endsAt"].as_str().unwrap());
    assert!(
        intent.contains(&end) && intent.contains("bazarr"),
        "{intent}"
    );
    let id = silence["id"].as_str().unwrap();
    assert!(
        outcome.contains("done: ") && outcome.contains(id),
        "{outcome}"
    );

    // An alert that stands alone is also silenced from its incident.
    let screen = &mut session.screen;
    screen.row("incidents", "NodeClockNotSynchronising");
    screen.choose("silence alert NodeClockNotSynchronising");
    screen.wait("[x] instance=\"wow-ocp-node4\"");
    screen.send(ESC);
    screen.wait("cancelled: nothing was changed");
    assert_eq!(created(&session).len(), 1);
}

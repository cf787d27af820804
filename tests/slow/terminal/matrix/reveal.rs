//! Revealing and copying a key of a Secret, against every obstacle that a read can meet.

use serde_json::json;

use crate::terminal::{
    reveal::{SECRET, VALUE, assert_not_revealed, copied, list_keys, select_secret},
    session::Session,
};

/// Lists the keys, puts an obstacle in the way, and expects the key to fail for this reason.
fn assert_fails(key: &str, reason: &str, obstacle: impl FnOnce(&mut Session)) {
    let mut session = Session::impatient();
    list_keys(&mut session);
    obstacle(&mut session);
    session.screen.send(key);
    session.screen.wait("Nothing was revealed");
    session.screen.wait_tray(reason);
    assert_not_revealed(&session);
    let journal = session.journal();
    let outcome = journal.lines().last().unwrap();
    assert!(
        outcome.contains("failed: ") && outcome.contains(reason),
        "{journal}"
    );
    assert_eq!(session.verify_journal().0, 0);
}

fn changed(key: &str) {
    assert_fails(key, "has changed since", |session| {
        session.patch(SECRET, &json!({"data": {"other": "bmV3"}}));
    });
}

fn deleted(key: &str) {
    assert_fails(key, "does not exist", |session| session.delete(SECRET));
}

fn replaced(key: &str) {
    assert_fails(key, "has changed since", |session| {
        let mut secret = session.get(SECRET).unwrap();
        session.delete(SECRET);
        secret["metadata"] = json!({"name": "login"});
        session.create("/api/v1/namespaces/media/secrets", secret);
    });
}

fn unauthorized(key: &str) {
    assert_fails(key, "(401)", |session| {
        session.outage("POST", "/401?seconds=600")
    });
}

fn hung(key: &str) {
    assert_fails(key, "no response", |session| {
        session.outage("POST", "/hang?seconds=600")
    });
}

/// The glass expires: the value is hidden, and the next read asks for a reason.
fn glass(key: &str) {
    let mut session = Session::open("minutes = 1");
    select_secret(&mut session);
    let screen = &mut session.screen;
    screen.break_glass("testing");
    screen.send("V");
    screen.wait("▶ a.conf");
    screen.send("r");
    screen.wait(VALUE);
    screen.wait("the glass has closed");
    screen.wait_absent(VALUE);
    screen.send(key);
    screen.wait("Reason?");
    assert_eq!(session.journal().matches("\"intent\"").count(), 1);
}

fn resized(key: &str) {
    let mut session = Session::open("");
    list_keys(&mut session);
    let screen = &mut session.screen;
    for (rows, columns) in [(50, 200), (24, 80)] {
        screen.resize(rows, columns);
        screen.wait("is recorded in the journal.");
    }
    screen.send(key);
    match key {
        "c" => screen.wait_for_bytes(&copied(VALUE)),
        _ => screen.wait(VALUE),
    }
}

macro_rules! rows {
    ($($name:ident: $key:literal;)*) => {$(
        mod $name {
            rows!(@ $key: changed deleted replaced unauthorized hung glass resized);
        }
    )*};
    (@ $key:literal: $($obstacle:ident)*) => {$(
        #[test]
        #[ignore = "waits for real time-outs"]
        fn $obstacle() {
            super::$obstacle($key);
        }
    )*};
}

rows! {
    show: "r";
    copy: "c";
}

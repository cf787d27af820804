//! Silencing an alert, against every obstacle that it can meet.

use std::time::Instant;

use serde_json::{Value, json};

use crate::{
    common::pty::{ESC, TIMEOUT, is_answerable},
    support::{
        alertmanager::{SILENCES, silence},
        wait::POLL,
    },
    terminal::{
        session::Session,
        silence::{REASON, alertmanager, created, open_form},
    },
};

const ALERT: &str = "NodeClockNotSynchronising";

/// Presses these keys in the form of an alert, and goes on to the confirmation.
fn with_dialog(mut session: Session, filter: &str, keys: &str) -> Session {
    session.screen.break_glass(REASON);
    open_form(&mut session, filter);
    session.screen.send(&format!("{keys}\r"));
    session.screen.wait_until("the dialog", is_answerable);
    session
}

fn ready() -> Session {
    with_dialog(Session::open(""), ALERT, "")
}

fn outage(session: &Session, kind: &str) {
    session.outage("POST", &format!("/{kind}?seconds=600&server=alertmanager"));
}

/// Confirms, and checks the outcome and the number of silences that were created.
#[track_caller]
fn assert_outcome(mut session: Session, (label, text): (&str, &str), silences: usize) {
    session.screen.proceed();
    session.screen.wait(&format!(" {label}: "));
    let journal = session.journal();
    let last: Value = serde_json::from_str(journal.lines().last().unwrap()).unwrap();
    let result = last["result"].as_str().unwrap();
    assert!(
        result.starts_with(label) && result.contains(text),
        "{result}"
    );
    assert_eq!(journal.matches("\"intent\"").count(), 1);
    assert_eq!(session.verify_journal().0, 0);
    session.outage("DELETE", "?server=alertmanager");
    assert_eq!(created(&session).len(), silences);
}

/// Waits until Alertmanager has an alert with this label, or no longer has one.
fn wait_for_alert(session: &Session, (name, value): (&str, &str), fires: bool) -> Option<Value> {
    let server = alertmanager(session);
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let alerts = session.runtime.block_on(server.list("/api/v2/alerts"));
        let found = alerts.iter().find(|alert| alert["labels"][name] == value);
        if found.is_some() == fires {
            return found.map(|alert| alert["labels"].clone());
        }
        assert!(Instant::now() < deadline, "{}", json!(alerts));
        std::thread::sleep(POLL);
    }
}

fn covers_more() {
    let session = Session::with_setup(|world| assert!(world.lab.set_fault("oom", false)), "", &[]);
    wait_for_alert(&session, ("namespace", "nautobot"), false);
    // without container, namespace and pod
    let session = with_dialog(session, "KubePodCrashLooping bitwarden", "j jj j ");
    assert!(session.world.lab.set_fault("oom", true));
    wait_for_alert(&session, ("namespace", "nautobot"), true);
    assert_outcome(session, ("failed", "it would also cover"), 0);
}

fn resolved() {
    let session = ready();
    assert!(session.world.lab.set_fault("clock-skew", false));
    wait_for_alert(&session, ("alertname", ALERT), false);
    assert_outcome(session, ("done", "is silenced until"), 1);
}

fn silenced_by_another_user() {
    let session = ready();
    let labels = wait_for_alert(&session, ("alertname", ALERT), true).unwrap();
    let server = alertmanager(&session);
    let body = silence(&labels);
    let request = server.request("POST", SILENCES, Some(&body));
    assert_eq!(session.runtime.block_on(request).0, 200);
    assert_outcome(session, ("failed", "has the same matchers"), 0);
}

fn forbidden() {
    let session = ready();
    outage(&session, "deny");
    assert_outcome(session, ("failed", "monitoring-alertmanager-edit"), 0);
}

fn unauthorized() {
    let session = ready();
    outage(&session, "401");
    assert_outcome(session, ("failed", "(401)"), 0);
}

fn hung() {
    let session = with_dialog(Session::impatient(), ALERT, "");
    outage(&session, "hang");
    let reason = "nothing was done: Alertmanager could not be read: timed out";
    assert_outcome(session, ("failed", reason), 0);
}

fn response_lost() {
    let session = ready();
    outage(&session, "lost");
    assert_outcome(session, ("unknown", ". Now silence "), 1);
}

/// The alerts come from Prometheus.
fn alertmanager_down() {
    let mut session = Session::with_setup(
        |world| {
            let file = world.folder.path().join("config.toml");
            let config = std::fs::read_to_string(&file).unwrap();
            let (before, section) = config.split_once("[alertmanager]").unwrap();
            let section = section.replace("monitoring-token", "pve-token");
            std::fs::write(file, format!("{before}[alertmanager]{section}")).unwrap();
        },
        "",
        &[],
    );
    session.screen.row("alerts", ALERT);
    session.screen.choose("silence alert");
    session.screen.wait("cannot silence it: ");
    session.screen.wait("(401)");
}

fn read_only() {
    let mut session = Session::with("", &["--read-only"]);
    session.screen.row("alerts", ALERT);
    session.screen.choose("silence alert");
    session.screen.wait_absent("esc cancel");
    session.screen.wait("started with --read-only");
    assert!(created(&session).is_empty());
}

/// The glass expires while the dialog is open.
fn glass() {
    let mut session = with_dialog(Session::open("minutes = 1"), ALERT, "");
    let screen = &mut session.screen;
    screen.make_ready();
    screen.wait("Reason?");
    screen.send("y");
    screen.send(ESC);
    screen.wait("cancelled: nothing was changed");
    assert!(!session.journal().contains("\"intent\""));
    assert!(created(&session).is_empty());
}

fn resized() {
    let mut session = ready();
    for (rows, columns) in [(50, 200), (24, 80)] {
        session.screen.resize(rows, columns);
        session.screen.wait_until("the complete dialog", |text| {
            let parts = ["no notifications for it", "Undo", "Proceed?"];
            is_answerable(text) && parts.iter().all(|part| text.contains(part))
        });
    }
    assert_outcome(session, ("done", "is silenced until"), 1);
}

macro_rules! row {
    ($($obstacle:ident)*) => {
        mod alert {$(
            #[test]
            #[ignore = "waits for real time-outs"]
            fn $obstacle() {
                super::$obstacle();
            }
        )*}
    };
}

row!(covers_more resolved silenced_by_another_user forbidden unauthorized hung response_lost alertmanager_down read_only glass resized);

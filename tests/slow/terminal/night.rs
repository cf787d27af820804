//! A night in the lab, and what the console has to say in the morning.

use serde_json::{Value, json};

use super::session::Session;
use crate::common::pty::Screen;

const OOM: &str = "nautobot-worker";

fn heal(session: &Session, fault: &str) {
    session
        .runtime
        .block_on(session.world.control("DELETE", &format!("fault/{fault}")));
}

fn wait_row(screen: &mut Screen, parts: [&str; 2]) {
    screen.wait_until(&parts.join(" with "), |text| {
        text.lines()
            .any(|line| parts.iter().all(|part| line.contains(part)))
    });
}

/// Makes all that is stored five hours older.
fn sleep_through(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(sleep_through),
        Value::Object(fields) => fields.values_mut().for_each(sleep_through),
        Value::String(text) => {
            if let Ok(at) = text.parse::<jiff::Timestamp>() {
                *text = (at - jiff::SignedDuration::from_hours(5)).to_string();
            }
        }
        _ => {}
    }
}

#[test]
fn the_morning_shows_what_came_healed_and_was_not_watched() {
    let mut session = Session::open("");
    session.screen.resize(70, 200);
    session.screen.wait_for_bytes(b"\x1b]2;admin: ");
    session.screen.wait(" since ");

    // It heals while the cluster cannot be read, which resolves nothing.
    session.outage("POST", "/500?seconds=600");
    session.screen.wait_absent("k8s ●");
    heal(&session, "oom");
    assert!(!session.screen.latest().contains("repaired"));
    session.outage("DELETE", "");
    wait_row(&mut session.screen, [OOM, " recovering"]);
    session.screen.wait_tray("● repaired: nautobot");

    session.control("fault/oom");
    wait_row(&mut session.screen, [OOM, "NEW "]);
    session
        .screen
        .wait_for_bytes(b"\x07\x1b]9;redbutton: admin: ");
    session.screen.wait("2 times in 7 days");

    session.screen.row("incidents", "prometheus-data");
    session.screen.send("z");
    session.screen.wait("Snooze it for a day");
    session.screen.send("new disk on Friday\r");
    session.screen.wait("z 1 snoozed");
    let folder = session.state.path().join("redbutton/incidents");
    let file = std::fs::read_dir(folder)
        .unwrap()
        .map(|it| it.unwrap().path())
        .find(|it| it.extension() == Some("jsonl".as_ref()))
        .unwrap();
    let stored = || std::fs::read_to_string(&file).unwrap();
    crate::support::wait::until("the stored snooze", || stored().contains("Friday"));
    session.screen.send("q");
    session.screen.end();
    let (code, output) = session.command(&["diagnose", "-o", "json"]).end();
    assert!(
        code == 2 && output.contains(r#""reason": "new disk on Friday""#),
        "{output}"
    );

    heal(&session, "oom");
    let mut lines: Vec<Value> = stored().lines().map(|line| line.parse().unwrap()).collect();
    lines.iter_mut().for_each(sleep_through);
    std::fs::write(
        &file,
        lines
            .iter()
            .map(|line| line.to_string() + "\n")
            .collect::<String>(),
    )
    .unwrap();

    let mut morning = session.another();
    morning.resize(70, 200);
    morning.wait("the console was not watching");
    wait_row(&mut morning, ["z ", "\"new disk on Friday\" until"]);
    wait_row(&mut morning, [OOM, "2 times in 7 days"]);
    // without the story of the selected row
    morning.send("Hv");
    wait_row(&mut morning, ["╭ history", " · since "]);
    morning.wait_absent("╭ story");
    let history = morning.text();
    for (parts, rows) in [
        (["oom-killed", " repaired "], 2),
        (["prometheus-data", "is full"], 1),
        (["prometheus-data", "snoozed"], 1),
        (["the console was not watching", "unknown"], 1),
    ] {
        let has_parts = |row: &&str| parts.iter().all(|part| row.contains(part));
        assert_eq!(history.lines().filter(has_parts).count(), rows, "{history}");
    }
    morning.send("/snoozed\r\r");
    morning.wait("\"new disk on Friday\" until");
}

#[test]
fn a_change_by_hand_holds_until_auto_sync_is_restored() {
    let mut session = Session::open("");
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.row("deploy", "homer");
    screen.choose("scale to 2");
    screen.wait("ctrl-p to pause auto-sync of homer");
    screen.send("\x10");
    screen.wait("wait for a manual sync");
    screen.proceed();
    screen.wait("--replicas=2");
    assert!(!screen.text().contains("ctrl-p"));
    screen.proceed();
    session.until(
        "two replicas",
        "/apis/apps/v1/namespaces/homer/deployments/homer",
        |it| it.unwrap()["spec"]["replicas"] == json!(2),
    );

    let mut later = session.another();
    later.wait("auto-sync of homer is paused");
    later.break_glass("a test");
    later.send("R");
    later.proceed();
    later.wait_tray("auto-sync");
    later.wait_until("the overview without it", |text| {
        text.contains("[2] Incidents") && !text.contains("is paused")
    });
}

#[test]
fn a_check_shows_its_result_in_the_diagnosis() {
    let mut session = Session::reading("", &[]);
    session.script("oc", "echo \"asked to $1\"");
    let screen = &mut session.screen;
    screen.row("incidents", OOM);
    screen.send("\r");
    screen.wait("Fix in Git");
    screen.wait("▶  Raise");
    screen.send("jjjj");
    screen.wait("▶  oc adm top");
    screen.send("\r");
    screen.wait("│ asked to adm");
    screen.wait("│ [exit status: 0]");
    assert!(screen.text().contains("Impact and checks"));
}

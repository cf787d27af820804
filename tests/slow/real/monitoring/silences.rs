//! Silences in a real Alertmanager, and the lab's agreement with it.

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};
use tokio::task::block_in_place;

use super::servers::{Programs, Running};
use crate::{
    common::{pty::Screen, world::World},
    support::alertmanager::{Alertmanager, SILENCES, matched_labels, minutes_left, silence},
};

const ALERTS: &str = "/api/v2/alerts";
const REASON: &str = "the disks are replaced";
/// A value with every character that a matcher escapes or a shell interprets.
const PATH: &str = "C:\\data, \"old\" $(id)\n'ü'";

async fn start(programs: &Programs, world: &World) -> (Running, Alertmanager) {
    let config = json!({"route": {"receiver": "none"}, "receivers": [{"name": "none"}]});
    let server = programs.alertmanager(world.folder.path(), &config).await;
    let api = Alertmanager::at(&server.url, None);
    (server, api)
}

async fn fire(api: &Alertmanager, labels: Value) {
    let ends = Timestamp::now() + SignedDuration::from_hours(1);
    let alerts = json!([{"labels": labels, "endsAt": ends}]);
    assert_eq!(api.request("POST", ALERTS, Some(&alerts)).await.0, 200);
}

/// Opens the confirmation of a silence for every disk, whatever its label `disk` is.
fn review(screen: &mut Screen, coverage: &str) {
    screen.choose("silence alert DiskFailing");
    screen.wait("Matchers");
    screen.send("45mj ");
    screen.wait(coverage);
    screen.send("\r");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_silence_covers_the_alerts_that_were_shown_and_no_others() {
    let Some(programs) = Programs::find() else {
        return;
    };
    let world = World::open().await;
    let (server, api) = start(&programs, &world).await;
    let labels = |disk: &str| json!({"alertname": "DiskFailing", "disk": disk, "path": PATH, "url": "https://me:Zx81kqPw@nas"});
    fire(&api, labels("sda")).await;
    fire(&api, labels("sdb")).await;
    fire(&api, json!({"alertname": "DiskFailing", "path": "/"})).await;
    let folder = world.folder.path();
    let config = folder.join("real.toml");
    let kubeconfig = folder.join("kubeconfig");
    std::fs::write(&config, format!("[alertmanager]\nurl = '{}'\n", server.url)).unwrap();
    let arguments = ["--config", config.to_str().unwrap()];
    let screen = &mut Screen::with_kubeconfig(&arguments, folder, Some(&kubeconfig));
    block_in_place(|| {
        screen.wait("Incidents");
        screen.break_glass(REASON);
        screen.send(":alerts\r");
        screen.wait("alerts · 3");
        review(screen, "covers this alert and 1 other firing alert");
        screen.make_ready();
    });

    fire(&api, labels("sdc")).await;
    block_in_place(|| {
        screen.proceed();
        screen.wait_tray("nothing was done: it would also cover 1 alert");
        screen.wait("alerts · 4");
    });
    assert!(api.list(SILENCES).await.is_empty());

    block_in_place(|| {
        review(screen, "covers this alert and 2 other firing alerts");
        screen.proceed();
        screen.wait("3 silenced");
    });
    let [created] = &api.silences(REASON).await[..] else {
        panic!("{}", screen.text());
    };
    let expected = json!({"alertname": "DiskFailing", "path": PATH});
    assert_eq!(matched_labels(created), expected);
    assert_eq!(created["status"]["state"], "active");
    assert!((40..=46).contains(&minutes_left(created)), "{created}");
    let journal = std::fs::read_to_string(folder.join("redbutton/journal.jsonl")).unwrap();
    assert!(
        journal.contains(created["id"].as_str().unwrap()),
        "{journal}"
    );
    assert!(!journal.contains("Zx81kqPw"), "{journal}");
    assert!(!String::from_utf8_lossy(&screen.raw).contains("Zx81kqPw"));

    // The equivalent command creates the same silence.
    let intent: Value = serde_json::from_str(journal.lines().rev().nth(1).unwrap()).unwrap();
    assert_eq!(created["createdBy"], intent["who"]);
    let mut shell = tokio::process::Command::new("sh");
    let command = shell.args(["-c", intent["command"].as_str().unwrap()]);
    let output = command.env("HOME", folder).output().await.unwrap();
    assert!(output.status.success(), "{output:?}");
    let by_hand = &api.silences("REASON").await[0];
    assert_eq!(matched_labels(by_hand), expected);
    assert_eq!(by_hand["endsAt"], created["endsAt"]);
}

/// Sends valid and invalid silences for the alert `Watchdog`, and returns what the server makes of them.
async fn transcript(api: &Alertmanager) -> Vec<Value> {
    let now = Timestamp::now();
    let at = |hours| json!(now + SignedDuration::from_hours(hours));
    let mut seen = Vec::new();
    for changes in [
        json!({"comment": null}),
        json!({"matchers": []}),
        json!({"startsAt": at(2)}),
        json!({"startsAt": at(-2), "endsAt": at(-1)}),
        json!({"startsAt": at(2), "endsAt": at(3)}),
        json!({"matchers": [{"name": "alertname", "value": "Watch", "isRegex": true}]}),
        json!({"startsAt": at(-1)}),
        json!({"startsAt": at(-1)}),
    ] {
        let mut body = silence(&json!({"alertname": "Watchdog"}));
        for (field, value) in changes.as_object().unwrap() {
            body[field] = value.clone();
        }
        let (status, response) = api.request("POST", SILENCES, Some(&body)).await;
        let silences = api.list(SILENCES).await;
        let alerts = api.list(ALERTS).await;
        let mut silences = silences.iter();
        let Some(stored) = silences.find(|one| one["id"] == response["silenceID"]) else {
            seen.push(json!([status, response]));
            continue;
        };
        let starts: Timestamp = stored["startsAt"].as_str().unwrap().parse().unwrap();
        let mut alerts = alerts.iter();
        let alert = alerts.find(|alert| alert["labels"]["alertname"] == "Watchdog");
        let alert = &alert.unwrap()["status"];
        seen.push(json!({
            "status": status, "silence": stored["status"], "matchers": stored["matchers"],
            "starts in hours": (starts.duration_since(now).as_mins() + 30) / 60,
            "alert": alert["state"], "silenced by": alert["silencedBy"].as_array().unwrap().len(),
        }));
    }
    seen
}

#[tokio::test(flavor = "multi_thread")]
async fn the_lab_answers_as_alertmanager_does() {
    let Some(programs) = Programs::find() else {
        return;
    };
    let world = World::open().await;
    let (_server, real) = start(&programs, &world).await;
    fire(&real, json!({"alertname": "Watchdog"})).await;
    let expected = transcript(&real).await;
    assert_eq!(expected[7]["silenced by"], 2, "{expected:#?}");
    assert_eq!(transcript(&Alertmanager::of_lab(&world)).await, expected);
}

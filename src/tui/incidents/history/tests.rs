//! The table and the stories of a week that has each kind of entry.

use std::path::Path;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::{Terminal, backend::TestBackend};
use serde_json::{Value, json};

use super::*;
use crate::{
    domain::Profile,
    insight::incidents::life::NOT_WATCHED,
    tui::{Background, Event, Keymap, StartMode, Theme, apply, masked_view},
};

const DAY: i64 = 24 * 60;

/// Returns a time before noon on a Thursday.
fn ago(minutes: i64) -> Time {
    Time::from_second(1_767_268_800 - minutes * 60).unwrap()
}

/// Returns a stored episode about `KIND/NAMESPACE/NAME` that was watched to its end, with other fields.
fn episode(
    object: &str,
    cause: &str,
    title: &str,
    [began, end]: [i64; 2],
    other: Value,
) -> Episode {
    let object = Vec::from_iter(object.split('/'));
    let mut stored = json!({
        "id": title, "objects": [object, object], "cause": cause, "title": title,
        "critical": true, "new": false, "merged": false,
        "began": ago(began), "noticed": ago(began - 1), "seen": ago(end), "ended": ago(end),
    });
    for (name, value) in other.as_object().unwrap() {
        stored[name] = value.clone();
    }
    serde_json::from_value(stored).unwrap()
}

fn empty() -> App {
    let theme = Theme::named("dark", Path::new("none"), Background::Dark).unwrap();
    let keys = Keymap::new(&Default::default()).unwrap();
    let mut app = App::new(Profile::default(), theme, keys, StartMode::Live, ago(0));
    press(&mut app, "H");
    app
}

fn week() -> App {
    let mut app = empty();
    let log = &mut app.incidents.log;
    log.watched = vec![[ago(8 * DAY), ago(600)], [ago(200), ago(0)]];
    log.looked = Some([ago(10), ago(0)]);
    let redis = |period, other| {
        let title = "redis: bad option max-clients";
        episode(
            "Deployment/shop/redis",
            "app-config-error",
            title,
            period,
            other,
        )
    };
    let snooze = json!({"reason": "new disk on Friday", "until": ago(-DAY), "at": ago(90),
        "cause": "disk-full", "critical": true, "blocks": 0});
    log.episodes = vec![
        redis(
            [3 * DAY, 3 * DAY - 9],
            json!({"ending": "repaired", "ended_after": "the sync of commit 4be1f07"}),
        ),
        episode(
            "CronJob/shop/export",
            "job-failed",
            "CronJob shop/export failed",
            [700, 199],
            json!({"seen": ago(600), "count": 2, "ending": "removed", "evidence": "it was deleted"}),
        ),
        episode(
            "Node//node3",
            "node-not-ready",
            "node3 restarted",
            [400, 386],
            json!({"nodes": ["node3"], "ending": "repaired", "evidence": "its 31 pods are back"}),
        ),
        episode(
            "PersistentVolumeClaim/shop/uploads",
            "data-lost",
            "the data of PVC shop/uploads was deleted",
            [198, 198],
            json!({"seen": ago(600), "ending": "lost", "volumes": {"shop/uploads": "pv-7"}}),
        ),
        episode(
            "PersistentVolumeClaim/metrics/data",
            "disk-full",
            "metrics: data is full",
            [100, 0],
            json!({"ended": null, "snooze": snooze}),
        ),
        redis(
            [76, 70],
            json!({"ending": "repaired", "evidence": "no crash since", "broken_by": "09017af5",
                "repaired_by": "a9705921", "ended_after": "the sync of commit a970592"}),
        ),
        episode(
            "Pod/shop/part",
            "unknown",
            "a part",
            [9, 8],
            json!({"merged": true}),
        ),
        episode(
            "Deployment/shop/web",
            "unknown",
            "web is not ready",
            [5, 0],
            json!({"ended": null}),
        ),
    ];
    app.now = ago(0) + jiff::SignedDuration::from_secs(1);
    app.refill();
    app
}

fn press(app: &mut App, keys: &str) {
    for letter in keys.chars() {
        let code = match letter {
            '\r' => KeyCode::Enter,
            letter => KeyCode::Char(letter),
        };
        apply(app, Event::Key(KeyEvent::from(code)));
        app.refill();
    }
}

/// Draws the screen without its header.
fn drawn(app: &mut App, width: u16, height: u16) -> String {
    app.refill();
    let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
    terminal
        .draw(|frame| {
            masked_view(app, frame);
        })
        .unwrap();
    let rows = terminal.backend().buffer().content.chunks(width.into());
    let rows = rows.map(|row| String::from_iter(row.iter().map(|cell| cell.symbol())));
    Vec::from_iter(rows.skip(2)).join("\n")
}

#[test]
fn the_table_has_a_row_for_each_incident_and_gap() {
    let mut app = week();
    insta::assert_snapshot!("narrow", drawn(&mut app, 80, 16));
    insta::assert_snapshot!("wide", drawn(&mut app, 180, 16));
}

#[test]
fn the_stories_of_the_shown_rows_are_saved() {
    let mut app = week();
    press(&mut app, "/!web\r");
    let save = KeyEvent::new(KeyCode::Char('s'), KeyModifiers::CONTROL);
    apply(&mut app, Event::Key(save));
    let Some(Job::Save(name, text)) = app.outbox.pop() else {
        panic!("nothing was saved");
    };
    assert_eq!(name, "incidents.txt");
    insta::assert_snapshot!("stories", text);
}

#[test]
fn enter_opens_the_story_and_then_its_object() {
    let mut app = week();
    press(&mut app, "/09017af\r\r");
    insta::assert_snapshot!("story", drawn(&mut app, 80, 28));
    press(&mut app, "\r");
    assert!(drawn(&mut app, 80, 24).contains("╭ Deployment shop/redis"));

    // a gap has no object
    press(&mut app, "0H/watching\r\r\r\rd");
    assert_eq!(app.stack.len(), 2);
    assert!(drawn(&mut app, 80, 24).contains(NOT_WATCHED));
}

#[test]
fn an_open_story_follows_its_incident() {
    let mut app = week();
    press(&mut app, "\r");
    assert!(drawn(&mut app, 80, 24).contains("✖ open"));
    let web = app.incidents.log.episodes.last_mut().unwrap();
    web.ended = Some(ago(0));
    web.evidence = "it is no longer reported".into();
    app.now = ago(-1);
    let story = drawn(&mut app, 80, 24);
    assert!(
        story.contains("○ ended") && story.contains("no longer reported"),
        "{story}"
    );
}

#[test]
fn an_empty_history_says_what_it_covers() {
    let mut app = empty();
    assert!(drawn(&mut app, 80, 24).contains("Nothing has been watched yet."));
    app.incidents.log.watch([ago(5), ago(0)]);
    assert!(drawn(&mut app, 80, 24).contains("No incident was recorded since 11:55"));
}

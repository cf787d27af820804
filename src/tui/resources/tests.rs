use std::{path::Path, sync::Arc};

use crossterm::event::{KeyCode, KeyEvent};
use ratatui::{Terminal, backend::TestBackend};
use tokio::sync::oneshot::{Receiver, error::TryRecvError};

use super::{
    protocol::{ResourceReply, ResourceRequest},
    update::on_reply,
};
use crate::{
    domain::{
        ApiKind, Denial, Freshness, Key, Kind, KindStatus, Labels, Meta, Profile, ReadState, Time,
    },
    inventory::{
        ColumnContent, ServerCell, ServerColumn, ServerRow, ServerTable, TableQuery, Update,
    },
    tui::{
        App, Background, Event, Keymap, StartMode, Theme, apply, channel::Job, masked_view,
        selection::current,
    },
};

fn at(second: i64) -> Time {
    Time::from_second(1_767_225_600 + second).unwrap()
}

fn kind(name: &str, group: &str) -> ApiKind {
    ApiKind {
        namespaced: true,
        listable: true,
        ..ApiKind::guessed(name, group)
    }
}

fn app() -> App {
    let theme = Theme::named("dark", Path::new("none"), Background::Dark).unwrap();
    let keys = Keymap::new(&Default::default()).unwrap();
    let mut app = App::new(Profile::default(), theme, keys, StartMode::Live, at(60));
    for (name, group) in [
        ("Widget", "a.example"),
        ("Volume", "longhorn.io"),
        ("Task", "tekton.dev"),
    ] {
        app.inventory.put_kind(KindStatus {
            kind: kind(name, group),
            state: ReadState::Listed,
        });
    }
    app
}

fn press(app: &mut App, keys: &str) {
    for letter in keys.chars() {
        let code = match letter {
            '\r' => KeyCode::Enter,
            '\t' => KeyCode::Tab,
            '\u{1b}' => KeyCode::Esc,
            letter => KeyCode::Char(letter),
        };
        apply(app, Event::Key(KeyEvent::from(code)));
        app.refill();
    }
}

/// Returns the watch that was requested last.
fn watch(app: &mut App) -> (u64, TableQuery, Receiver<()>) {
    match app.outbox.pop() {
        Some(Job::Resources(ResourceRequest::Watch { id, query, closed })) => (id, query, closed),
        _ => panic!("no watch was requested"),
    }
}

fn widgets() -> ServerTable {
    let column = |name: &str, content, is_wide| ServerColumn {
        name: name.into(),
        content,
        is_wide,
    };
    let mut table = ServerTable {
        kind: Some(kind("Widget", "a.example")),
        columns: Arc::new(vec![
            column("Name", ColumnContent::Name, false),
            column("Ready", ColumnContent::Text, false),
            column("Size", ColumnContent::Text, false),
            column("Parts", ColumnContent::Number, false),
            column("Supplier", ColumnContent::Text, true),
            column("Age", ColumnContent::Elapsed, false),
        ]),
        freshness: Freshness::Live(at(60)),
        ..ServerTable::default()
    };
    for (namespace, cells) in [
        (
            "media",
            [
                "a-widget-with-a-name-that-takes-much-room",
                "True",
                "10Gi",
                "12",
                "acme",
            ],
        ),
        (
            "media",
            ["broken", "False", "9Gi", "3", "a supplier with a long name"],
        ),
        ("shop", ["hostile\u{1b}[2J", "True", "1Ti", "100", "acme"]),
    ] {
        let texts = cells.map(|text| ServerCell::Text(text.into()));
        table.rows.put(Arc::new(ServerRow {
            kind: "Widget".into(),
            meta: Meta {
                key: Key::new(namespace, cells[0]),
                ..Meta::default()
            },
            cells: texts
                .into_iter()
                .chain([ServerCell::Since(at(0))])
                .collect(),
        }));
    }
    table
}

fn opened(table: ServerTable) -> (App, Receiver<()>) {
    let mut app = app();
    press(&mut app, ":widgets\r");
    let (id, _, closed) = watch(&mut app);
    on_reply(&mut app, ResourceReply::Table(id, Box::new(table)));
    app.refill();
    (app, closed)
}

/// Draws the screen without its header.
fn drawn(app: &mut App, width: u16) -> String {
    app.derive();
    let mut terminal = Terminal::new(TestBackend::new(width, 12)).unwrap();
    terminal
        .draw(|frame| {
            masked_view(app, frame);
        })
        .unwrap();
    let rows = terminal.backend().buffer().content.chunks(width.into());
    let lines = rows
        .skip(2)
        .take(9)
        .map(|row| row.iter().map(|cell| cell.symbol()).collect());
    lines.collect::<Vec<String>>().join("\n")
}

#[test]
fn wide_columns_appear_where_there_is_room() {
    let (mut app, _) = opened(widgets());
    insta::assert_snapshot!("narrow", drawn(&mut app, 80));
    insta::assert_snapshot!("wide", drawn(&mut app, 120));
}

#[test]
fn stale_and_forbidden_lists_say_so() {
    let freshness = Freshness::Stale {
        since: at(30),
        why: "server error (503): no endpoints".into(),
        retry: None,
    };
    let (mut app, _) = opened(ServerTable {
        freshness,
        ..widgets()
    });
    insta::assert_snapshot!("stale", drawn(&mut app, 80));
    let (mut app, _) = opened(ServerTable {
        freshness: Freshness::Forbidden(Denial {
            verb: "list".into(),
            resource: "widgets.a.example".into(),
            namespace: "".into(),
        }),
        allowed_in: vec!["media".into()],
        rows: Default::default(),
        ..widgets()
    });
    insta::assert_snapshot!("forbidden", drawn(&mut app, 80));
}

#[test]
fn a_label_that_was_typed_before_the_kind_is_known_is_a_column_and_comes_back() {
    let mut table = widgets();
    let mut row = ServerRow::clone(table.rows.get(&Key::new("media", "broken")).unwrap());
    row.meta.labels = Labels::new(vec![("a.example/tier".into(), "gold".into())]);
    table.rows.put(Arc::new(row));
    let mut app = app();
    for line in [":widgets -L a.example/tier /tier:gold\r", ":widget /gold\r"] {
        press(&mut app, line);
        let (id, ..) = watch(&mut app);
        on_reply(&mut app, ResourceReply::Table(id, Box::new(table.clone())));
        let shown = drawn(&mut app, 120);
        for expected in ["1 of 3", "TIER", "broken", " gold "] {
            assert!(shown.contains(expected), "{expected}\n{shown}");
        }
    }
}

#[test]
fn ages_advance_without_an_update() {
    let (mut app, _) = opened(widgets());
    assert!(drawn(&mut app, 120).contains(" 60s"));
    apply(&mut app, Event::Tick(at(600)));
    assert!(drawn(&mut app, 120).contains(" 10m"));
}

#[test]
fn rows_are_sorted_filtered_and_marked_like_those_of_any_table() {
    let (mut app, _) = opened(widgets());
    let selected = |app: &App| current(app).unwrap().short();
    press(&mut app, "osize\r");
    assert_eq!(selected(&app), "widget/media/broken", "9Gi is the smallest");
    press(&mut app, "/parts:12\r");
    assert!(selected(&app).starts_with("widget/media/a-widget"));
    press(&mut app, "m");
    assert!(drawn(&mut app, 120).contains("1 of 3 · /parts:12 · by SIZE ↑ · 1 marked"));
}

#[test]
fn the_watch_follows_the_screen_and_the_namespace() {
    let (mut app, mut closed) = opened(widgets());
    press(&mut app, "\r");
    assert_eq!(
        closed.try_recv(),
        Err(TryRecvError::Empty),
        "details keep it"
    );
    press(&mut app, ":pods\r");
    assert_eq!(closed.try_recv(), Err(TryRecvError::Closed));
    press(&mut app, "\u{1b}");
    let (_, _, mut closed) = watch(&mut app);
    press(&mut app, ":ns media\r");
    assert_eq!(closed.try_recv(), Err(TryRecvError::Closed));
    assert_eq!(watch(&mut app).1.namespace, "media");
}

#[test]
fn a_name_that_the_server_lacks_closes_the_table_with_a_notice() {
    let mut app = app();
    press(&mut app, ":nosuch\r");
    let (id, ..) = watch(&mut app);
    on_reply(&mut app, ResourceReply::Refused(id, "unknown".into()));
    assert!(app.stack.is_empty());
    assert_eq!(app.notice.unwrap().0, "unknown");
}

#[test]
fn a_kind_wins_over_an_alias_and_not_over_the_name_of_a_table() {
    let mut app = app();
    press(&mut app, ":volumes\r");
    assert_eq!(watch(&mut app).1.name, "volumes");
    press(&mut app, ":tasks\r");
    assert!(app.outbox.is_empty());
    press(&mut app, ":task\t\t\r");
    assert_eq!(watch(&mut app).1.name, "tasks.tekton.dev");
    press(&mut app, ":wid\t -l a=b\r");
    let (_, query, _) = watch(&mut app);
    assert_eq!((&*query.name, &*query.selector), ("widgets", "a=b"));
}

#[test]
fn an_alias_of_k9s_never_hides_a_kind() {
    let mut app = app();
    // before discovery is complete, the server decides
    press(&mut app, ":rb -l a=b\r");
    let (id, query, _) = watch(&mut app);
    assert_eq!(query.name, "rb");
    on_reply(&mut app, ResourceReply::Refused(id, "unknown".into()));
    let (_, query, _) = watch(&mut app);
    assert_eq!(query.name, "rolebindings.rbac.authorization.k8s.io");
    assert_eq!(query.selector, "a=b");
    let rollout = ApiKind {
        short_names: vec!["ro".into(), "pu".into()],
        ..kind("Rollout", "argoproj.io")
    };
    for kind in [rollout, kind("ServiceAccount", "")] {
        app.inventory.put_kind(KindStatus {
            kind,
            state: ReadState::Listed,
        });
    }
    for (typed, name) in [("ro", "ro"), ("pu", "pu"), ("sec", "secrets")] {
        press(&mut app, &format!(":{typed}\r"));
        assert_eq!(watch(&mut app).1.name, name);
    }
}

#[test]
fn a_selected_namespace_is_forbidden_only_once_the_server_has_refused_it() {
    let mut app = app();
    let report = |app: &mut App, refused: &str| {
        let denial = Denial {
            verb: "list".into(),
            resource: "pods".into(),
            namespace: refused.into(),
        };
        let freshness = Freshness::Partial(vec!["media".into()], denial);
        app.inventory.apply(Update::Freshness(Kind::Pod, freshness));
    };
    report(&mut app, "");
    press(&mut app, ":pods -n shop\r");
    assert!(drawn(&mut app, 120).contains("Waiting for the first pods"));
    report(&mut app, "shop");
    assert!(drawn(&mut app, 120).contains("cannot list pods in namespace shop"));
    press(&mut app, ":ns media\r");
    assert!(drawn(&mut app, 120).contains("No pods in namespace media."));
}

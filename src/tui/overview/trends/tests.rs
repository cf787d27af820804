//! The screens that show history.

use std::{collections::BTreeMap, path::Path};

use crossterm::event::KeyCode;
use ratatui::{Terminal, backend::TestBackend};

use crate::{
    domain::{NodeUsage, Profile, Quantity, UsageHistory},
    insight::trends::tests::{Cluster, GIB, at, fill_history, hourly, storage},
    inventory::Update,
    tui::{App, Background, Event, Keymap, StartMode, Theme, apply, masked_view},
};

fn app(history: Option<UsageHistory>) -> App {
    let theme = Theme::named("dark", Path::new("none"), Background::Dark).unwrap();
    let keys = Keymap::new(&BTreeMap::new()).unwrap();
    App::new(Profile::default(), theme, keys, StartMode::Live, at(0))
        .with_inventory(Cluster::new(storage(), history).inventory)
}

/// Returns a history in which the load of node1 rises, and node2 was not scraped for six hours.
fn history() -> UsageHistory {
    let nodes = |allocatable: f64| {
        let mut interrupted = hourly(24, |_| allocatable * 0.3);
        interrupted.drain(9..15);
        let rising = hourly(24, |day| allocatable * 0.95 * (1.0 + day));
        [("node1".into(), rising), ("node2".into(), interrupted)].into()
    };
    UsageHistory {
        node_cpu: nodes(8.0),
        node_memory: nodes(32.0 * GIB as f64),
        ..fill_history()
    }
}

/// Types the keys, and returns the screen without its header, its footer and empty rows.
fn screen(app: &mut App, keys: &str, (width, height): (u16, u16)) -> String {
    for key in keys.chars() {
        app.derive();
        let code = if key == '\n' {
            KeyCode::Enter
        } else {
            KeyCode::Char(key)
        };
        apply(app, Event::Key(code.into()));
    }
    app.derive();
    let mut terminal = Terminal::new(TestBackend::new(width, height)).unwrap();
    terminal
        .draw(|frame| {
            masked_view(app, frame);
        })
        .unwrap();
    let rows = terminal.backend().buffer().content.chunks(width.into());
    let rows = rows.take(usize::from(height) - 1).skip(2);
    let rows = rows.map(|row| row.iter().map(|cell| cell.symbol()).collect::<String>());
    let rows: Vec<String> = rows
        .filter(|row| row.contains(|c| c != '│' && c != ' '))
        .collect();
    rows.join("\n")
}

#[test]
fn history_at_three_sizes() {
    for (name, keys) in [("overview", ""), ("nodes", ":nodes\n"), ("pvcs", ":pvc\n")] {
        for (width, height) in [(80, 24), (120, 40), (200, 50)] {
            let mut app = app(Some(history()));
            app.pane = 0;
            let shown = screen(&mut app, keys, (width, height));
            insta::assert_snapshot!(format!("{name}-{width}x{height}"), shown);
        }
    }
}

#[test]
fn a_storage_class_shows_the_forecast_of_its_pool() {
    let shown = screen(&mut app(Some(history())), ":sc\n\n", (200, 50));
    let forecast = "LVM pool vg1 on node1: 76% used, full in 12 days, on 2026-12-02";
    assert!(shown.contains(forecast), "{shown}");
}

#[test]
fn without_prometheus_own_samples_are_shown_with_their_span() {
    let mut app = app(None);
    for minute in 122..=152 {
        let usage = NodeUsage {
            node: "node1".into(),
            cpu: Quantity::whole(if minute < 137 { 0 } else { 8 }),
            ..NodeUsage::default()
        };
        apply(&mut app, Event::Tick(at(minute)));
        apply(
            &mut app,
            Event::Update(Box::new(Update::NodeUsage(vec![usage]))),
        );
    }
    for (keys, step) in [("", "⣀⣀"), (":nodes\n\n", "▁▁██")] {
        let shown = screen(&mut app, keys, (120, 40));
        assert!(shown.contains("measured here, last 30m"), "{shown}");
        assert!(shown.contains(step), "{shown}");
    }
}

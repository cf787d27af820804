//! The overview while pods are missing, and the keys that lead to it and away from it.

use crossterm::event::KeyCode;
use redbutton::{
    config::profile,
    domain::{Denial, Freshness, Kind, Object},
    inventory::{Inventory, Update},
    tui::{App, Effect, Keymap, StartMode},
};

use crate::support::{
    dump::{dump, now},
    render::drawn,
    screen::{app, key, press, theme},
};

/// Returns a live console that has all nodes and no pods.
fn nodes_only(pods: Freshness) -> App {
    let mut inventory = Inventory::new();
    for node in dump().inventory.nodes.iter() {
        inventory.put(Object::Node(node.clone()));
    }
    inventory.apply(Update::Freshness(Kind::Node, Freshness::Live(now())));
    inventory.apply(Update::Freshness(Kind::Pod, pods));
    let keys = Keymap::new(&Default::default()).unwrap();
    let profile = profile("seed-lab").unwrap();
    App::new(profile, theme("dark"), keys, StartMode::Live, now()).with_inventory(inventory)
}

#[test]
fn requests_are_not_shown_as_zero_while_pods_are_missing() {
    for (pods, in_pane, in_table) in [
        (Freshness::Waiting, "pods loading", "loading"),
        (Freshness::Loading(500, None), "pods loading", "loading"),
        (
            Freshness::Forbidden(Denial::default()),
            "pods forbidden",
            "unknown",
        ),
    ] {
        for (keys, width, height) in [("", 80, 24), ("", 120, 40), ("", 200, 50), ("1", 120, 30)] {
            let mut app = nodes_only(pods.clone());
            press(&mut app, keys);
            let shown = drawn(&mut app, width, height);
            let expected = if keys.is_empty() { in_pane } else { in_table };
            assert!(shown.contains(expected), "{shown}");
            for wrong in [" 0%", " 0 %", "free", "0/250"] {
                assert!(!shown.contains(wrong), "`{wrong}` in\n{shown}");
            }
        }
    }
    let shown = drawn(&mut nodes_only(Freshness::Live(now())), 120, 40);
    assert!(shown.contains(" 0%") && shown.contains("free"), "{shown}");
}

#[test]
fn one_key_returns_to_the_overview() {
    let overview = drawn(&mut app(true), 120, 40);
    let mut app = app(true);
    press(&mut app, ":pods<enter>/plex<enter><enter>");
    assert_ne!(drawn(&mut app, 120, 40), overview);
    press(&mut app, "0");
    assert_eq!(drawn(&mut app, 120, 40), overview);
}

#[test]
fn l_opens_the_logs_in_a_table_and_changes_the_pane_on_the_overview() {
    let opens_a_log = |keys: &str| {
        let mut app = app(true);
        press(&mut app, keys);
        let effects = key(&mut app, KeyCode::Char('l'));
        effects
            .iter()
            .any(|effect| matches!(effect, Effect::FetchLog { .. }))
    };
    assert!(opens_a_log(":pods<enter>/sonarr<enter>"));
    assert!(opens_a_log(":pods<enter>/sonarr<enter><enter>"));
    assert!(!opens_a_log(""));
}

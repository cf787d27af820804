//! The overview of the demo hides nothing that needs a look.

use tempfile::TempDir;

use crate::common::pty::Screen;

fn open() -> (Screen, TempDir) {
    let state = tempfile::tempdir().unwrap();
    let mut screen = Screen::open(&["--demo"], state.path());
    screen.wait("7 critical");
    (screen, state)
}

#[test]
fn the_history_has_all_nodes_or_none() {
    let (mut screen, _state) = open();
    screen.wait("usage and peak");
    for height in (28..40).rev() {
        screen.resize(height, 120);
        screen.wait("? keys");
        let text = screen.text();
        assert!([0, 3].contains(&text.matches(" 24h ").count()), "{text}");
    }
}

#[test]
fn a_stopped_guest_is_listed_and_healthy_applications_are_counted() {
    let (mut screen, _state) = open();
    for (height, width) in [(42, 120), (50, 200)] {
        screen.resize(height, width);
        for expected in ["rhel9-test", "19 healthy", "? keys"] {
            screen.wait(expected);
        }
        let text = screen.text();
        for clutter in ["Synced  Healthy", "0 warnings"] {
            assert!(!text.contains(clutter), "{text}");
        }
    }
}

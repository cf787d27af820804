//! The overview of the demo hides nothing that needs a look.

use tempfile::TempDir;

use crate::common::{
    picture::{saved, svg},
    pty::Screen,
};

fn open() -> (Screen, TempDir) {
    let state = tempfile::tempdir().unwrap();
    let mut screen = Screen::open(&["--demo"], state.path());
    screen.wait("7 critical");
    (screen, state)
}

#[test]
fn a_large_screen_has_the_last_day_and_the_largest_consumers_of_every_node() {
    const SHOWN: [&str; 5] = [
        "Prometheus, last 24h",
        "most used",
        "⣿⣿",
        "blocks ",
        "full in ",
    ];
    let (mut screen, _state) = open();
    screen.resize(50, 190);
    screen.wait_until("the whole overview", |text| {
        SHOWN.iter().all(|part| text.contains(part))
            && text.matches(" cores ").count() == 3
            && !text.contains('◌')
    });
    // Times and usage differ from run to run, so only the wording of the README's picture is compared.
    let picture = saved("overview", &svg(&screen.buffer()));
    for part in SHOWN {
        assert!(picture.contains(part), "overview.svg lacks `{part}`");
    }
}

#[test]
fn on_a_small_screen_a_filling_pvc_comes_before_the_standing_remarks() {
    let state = tempfile::tempdir().unwrap();
    let mut screen = Screen::open(&["--demo", "--fault", "none"], state.path());
    screen.resize(24, 80);
    screen.wait_until("the forecast in the first row of its pane", |text| {
        let mut rows = text.lines().skip_while(|row| !row.contains("[3] Storage"));
        rows.nth(1).is_some_and(|row| row.contains("full in "))
    });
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

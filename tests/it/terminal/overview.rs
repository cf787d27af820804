//! The overview of the demo hides nothing that needs a look.

use tempfile::TempDir;

use crate::support::pty::Screen;

fn open() -> (Screen, TempDir) {
    let state = tempfile::tempdir().unwrap();
    let mut screen = Screen::open(&["--demo"], state.path());
    screen.wait("6 broken");
    (screen, state)
}

#[test]
fn a_namespace_counts_the_incidents_of_the_others() {
    let (mut screen, _state) = open();
    screen.send(":pods -n immich\r0");
    screen.wait("No virtual machines in namespace immich.");
    screen.wait("checked in namespace immich.");
    screen.resize(24, 80);
    for (keys, title) in [("", "Incidents"), ("2", "incidents")] {
        screen.send(keys);
        screen.wait(&format!("{title} · 0 here · 6 elsewhere"));
        screen.wait("✖ 6 elsewhere");
        screen.wait("✖ 6 incidents in other namespaces");
    }
    screen.send(":ns media\r");
    screen.wait("1 here · 5 elsewhere");
    screen.send(":ns all\r");
    screen.wait_absent("elsewhere");
}

#[test]
fn the_history_has_all_nodes_or_none() {
    let (mut screen, _state) = open();
    screen.wait("usage 0–100% and peak: Prometheus");
    for height in (28..40).rev() {
        screen.resize(height, 120);
        screen.wait("? keys");
        let text = screen.text();
        // the legend and three nodes
        assert!([0, 4].contains(&text.matches(" 24h ").count()), "{text}");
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

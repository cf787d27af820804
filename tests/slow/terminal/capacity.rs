//! The capacity screen of the demo in a small terminal.

use ratatui::style::Color;
use tempfile::TempDir;

use crate::common::{
    lines::flat,
    pty::{DOWN, ESC, Screen, program},
};

fn open() -> (Screen, TempDir) {
    let state = tempfile::tempdir().unwrap();
    let mut command = program(&["--demo"], state.path(), None);
    command.cwd(state.path());
    let mut screen = Screen::spawn(command);
    screen.wait("7 critical");
    screen.resize(24, 80);
    screen.send(":capacity\r");
    screen.wait("If one blade fails");
    screen.wait("enter its pods");
    (screen, state)
}

#[test]
fn nothing_is_cut_at_80_columns_and_states_have_colours() {
    let (mut screen, _state) = open();
    for expected in ["Pods", "28/250", "■□", "13.0/23.5", "memory limits 85%"] {
        screen.wait(expected);
    }
    let text = flat(&screen.text());
    assert_eq!(text.matches("volume node affinity)").count(), 3, "{text}");
    let buffer = screen.buffer();
    let cells = buffer.content.iter();
    let mut states = cells.filter(|cell| ["●", "▲"].contains(&cell.symbol()));
    assert!(states.all(|cell| cell.fg != Color::Reset));
    screen.send("G");
    screen.wait("sealed-secrets");
    screen.wait("Namespaces");
}

#[test]
fn rows_open_their_pods_or_details() {
    let (mut screen, _state) = open();
    for (filter, keys, opened) in [
        ("immich", DOWN, "pods · 3 · only immich"),
        ("node2", "", "pods · 28"),
        ("node2", DOWN, "Node wow-ocp-node2"),
        ("lvms", "", "StorageClass lvms-vg1"),
        ("sabnzbd", "", "media/sabnzbd-config ─"),
    ] {
        screen.send(&format!("/{filter}\r{keys}\r"));
        screen.wait(opened);
        screen.send("0:capacity\r");
        screen.wait("If one blade fails");
    }
    screen.send("w");
    screen.wait("GO");
}

#[test]
fn the_report_can_be_filtered_and_saved() {
    let (mut screen, _state) = open();
    screen.send("/nosuch\r");
    screen.wait("No row matches the filter");
    screen.send(ESC);
    screen.wait("If one blade fails");
    screen.send("\u{13}");
    screen.wait("saved");
}

//! The capacity screen of the demo in a small terminal.

use ratatui::style::Color;
use tempfile::TempDir;

use crate::common::{
    lines::flat,
    pty::{ESC, Screen, program},
    skip::is_installed,
};

/// Appears once the history has been read.
const REVIEWED: &str = "memory limit 4Gi → 5Gi";

fn open() -> (Screen, TempDir) {
    let state = tempfile::tempdir().unwrap();
    let mut command = program(&["--demo"], state.path(), None);
    command.cwd(state.path());
    let mut screen = Screen::spawn(command);
    screen.wait("7 critical");
    screen.resize(24, 80);
    screen.send(":capacity\r");
    screen.wait(REVIEWED);
    (screen, state)
}

#[test]
fn nothing_is_cut_at_80_columns_and_states_have_colours() {
    let (mut screen, _state) = open();
    for expected in ["80% in 2 days", "85% in ", "cpu request 1 → 240m"] {
        screen.wait(expected);
    }
    screen.send("/node2\r");
    for expected in ["Pods", "28/250", "■□", "13.0/23.5", "memory limits 85%"] {
        screen.wait(expected);
    }
    screen.send("/\u{15}cannot schedule\r");
    screen.wait_until("the loss of each node", |text| {
        flat(text).matches("volume node affinity)").count() == 3
    });
    screen.send(ESC);
    screen.wait_absent("/cannot");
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
        ("immich", "G", "pods · 3 · only immich"),
        ("node2", "", "pods · 28"),
        ("volume node affinity", "", "Node wow-ocp-node2"),
        ("lvms", "", "StorageClass lvms-vg1"),
        ("sabnzbd", "", "media/sabnzbd-config ─"),
    ] {
        screen.send(&format!("/{filter}\r{keys}\r"));
        screen.wait(opened);
        screen.send("0:capacity\r");
        screen.wait(REVIEWED);
    }
    screen.send("w");
    screen.wait("GO");
}

#[test]
fn a_workload_opens_the_patch_for_its_size() {
    if !is_installed("git") {
        return;
    }
    let (mut screen, _state) = open();
    screen.send("/paperless-ngx\r");
    screen.wait("f patch");
    screen.resize(40, 120);
    screen.send("f");
    screen.wait("c commits");
    screen.wait_until("the new limit", |text| {
        let is_new = |line: &str| line.contains('+') && line.contains("memory: 5Gi");
        text.lines().any(is_new)
    });
    screen.wait("peaked at 3.8 Gi in 39 days");
}

#[test]
fn the_report_can_be_filtered_and_saved() {
    let (mut screen, _state) = open();
    screen.send("/nosuch\r");
    screen.wait("No row matches the filter");
    screen.send(ESC);
    screen.wait(REVIEWED);
    screen.send("\u{13}");
    screen.wait("saved");
}

//! The keys of the k9s preset that depend on the selection.

use crate::{common::pty::Screen, terminal::Session};

const PRESET: &str = "[console]\nkey-preset = 'k9s'\n";

fn expect(screen: &mut Screen, keys: &str, expected: &str) {
    screen.send(keys);
    screen.wait(expected);
}

#[test]
fn enter_lists_the_pods_and_s_scales() {
    let screen = &mut Session::reading(PRESET, &[]).screen;
    screen.row("deploy", "homer");
    screen.wait("enter pods");
    expect(screen, "\r", "pods · 1 · of deploy/homer/homer");
    expect(screen, "\r", "next link");
    expect(screen, "qq", "s scale");
    expect(screen, "s", "▶ scale to 2");
    assert!(!screen.text().contains("restart the rollout"));
    expect(screen, "5", "▶ scale to 5");
    expect(screen, "q2", "enter diagnose");
    expect(screen, "\r", "tab checks");
}

#[test]
fn a_key_without_an_action_names_the_one_in_force() {
    let config = format!("{PRESET}[keys]\ndelete = 'f8'");
    let screen = &mut Session::reading(&config, &[]).screen;
    screen.row("pods", "homer");
    expect(screen, "\u{b}", "press f8 to delete");
    expect(screen, "p", "press l and then p for the previous log");
    expect(screen, "\u{1c}", "to mark all rows, or none");
    expect(screen, "c", "press Y to copy the name");
    screen.row("nodes", "node2");
    expect(screen, "c", "press x to cordon");
}

#[test]
fn the_users_own_keys_win() {
    let config = format!("{PRESET}[keys]\nopen = 'enter'\nyaml = 's'\ntimeline = 'p'");
    let screen = &mut Session::reading(&config, &[]).screen;
    screen.row("deploy", "homer");
    expect(screen, "\r", "next link");
    expect(screen, "qs", "YAML · ");
    expect(screen, "qp", "timeline · ");
}

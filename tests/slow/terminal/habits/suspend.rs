//! Ctrl-Z, under a shell with job control and without one.

use std::path::Path;

use crate::{
    common::pty::{Screen, program},
    terminal::{LEAVE_ALTERNATE_SCREEN, Session},
};

const CTRL_Z: &str = "\u{1a}";

/// Starts the demo from an interactive shell, and suspends it while a command is being typed.
fn suspended(state: &Path) -> Screen {
    let mut command = program(&[], state, None);
    let binary = std::mem::replace(command.get_argv_mut(), vec!["sh".into(), "-i".into()]);
    command.env("CONSOLE", &binary[0]);
    let mut screen = Screen::spawn(command);
    screen.send("\"$CONSOLE\" --demo\r");
    screen.wait("blocks ");
    screen.send(&format!(":dep{CTRL_Z}"));
    screen.wait("Stopped");
    assert!(!screen.text().contains("Incidents"));
    screen
}

#[test]
fn fg_resumes_where_the_user_was_also_after_bg() {
    for meanwhile in ["true", "bg"] {
        let state = tempfile::tempdir().unwrap();
        let mut screen = suspended(state.path());
        screen.send(&format!("{meanwhile}; echo shell $((6 * 7))\r"));
        screen.wait("shell 42");
        screen.resize(24, 80);
        screen.send("fg; exit\r");
        screen.wait(":dep▏");
        assert!(!screen.is_cooked());
        screen.send("loy\r");
        screen.wait("deployments · ");
        screen.send("q");
        assert_eq!(screen.end().0, 0);
    }
}

#[test]
fn a_suspended_console_can_be_terminated() {
    let state = tempfile::tempdir().unwrap();
    let mut screen = suspended(state.path());
    screen.send("kill %1; bg\r");
    screen.wait("terminated by SIGTERM");
}

#[test]
fn without_a_shell_the_console_comes_back() {
    let screen = &mut Session::reading("", &[]).screen;
    screen.send(CTRL_Z);
    screen.wait_for_bytes(LEAVE_ALTERNATE_SCREEN.as_bytes());
    screen.wait("Incidents");
    screen.send("q");
    assert_eq!(screen.end().0, 0);
}

#[test]
fn the_users_own_binding_wins() {
    let screen = &mut Session::reading("[keys]\ntimeline = 'ctrl-z'", &[]).screen;
    screen.send(CTRL_Z);
    screen.wait("timeline · ");
}

//! Ctrl-Z, under a shell with job control and without one.

use std::{fs, path::Path};

use crate::{
    common::{
        pty::{Screen, program},
        skip::is_installed,
        system::write_script,
    },
    support::wait::until,
    terminal::{LEAVE_ALTERNATE_SCREEN, Session},
};

const CTRL_Z: &str = "\u{1a}";

/// Starts the demo from an interactive shell.
fn in_a_shell(state: &Path) -> Screen {
    let mut command = program(&[], state, None);
    let binary = std::mem::replace(command.get_argv_mut(), vec!["sh".into(), "-i".into()]);
    command.env("CONSOLE", &binary[0]);
    let mut screen = Screen::spawn(command);
    screen.send("\"$CONSOLE\" --demo\r");
    screen.wait("blocks ");
    screen
}

/// Suspends the demo while a command is being typed.
fn suspended(state: &Path) -> Screen {
    let mut screen = in_a_shell(state);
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

/// If Ctrl-Z stops a child before its `exec`, the console cannot stop and the terminal hangs.
#[test]
fn a_program_in_the_background_is_not_stopped() {
    if !is_installed("git") {
        return;
    }
    let state = tempfile::tempdir().unwrap();
    let tools = state.path().join("bin");
    fs::create_dir(&tools).unwrap();
    // The console sets the variable, and the lab does not.
    let script = r#"[ -z "$GIT_TERMINAL_PROMPT" ] || { kill -TSTP $$; : >"$HOME/went-on"; }
PATH=${PATH#*:}; exec git "$@""#;
    write_script(&tools.join("git"), script);
    let _screen = in_a_shell(state.path());
    until("git to go on", || state.path().join("went-on").exists());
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

//! Shells and other commands that get the terminal, with stand-ins for `oc` and `virtctl`.

use std::{os::unix::fs::PermissionsExt, path::Path};

use serde_json::Value;

use super::{LEAVE_ALTERNATE_SCREEN, Session};
use crate::{
    common::{
        pty::{BREAK, Screen, program},
        system::is_stopped,
    },
    support::wait::until,
};

/// Records its arguments and its context, and then runs each line that is typed. Its prompt counts
/// the calls, because the output of earlier ones stays on the screen.
const STAND_IN: &str = r#"#!/bin/sh
printf '%s\n' "$@" > "$HOME/arguments"
cat "${KUBECONFIG%%:*}" > "$HOME/context"
echo $$ > "$HOME/pid"
echo >> "$HOME/calls"
call=$(($(wc -l < "$HOME/calls")))
while printf 'call %s> ' "$call" && read -r line; do eval "$line"; done
"#;
const PAUSE: &str = "Press Enter to return";
/// Text of the table that the tests start from.
const TABLE: &str = "deployments · 1";

fn install_stand_ins(home: &Path) {
    std::fs::create_dir_all(home.join("bin")).unwrap();
    for name in ["oc", "virtctl"] {
        let file = home.join("bin").join(name);
        std::fs::write(&file, STAND_IN).unwrap();
        std::fs::set_permissions(&file, PermissionsExt::from_mode(0o700)).unwrap();
    }
}

/// Opens a console on a Deployment with one running container.
fn on_homer(arguments: &[&str]) -> Session {
    let mut session = Session::reading("", arguments);
    install_stand_ins(session.state.path());
    session.screen.row("deploy", "homer");
    session
}

fn with_open_glass() -> Session {
    let mut session = on_homer(&[]);
    session.screen.break_glass("a test");
    session
}

/// Presses the shell key, and waits for the prompt of that call.
fn open_shell(screen: &mut Screen, call: usize) {
    screen.send("!");
    screen.wait(&format!("call {call}>"));
    assert!(screen.is_cooked());
}

/// Waits for the pause after a command that ended with `status`, and returns to the table.
fn acknowledge(screen: &mut Screen, status: &str) {
    screen.wait_until(status, |text| {
        let last = text.trim_end().lines().last().unwrap_or_default();
        last.contains(status) && last.contains(PAUSE)
    });
    screen.send("\r");
    screen.wait(TABLE);
    assert!(!screen.is_cooked());
}

fn quit(screen: &mut Screen) {
    screen.send("q");
    assert_eq!(screen.end().0, 0);
    assert!(screen.is_cooked());
}

fn recorded(session: &Session, name: &str) -> String {
    std::fs::read_to_string(session.state.path().join(name)).unwrap()
}

fn records(session: &Session, kind: &str) -> Vec<Value> {
    let journal = session.journal();
    let all = journal.lines().map(serde_json::from_str::<Value>);
    let all = all.map(Result::unwrap);
    all.filter(|record| record["kind"] == kind).collect()
}

#[test]
fn a_shell_needs_the_glass_and_is_journalled_without_its_content() {
    let mut session = on_homer(&[]);
    session.screen.send("!");
    session.screen.wait("Reason?");
    session.screen.send(&format!("a look inside{BREAK}"));
    session.screen.wait("call 1>");
    let arguments = recorded(&session, "arguments");
    assert!(
        arguments.starts_with("exec\n-it\n-n\nhomer\npod/homer-"),
        "{arguments}"
    );
    assert_eq!(records(&session, "intent")[0]["reason"], "a look inside");
    assert!(records(&session, "outcome").is_empty());

    let screen = &mut session.screen;
    screen.resize(45, 100);
    screen.send("stty size # private\r");
    screen.wait("45 100");
    screen.send("exit\r");
    screen.wait_until("the notice in the new last row", |text| {
        let last = text.lines().nth(44);
        text.contains(TABLE) && last.is_some_and(|row| row.contains("oc ended after"))
    });
    quit(screen);
    let outcome = &records(&session, "outcome")[0];
    assert_eq!(outcome["result"], "exit status: 0");
    assert!(outcome["took_ms"].is_u64(), "{outcome}");
    assert!(!session.journal().contains("private"));
}

#[test]
fn the_console_returns_however_the_child_ends() {
    let mut session = with_open_glass();
    let screen = &mut session.screen;
    open_shell(screen, 1);
    // The second line is never read. It must not quit the console or end the pause.
    screen.send("printf 'last %s\\n' words; exit 3\rq\r");
    screen.wait(PAUSE);
    assert!(screen.text().contains("last words"), "{}", screen.text());
    screen.send("q");
    acknowledge(screen, "exit status: 3");
    screen.wait_tray("press D to debug");

    for (call, signal) in [(2, "KILL"), (3, "SEGV")] {
        open_shell(screen, call);
        let modes = r"stty raw -echo; printf '\033[?1049h\033[?1003h\033[?1004h\033[2;5r'";
        screen.send(&format!("ulimit -c 0; {modes}; kill -{signal} $$\r"));
        acknowledge(screen, &format!("SIG{signal}"));
        let raw = String::from_utf8_lossy(&screen.raw);
        let (_, after) = raw.rsplit_once("\u{1b}[2;5r").unwrap();
        for reset in ["\u{1b}[?1003l", "\u{1b}[?1004l", "\u{1b}[r"] {
            assert!(after.contains(reset), "{reset:?}");
        }
    }

    open_shell(screen, 4);
    screen.send("\u{3}");
    acknowledge(screen, "SIGINT");

    // No shell controls this console, so the kernel drops Ctrl-Z; a child can still stop itself.
    open_shell(screen, 5);
    screen.send("\u{1a}kill -STOP $$; exit 5\r");
    acknowledge(screen, "exit status: 5");
    quit(screen);
}

#[test]
fn a_killed_job_control_shell_does_not_keep_the_terminal() {
    let mut session = with_open_glass();
    let screen = &mut session.screen;
    // The second job would keep the terminal open after the console has quit.
    let kills = ["kill -KILL $$", "sh -c 'kill -KILL $PPID; exec sleep 600'"];
    for (call, kill) in (1..).zip(kills) {
        open_shell(screen, call);
        screen.send("export PS1=\"inner $call> \"; exec sh -i\r");
        screen.wait(&format!("inner {call}>"));
        screen.send(&format!("{kill}\r"));
        acknowledge(screen, "SIGKILL");
    }
    quit(screen);
}

#[test]
fn ctrl_z_suspends_the_console_with_its_child_until_fg() {
    let state = tempfile::tempdir().unwrap();
    install_stand_ins(state.path());
    let mut command = program(&[], state.path(), None);
    let binary = std::mem::replace(command.get_argv_mut(), vec!["sh".into(), "-i".into()]);
    command.env("CONSOLE", &binary[0]);
    let mut screen = Screen::spawn(command);
    screen.send("\"$CONSOLE\" --demo\r");
    screen.wait("blocks ");
    screen.row("deploy", "homer");
    screen.break_glass("a test");
    open_shell(&mut screen, 1);
    screen.send("\u{1a}");
    screen.wait("Stopped");
    // Until the child has stopped too, it may read what is meant for the shell.
    let pid = std::fs::read_to_string(state.path().join("pid")).unwrap();
    until("the child to stop", || is_stopped(&pid));
    screen.send("fg; exit\rexit 4\r");
    acknowledge(&mut screen, "exit status: 4");
    screen.send("q");
    assert_eq!(screen.end().0, 0);
}

#[test]
fn terminating_the_console_ends_the_shell_and_journals_it() {
    for signal in ["TERM", "HUP"] {
        let mut session = with_open_glass();
        let screen = &mut session.screen;
        open_shell(screen, 1);
        let line = format!("trap '' TERM; stty raw; kill -{signal} $PPID; exec sleep 600\r");
        screen.send(&line);
        let (_, raw) = screen.end();
        let (_, after) = raw.rsplit_once(LEAVE_ALTERNATE_SCREEN).unwrap();
        assert!(after.contains(&format!("terminated by SIG{signal}")));
        assert!(screen.is_cooked());
        let outcome = &records(&session, "outcome")[0];
        assert_eq!(outcome["result"], "terminated with the console");
    }
}

#[test]
fn typed_commands_get_the_terminal_in_the_current_context() {
    let mut session = on_homer(&[]);
    session.screen.send(":ctx nsviewer\r");
    session.screen.wait("lab-nsviewer");
    // A read-only command needs no glass, and its output stays until Enter.
    session.screen.send(":!!oc get pods\r");
    session.screen.wait("call 1>");
    let context = recorded(&session, "context");
    assert!(
        context.contains(r#""current-context":"nsviewer""#),
        "{context}"
    );
    let screen = &mut session.screen;
    screen.send("exit\r");
    screen.wait(PAUSE);
    screen.send("\r");
    screen.wait("oc ended after");
    // This one is on the list of approved commands.
    screen.send(":virtctl console win2022\r");
    screen.wait("Reason?");
    screen.send(&format!("it does not boot{BREAK}"));
    screen.wait("call 2>");
    screen.send("exit\r");
    screen.wait("virtctl ended after");
    screen.send(":oc rsh web\r");
    screen.proceed();
    screen.wait("call 3>");
    screen.send("exit\r");
    screen.wait("oc ended after");
    quit(screen);
    assert_eq!(records(&session, "intent").len(), 2);
}

#[test]
fn read_only_refuses_shells() {
    let mut session = on_homer(&["--read-only"]);
    session.screen.send("!");
    session.screen.wait("started with --read-only");
    session.screen.send(":virtctl console win2022\r");
    session.screen.wait("read-only: not run (opens a shell)");
    let mut run = session.command(&["--read-only", "run", "--", "virtctl", "console", "a"]);
    assert_eq!(run.end().0, 2);
    assert!(!session.state.path().join("calls").exists());
}

#[test]
fn a_missing_tool_is_reported_before_the_glass() {
    let state = tempfile::tempdir().unwrap();
    let mut command = program(&["--demo"], state.path(), None);
    command.env("PATH", state.path());
    let mut screen = Screen::spawn(command);
    screen.wait("blocks ");
    screen.row("deploy", "homer");
    screen.send("!");
    screen.wait("neither oc nor kubectl is installed");
    screen.row("vms", "win2022");
    screen.send("!");
    screen.wait("virtctl is not installed");
    quit(&mut screen);
}

#[test]
fn run_outlives_ctrl_c_and_restores_the_terminal_after_a_crash() {
    let session = on_homer(&[]);
    let mut run = session.command(&["run", "--", "virtctl", "console", "win2022"]);
    run.wait("call 1>");
    run.send(
        "trap 'stty raw; kill -KILL $$' INT; printf 'trap %s\\n' set; while :; do sleep 1; done\r",
    );
    run.wait("trap set");
    run.send("\u{3}");
    assert_eq!(run.end().0, 1);
    assert!(run.is_cooked());
    let result = records(&session, "outcome")[0]["result"].to_string();
    assert!(result.contains("SIGKILL"), "{result}");
}

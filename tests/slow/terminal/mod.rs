//! The program in a pseudo-terminal: the demo opens, every action passes the gate, takes effect in
//! the lab and is journalled, and the terminal is restored however the program exits.

use std::io::Read;

use pty::{ESC, Screen};

use crate::{
    common::{
        pty,
        system::{POSIX_PATH, send_signal, write_script},
    },
    support::wait::until,
};
use session::Session;

mod actions;
mod ask;
mod auto_progress;
mod backup;
mod canary;
mod capacity;
mod checkout;
mod compat;
mod delete;
mod demo;
mod details;
mod dialogs;
mod edit;
mod failures;
mod fix;
mod forwards;
mod guard;
mod guest_backups;
mod guest_shell;
mod habits;
mod init;
mod inside;
mod interactive;
mod journal;
mod keep;
mod logs;
mod lost_volumes;
mod maintenance;
mod matrix;
mod memory;
mod new;
mod night;
mod overview;
mod playbook;
mod preferences;
mod profile_rules;
mod proxmox;
mod rebind;
mod rebind_syncs;
mod requests;
mod resources;
mod restore;
mod reveal;
mod rollout;
mod second_plan;
mod secret_sources;
mod session;
mod silence;
mod tables;
mod totals;
mod upgrades;
mod urls;
mod usage;
mod user_commands;
mod vm_operations;
mod volume_history;
mod waiting;

const LEAVE_ALTERNATE_SCREEN: &str = "\u{1b}[?1049l";

#[test]
fn an_action_goes_through_glass_and_gate_into_the_journal() {
    let mut session = Session::open("");
    let screen = &mut session.screen;
    screen.send(":deploy\r");
    screen.wait("AVAILABLE");
    screen.send("/homer\r");
    screen.wait("deployments · 1");
    screen.choose("scale to 2");
    screen.wait("Reason?");
    // A reason can be pasted, and its line break does not count as Enter.
    screen.send("\u{1b}[200~from a ticket: \r\u{1b}[201~");
    screen.send("test of the gate\u{13}");
    screen.wait("CONFIRM");
    // Keys typed before the dialog accepts input are ignored.
    screen.send("\ty\ty");
    screen.wait("press y to confirm");
    screen.send("\u{1b}[200~y\u{1b}[201~");
    screen.proceed();
    screen.wait_tray("deploy/homer/homer was scaled to 2 and has 2 of 2 pods ready");
    screen.send("q");
    let (code, raw) = screen.end();
    assert_eq!(code, 0);
    assert!(
        raw.contains(LEAVE_ALTERNATE_SCREEN),
        "the program did not leave the alternate screen"
    );
    let journal = session.journal();
    assert_eq!(journal.lines().count(), 3, "{journal}");
    assert!(
        journal.contains("from a ticket") && journal.contains("test of the gate"),
        "{journal}"
    );
    assert!(journal.contains("\"kind\":\"intent\"") && journal.contains("was scaled to 2"));
    assert!(journal.contains("\"result\":\"done: "), "{journal}");
}

#[test]
fn guest_rollback_succeeds_and_appears_as_a_task() {
    let state = tempfile::tempdir().unwrap();
    let mut screen = Screen::open(&["--demo"], state.path());
    screen.wait("8 LXC");
    screen.send(":guests\r");
    screen.wait("guests · 12");
    // Proxmox VE identifies a guest by its VMID.
    screen.send("/210 traefik\r");
    screen.wait("guests · 1 of 12 · /210 traefik");
    screen.choose("roll back to snapshot pre-upgrade");
    screen.wait("Reason?");
    screen.send("the upgrade broke it\u{13}");
    screen.wait("is lost");
    screen.wait("pct rollback 210 pre-upgrade");
    // The dialog can still be confirmed after a resize.
    screen.resize(24, 80);
    screen.proceed();
    screen.wait_tray("done: 210 traefik was rolled back to pre-upgrade");
    screen.send(":tasks\r");
    screen.wait("vzrollback");
    screen.send("/vzrollback\r");
    screen.wait("tasks · 1");
    screen.send("\r");
    screen.wait("TASK OK");
    screen.send("q");
    assert_eq!(screen.end().0, 0);
    // Demo actions are not written to the real journal.
    assert!(!state.path().join("redbutton/journal.jsonl").exists());
}

#[test]
fn typeahead_held_keys_and_pastes_do_not_confirm() {
    let mut session = Session::open("");
    let screen = &mut session.screen;
    screen.row("deploy", "homer");
    screen.choose("restart the rollout");

    screen.send(&"\ty".repeat(100));
    screen.wait("CONFIRM");
    // Send the paste both bracketed and unbracketed.
    let paste = "\tyyy\r".repeat(2000);
    screen.wait("press y to confirm");
    screen.send(&format!("\u{1b}[200~{paste}\u{1b}[201~"));
    screen.send(&paste);
    screen.send("\ty");
    // A held key repeats without a pause.
    for _ in 0..100 {
        screen.send("y");
        std::thread::sleep(std::time::Duration::from_millis(10));
    }
    // This appears only once all input is read and the keyboard is idle: the dialog is still open.
    screen.wait("press y to confirm");
    screen.send(ESC);
    screen.wait("cancelled: nothing was changed");
    screen.send("q");
    assert_eq!(screen.end().0, 0);
    assert!(!session.file_path("journal/journal.jsonl").exists());
}

#[test]
fn read_only_mode_refuses_actions_and_breaking_the_glass() {
    let mut session = Session::reading("", &["--read-only"]);
    let screen = &mut session.screen;
    screen.wait("read-only");
    screen.send(":deploy\r");
    screen.wait("AVAILABLE");
    screen.send("x");
    screen.wait("restart the rollout");
    screen.send("\r");
    screen.wait("read-only: the program was started with --read-only");
    screen.send("B");
    screen.wait("read-only: the program was started with --read-only");
    screen.send("q");
    assert_eq!(screen.end().0, 0);
    assert!(!session.file_path("journal/journal.jsonl").exists());
}

#[test]
fn context_switch_does_not_report_previous_incidents_as_resolved() {
    let has_ending = |text: &str| {
        ["● repaired:", "○ removed:", "○ ended:"]
            .iter()
            .any(|word| text.contains(word))
    };
    let state = tempfile::tempdir().unwrap();
    let mut screen = Screen::open(&["--demo", "--fault=all"], state.path());
    screen.wait("blocks ");
    // Without a reset, most incidents would look resolved to a user who sees less.
    screen.send(":ctx nsviewer\r");
    screen.wait("lab-nsviewer");
    screen.wait("blocks ");
    assert!(!has_ending(&screen.text()), "{}", screen.text());
    screen.send(":ctx admin\r");
    screen.wait("lab-admin");
    screen.wait("blocks ");
    assert!(!has_ending(&screen.text()), "{}", screen.text());
    screen.send("q");
    assert_eq!(screen.end().0, 0);
}

#[test]
fn sigterm_restores_the_terminal() {
    let state = tempfile::tempdir().unwrap();
    let mut screen = Screen::open(&["--demo"], state.path());
    screen.wait("Incidents");
    let pid = screen.child.process_id().unwrap();
    send_signal(pid, rustix::process::Signal::TERM);
    let (_, raw) = screen.end();
    let (_, after) = raw
        .split_once(LEAVE_ALTERNATE_SCREEN)
        .expect("the program did not leave the alternate screen");
    assert!(
        after.contains("terminated by SIGTERM") && after.contains("redbutton.log"),
        "{after}"
    );
}

#[test]
fn starting_without_a_source_shows_a_helpful_screen() {
    let state = tempfile::tempdir().unwrap();
    let mut screen = Screen::open(&[], state.path());
    screen.wait("No cluster is connected");
    screen.wait("redbutton --demo");
    screen.wait("redbutton init");
    screen.send("q");
    assert_eq!(screen.end().0, 0);
}

#[test]
fn light_terminal_gets_the_light_theme_and_its_reply_is_not_input() {
    let state = tempfile::tempdir().unwrap();
    let mut screen = Screen::open(&[], state.path());
    screen.wait("No cluster is connected");
    let query = b"\x1b]11;?\x1b\\";
    let was_queried = screen.raw.windows(query.len()).any(|part| part == query);
    assert!(was_queried, "the background colour was not queried");
    screen.send("\u{1b}]11;rgb:fafa/fafa/fafa\u{1b}\\");
    // The accent colour of the light theme.
    screen.wait_for_bytes(b"38;2;7;87;186");
    screen.send("q");
    assert_eq!(screen.end().0, 0);
}

#[test]
fn closing_the_terminal_ends_the_program() {
    let state = tempfile::tempdir().unwrap();
    std::fs::create_dir(state.path().join("bin")).unwrap();
    let script = format!(
        "PATH={POSIX_PATH}\ntrap '' HUP\necho $$ >\"$HOME/id\"\necho 'watching pods'\nexec sleep 600"
    );
    write_script(&state.path().join("bin/oc"), &script);
    let pair = pty::pair();
    let command = pty::program(&["--demo"], state.path(), None);
    let mut child = pair.slave.spawn_command(command).unwrap();
    drop(pair.slave);
    let mut reader = pair.master.try_clone_reader().unwrap();
    let mut writer = pair.master.take_writer().unwrap();
    let mut parser = vt100::Parser::new(40.try_into().unwrap(), 120.try_into().unwrap(), 0);
    let mut wait_for = |text| {
        let mut buffer = [0; 8192];
        let deadline = std::time::Instant::now() + pty::TIMEOUT;
        while !parser.screen().contents().contains(text) {
            // A read returns within a minute, when the clock is drawn.
            assert!(
                std::time::Instant::now() < deadline,
                "no `{text}` in:\n{}",
                parser.screen().contents()
            );
            let count = reader.read(&mut buffer).unwrap();
            assert_ne!(count, 0);
            parser.process(&buffer[..count]);
        }
    };
    wait_for("Incidents");
    std::io::Write::write_all(&mut writer, b":oc get pods -w\r").unwrap();
    wait_for("watching pods");
    // Like closing the window: nothing keeps the terminal open.
    drop((reader, writer, pair.master));
    until("the program to end without its terminal", || {
        child.try_wait().unwrap().is_some()
    });
    assert_eq!(child.wait().unwrap().exit_code(), 0);
    let id = std::fs::read_to_string(state.path().join("id")).unwrap();
    until("the end of its command", || {
        let state = std::process::Command::new("ps")
            .args(["-o", "stat=", "-p", id.trim()])
            .output()
            .unwrap()
            .stdout;
        matches!(state.trim_ascii().first(), None | Some(b'Z'))
    });
}

#[test]
fn the_console_gets_keys_after_a_piped_dump() {
    let state = tempfile::tempdir().unwrap();
    let pod = "apiVersion: v1\nkind: Pod\nmetadata: {name: web-0, namespace: shop}\n";
    std::fs::write(state.path().join("pod"), pod).unwrap();
    let mut command = pty::program(&[], state.path(), None);
    let shell = ["sh", "-c", "cat \"$HOME/pod\" | \"$0\" --dump -"];
    command.get_argv_mut().splice(..0, shell.map(Into::into));
    let mut screen = Screen::spawn(command);
    screen.wait("read-only");
    screen.send(":pods\r");
    screen.wait("RESTARTS");
    screen.wait("web-0");
}

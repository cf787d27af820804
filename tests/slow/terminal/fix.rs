//! The fix screen on the demo's repository, and the editor that it lends the terminal to.

use std::os::unix::fs::PermissionsExt;

use super::Session;
use crate::common::{
    picture::{saved, svg},
    pty::{Screen, program},
    skip::is_installed,
};

/// An editor that does what the user types.
const EDITOR: &str = r#"#!/bin/sh
printf 'editor with %s %s> ' "$1" "$2"
read -r line
case $line in
  crash) stty raw -echo; kill -KILL $$ ;;
  subject*) for file; do :; done; echo "${line#subject }" > "$file" ;;
*) printf '# %s\n' "$line" >> "$3" ;;
esac
"#;

/// Opens the fix for the demo's OOM kill, with [`EDITOR`] as the editor.
fn open_fix() -> Option<(Screen, tempfile::TempDir)> {
    if !is_installed("git") {
        return None;
    }
    let state = tempfile::tempdir().unwrap();
    let editor = state.path().join("vim");
    std::fs::write(&editor, EDITOR).unwrap();
    std::fs::set_permissions(&editor, PermissionsExt::from_mode(0o700)).unwrap();
    let mut command = program(&["--demo", "--theme", "dark"], state.path(), None);
    command.env("VISUAL", format!("{} -n", editor.display()));
    let mut screen = Screen::spawn(command);
    screen.wait("blocks ");
    screen.row("deploy", "nautobot-worker");
    screen.send("d");
    screen.wait("f fix");
    screen.send("f");
    screen.wait("c commits");
    Some((screen, state))
}

#[test]
fn the_editor_gets_the_terminal_and_the_console_gets_it_back() {
    let Some((mut screen, _state)) = open_fix() else {
        return;
    };
    let open_editor = |screen: &mut Screen, nth: usize| {
        screen.send("e");
        screen.wait_until("the editor", |text| {
            text.matches("editor with -n +").count() == nth
        });
        assert!(screen.is_cooked());
    };
    open_editor(&mut screen, 1);
    screen.send("crash\r");
    screen.wait("SIGKILL");
    assert!(!screen.is_cooked());

    open_editor(&mut screen, 2);
    screen.send("\u{3}");
    screen.wait("SIGINT");

    open_editor(&mut screen, 3);
    screen.resize(45, 100);
    screen.send("every key reaches the editor\r");
    screen.wait("+ # every key reaches the editor");
    screen.wait("check of the push");
    screen.wait_until("the keys in the new last row", |text| {
        text.lines()
            .nth(44)
            .is_some_and(|row| row.contains("c commit"))
    });

    screen.send("q");
    assert_eq!(screen.end().0, 0);
    assert!(screen.is_cooked(), "the crashed editor's modes were kept");
}

#[test]
fn the_demo_goes_from_a_cause_to_a_resolved_incident() {
    let Some((mut screen, _state)) = open_fix() else {
        return;
    };
    screen.send("p");
    let dialog = screen.read_dialog();
    for text in ["; nothing is pruned", "Revert the commit, and push again"] {
        assert!(dialog.contains(text), "{dialog}");
    }
    assert!(!dialog.contains("prunes") && !dialog.contains("to prune"));
    screen.proceed();
    screen.wait("app nautobot synced");
    screen.wait_tray("Works ● the incident is resolved");
    // Commit IDs and times differ from run to run, so only the wording is compared.
    screen.resize(32, 120);
    screen.send("g");
    screen.wait_until("the last frame", |text| {
        text.contains("Works") && text.contains("? keys")
    });
    let picture = saved("fix", &svg(&screen.buffer()));
    for text in [
        "Reason and checks",
        "committed",
        "pushed",
        "app nautobot synced",
        "resolved",
    ] {
        assert!(
            screen.text().contains(text) && picture.contains(text),
            "{text}"
        );
    }
}

#[test]
fn without_a_checkout_the_git_way_names_the_repository_and_the_setting() {
    let mut session = Session::open("");
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.row("deploy", "homer");
    screen.choose("scale to 2");
    screen.show_details();
    screen.wait_in_dialog("apps/homer/overlays/prod of");
    screen.wait("[[repository]]");
}

#[test]
fn a_commit_with_its_own_message_is_shown_on_the_overview_and_pushed_from_there() {
    let Some((mut screen, _state)) = open_fix() else {
        return;
    };
    screen.send("m");
    screen.wait("editor with");
    screen.send("subject More memory\r");
    screen.wait("c commits");
    screen.send("c");
    screen.proceed();
    screen.wait("p pushes");

    screen.resize(70, 200);
    screen.send("0");
    screen.wait("main: 1 ahead");
    screen.wait("More memory");
    screen.send("\u{10}");
    let dialog = screen.read_dialog();
    assert!(dialog.contains("More memory"), "{dialog}");
    screen.proceed();
    screen.wait_absent("1 ahead");
    screen.wait("More memory · nautobot");

    screen.row("apps", "^nautobot$");
    screen.choose("roll back");
    screen.wait("More memory");
    screen.wait("What the rollback changes");
    screen.wait("memory: ");
}

//! The edit key, which leads to an object's file in Git.

use std::{os::unix::fs::PermissionsExt, path::Path};

use super::Session;
use crate::{
    common::{
        lines::flat,
        pty::{Screen, program},
        skip::is_installed,
    },
    fix::{
        ansible::PROJECT,
        repository::{Repository, URL},
    },
};

/// An editor that appends what the user types.
const EDITOR: &str = r#"#!/bin/sh
printf 'editor at %s of %s> ' "$1" "${2##*/apps/}"
read -r line
[ "$line" != undo ] || { kept=$(sed '$d' "$2"); printf '%s\n' "$kept" > "$2"; exit; }
[ -z "$line" ] || printf '%s\n' "$line" >> "$2"
"#;

fn demo(state: &Path, arguments: &[&str]) -> Screen {
    let editor = state.join("vim");
    std::fs::write(&editor, EDITOR).unwrap();
    std::fs::set_permissions(&editor, PermissionsExt::from_mode(0o700)).unwrap();
    let mut command = program(&[&["--demo"], arguments].concat(), state, None);
    command.env("VISUAL", editor);
    let mut screen = Screen::spawn(command);
    screen.wait("blocks ");
    screen
}

#[test]
fn a_pod_leads_to_the_manifest_of_its_workload() {
    if !is_installed("git") {
        return;
    }
    let state = tempfile::tempdir().unwrap();
    let mut screen = demo(state.path(), &[]);
    screen.row("pods", "homer");
    for (nth, (typed, result)) in [
        ("", "was not changed"),
        ("# a comment", "no object changes"),
        ("}: [", "is not valid YAML"),
    ]
    .into_iter()
    .enumerate()
    {
        screen.send("e");
        screen.wait_until("the editor", |text| {
            text.matches(" of homer/base/").count() == nth + 1
        });
        screen.send(&format!("{typed}\r"));
        screen.wait(result);
    }
    screen.wait("the patch is blocked");
    // The last line is removed again, and the comment is pushed.
    screen.send("e");
    screen.wait_until("the editor", |text| {
        text.matches(" of homer/base/").count() == 4
    });
    screen.send("undo\r");
    super::rollout::commit_and_push(&mut screen);
    screen.wait("pushed ");
}

#[test]
fn read_only_mode_only_names_the_file() {
    if !is_installed("git") {
        return;
    }
    let state = tempfile::tempdir().unwrap();
    let mut screen = demo(state.path(), &["--read-only"]);
    screen.row("deploy", "homer");
    screen.send("e");
    screen.wait("It is not opened: read-only");
    assert!(screen.text().contains("Its file is"), "{}", screen.text());
}

#[test]
fn without_a_file_the_setting_and_the_second_choice_are_shown() {
    let mut session = Session::open("");
    session.tool("oc");
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.row("nodes", "node2");
    screen.send("e");
    screen.wait("No Argo CD app manages it");
    screen.wait("oc edit node");
    screen.close("No Argo CD app manages it");

    screen.row("deploy", "homer");
    screen.send("e");
    for text in [
        "apps/homer/overlays/prod of",
        "[[repository]]",
        "Second choice",
    ] {
        screen.wait(text);
    }
    screen.send("\r");
    screen.wait_until("the dialog of the typed command", |text| {
        text.contains("oc edit deploy homer -n homer")
            && flat(text).contains("In Git Argo CD can revert")
    });
}

#[test]
fn a_guest_leads_to_its_inventory_entry_and_playbooks() {
    let Some(repository) = Repository::with_files(&PROJECT) else {
        return;
    };
    let checkout = repository.checkout();
    let config = format!("[[repository]]\nurl = {URL:?}\ncheckout = {checkout:?}\n");
    let mut session = Session::open(&config);
    session.script("vi", r##"printf '# opened at %s\n' "$1" >> "$2""##);
    let screen = &mut session.screen;
    let shows = |screen: &mut Screen, expected: &str| {
        screen.wait_until(expected, |text| flat(text).contains(expected));
    };
    screen.row("guests", "210 traefik");
    screen.send("e");
    shows(screen, "After the push, run its playbook");
    shows(screen, "automation/playbooks/proxy.yaml:3");
    shows(screen, "target=traefik");
    assert!(!screen.text().contains("others.yaml"), "{}", screen.text());
    let hosts = repository.read("automation/inventory/hosts.yaml");
    assert!(hosts.ends_with("# opened at +5\n"), "{hosts}");
    screen.close("c commits");

    screen.break_glass("a test");
    screen.choose("shut down");
    screen.show_details();
    screen.wait_in_dialog("traefik in automation/inventory/hosts.yaml:5");
}

//! The playbook of a Proxmox VE guest, with the real `ansible-playbook` and a local connection.

use super::Session;
use crate::{
    common::{lines::flat, pty::BREAK, skip::is_installed},
    fix::repository::{Repository, URL},
};

pub const GUEST: &str = "210 traefik";
pub const ENTRY: &str = "run its playbook";
pub const PASSED: &str = "[the check passed";
pub const PLAYBOOK: &str = "lab ops/playbooks/proxy.yaml";
const SECRET: &str = "Qv7zLk2w9XbT";

const HOSTS: &str = "all:
  vars:
    ansible_connection: local
    ansible_python_interpreter: '{{ ansible_playbook_python }}'
    out: \"{{ lookup('env', 'HOME') }}/{{ inventory_hostname }}\"
  children:
    proxies:
      hosts:
        edge: {vmid: 210}
        spare:
    wiki:
      hosts:
        wiki: {vmid: 211}
    others:
      hosts:
        'edge,spare': {vmid: 212}
        gitlab: {vmid: 999}
";

const PROXY: &str = "- hosts: localhost
  gather_facts: false
- hosts: proxies
  gather_facts: false
  roles: [proxy]
";

const TASKS: &str = "- command: touch {{ out }}.probed
  check_mode: false
- copy:
    dest: '{{ out }}.env'
    content: \"PORT=8443\\nDB_PASSWORD=new{{ lookup('file', 'value') }}\\n\"
";

/// Opens a console whose checkout has these further files. Returns `None` if a tool is missing.
pub fn open(
    files: &[(&str, &str)],
    config: &str,
    arguments: &[&str],
) -> Option<(Session, Repository)> {
    if !is_installed("ansible-playbook") {
        return None;
    }
    // The role is found only through the configuration, and that only in its directory.
    let project = [
        (
            "lab ops/ansible.cfg",
            "[defaults]\nroles_path = own/roles\n",
        ),
        ("lab ops/inventory/hosts.yaml", HOSTS),
        ("lab ops/own/roles/proxy/tasks/main.yaml", TASKS),
        ("lab ops/own/roles/proxy/files/value", SECRET),
        (PLAYBOOK, PROXY),
    ];
    let repository = Repository::with_files(&[&project[..], files].concat())?;
    let checkout = repository.checkout();
    let config = format!("{config}\n[[repository]]\nurl = '{URL}'\ncheckout = {checkout:?}\n");
    let mut session = Session::with(&config, arguments);
    session.screen.row("guests", GUEST);
    Some((session, repository))
}

/// Returns a file that the playbook writes.
pub fn written(session: &Session, name: &str) -> Option<String> {
    std::fs::read_to_string(session.state.path().join(name)).ok()
}

fn confirm(session: &mut Session) -> String {
    let dialog = flat(&session.screen.read_dialog().replace('│', " "));
    session.screen.proceed();
    dialog
}

#[test]
fn a_playbook_is_checked_and_then_run_for_its_host_alone() {
    let any = (
        "lab ops/-any.yaml",
        "- hosts: '{{ target }}'\n  gather_facts: false\n  tasks:\n    - fail:\n",
    );
    let Some((mut session, repository)) = open(&[any], "[progress]\nauto-append = true", &[])
    else {
        return;
    };
    let edge = |word: &str| format!("-----{word} PRIVATE KEY-----");
    let key = [edge("BEGIN"), SECRET.repeat(4), edge("END")].join("\n");
    let before = format!("PORT=80\nDB_PASSWORD=old{SECRET}\n{key}\n");
    std::fs::write(session.state.path().join("edge.env"), &before).unwrap();
    for (guest, reason) in [
        (
            "211 technitium",
            "the name `wiki` in lab ops/inventory/hosts.yaml:13 could select other hosts",
        ),
        ("212 vaultwarden", "the name `edge,spare` in"),
        ("221 gitlab", "has the VMID 999, so it may be another guest"),
        (
            "213 netbox",
            "no host in lab ops/inventory/hosts.yaml has its VMID",
        ),
    ] {
        session.screen.row("guests", guest);
        session.screen.choose(ENTRY);
        session.screen.wait_tray(reason);
    }

    session.screen.row("guests", GUEST);
    session.screen.choose(ENTRY);
    session.screen.wait("with -e target");
    session.screen.send("any\r");
    session.screen.wait("Reason?");
    session.screen.send(&format!("new port{BREAK}"));
    let dialog = confirm(&mut session);
    assert!(
        dialog.contains("--extra-vars=target=edge ./-any.yaml"),
        "{dialog}"
    );
    session.screen.wait("fatal: [edge]");
    session
        .screen
        .close("the check failed, so the real run is not offered");

    session.screen.choose(ENTRY);
    session.screen.wait("for its group");
    session.screen.send("\r");
    let dialog = confirm(&mut session);
    for expected in [
        "even in a check: lab ops/own/roles/proxy/tasks/main.yaml:2",
        "skips its plays for localhost",
    ] {
        assert!(dialog.contains(expected), "{dialog}");
    }
    session.screen.wait(PASSED);
    let output = session.screen.text();
    assert!(
        output.contains("+PORT=8443")
            && output.contains("-DB_PASSWORD=")
            && !output.contains(SECRET),
        "{output}"
    );
    assert_eq!(written(&session, "edge.env"), Some(before));
    assert!(written(&session, "edge.probed").is_some());

    // A file that the playbook does not read may change meanwhile.
    repository.write("lab ops/ansible.log", "checked");
    session.screen.send("\r");
    assert!(confirm(&mut session).contains("Run the playbook playbooks/proxy.yaml on 210 traefik"));
    session.screen.wait_absent(PASSED);
    session.screen.wait("[exit status: 0]");
    assert!(written(&session, "edge.env").unwrap().contains("PORT=8443"));
    assert_eq!(written(&session, "spare.probed"), None);
    assert!(!String::from_utf8_lossy(&session.screen.raw).contains(SECRET));

    let journal = session.journal();
    let line = "--diff --limit=edge --inventory=inventory/hosts.yaml playbooks/proxy.yaml";
    for start in ["ansible-playbook --check", "ansible-playbook"] {
        assert!(journal.contains(&format!("{start} {line}")), "{journal}");
    }
    assert_eq!(journal.matches("\"intent\"").count(), 3, "{journal}");
    let progress = std::fs::read_to_string(session.file_path("PROGRESS.md")).unwrap();
    let entry = "]: Run the playbook playbooks/proxy.yaml on 210 traefik - new port; the command succeeded\n";
    assert!(
        progress.lines().count() == 1 && progress.ends_with(entry),
        "{progress}"
    );
}

#[test]
fn a_playbook_that_asks_a_question_is_not_run() {
    let play = |rest: &str| format!("- hosts: edge\n  gather_facts: false\n  {rest}\n");
    let files = [
        ("lab ops/asks.yaml", &*play("vars_prompt: [{name: answer}]")),
        (
            "lab ops/nested.yaml",
            &play("tasks: [include_tasks: outer.yaml]"),
        ),
        ("lab ops/outer.yaml", "- include_tasks: inner.yaml\n"),
        (
            "lab ops/inner.yaml",
            "- pause: seconds=1\n- block:\n    - pause:\n",
        ),
        ("lab ops/hidden.yaml", &play("tasks: [action: pause]")),
    ];
    let Some((mut session, _repository)) = open(&files, "", &[]) else {
        return;
    };
    session.screen.break_glass("a test");
    let choose = |session: &mut Session, name: &str| {
        session.screen.choose(ENTRY);
        session.screen.wait("names the host");
        session.screen.send(&format!("{name}\r"));
    };
    for (name, place) in [("asks", "asks.yaml:3"), ("nested", "inner.yaml:3")] {
        choose(&mut session, name);
        session
            .screen
            .wait_tray(&format!("{place} asks a question"));
    }
    choose(&mut session, "hidden");
    confirm(&mut session);
    session.screen.wait("the check skipped a question");
}

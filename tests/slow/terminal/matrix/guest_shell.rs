//! A shell in a container and in a VM of Proxmox VE, against every obstacle that it can meet.

use crate::{
    common::world::World,
    terminal::{
        guest_shell::{PROMPT, arguments, install_ssh, leave_shell},
        session::Session,
    },
};

const CONTAINER: &str = "210 traefik";
const VM: &str = "215 nautobot";

fn select(mut session: Session, guest: &str) -> Session {
    install_ssh(&session);
    session.screen.row("guests", guest);
    session
}

/// The address of a VM is read after the list.
fn select_with_address(session: Session, guest: &str) -> Session {
    let mut session = select(session, guest);
    if guest == VM {
        session.screen.wait("172.16.100.15");
    }
    session
}

/// Presses the shell key, and expects this reason why nothing is run.
fn assert_refused(mut session: Session, reason: &str) {
    session.screen.send("!");
    session.screen.wait_tray(reason);
    assert_eq!(arguments(&session), None);
    let journal = std::fs::read_to_string(session.file_path("journal/journal.jsonl"));
    assert!(!journal.unwrap_or_default().contains("\"intent\""));
}

fn read_only(guest: &str) {
    let session = select(Session::with("", &["--read-only"]), guest);
    assert_refused(session, "started with --read-only");
}

fn stopped(guest: &str) {
    let mut session = select_with_address(Session::open(""), guest);
    session.screen.break_glass("testing");
    session.act("guests", guest, "stop", "done: ");
    session.screen.wait_absent("! shell");
    session.screen.send("!");
    session.screen.wait("is not running (stopped)");
    assert_eq!(arguments(&session), None);
}

/// A container's host is looked up in `/cluster/status`, and a VM's address comes from its agent.
fn no_address(guest: &str) {
    let revoke = |world: &World| {
        for privilege in ["Sys.Audit", "VM.GuestAgent.Audit", "VM.Monitor"] {
            assert!(world.lab.inject_pve_fault(&format!("revoke/{privilege}")));
        }
    };
    let session = select(Session::with_setup(revoke, "", &[]), guest);
    let table = if guest == VM { "guests" } else { "hosts" };
    assert_refused(session, &format!("to [ssh.{table}]"));
}

fn hung(guest: &str) {
    let mut session = select_with_address(Session::impatient(), guest);
    session.screen.break_glass("testing");
    session.outage("POST", "/hang?seconds=600&server=proxmox");
    if guest == CONTAINER {
        return assert_refused(session, "its address cannot be read (no response");
    }
    session.screen.send("!");
    assert_eq!(leave_shell(&mut session), "-t -- 172.16.100.15");
}

fn connection_refused(guest: &str) {
    let mut session = select_with_address(Session::open(""), guest);
    session.screen.break_glass("testing");
    session.screen.send("!");
    session.screen.wait(PROMPT);
    session.screen.send("255\r");
    session.screen.wait("Press Enter to return");
    session.screen.send("\r");
    session.screen.wait("ssh failed after");
    assert!(session.journal().contains("exit status: 255"));
    assert_eq!(session.verify_journal().0, 0);
}

/// The glass is closed at first, and closes again after a shell.
fn glass(guest: &str) {
    let mut session = select_with_address(Session::open("minutes = 1"), guest);
    session.screen.send("!");
    session.screen.close("Reason?");
    assert_eq!(arguments(&session), None);
    session.screen.break_glass("testing");
    session.screen.send("!");
    leave_shell(&mut session);
    session.screen.wait_absent("GLASS OPEN");
    session.screen.send("!");
    session.screen.wait("Reason?");
    assert_eq!(session.journal().matches("\"intent\"").count(), 1);
}

macro_rules! rows {
    ($($name:ident: $guest:ident;)*) => {$(
        mod $name {
            rows!(@ $guest: read_only stopped no_address hung connection_refused glass);
        }
    )*};
    (@ $guest:ident: $($obstacle:ident)*) => {$(
        #[test]
        #[ignore = "waits for real time-outs"]
        fn $obstacle() {
            super::$obstacle(super::$guest);
        }
    )*};
}

rows! {
    container: CONTAINER;
    vm: VM;
}

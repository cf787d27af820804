//! Shells in Proxmox VE guests, with a stand-in for `ssh`.

use super::Session;
use crate::common::pty::{BREAK, Screen, program};

pub const PROMPT: &str = "guest>";

/// Installs an `ssh` that records its arguments, and then exits with the code that is typed.
pub fn install_ssh(session: &Session) {
    let script = format!(
        r#"printf '%s\n' "$@" > "$HOME/arguments"; printf '\033[2J{PROMPT} '; read -r code; printf '\033[2J'; exit "${{code%% *}}""#
    );
    session.script("ssh", &script);
}

/// Returns the arguments of the last `ssh` after the lab's options; `None` if it never ran.
pub fn arguments(session: &Session) -> Option<String> {
    let text = std::fs::read_to_string(session.state.path().join("arguments")).ok()?;
    let own: Vec<&str> = text.lines().skip_while(|line| *line != "-t").collect();
    Some(own.join(" "))
}

/// Waits for the shell, ends it, and returns its arguments.
pub fn leave_shell(session: &mut Session) -> String {
    session.screen.wait(PROMPT);
    session.screen.send("0 private\r");
    session.screen.wait("ssh ended after");
    arguments(session).unwrap()
}

#[test]
fn a_container_is_entered_through_its_host_and_a_vm_by_its_address() {
    let mut session = Session::reading("[ssh.guests]\ngitlab = 'git@gitlab.example'", &[]);
    install_ssh(&session);
    session.screen.row("guests", "213 netbox");
    session.screen.send("!");
    session.screen.wait("213 netbox is not running (stopped)");

    session.screen.row("guests", "210 traefik");
    session.screen.send("!");
    session.screen.wait("Reason?");
    assert_eq!(arguments(&session), None);
    session.screen.send(&format!("a look inside{BREAK}"));
    let entered = "-t -l root -- 172.16.110.101 pct enter 210";
    assert_eq!(leave_shell(&mut session), entered);
    for (guest, expected) in [
        ("215 nautobot", "-t -- 172.16.100.15"),
        ("221 gitlab", "-t -l git -- gitlab.example"),
    ] {
        session.screen.row("guests", guest);
        // The address is read after the list.
        if guest == "215 nautobot" {
            session.screen.wait("172.16.100.15");
        }
        session.screen.send("!");
        assert_eq!(leave_shell(&mut session), expected);
    }
    let journal = session.journal();
    assert_eq!(journal.matches("\"intent\"").count(), 3, "{journal}");
    assert_eq!(journal.matches("exit status: 0").count(), 3, "{journal}");
    assert!(journal.contains(entered) && !journal.contains("private"));
}

#[test]
fn a_missing_ssh_is_reported_before_the_glass() {
    let state = tempfile::tempdir().unwrap();
    let mut command = program(&["--demo"], state.path(), None);
    command.env("PATH", state.path());
    let mut screen = Screen::spawn(command);
    screen.wait("8 LXC");
    screen.row("guests", "210 traefik");
    screen.send("!");
    screen.wait("ssh is not installed (not found in PATH); nothing was run");
}

//! How the console shows the rules that a profile has for typed commands.

use super::Session;
use crate::common::{lines::flat, pty::BREAK};

const GUESTS: &str = "never change a guest";
const NODES: &str = "never log in to a node";

#[test]
fn the_console_names_the_rule_before_the_glass_in_the_dialog_and_in_the_journal() {
    let mut session = Session::open("");
    session.tool("ssh");
    session.screen.send(":ssh node2 sudo touch /etc/a\r");
    session.screen.wait("Reason?");
    session.screen.wait_in_dialog(NODES);
    session.screen.send(&format!("no time{BREAK}"));
    let dialog = flat(&session.screen.read_dialog().replace('│', " "));
    assert!(
        dialog.contains(NODES) && dialog.contains("MachineConfig"),
        "{dialog}"
    );
    session.screen.proceed();
    session.screen.wait("[exit status: 0]");
    let journal = session.journal();
    assert!(
        journal.contains(NODES) && journal.contains("Git way: Git is"),
        "{journal}"
    );

    // The tool need not be installed here.
    session.screen.send(":qm set 215 --cores 8\r");
    session.screen.wait_tray(GUESTS);
    session.screen.wait_tray("Ansible is the source of truth");
}

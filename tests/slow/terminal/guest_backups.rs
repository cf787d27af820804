//! The snapshots and backups of Proxmox VE guests, from the menu.

use super::Session;
use crate::common::{lines::flat, pty::Screen, world::World};

const BACK_UP: &str = "\u{e}";

fn inject_faults(world: &World) {
    for fault in [
        "retention/1/1",
        "guest/211/twin-snapshots",
        "guest/211/volume-included-late",
        "guest/210/volume-excluded",
        "guest/210/fills-storage",
    ] {
        assert!(world.lab.inject_pve_fault(fault), "{fault}");
    }
}

fn shows(screen: &mut Screen, expected: &str) {
    screen.wait_until(expected, |text| {
        flat(&text.replace(['│', '║', '┃'], " ")).contains(expected)
    });
}

fn back_up(screen: &mut Screen, row: &str) {
    screen.row("guests", row);
    screen.choose("back up now");
    screen.wait("▶ vzdump to truenas-nfs");
    screen.send("\r");
}

#[test]
fn a_backup_at_the_retention_limit_is_protected_and_leads_back_to_the_named_snapshot() {
    let mut session = Session::with_setup(inject_faults, "", &[]);
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.row("guests", "211 technitium");
    screen.choose("roll back to snapshot beta");
    shows(screen, "which is not in the last backup");
    screen.wait("ctrl-n to back up now");
    screen.send(BACK_UP);
    screen.wait("▶ vzdump to truenas-nfs");
    screen.send("\r");
    screen.show_details();
    screen.wait_in_dialog("--protected 1");
    shows(screen, "has reached the retention");
    screen.proceed();
    screen.wait_in_dialog("its last backup is 0m old");
    screen.wait("pct rollback 211 beta");
    assert!(!screen.text().contains("lose the data of"));
    screen.close("pct rollback 211 beta");

    back_up(screen, "211 technitium");
    shows(screen, "its limit of 1 protected backup");
    screen.close("protected backup");

    back_up(screen, "210 traefik");
    shows(screen, "mp0 (/srv/mp0) is left out of backups");
    screen.proceed();
    screen.wait_tray("failed: 210 traefik");
    let journal = session.journal();
    assert!(
        journal.contains("No space left on device (backup to storage truenas-nfs)"),
        "{journal}"
    );
    assert!(!journal.contains("tar cpf"), "{journal}");
}

#[test]
fn a_further_protected_backup_counts_those_that_exist() {
    let setup = |world: &World| assert!(world.lab.inject_pve_fault("retention/1/9"));
    let mut session = Session::with_setup(setup, "", &[]);
    let screen = &mut session.screen;
    screen.break_glass("a test");
    back_up(screen, "211 technitium");
    screen.show_details();
    shows(screen, "--notes-template");
    screen.proceed();
    screen.wait_tray("done: 211 technitium");
    screen.wait_absent("lock");
    back_up(screen, "211 technitium");
    shows(screen, "already has 1 protected backup");
    shows(screen, "remove the protection first");
}

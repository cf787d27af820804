//! The console on a Proxmox VE with a slow storage, pending updates and pending settings.

use super::Session;
use crate::common::{lines::flat, world::World};

fn inject_faults(world: &World) {
    for fault in [
        "storage/truenas-nfs/slow/3600",
        "host/updates",
        "guest/215/pending-memory",
    ] {
        assert!(world.lab.inject_pve_fault(fault), "{fault}");
    }
}

#[test]
fn a_slow_storage_is_named_and_holds_up_nothing_else() {
    let mut session = Session::with_setup(inject_faults, "", &["--request-timeout", "0"]);
    let screen = &mut session.screen;
    screen.resize(70, 220);
    screen.wait("still reading the content of storage truenas-nfs");
    screen.wait("Proxmox VE wow-prox1 9.1.2 → 9.1.30, at least 1 package");
    screen.row("guests", "215 nautobot");
    screen.send("\r");
    for expected in [
        "172.16.100.15",
        "storage truenas-nfs was not listed: no response yet",
        "memory 8192",
        "memory 16384",
    ] {
        screen.wait_until(expected, |text| flat(text).contains(expected));
    }
}

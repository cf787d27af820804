//! A maintenance in the lab, from the drain until the VMs are back.

use serde_json::json;

use super::session::Session;
use crate::common::{pty::Screen, skip::is_installed};

const NODE: &str = "/api/v1/nodes/wow-ocp-node3";
const ANNOTATION: &str = "redbutton.io/maintenance";

#[test]
fn a_drain_is_one_row_and_its_end_moves_the_vms_back() {
    let state = tempfile::tempdir().unwrap();
    let mut screen = Screen::open(&["--demo", "--fault", "none"], state.path());
    screen.wait("● all clear");
    screen.break_glass("replace a DIMM");
    screen.row("nodes", "node3");
    screen.choose("drain");
    screen.proceed();
    screen.wait_tray("pods were evicted");
    screen.send("0");
    screen.wait("node3 is in maintenance: \"replace a DIMM\"");
    screen.wait("wait, as expected: ");
    screen.wait("R ends it");
    screen.wait("none open");

    screen.send("R");
    screen.wait_in_dialog("This ends its maintenance");
    screen.proceed();
    screen.wait("2 VMs can move back to node3");
    screen.send("R");
    screen.wait_in_dialog("Both fit on wow-ocp-node3");
    screen.proceed();
    screen.wait_until("both VMs on the node", |text| {
        text.matches("Running  node3").count() == 2
    });
    screen.wait_absent("can move back");
    assert!(!screen.raw.contains(&7));
}

#[test]
fn a_typed_drain_starts_a_maintenance_that_any_uncordon_ends() {
    if !is_installed("kubectl") {
        return;
    }
    let mut session = Session::open("");
    session.screen.break_glass("token=hunter2hunter2 firmware");
    let drain = "kubectl drain wow-ocp-node3 --ignore-daemonsets --delete-emptydir-data";
    session.screen.send(&format!(":{drain}\r"));
    session.screen.proceed();
    let mut other = session.another();
    other.wait("node3 is in maintenance");
    let node = session.get(NODE).unwrap();
    let record = node["metadata"]["annotations"][ANNOTATION]
        .as_str()
        .unwrap();
    assert!(
        record.contains("firmware") && !record.contains("hunter2"),
        "{record}"
    );

    session.patch(NODE, &json!({"spec": {"unschedulable": null}}));
    other.wait_absent("is in maintenance");
}

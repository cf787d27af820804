//! A maintenance in the lab, from the drain until the VMs are back.

use serde_json::{Value, json};

use super::session::Session;
use crate::common::skip::is_installed;

const NODE: &str = "/api/v1/nodes/wow-ocp-node3";
const VMIS: &str = "/apis/kubevirt.io/v1/namespaces/vms/virtualmachineinstances";
const ANNOTATION: &str = "redbutton.io/maintenance";

fn vms_on_the_node(session: &Session) -> usize {
    let vmis = session.list(VMIS);
    let is_there = |vmi: &&Value| vmi["status"]["nodeName"] == "wow-ocp-node3";
    vmis.iter().filter(is_there).count()
}

#[test]
fn a_drain_is_one_row_in_every_console_and_its_end_moves_the_vms_back() {
    let mut session = Session::healthy();
    let vms = vms_on_the_node(&session);
    let mut other = session.another();
    other.wait("● all clear");
    session.screen.break_glass("replace a DIMM");
    session.act("nodes", "node3", "drain", "pods were evicted");
    assert_eq!(vms_on_the_node(&session), 0);
    other.wait("node3 is in maintenance: \"replace a DIMM\"");
    other.wait("drained");
    other.wait("wait, as expected: ");
    other.wait("R ends it");
    assert!(other.text().contains("none open"), "{}", other.text());

    // Its glass is closed.
    other.send("R");
    other.wait_in_dialog("This ends its maintenance");
    other.proceed();
    other.wait(&format!("{vms} VMs can move back to node3"));
    other.send("R");
    other.wait_in_dialog("Both fit on wow-ocp-node3");
    other.proceed();
    other.wait_tray("succeeded");
    session.until("the VMs are back", NODE, |_| {
        vms_on_the_node(&session) == vms
    });
    other.wait_absent("can move back");
    assert!(!other.raw.contains(&7));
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

//! A drain that a PDB blocks, a reboot and the end of the maintenance. It needs a node of its own.

use super::{
    Node,
    day::{expect_entries, notices, open_quiet, power},
    eventually, with_whole_node,
};
use crate::common::pty::Screen;

const ROW: &str = "node1 is in maintenance: \"replace a DIMM\"";

fn assert_quiet(console: &mut Screen) {
    assert_eq!(notices(console), [""; 0], "{}", console.text());
    assert!(console.text().contains("none open"), "{}", console.text());
}

#[test]
fn a_maintenance_is_one_entry_and_only_a_real_fault_rings() {
    with_whole_node(|node| {
        let Some(other_machine) = Node::find() else {
            return;
        };
        let _plain = node.deploy("day").ready();
        let guarded = node.deploy("healthy");
        guarded.kubectl(&["scale", "deploy/web", "--replicas=2"]);
        guarded.kubectl(&["rollout", "status", "deploy/web"]);
        let pdb = "create pdb web --selector=app=web --min-available=1";
        guarded.kubectl(&Vec::from_iter(pdb.split(' ')));
        let allowed = "--for=jsonpath={.status.disruptionsAllowed}=1";
        guarded.kubectl(&["wait", "pdb/web", allowed]);
        node.kubectl(&["wait", "pods", "-A", "--all", "--for=condition=Ready"]);
        let mut console = open_quiet(node);
        let mut other = open_quiet(&other_machine);

        console.break_glass("replace a DIMM");
        console.row("nodes", "node1");
        console.choose("drain");
        console.wait_in_dialog("The drain will not finish: no replacement can start");
        console.proceed();
        console.wait_tray("blocked: web-");
        console.send("0");
        other.wait(ROW);
        other.wait("no replacement finds a node");

        power(node, "off");
        other.wait("the node is down");
        power(node, "on");
        other.wait(" pods evicted");
        let restarts = "-o=jsonpath={..restartCount}";
        eventually(
            || match guarded.kubectl(&["get", "pods", restarts]).as_str() {
                "1" => Ok(()),
                found => Err(format!("the restarts are {found}")),
            },
        );
        for (home, screen) in [(node, &mut console), (&other_machine, &mut other)] {
            expect_entries(home.home.path(), screen, &["node1 open"]);
            assert_quiet(screen);
        }

        guarded.apply("maintenance-fault");
        for screen in [&mut console, &mut other] {
            eventually(|| notices(screen).pop().ok_or_else(|| screen.text()));
        }
        guarded.kubectl(&["delete", "daemonset", "agent"]);
        guarded.kubectl(&["delete", "pdb", "web"]);
        console.wait_tray("pods were evicted");
        other.wait("the node is back");

        other.send("R");
        other.wait_in_dialog("This ends its maintenance");
        other.proceed();
        for (home, screen) in [(node, &mut console), (&other_machine, &mut other)] {
            let entries = ["agent removed", "node1 repaired"];
            expect_entries(home.home.path(), screen, &entries);
            screen.wait("● all clear");
            let notices = notices(screen);
            assert!(
                notices.len() == 1 && notices[0].contains("agent"),
                "{notices:?}"
            );
        }
        other.wait("maintenance of node1: \"replace a DIMM\"; 1 reboot; the node is ready");
        assert!(
            !node
                .kubectl(&["get", "node", "node1", "-o=yaml"])
                .contains("redbutton.io")
        );
    });
}

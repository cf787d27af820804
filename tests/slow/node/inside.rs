//! The checks inside real containers, with the tools of busybox and of Debian.

use super::{eventually, faults::Fault, text, with_node};
use crate::common::pty::BREAK;

const FAULTS: &[Fault] = &[
    Fault {
        manifest: "loopback",
        subject: "svc/web",
        cause: "listens-on-loopback",
        fix_at: "Deployment",
        says: "127.0.0.1:8080",
    },
    Fault {
        manifest: "other-port",
        subject: "svc/web",
        cause: "service-target-port-mismatch",
        fix_at: "Service",
        says: "serve 80",
    },
    Fault {
        manifest: "owner",
        subject: "deploy/writer",
        cause: "permission-denied-volume",
        fix_at: "Deployment",
        says: "uid 1000, but /data on its volume belongs to uid 999",
    },
];

#[test]
fn the_checks_confirm_what_the_objects_do_not_show() {
    with_node(|node| {
        let deploy = |fault: &Fault| node.deploy(fault.manifest);
        let namespaces: Vec<_> = FAULTS.iter().map(deploy).collect();
        for (fault, namespace) in FAULTS.iter().zip(namespaces) {
            let diagnose = || namespace.diagnose(&[fault.subject, "--inside"]);
            let cause = eventually(|| fault.found_in(&diagnose()));
            assert_eq!(cause["certainty"], "confirmed", "{cause:#}");
            assert_eq!(cause["evidence"][0]["from"], "probe", "{cause:#}");
        }
    });
}

#[test]
fn names_and_ports_are_checked_in_both_images() {
    with_node(|node| {
        let namespace = node.deploy("addresses").ready();
        let expected = [
            "✔ inside: cache resolves",
            "✔ inside: cache:6379 answers",
            "✖ inside: queue resolves  has no address",
            "✖ inside: cache:81 answers  refuses",
        ];
        for subject in ["deploy/busybox", "deploy/debian"] {
            // kube-proxy and the DNS server learn of the Service a moment later.
            eventually(|| {
                let output = text(&namespace.redbutton(&["diagnose", subject, "--inside"]));
                let has_all = expected.iter().all(|line| output.contains(line));
                has_all.then_some(()).ok_or(output)
            });
        }
    });
}

#[test]
fn an_image_without_a_shell_gets_the_command_that_brings_one() {
    with_node(|node| {
        let namespace = node.deploy("no-shell").ready();
        let output = namespace.redbutton(&["diagnose", "deploy/bare", "--inside"]);
        let advice = "the image has no shell: bring one with `kubectl debug -it";
        assert!(text(&output).contains(advice), "{}", text(&output));
        assert_eq!(output.status.code(), Some(3));
    });
}

#[test]
fn the_key_adds_the_cause_to_the_screen() {
    with_node(|node| {
        let namespace = node.deploy("loopback").ready();
        let mut screen = namespace.console("deploy", "web");
        screen.send("d");
        screen.wait("Checks");
        screen.send("I");
        screen.wait("Reason?");
        screen.send(&format!("no answer{BREAK}"));
        screen.wait("checks inside app: 1 failed");
        screen.wait("listens on 127.0.0.1:8080 only");
        assert_eq!(node.journal("intent")[0]["reason"], "no answer");
    });
}

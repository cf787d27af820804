//! Guests that KubeVirt reports as running and ready, and that do no work.

use redbutton::internal::insight::incidents::Severity;
use serde_json::json;

use super::{
    ROOT, VM, VMI, condition, event, holds, in_state, passed, printed, running, with_disk,
};
use crate::common::cluster::{Cluster, ago};

const BOOT: &str = "[    0.000000] Linux version 6.12.0\nmail login: \n";
const PANIC: &str = "[  812.300000] Kernel panic - not syncing: Attempted to kill init!\n[  812.310000] Call Trace:\n[  812.320000] Kernel Offset: disabled\n";
const OWN_VMI: &str = "VirtualMachineInstance/mail";

/// The VM `mail`, whose pod has this serial log.
fn with_serial(log: &str) -> Cluster {
    let name = "guest-console-log";
    let status =
        json!({"name": name, "ready": true, "state": {"running": {"startedAt": ago(3000)}}});
    let pod = json!({
        "spec": {"initContainers": [{"name": name, "restartPolicy": "Always"}]},
        "status": {"initContainerStatuses": [status]},
    });
    let cluster = running().patch("Pod", "launcher", pod);
    cluster.log_file("launcher/guest-console-log.log", log)
}

fn without_agent(cluster: Cluster) -> Cluster {
    let conditions = ["Ready", "LiveMigratable"].map(holds);
    in_state(cluster, "Running", "Running", &conditions)
}

/// Adds a launcher's log in which the agent has missed a question at each of these ages.
fn missing_questions(cluster: Cluster, ages: impl Iterator<Item = i64>) -> Cluster {
    let message = "Guest agent is not responding: no answer within 5 seconds";
    let record = |age| json!({"component": "virt-launcher", "level": "error", "msg": message, "timestamp": ago(age)});
    let log: String = ages.map(|age| format!("{}\n", record(age))).collect();
    cluster.log_file("launcher/compute.log", &log)
}

#[test]
fn a_panic_is_critical_unless_the_guest_has_booted_again() {
    let panicked = with_serial(&format!("{BOOT}{PANIC}"));
    let cause = panicked.assert_one_incident("guest-panicked", ROOT);
    assert!(
        cause.title.ends_with("panicked: Attempted to kill init!"),
        "{cause:?}"
    );
    let steps = cause.fix.steps.join("\n");
    assert!(
        steps.contains("virtctl console mail") && steps.contains("virtctl restart mail"),
        "{steps}"
    );
    assert_eq!(panicked.scan().incidents[0].severity, Severity::Critical);
    let found = panicked.diagnose(VM, "mail");
    assert!(
        !passed(&found)
            .iter()
            .any(|title| title.contains("desired state"))
    );
    assert!(panicked.diagnose("Pod", "launcher").fault);
    let text = printed(&panicked, &["diagnose", "vm/shop/mail"]);
    assert!(
        text.contains("schedule ● ─ disks ● ─ launch ● ─ boot ✖ ─ agent ○"),
        "{text}"
    );

    with_serial(&format!("{BOOT}{PANIC}{BOOT}")).assert_no_incidents();
}

#[test]
fn a_panic_comes_before_a_disk_that_cannot_migrate() {
    let message = "cannot migrate VMI: PVC spool is not shared";
    let stays = condition(
        "LiveMigratable",
        "False",
        "DisksNotLiveMigratable",
        message,
        900,
    );
    let pinned = |log: &str| {
        let conditions = [holds("Ready"), holds("AgentConnected"), stays.clone()];
        in_state(with_serial(log), "Running", "Running", &conditions).patch(
            VMI,
            "mail",
            json!({"spec": {"evictionStrategy": "LiveMigrate"}}),
        )
    };
    pinned(PANIC).assert_one_incident("guest-panicked", ROOT);
    let healthy = pinned(BOOT);
    healthy.assert_one_incident("not-migratable-rwo", ROOT);
    let cordoned = healthy.patch("Node", "n1", json!({"spec": {"unschedulable": true}}));
    let cause = cordoned.assert_one_incident("not-migratable-rwo", ROOT);
    assert!(cause.fix.summary.contains("n1 is cordoned"), "{cause:?}");
}

#[test]
fn an_agent_that_went_silent_is_a_hang_but_a_busy_one_is_not() {
    let every_five_seconds = |from: i64, to: i64| (to / 5..=from / 5).rev().map(|nth| nth * 5);
    let hung = missing_questions(with_serial(BOOT), every_five_seconds(600, 5));
    let cause = hung.assert_one_incident("guest-hung", ROOT);
    assert!(
        !cause
            .fix
            .steps
            .concat()
            .contains("install qemu-guest-agent"),
        "{cause:?}"
    );

    missing_questions(with_serial(BOOT), every_five_seconds(900, 300)).assert_no_incidents();
    missing_questions(with_serial(BOOT), every_five_seconds(20, 5)).assert_no_incidents();
    let now_and_then = (0..30).rev().map(|nth| 5 + nth * 90);
    missing_questions(with_serial(BOOT), now_and_then).assert_no_incidents();
}

#[test]
fn a_dialog_for_a_dump_knows_that_the_guest_hangs() {
    let restart = [
        "run",
        "--explain",
        "--impact",
        "--",
        "virtctl",
        "restart",
        "mail",
        "-n",
        "shop",
    ];
    let text = printed(&with_serial(PANIC), &restart);
    assert!(text.contains("because its kernel has panicked"), "{text}");
    let text = printed(&with_serial(BOOT), &restart);
    assert!(text.contains("the VM shuts down and boots again"), "{text}");
}

#[test]
fn without_an_agent_the_serial_log_tells_whether_the_guest_has_booted() {
    let blank = with_disk(without_agent(with_serial("")));
    let cause = blank.assert_one_incident("guest-not-booted", ROOT);
    assert!(
        cause.fix.steps[1].contains("PVC spool was empty"),
        "{cause:?}"
    );
    let young = json!({"metadata": {"creationTimestamp": ago(60)}});
    blank.patch(VMI, "mail", young).assert_no_incidents();

    for log in [
        "error: no such partition.\ngrub rescue> \n",
        "You are in emergency mode. After logging in, view the system logs.\nPress Enter to continue\n",
        "BdsDxe: No bootable option or device was found.\n",
    ] {
        without_agent(with_serial(log)).assert_one_incident("guest-boot-failed", ROOT);
        let repaired = without_agent(with_serial(&format!("{log}{BOOT}")));
        let cause = repaired.assert_one_incident("guest-agent-missing", OWN_VMI);
        assert!(
            cause.fix.summary.contains("install qemu-guest-agent"),
            "{cause:?}"
        );
    }

    let installed = json!({"status": {"guestOSInfo": {"prettyName": "Debian"}}});
    let stopped = without_agent(with_serial("")).patch(VMI, "mail", installed);
    let cause = stopped.assert_one_incident("guest-agent-missing", OWN_VMI);
    assert!(cause.title.contains("has answered before"), "{cause:?}");
    assert!(
        !cause
            .fix
            .steps
            .concat()
            .contains("install qemu-guest-agent"),
        "{cause:?}"
    );
}

/// Adds `count` former VMIs that ran for 40 seconds each, the last until `age` seconds ago. Each has
/// the events `ending`.
fn rounds(count: i64, age: i64, ending: &[(&str, &str, &str)]) -> Cluster {
    (0..count).fold(running(), |cluster, nth| {
        let uid = format!("old-{nth}");
        let ended = age + nth * 60;
        let cluster = event(cluster, &uid, ended + 40, ("Normal", "Started", "started."));
        ending
            .iter()
            .fold(cluster, |cluster, one| event(cluster, &uid, ended, *one))
    })
}

#[test]
fn a_guest_that_keeps_ending_by_itself_is_a_loop() {
    let shut_down = (
        "Normal",
        "Stopped",
        "The VirtualMachineInstance was shut down.",
    );
    let looping = rounds(4, 20, &[shut_down]);
    let cause = looping.assert_one_incident("guest-powers-off", ROOT);
    assert!(cause.title.contains("4 instances within 3m"), "{cause:?}");
    let gone = condition("Ready", "False", "VMINotExists", "no VMI", 2);
    let status = json!({"status": {"printableStatus": "Stopped", "conditions": [gone]}});
    let between = looping.without(VMI, "mail").without("Pod", "launcher");
    let between = between.patch(VM, "mail", status);
    between.assert_one_incident("guest-powers-off", ROOT);
    let halted = json!({"spec": {"runStrategy": "Halted"}});
    between.patch(VM, "mail", halted).assert_no_incidents();

    let crashed = ("Warning", "Stopped", "The VirtualMachineInstance crashed.");
    rounds(3, 20, &[crashed]).assert_one_incident("guest-keeps-crashing", ROOT);

    let asked = ("Normal", "ShuttingDown", "Signaled Graceful Shutdown");
    rounds(4, 20, &[asked, shut_down]).assert_no_incidents();
    rounds(2, 20, &[shut_down]).assert_no_incidents();
    rounds(4, 900, &[shut_down]).assert_no_incidents();

    let created = (
        "Normal",
        "SuccessfulCreate",
        "Created virtual machine pod former",
    );
    let about = json!({"kind": "Pod", "namespace": "shop", "name": "former"});
    let message = "Container compute failed liveness probe";
    let killing = json!({"involvedObject": about, "type": "Normal", "reason": "Killing", "message": message, "lastTimestamp": ago(25)});
    let probe = json!({"livenessProbe": {"tcpSocket": {"port": 22}}});
    rounds(3, 20, &[created, asked, shut_down])
        .patch(
            "VirtualMachine",
            "mail",
            json!({"spec": {"template": {"spec": probe}}}),
        )
        .add("v1", "Event", "former.killing", killing)
        .assert_one_incident("guest-fails-probe", ROOT);
}

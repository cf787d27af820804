//! VMs whose QEMU does not start, ends, or pauses the guest for a disk.

use serde_json::{Value, json};

use super::{
    ROOT, VM, VMI, condition, event, holds, in_state, printed, running, screen_after, with_disk,
};
use crate::common::cluster::{Cluster, ago};

const REFUSED: &str =
    r#"cannot detect vm "mail", err: dial unix /proc/self/fd/38: connect: connection refused"#;
const CRASHED: (&str, &str, &str) = ("Warning", "Stopped", "The VirtualMachineInstance crashed.");

/// A VM in a crash loop. Each list has the errors of one attempt.
fn looping(attempts: &[&[&str]]) -> Cluster {
    let failure = json!({"consecutiveFailCount": attempts.len(), "retryAfterTimestamp": ago(-90)});
    let status =
        json!({"status": {"printableStatus": "CrashLoopBackOff", "startFailure": failure}});
    let stopped = with_disk(running())
        .without(VMI, "mail")
        .without("Pod", "launcher");
    let mut cluster = stopped.patch(VM, "mail", status);
    let mut age = 900;
    for (nth, errors) in attempts.iter().enumerate() {
        let errors = errors.iter().map(|error| ("Warning", "SyncFailed", *error));
        for one in errors.chain([CRASHED]) {
            age -= 60;
            cluster = event(cluster, &format!("old-{nth}"), age, one);
        }
    }
    cluster
}

#[test]
fn the_first_error_of_the_last_attempt_is_the_cause() {
    let slow =
        "command SyncVMI: rpc error: code = DeadlineExceeded desc = context deadline exceeded";
    let attempts: [&[&str]; 2] = [
        &["an error that was repaired", REFUSED],
        &[
            slow,
            "the moon is in the way",
            "the launcher has left",
            REFUSED,
        ],
    ];
    let cause = looping(&attempts).assert_one_incident("vm-crashed", ROOT);
    assert!(
        cause.title.ends_with("2 times: the moon is in the way"),
        "{cause:?}"
    );

    let small = "preparing host-disks failed: unable to create /var/run/kubevirt-private/vmi-disks/root/disk.img, not enough space, demanded size 2147483648 B is bigger than available space 104857600 B";
    let cause = looping(&[&[small, REFUSED], &[small, REFUSED]])
        .assert_one_incident("vm-disk-too-small", "PersistentVolumeClaim/spool");
    assert!(
        cause.title.contains("takes 2 Gi, and 100 Mi is free"),
        "{cause:?}"
    );
}

#[test]
fn a_crashed_vm_is_listed_as_crashed_and_can_be_started() {
    let ended = |phase: &str| {
        in_state(running(), "Stopped", phase, &[])
            .patch(VM, "mail", json!({"spec": {"runStrategy": "Manual"}}))
            .without("Pod", "launcher")
    };
    let uid = running().object(VMI, "mail")["metadata"]["uid"].clone();
    let uid = uid.as_str().unwrap();
    let mut crashed = ended("Failed");
    for (age, one) in [
        (3000, ("Normal", "Started", "started.")),
        (
            2000,
            ("Warning", "SyncFailed", "an error that it has outlived"),
        ),
        (30, CRASHED),
    ] {
        crashed = event(crashed, uid, age, one);
    }
    let cause = crashed.assert_one_incident("vm-crashed", ROOT);
    assert!(cause.title.ends_with("VM mail has crashed"), "{cause:?}");
    assert!(
        cause.fix.summary.contains("virtctl start mail -n shop"),
        "{cause:?}"
    );
    let list = screen_after(&crashed, ":vms<enter>");
    assert!(
        list.contains("Crashed") && !list.contains("Stopped"),
        "{list}"
    );
    let list = screen_after(&ended("Succeeded"), ":vms<enter>");
    assert!(
        list.contains("Stopped") && !list.contains("Crashed"),
        "{list}"
    );
}

fn record(component: &str, age: i64, message: &str, reason: &str) -> Value {
    let uid = "0b6c5a1e-7a43-4a0e-9f51-3c2d1e0f9a87";
    json!({"component": component, "level": "error", "msg": message, "name": "mail", "namespace": "shop", "reason": reason, "timestamp": ago(age), "uid": uid})
}

#[test]
fn an_error_in_the_log_of_a_launcher_counts_only_until_the_guest_runs() {
    let no_kvm = record(
        "virt-launcher",
        2000,
        "Failed to start",
        "Unable to open /dev/kvm: No such file or directory",
    );
    let logging = |cluster: Cluster| {
        cluster.log_file("launcher/compute.log", &format!("{no_kvm}\n").repeat(12))
    };
    logging(running()).assert_no_incidents();
    let waiting = logging(in_state(running(), "Starting", "Scheduled", &[]));
    waiting.assert_one_incident("kvm-unavailable", ROOT);
    let emulated =
        json!({"name": "compute", "resources": {"requests": {"devices.kubevirt.io/tun": "1"}}});
    let found = waiting.patch(
        "Pod",
        "launcher",
        json!({"spec": {"containers": [emulated]}}),
    );
    let found = found.diagnose(VM, "mail");
    assert!(
        found.fault
            && found
                .causes
                .iter()
                .all(|cause| cause.id != "kvm-unavailable")
    );
}

#[test]
fn a_record_of_virt_handler_is_evidence_for_its_vm() {
    let failed = "Synchronizing the VirtualMachineInstance failed.";
    let records = (1..20)
        .rev()
        .map(|nth| record("virt-handler", nth * 5, failed, "the moon is in the way"));
    let log: String = records.map(|record| format!("{record}\n")).collect();
    let logging = |cluster: Cluster| {
        cluster
            .application("virt-handler", json!([]))
            .log("virt-handler", &log)
    };
    logging(running()).assert_no_incidents();
    let waiting = logging(in_state(running(), "Starting", "Scheduled", &[]));
    let cause = waiting.assert_one_incident("unexplained", "VirtualMachineInstance/mail");
    assert!(cause.title.ends_with("the moon is in the way"), "{cause:?}");
}

#[test]
fn a_full_disk_and_its_paused_vm_are_one_incident() {
    let paused = condition(
        "Paused",
        "True",
        "PausedIOError",
        "low-level IO error detected",
        30,
    );
    let paused = in_state(
        with_disk(running()),
        "Paused",
        "Running",
        &[holds("AgentConnected"), paused],
    );
    let cause = paused
        .clone()
        .using("spool", 100)
        .assert_one_incident("disk-full", "PersistentVolumeClaim/spool");
    assert!(cause.title.ends_with("so VM mail is paused"), "{cause:?}");
    let steps = &cause.fix.steps;
    assert!(
        steps[0].starts_with("Add space") && steps[1].contains("virtctl unpause vm mail"),
        "{steps:?}"
    );
    let unpause = [
        "run",
        "--explain",
        "--impact",
        "--",
        "virtctl",
        "unpause",
        "vm",
        "mail",
        "-n",
        "shop",
    ];
    let text = printed(&paused.clone().using("spool", 100), &unpause);
    assert!(text.contains("PVC spool is still 100% full"), "{text}");

    let has_room = paused.using("spool", 40);
    has_room.assert_one_incident("vmi-paused-io-error", "VirtualMachineInstance/mail");
    let text = printed(&has_room, &unpause);
    assert!(
        text.contains("if its storage is still full or unreachable"),
        "{text}"
    );
}

//! KubeVirt VMs: one incident for each fault, and none for a pause or a restart.

mod constraints;
mod guests;
mod launch;

use redbutton::internal::{
    domain::Key,
    insight::diagnosis::{CheckResult, Diagnosis},
    sources::dump,
};
use serde_json::{Value, json};

use crate::common::{
    cluster::{Cluster, ago, owned_by},
    render::drawn,
    screen::{app_on, press, theme},
};

const VM: &str = "VirtualMachine";
const VMI: &str = "VirtualMachineInstance";
const MIGRATION: &str = "VirtualMachineInstanceMigration";
const ROOT: &str = "VirtualMachine/mail";

fn condition(kind: &str, status: &str, reason: &str, message: &str, seconds: i64) -> Value {
    json!({"type": kind, "status": status, "reason": reason, "message": message, "lastTransitionTime": ago(seconds)})
}

fn holds(kind: &str) -> Value {
    condition(kind, "True", "", "", 3000)
}

/// The VM `mail`, which runs on `n1` in the pod `launcher`.
pub fn running() -> Cluster {
    let spec = json!({"domain": {"devices": {}, "memory": {"guest": "40Gi"}}});
    let conditions = ["Ready", "LiveMigratable", "AgentConnected"].map(holds);
    let vm = json!({
        "spec": {"runStrategy": "Always", "template": {"spec": spec}},
        "status": {"printableStatus": "Running", "conditions": conditions},
    });
    let vmi = json!({"spec": spec, "status": {"phase": "Running", "nodeName": "n1", "conditions": conditions}});
    let pod = json!({
        "metadata": {"labels": {"kubevirt.io": "virt-launcher", "vm.kubevirt.io/name": "mail"}},
        "spec": {"nodeName": "n1", "restartPolicy": "Never", "containers": [{"name": "compute"}]},
        "status": {
            "phase": "Running", "conditions": [holds("Ready")],
            "containerStatuses": [{"name": "compute", "ready": false, "state": {"running": {"startedAt": ago(3000)}}}],
        },
    });
    Cluster::healthy()
        .add("kubevirt.io/v1", VM, "mail", vm)
        .add("kubevirt.io/v1", VMI, "mail", vmi)
        .patch(VMI, "mail", owned_by(VM, "mail"))
        .add("v1", "Pod", "launcher", pod)
        .patch("Pod", "launcher", owned_by(VMI, "mail"))
}

/// Sets the status of the VM, and the phase of its VMI. Both get the conditions.
fn in_state(cluster: Cluster, status: &str, phase: &str, conditions: &[Value]) -> Cluster {
    let vm = json!({"status": {"printableStatus": status, "conditions": conditions}});
    let vmi = json!({"status": {"phase": phase, "conditions": conditions}});
    cluster.patch(VM, "mail", vm).patch(VMI, "mail", vmi)
}

fn without_instance(status: Value) -> Cluster {
    let cluster = running().without(VMI, "mail").without("Pod", "launcher");
    cluster.patch(VM, "mail", json!({"status": status}))
}

/// Adds an event about the VMI of `mail` with this UID, which occurred once.
fn event(
    cluster: Cluster,
    uid: &str,
    seconds: i64,
    (kind, reason, message): (&str, &str, &str),
) -> Cluster {
    let about = json!({"kind": VMI, "namespace": "shop", "name": "mail", "uid": uid});
    let body = json!({
        "involvedObject": about, "type": kind, "reason": reason, "message": message, "count": 1,
        "firstTimestamp": ago(seconds), "lastTimestamp": ago(seconds),
    });
    cluster.add(
        "v1",
        "Event",
        &format!("mail.{uid}.{seconds}.{reason}"),
        body,
    )
}

/// Gives the VM, its VMI and its pod the disk `root` on the PVC `spool`.
fn with_disk(cluster: Cluster) -> Cluster {
    let volumes =
        json!({"volumes": [{"name": "root", "persistentVolumeClaim": {"claimName": "spool"}}]});
    cluster
        .patch(VM, "mail", json!({"spec": {"template": {"spec": volumes}}}))
        .patch(VMI, "mail", json!({"spec": volumes}))
        .patch("Pod", "launcher", json!({"spec": volumes}))
        .add(
            "v1",
            "PersistentVolumeClaim",
            "spool",
            json!({"status": {"phase": "Bound"}}),
        )
}

/// Returns the screen after these keys.
fn screen_after(cluster: &Cluster, keys: &str) -> String {
    let folder = tempfile::tempdir().unwrap();
    cluster.write(folder.path());
    let mut app = app_on(dump::read(folder.path()).unwrap(), theme("dark"));
    press(&mut app, keys);
    drawn(&mut app, 200, 60)
}

/// Returns what `redbutton` prints for a dump of the cluster.
fn printed(cluster: &Cluster, arguments: &[&str]) -> String {
    let folder = tempfile::tempdir().unwrap();
    cluster.write(folder.path());
    let home = tempfile::tempdir().unwrap();
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_redbutton"))
        .env_clear()
        .env("HOME", home.path())
        .arg("--dump")
        .arg(folder.path())
        .args(["--now", &ago(0)])
        .args(arguments)
        .output()
        .unwrap();
    String::from_utf8(output.stdout).unwrap()
}

fn passed(found: &Diagnosis) -> Vec<&str> {
    let checks = found.checks.iter();
    let passed = checks.filter(|check| check.result == CheckResult::Pass);
    passed.map(|check| &*check.title).collect()
}

#[test]
fn a_pause_or_a_restart_is_no_incident() {
    running().assert_no_incidents();
    let paused = |reason: &str, message: &str| {
        let not_ready = condition("Ready", "False", "ReadinessGatesNotReady", "", 900);
        let conditions = [condition("Paused", "True", reason, message, 900)];
        let pod = json!({"status": {"conditions": [not_ready]}});
        in_state(running(), "Paused", "Running", &conditions).patch("Pod", "launcher", pod)
    };
    paused("PausedByUser", "paused by user").assert_no_incidents();
    paused("PausedIOError", "low-level IO error detected")
        .assert_one_incident("vmi-paused-io-error", "VirtualMachineInstance/mail");

    let stopped = |seconds: i64, requests: Value| {
        let gone = condition("Ready", "False", "VMINotExists", "no VMI", seconds);
        without_instance(
            json!({"printableStatus": "Stopped", "conditions": [gone], "stateChangeRequests": requests}),
        )
    };
    stopped(5, json!([])).assert_no_incidents();
    stopped(900, json!([{"action": "Start"}])).assert_no_incidents();
    stopped(900, json!([])).assert_one_incident("unexplained", ROOT);
}

#[test]
fn a_crash_loop_quotes_the_events_of_deleted_instances() {
    let failure = json!({"consecutiveFailCount": 6, "retryAfterTimestamp": ago(-90)});
    let cluster =
        without_instance(json!({"printableStatus": "CrashLoopBackOff", "startFailure": failure}))
            .warning(
                VMI,
                "mail",
                "SyncFailed",
                "the emulator ended before its monitor was up",
            )
            .patch(
                "Event",
                "mail.SyncFailed",
                json!({"involvedObject": {"uid": "gone"}}),
            );
    let cause = cluster.assert_one_incident("vm-crashed", ROOT);
    assert!(cause.title.contains("6 times: the emulator"), "{cause:?}");
    let retry = format!("6 failed starts in a row; next retry at {}", ago(-90));
    assert!(cause.evidence.iter().any(|item| item.quote == retry));
    let halted =
        json!({"spec": {"runStrategy": "Halted"}, "status": {"printableStatus": "Stopped"}});
    cluster.patch(VM, "mail", halted).assert_no_incidents();
}

#[test]
fn a_failed_instance_and_its_pod_are_one_incident() {
    let ended =
        json!({"name": "compute", "state": {"terminated": {"exitCode": 2, "reason": "Error"}}});
    let pod =
        json!({"status": {"phase": "Failed", "conditions": [], "containerStatuses": [ended]}});
    let ended = |phase: &str| {
        in_state(running(), "Stopped", phase, &[])
            .patch(VM, "mail", json!({"spec": {"runStrategy": "Manual"}}))
            .patch("Pod", "launcher", pod.clone())
    };
    ended("Failed").assert_one_incident("vm-crashed", ROOT);
    ended("Succeeded").assert_no_incidents();
}

#[test]
fn a_vm_that_cannot_start_is_one_incident_with_its_own_condition() {
    let pending = |status: &str, message: &str| {
        let conditions = [condition("Synchronized", "False", "Failed", message, 900)];
        in_state(running(), status, "Pending", &conditions).without("Pod", "launcher")
    };
    let stuck = pending("Starting", "the moon is in the way");
    let cause = stuck.assert_one_incident("unexplained", ROOT);
    assert!(cause.title.ends_with("in the way"), "{cause:?}");
    assert_eq!(passed(&stuck.diagnose(VM, "mail")), [""; 0]);

    let volumes =
        json!({"volumes": [{"name": "root", "persistentVolumeClaim": {"claimName": "spool"}}]});
    let other = json!({"status": {"phase": "Bound"}});
    let cause = pending(
        "ErrorPvcNotFound",
        "PVC shop/spool does not exist, waiting for it",
    )
    .patch(VM, "mail", json!({"spec": {"template": {"spec": volumes}}}))
    .patch(VMI, "mail", json!({"spec": volumes}))
    .add("v1", "PersistentVolumeClaim", "other", other)
    .assert_one_incident("pvc-missing", ROOT);
    assert!(
        cause.title.contains("mail refers to PVC spool,"),
        "{cause:?}"
    );

    let message = r#"virtualmachinepreferences.instancetype.kubevirt.io "tiny" not found"#;
    let failure = condition("Failure", "True", "FailedFindPreference", message, 5);
    without_instance(json!({"printableStatus": "Stopped", "conditions": [failure]}))
        .assert_one_incident("vm-instancetype-missing", ROOT);
}

/// The VM's pod requests 40Gi and 512Mi of overhead, on a node of 32Gi.
fn too_large(conditions: &[Value]) -> Cluster {
    let message = "0/1 nodes are available: 1 Insufficient memory.";
    let unscheduled = condition("PodScheduled", "False", "Unschedulable", message, 900);
    let container = json!({"name": "compute", "resources": {"requests": {"memory": "41472Mi"}}});
    let pod = json!({
        "spec": {"nodeName": null, "containers": [container]},
        "status": {"phase": "Pending", "conditions": [unscheduled], "containerStatuses": []},
    });
    in_state(running(), "ErrorUnschedulable", "Scheduling", conditions)
        .patch("Pod", "launcher", pod)
}

#[test]
fn memory_advice_leaves_room_for_the_launcher_and_ends_with_a_restart() {
    let cause = too_large(&[]).assert_one_incident("insufficient-memory", ROOT);
    let advice = "spec.template.spec.domain.memory.guest of VirtualMachine mail to 32256Mi";
    assert!(cause.fix.summary.contains(advice), "{cause:?}");

    let lowered = |memory: &str| {
        let spec = json!({"domain": {"memory": {"guest": memory}}});
        too_large(&[holds("RestartRequired")]).patch(
            VM,
            "mail",
            json!({"spec": {"template": {"spec": spec}}}),
        )
    };
    let cause = lowered("32256Mi").assert_one_incident("restart-needed", ROOT);
    assert!(cause.fix.summary.contains("virtctl restart mail -n shop"));
    lowered("32Gi").assert_one_incident("insufficient-memory", ROOT);
}

#[test]
fn a_required_restart_shows_in_the_diagnosis_the_table_and_the_details() {
    let conditions = [holds("Ready"), holds("RestartRequired")];
    let cluster = running().patch(VM, "mail", json!({"status": {"conditions": conditions}}));
    cluster.assert_no_incidents();
    let found = cluster.diagnose(VM, "mail");
    assert!(!found.fault && found.causes[0].id == "restart-needed");
    assert!(running().diagnose(VM, "mail").causes.is_empty());

    for (keys, words) in [
        (":vms<enter>", "Running, restart required"),
        (":vms<enter><enter>", "RestartRequired"),
    ] {
        let screen = screen_after(&cluster, keys);
        assert!(screen.contains(words), "{screen}");
    }
}

#[test]
fn a_vm_without_a_topology_has_the_cpus_of_its_resources() {
    for (domain, vcpus) in [
        (json!({"resources": {"requests": {"cpu": "2500m"}}}), 3),
        (
            json!({"resources": {"requests": {"cpu": 1}, "limits": {"cpu": 6}}}),
            6,
        ),
        (
            json!({"cpu": {"cores": 2}, "resources": {"requests": {"cpu": 6}}}),
            2,
        ),
    ] {
        let patch = json!({"spec": {"template": {"spec": {"domain": domain}}}});
        running().patch(VM, "mail", patch).with_case(|case| {
            let vm = case.inventory.vms.get(&Key::new("shop", "mail")).unwrap();
            assert_eq!(vm.spec.vcpus(), vcpus);
        });
    }
}

fn migrated(cluster: Cluster, seconds: i64, phase: &str, state: Value) -> Cluster {
    let body = json!({
        "metadata": {"creationTimestamp": ago(seconds)},
        "spec": {"vmiName": "mail"}, "status": {"phase": phase, "migrationState": state},
    });
    cluster.add(
        "kubevirt.io/v1",
        MIGRATION,
        &format!("move-{seconds}"),
        body,
    )
}

#[test]
fn failed_migrations_are_counted_and_quoted_until_one_succeeds() {
    let failure = json!({"failed": true, "failureReason": "the target hung up"});
    let failed = migrated(running(), 900, "Failed", failure.clone());
    let failed = migrated(failed, 600, "Failed", failure).warning(
        MIGRATION,
        "move-600",
        "FailedMigration",
        "the source gave up",
    );
    let cause = failed.assert_one_incident("vm-migration-failed", "VirtualMachineInstance/mail");
    assert_eq!(
        cause.title,
        "shop: mail: 2 migrations failed: the target hung up"
    );
    assert!(failed.diagnose(MIGRATION, "move-600").fault);
    migrated(failed, 300, "Succeeded", json!({})).assert_no_incidents();
    let cancelled = json!({"failed": true, "abortRequested": true, "failureReason": "aborted"});
    migrated(running(), 600, "Failed", cancelled).assert_no_incidents();
}

#[test]
fn an_evicted_vm_that_waits_for_another_controller_holds_up_a_drain() {
    let vmi =
        json!({"spec": {"evictionStrategy": "External"}, "status": {"evacuationNodeName": "n1"}});
    let evicted = running().patch(VMI, "mail", vmi);
    evicted.assert_no_incidents();
    let note = &evicted.diagnose(VM, "mail").causes[0];
    assert!(note.title.contains("waits for another controller"));
    evicted
        .patch("Node", "n1", json!({"spec": {"unschedulable": true}}))
        .assert_one_incident("vm-evacuation-external", "VirtualMachineInstance/mail");
}

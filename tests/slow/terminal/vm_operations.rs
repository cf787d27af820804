//! Cancelling a migration, forcing a stop, restarting a guest that cannot shut down, and taking and
//! restoring a snapshot of a VM.

use serde_json::{Value, json};

use super::Session;
use crate::{
    common::pty::{REFUSED, Screen, is_answerable},
    support::kubevirt::{
        INSTANCES, MIGRATIONS, SNAPSHOTS, SUBRESOURCES, VMS, migration, snapshot, vm,
    },
};

const PVCS: &str = "/api/v1/namespaces/vms/persistentvolumeclaims";
const UNPAUSE_FIRST: &str = "\u{14}";
const KUBEVIRTS: &str = "/apis/kubevirt.io/v1/namespaces/vms/kubevirts";
const BACK_UP_NOW: &str = "\u{e}";

/// Chooses an entry of the menu, and then its way unless the list is skipped.
fn choose(screen: &mut Screen, entry: &str, way: &str) {
    let selected = format!("▶ {way}");
    screen.choose(entry);
    screen.wait_until("the way or its dialog", |text| {
        text.contains(&selected) || is_answerable(text) || text.contains(REFUSED)
    });
    if screen.text().contains(&selected) {
        screen.send("\r");
    }
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "no `{part}` in {text}");
    }
}

/// Confirms the dialog. Returns the journalled intent, which has the dialog's lines, and the outcome.
fn confirm(session: &mut Session) -> (String, String) {
    let file = session.file_path("journal/journal.jsonl");
    let records = |kind: &str| -> Vec<String> {
        let journal = std::fs::read_to_string(&file).unwrap_or_default();
        let kind = format!("\"kind\":\"{kind}\"");
        let lines = journal.lines().filter(|line| line.contains(&kind));
        lines.map(str::to_owned).collect()
    };
    let before = records("outcome").len();
    session.screen.proceed();
    let has_ended = |_: &str| records("outcome").len() > before;
    session.screen.wait_until("the outcome", has_ended);
    let [intent, outcome] = ["intent", "outcome"].map(|kind| records(kind).remove(before));
    (intent, outcome)
}

fn until_status(session: &Session, name: &str, status: &str) {
    session.until(status, &format!("{VMS}/{name}"), |vm| {
        vm.unwrap()["status"]["printableStatus"] == status
    });
}

/// Gives `ledger` these disks from DataVolume templates, and one on a PVC of its own.
fn with_disks(disks: &[&str]) -> Value {
    let mut volumes =
        vec![json!({"name": "archive", "persistentVolumeClaim": {"claimName": "archive"}})];
    let mut templates = Vec::new();
    for disk in disks {
        let name = format!("ledger-{disk}");
        volumes.push(json!({"name": disk, "dataVolume": {"name": name}}));
        templates.push(json!({"metadata": {"name": name}, "spec": {"source": {"blank": {}}, "storage": storage()}}));
    }
    json!({"spec": {"dataVolumeTemplates": templates, "template": {"spec": {"volumes": volumes}}}})
}

fn storage() -> Value {
    json!({"storageClassName": "lvms-vg1", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "2Gi"}}})
}

fn cancel_a_migration(session: &mut Session) {
    session.control("kubevirt/vms/ferry/migration-hangs");
    until_status(session, "ferry", "Running");
    let vmi = format!("{INSTANCES}/ferry");
    let node = session.get(&vmi).unwrap()["status"]["nodeName"].clone();
    session.create(MIGRATIONS, migration("ferry"));
    until_status(session, "ferry", "Migrating");
    session.screen.row("vms", "ferry");
    choose(
        &mut session.screen,
        "cancel the migration",
        "delete the migration",
    );
    // KubeVirt writes the status of a migrating VM at any time, which is no edit.
    session.screen.read_dialog();
    let status = json!({"status": {"desiredGeneration": 1}});
    session.patch(&format!("{VMS}/ferry/status"), &status);
    let (dialog, outcome) = confirm(session);
    assert_has(
        &dialog,
        &["delete vmim ferry-", "unless the migration completes first"],
    );
    let running = format!("is Running on {}", node.as_str().unwrap());
    assert_has(
        &outcome,
        &["done: migration ferry-", "was cancelled", &running],
    );
    let state = &session.get(&vmi).unwrap()["status"]["migrationState"];
    assert_eq!(state["abortStatus"], "Succeeded");
}

fn force_a_hanging_stop(session: &mut Session) {
    session.control("kubevirt/vms/ferry/shutdown-hangs");
    let stop = format!("{SUBRESOURCES}/virtualmachines/ferry/stop");
    session.call("PUT", &stop, &json!({}));
    session.screen.wait("Stopping");
    choose(&mut session.screen, "force a stop", "power off");
    let (dialog, outcome) = confirm(session);
    assert_has(
        &dialog,
        &[
            "--grace-period=0",
            "does not shut down, because the stop is forced",
        ],
    );
    assert_has(&outcome, &["done: vm/vms/ferry is Stopped"]);
    assert_eq!(session.get(&format!("{INSTANCES}/ferry")), None);
}

fn take_a_snapshot(session: &mut Session) {
    const GATE: &str = "kubevirt/no-snapshots";
    until_status(session, "ledger", "Running");
    session.control(GATE);
    session.screen.row("vms", "ledger");
    session.screen.send("x");
    session.screen.wait("restore the VM");
    // The tray has these words too, but without a tier.
    let is_entry = |line: &str| line.contains("cancel the migration") && line.contains('▲');
    let menu = session.screen.text();
    assert!(!menu.lines().any(is_entry), "{menu}");
    session.screen.close("restore the VM");
    choose(
        &mut session.screen,
        "snapshot the VM",
        "VirtualMachineSnapshot",
    );
    session.screen.wait("virtualmachinesnapshot-validator");
    session.screen.close(REFUSED);
    session
        .runtime
        .block_on(session.world.control("DELETE", GATE));
    choose(
        &mut session.screen,
        "snapshot the VM",
        "VirtualMachineSnapshot",
    );
    let (dialog, outcome) = confirm(session);
    assert_has(
        &dialog,
        &["takes a snapshot of disk root", "has no agent to freeze"],
    );
    assert_has(
        &outcome,
        &["done: ", "the disks archive, root", "(NoGuestAgent)"],
    );
}

fn restore_over_a_new_disk(session: &mut Session) {
    let path = format!("{VMS}/ledger");
    session.screen.choose("restore the VM");
    session.screen.wait("VM vms/ledger must be stopped first");
    session.screen.close("This is not possible");
    let mut patch = with_disks(&["root", "logs"]);
    patch["spec"]["runStrategy"] = json!("Halted");
    session.patch(&path, &patch);
    until_status(session, "ledger", "Stopped");
    // A change is stopped if the console learns more about its volumes while the dialog is open.
    session.screen.row("pvc", "ledger-root");
    session.screen.wait("proven: ");
    session.screen.row("pv", "ledger-logs");
    session.screen.row("pvc", "ledger-logs");
    session.screen.wait("Bound");
    session.screen.row("vms", "ledger");
    session.screen.wait("Stopped");
    choose(&mut session.screen, "restore the VM", "ledger-");

    // The disk that no snapshot holds can be backed up first.
    session.screen.read_dialog();
    session.screen.send(BACK_UP_NOW);
    session.screen.close("▶ VolumeSnapshot");
    session.screen.close("Proceed?");

    choose(&mut session.screen, "restore the VM", "ledger-");
    let (dialog, outcome) = confirm(session);
    assert_has(
        &dialog,
        &[
            "lose the data of ledger",
            "PVC vms/ledger-logs: no backup",
            "PVC vms/ledger-root: backup proven",
            "PVC vms/archive and its data stay",
        ],
    );
    let deleted = "Deleted DataVolumes: ledger-root, ledger-logs";
    assert_has(&outcome, &["done: ", "Disk root is PVC restore-", deleted]);
    for name in ["ledger-root", "ledger-logs"] {
        session.until("the old PVC", &format!("{PVCS}/{name}"), |pvc| {
            pvc.is_none()
        });
    }
    assert!(session.get(&format!("{PVCS}/archive")).is_some());
    let spec = &session.get(&path).unwrap()["spec"];
    assert_eq!(spec["dataVolumeTemplates"].as_array().unwrap().len(), 1);
    assert_eq!(spec["runStrategy"], "Halted");
}

#[test]
fn a_migration_is_cancelled_a_stop_is_forced_and_a_snapshot_is_restored() {
    let mut session = Session::open("");
    session.create(VMS, vm("ferry", "Always"));
    session.control("kubevirt/vms/ledger/no-agent");
    session.create(
        PVCS,
        json!({"metadata": {"name": "archive"}, "spec": storage()}),
    );
    session.create(VMS, vm("ledger", "Halted"));
    let mut patch = with_disks(&["root"]);
    patch["spec"]["runStrategy"] = json!("Always");
    session.patch(&format!("{VMS}/ledger"), &patch);
    // The outcomes in the tray must leave room for the details of a PVC.
    session.screen.resize(60, 120);
    session.screen.break_glass("a test");
    cancel_a_migration(&mut session);
    force_a_hanging_stop(&mut session);
    take_a_snapshot(&mut session);
    restore_over_a_new_disk(&mut session);
    assert_eq!(session.verify_journal().0, 0);
}

/// Creates the stopped VM `ledger`, which an Application with self-heal manages, and its snapshot
/// `before`. Returns its PVCs, each with its PV.
fn managed_vm(session: &mut Session, kubevirt: &str) -> [(&'static str, String); 3] {
    session.create(
        PVCS,
        json!({"metadata": {"name": "archive"}, "spec": storage()}),
    );
    session.create(VMS, vm("ledger", "Halted"));
    let mut patch = with_disks(&["root"]);
    patch["spec"]["dataVolumeTemplates"][0]["spec"]["storage"]["storageClassName"] =
        json!("truenas-nfs");
    patch["metadata"] = json!({"annotations": {"argocd.argoproj.io/tracking-id": "linux-servers:kubevirt.io/VirtualMachine:vms/ledger"}});
    let path = format!("{VMS}/ledger");
    session.patch(&path, &patch);
    let state = json!({"name": "persistent-state-for-ledger-k2x9p", "labels": {"persistent-state-for": "ledger"}});
    session.create(PVCS, json!({"metadata": state, "spec": storage()}));
    let disks = [
        "vms/ledger-root",
        "vms/archive",
        "vms/persistent-state-for-ledger-k2x9p",
    ]
    .map(|pvc| (pvc, session.volume_of(pvc, "")));
    session.create(SNAPSHOTS, snapshot("before", "ledger"));
    session.create(KUBEVIRTS, json!({"metadata": {"name": "kubevirt"}}));
    let status = json!({"status": {"operatorVersion": kubevirt}});
    session.patch(&format!("{KUBEVIRTS}/kubevirt/status"), &status);
    session.screen.resize(60, 200);
    session.screen.break_glass("a test");
    session.screen.row("pvc", "ledger-root");
    session.screen.wait("proven: ");
    session.screen.row("vms", "ledger");
    disks
}

#[test]
fn a_restore_that_renames_the_disks_switches_auto_sync_off() {
    let mut session = Session::with_working_nas();
    managed_vm(&mut session, "v1.5.2");
    choose(&mut session.screen, "restore the VM", "before");
    let (dialog, outcome) = confirm(&mut session);
    let pause = "so it first switches off auto-sync of Argo CD app linux-servers";
    assert_has(&dialog, &["KubeVirt before 1.6 renames the disks", pause]);
    assert_has(
        &outcome,
        &[
            "done: ",
            "Disk root is PVC restore-",
            "linux-servers is off",
        ],
    );
    let app = "/apis/argoproj.io/v1alpha1/namespaces/openshift-gitops/applications/linux-servers";
    let automated = &session.get(app).unwrap()["spec"]["syncPolicy"]["automated"];
    assert_eq!(automated["enabled"], false);
}

#[test]
fn under_self_heal_a_restore_keeps_the_names_of_the_disks() {
    let mut session = Session::with_working_nas();
    let disks = managed_vm(&mut session, "v1.6.1");
    let path = format!("{VMS}/ledger");
    let spec = session.get(&path).unwrap()["spec"].take();
    choose(&mut session.screen, "restore the VM", "before");
    let (dialog, outcome) = confirm(&mut session);
    assert_has(
        &dialog,
        &[
            "InPlace",
            "volumeRestoreOverrides",
            "the present PVC vms/archive is deleted",
        ],
    );
    assert_has(
        &outcome,
        &[
            "done: ",
            "Disk root is PVC ledger-root",
            "The VM uses the restored disks",
        ],
    );
    assert!(!dialog.contains("auto-sync"), "{dialog}");
    assert_eq!(session.get(&path).unwrap()["spec"], spec);
    for (pvc, old) in disks {
        session.volume_of(pvc, &old);
        session.until_released(&old);
    }
}

#[test]
fn a_restart_offers_to_unpause_first_and_powers_off_a_guest_that_has_panicked() {
    let mut session = Session::open("");
    let mut ferry = vm("ferry", "Always");
    ferry["spec"]["template"]["spec"]["terminationGracePeriodSeconds"] = json!(1);
    session.create(VMS, ferry);
    until_status(&session, "ferry", "Running");
    let pause = format!("{SUBRESOURCES}/virtualmachineinstances/ferry/pause");
    session.call("PUT", &pause, &json!({}));
    session.screen.resize(50, 160);
    session.screen.break_glass("a test");
    session.screen.row("vms", "ferry");
    session.screen.wait("Paused");
    session.screen.choose("restart the VM");
    session.screen.wait("ctrl-t to unpause it first");
    session.screen.send(UNPAUSE_FIRST);
    session.screen.wait("continues where it was paused");
    let (_, outcome) = confirm(&mut session);
    assert_has(&outcome, &["done: ", "is Running"]);
    session.screen.wait("shuts down and boots again");
    let (_, outcome) = confirm(&mut session);
    assert_has(&outcome, &["was restarted", "Its guest shut down"]);

    // The log of a ready pod is read again only every few minutes, unless its diagnosis is open.
    session.screen.send("d");
    session.screen.wait_absent("╭ VMs ");
    session.control("kubevirt/vms/ferry/guest-panics");
    session.screen.close("VM ferry has panicked");
    session.screen.wait("Panicked");
    session.screen.choose("restart the VM");
    session.screen.wait("DESTRUCTIVE OPERATION");
    let (dialog, outcome) = confirm(&mut session);
    assert_has(&dialog, &["is powered off", "its kernel has panicked"]);
    assert_has(
        &outcome,
        &["was restarted", "powered off without a shutdown"],
    );
}

#[test]
fn a_killed_qemu_and_a_guest_that_keeps_powering_off_become_incidents() {
    let mut session = Session::open("");
    session.create(VMS, vm("ledger", "Manual"));
    let start = format!("{SUBRESOURCES}/virtualmachines/ledger/start");
    session.call("PUT", &start, &json!({}));
    session.create(VMS, vm("batch", "Always"));
    until_status(&session, "ledger", "Running");
    session.control("kubevirt/vms/ledger/qemu-killed");
    session.control("kubevirt/vms/batch/guest-powers-off");
    until_status(&session, "ledger", "Stopped");
    session.screen.resize(50, 160);
    session.screen.row("vms", "ledger");
    session.screen.wait("Crashed");
    session.screen.send(":incidents\r");
    session.screen.wait("VM ledger has crashed");
    session.screen.wait("VM batch keeps powering itself off");
}

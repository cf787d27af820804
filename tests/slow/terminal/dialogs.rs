//! The first view of every action's dialog fits 80×24, and has a snapshot.

use std::{process::Command, time::Instant};

use regex::Regex;

use super::{
    matrix::targets::Subject::{self, *},
    session::Session,
};
use crate::common::{
    dialog,
    pty::{Screen, TIMEOUT, binary, is_answerable},
    skip::is_installed,
};

/// The action, the table, the filter for its row, and the menu entry.
const IN_DEMO: &[(&str, &str, &str, &str)] = &[
    (
        "workload.restart",
        "deploy",
        "sonarr",
        "restart the rollout",
    ),
    ("workload.scale", "deploy", "nautobot-worker", "scale to 2"),
    ("workload.scale", "deploy", "homer", "scale to 0"),
    ("pod.delete", "pods", "homer", "delete the pod"),
    (
        "pod.delete",
        "pods",
        "virt-launcher-win2022",
        "delete the pod",
    ),
    ("pod.evict", "pods", "sonarr", "evict the pod"),
    ("node.cordon", "nodes", "node3", "cordon"),
    ("node.drain", "nodes", "node2", "drain"),
    ("node.drain", "nodes", "node3", "drain"),
    ("node.drain", "nodes", "node4", "drain"),
    ("claim.delete", "pvc", "plex-config", "delete the PVC"),
    ("claim.delete", "pvc", "grafana-data", "delete the PVC"),
    ("claim.expand", "pvc", "plex-config", "expand to"),
    ("claim.backup", "pvc", "grafana-data", "back up now"),
    ("claim.restore", "pvc", "plex-config", "restore"),
    ("volume.keep", "pvc", "plex-config", "keep all volumes"),
    ("volume.guard", "pv", "plex-config", "install the guard"),
    ("volume.retain", "pvc", "plex-config", "keep this volume"),
    ("claim.delete", "pvc", "media-library", "delete the PVC"),
    ("machine.migrate", "vms", "build-runner", "migrate"),
    ("volume.delete", "pv", "plex-config", "delete the PV"),
    ("object.delete", "deploy", "homer", "delete"),
    ("object.delete", "namespaces", "media", "delete"),
    ("object.delete", "vms", "win2022", "delete"),
    ("app.hard-refresh", "apps", "forgejo", "hard refresh"),
    ("app.sync", "apps", "forgejo", "sync …"),
    ("app.auto-sync", "apps", "paperless", "switch auto-sync off"),
    ("machine.stop", "vms", "rhel9-idm", "stop"),
    ("machine.restart", "vms", "rhel9-idm", "restart the VM"),
    ("machine.pause", "vms", "rhel9-idm", "pause"),
    ("machine.migrate", "vms", "rhel9-idm", "migrate"),
    ("machine.force-stop", "vms", "rhel9-idm", "force a stop"),
    ("machine.snapshot", "vms", "rhel9-idm", "snapshot the VM"),
    ("machine.start", "guests", "rhel9-test", "start"),
    ("machine.shutdown", "guests", "vaultwarden", "shut down"),
    ("machine.stop", "guests", "vaultwarden", "stop"),
    ("machine.restart", "guests", "vaultwarden", "restart the"),
    ("guest.snapshot", "guests", "vaultwarden", "take a snapshot"),
    ("guest.rollback", "guests", "vaultwarden", "roll back to"),
    ("guest.delete-snapshot", "guests", "vaultwarden", "delete"),
    ("guest.backup", "guests", "vaultwarden", "back up now"),
    (
        "alert.silence",
        "alerts",
        "KubePodNotReady tdarr",
        "silence alert",
    ),
];

/// The same for the actions whose object the demo does not start with.
const PREPARED: &[(&str, Subject, &str, &str)] = &[
    (
        "workload.undo",
        UpdatedDeployment,
        "twin-a",
        "undo the rollout",
    ),
    ("pod.delete", Pod, "alone", "delete the pod"),
    ("job.delete", Job, "twin-a", "delete the job"),
    (
        "object.remove-finalizers",
        JobWithFinalizer,
        "twin-b",
        "remove its finalizers",
    ),
    ("cronjob.suspend", CronJob, "twin-a", "suspend"),
    ("cronjob.trigger", CronJob, "twin-b", "run it once now"),
    ("cronjob.resume", SuspendedCronJob, "twin-c", "resume"),
    (
        "installplan.approve",
        InstallPlan,
        "twin-a",
        "approve the InstallPlan",
    ),
    (
        "externalsecret.refresh",
        ExternalSecret,
        "twin-a",
        "refresh from the store",
    ),
    (
        "certificate.renew",
        Certificate,
        "twin-a",
        "renew the certificate",
    ),
    (
        "class.recreate",
        ForcedClass,
        "twin-a",
        "recreate it with Retain",
    ),
    ("claim.restore", Snapshot, "twin-a", "restore"),
    ("volume.free", OrphanedVolume, "twin-a", "free the volume"),
    (
        "volume.rebind",
        OrphanedVolume,
        "twin-b",
        "bring the volume back",
    ),
    (
        "volume.unkeep",
        KeptVolume,
        "twin-c",
        "stop keeping volumes",
    ),
    // This entry appears once the console has seen that auto-sync is off, which the rollback needs.
    ("app.auto-sync", App, "forgejo", "switch auto-sync on"),
    ("app.rollback", App, "forgejo", "roll back …"),
    (
        "app.terminate",
        SyncingApp,
        "paperless",
        "terminate the operation",
    ),
    (
        "app.approve-deletion",
        DeletedApp,
        "forgejo",
        "approve the pending deletion",
    ),
    ("machine.unpause", PausedVm, "technitium", "unpause"),
    (
        "machine.cancel-migration",
        MigratingVm,
        "twin-a",
        "cancel the migration",
    ),
    ("machine.restore", VmSnapshot, "twin-b", "restore the VM"),
    ("machine.start", StoppedVm, "twin-b", "start"),
    ("node.uncordon", CordonedNode, "wow-ocp-node3", "uncordon"),
];

const UNGUARD: &str = "volume.unguard";

fn demo(state: &tempfile::TempDir) -> Screen {
    let mut screen = Screen::open(&["--demo"], state.path());
    screen.wait("blocks ");
    screen.row("pvc", "plex-config");
    screen.wait("proven: Velero backup");
    screen.wait("64 Gi");
    screen
}

/// Chooses a menu entry, and takes the defaults of its form or its list of ways.
fn open(screen: &mut Screen, entry: &str) {
    screen.choose(entry);
    let menu = screen.text();
    let selected = menu.lines().find(|line| line.contains('▶')).unwrap();
    let is_open = |text: &str| text.contains("ctrl-o details");
    screen.wait_until("a form or the dialog", |text| {
        let has_form = text
            .lines()
            .last()
            .is_some_and(|keys| keys.contains("enter "));
        is_open(text) || has_form && !text.contains(selected)
    });
    if !is_open(&screen.text()) {
        screen.send("\r");
    }
    screen.wait_until("the dialog", is_open);
}

/// Returns the paragraphs of the open dialog, without what differs between two runs.
fn paragraphs(screen: &mut Screen) -> String {
    screen.wait_until("the question", |text| {
        is_answerable(text) || text.contains("Reason?")
    });
    let shown = screen.text();
    assert!(!shown.contains("below: ↓"), "it does not fit:\n{shown}");
    let mut text = dialog::rows(&shown).join("\n");
    for (pattern, replacement) in [
        (r"\n {9,}([^ ✖▲?·])", " $1"),
        (r"\n+", "\n"),
        (r"\d+ ?(s|seconds?|m|min|h|days?)\b( ago| old|,)", "AGE$2"),
        (r"\d{4}-?\d\d-?\d\d([ T-][\d:]+Z?)?( UTC)?", "TIME"),
        (r"-[^ /]*…", "…"),
        (r"pvc-[0-9a-f-]{36}", "pvc-UID"),
        (r"\b[0-9a-f]{7}\b", "COMMIT"),
        (r"(-[bcdfghj-np-tv-xz2-9]{5,10}\b)+", "-HASH"),
        (r"10\.128\.\d+\.\d+", "POD-IP"),
        (r"stays on \S+,", "stays on NODE,"),
    ] {
        text = Regex::new(pattern)
            .unwrap()
            .replace_all(&text, replacement)
            .into();
    }
    text
}

fn assert_snapshot(screen: &mut Screen, action: &str, object: &str) {
    let name = format!("{action}-{object}").replace([' ', '.'], "-");
    insta::assert_snapshot!(name, paragraphs(screen));
}

#[test]
fn dialogs_of_the_demo() {
    if !is_installed("git") {
        return;
    }
    let state = tempfile::tempdir().unwrap();
    let mut screen = demo(&state);
    screen.resize(24, 80);
    for (action, table, filter, entry) in IN_DEMO {
        screen.row(table, filter);
        open(&mut screen, entry);
        screen.wait_until("the file in Git", |text| {
            !text.contains("In Git") || text.contains(".yaml:")
        });
        screen.wait_until("what Git has for the parent", |text| {
            let text = dialog::text(text);
            !text.contains("ctrl-p to pause") || text.contains("parent root")
        });
        assert_snapshot(&mut screen, action, filter);
        screen.close("ctrl-o details");
    }
    screen.row("pvc", "plex-config");
    screen.choose("restore");
    screen.wait("▶ Backup");
    screen.send("j\r");
    assert_snapshot(&mut screen, "claim.restore", "in place");
    screen.close("ctrl-o details");
    // Without it, these dialogs also say that the fix was not rendered.
    if !is_installed("kubectl") {
        return;
    }
    screen.row("incidents", "nautobot-worker");
    screen.send("f");
    for (action, ready, key) in [
        ("git.commit", "c commits", "c"),
        ("git.push", "p pushes", "p"),
    ] {
        screen.wait(ready);
        screen.send(key);
        assert_snapshot(&mut screen, action, "nautobot-worker");
        screen.proceed();
    }
}

#[test]
fn dialogs_of_prepared_objects() {
    let mut session = Session::open("");
    session.screen.resize(24, 80);
    for (action, subject, name, entry) in PREPARED {
        subject.prepare(&session, name);
        let screen = &mut session.screen;
        screen.row(subject.location().0, name);
        // The console may not have observed the prepared state yet.
        if *subject == Job {
            screen.wait(" Complete ");
        }
        open(screen, entry);
        let deadline = Instant::now() + TIMEOUT;
        while screen.text().contains("It was refused") {
            assert!(Instant::now() < deadline, "{}", screen.text());
            screen.close("ctrl-o details");
            open(screen, entry);
        }
        assert_snapshot(screen, action, name);
        screen.close("ctrl-o details");
    }
}

#[test]
fn dialog_of_removing_the_guard() {
    let mut session = Session::open("");
    assert_eq!(session.command(&["volumes", "guard", "--yes"]).end().0, 0);
    let screen = &mut session.screen;
    // Good news comes after all the faults of the lab.
    screen.resize(120, 130);
    screen.wait("new PVCs are guarded");
    screen.resize(24, 80);
    screen.row("pv", "plex-config");
    open(screen, "remove the guard");
    assert_snapshot(screen, UNGUARD, "plex-config");
}

#[test]
fn the_undo_line_follows_the_result() {
    if !is_installed("git") || !is_installed("kubectl") {
        return;
    }
    let state = tempfile::tempdir().unwrap();
    let mut screen = demo(&state);
    screen.resize(70, 160);
    screen.send(":po /cloudflared\r");
    screen.wait(" · 2 of ");
    screen.send("\u{1}\u{4}");
    screen.wait_in_dialog("Nothing needs undoing");
    screen.close("ctrl-o details");

    screen.send(":kubectl delete crd applications.argoproj.io\r");
    screen.wait_in_dialog("does not bring its objects back");
    screen.close("ctrl-o details");

    screen.row("incidents", "prometheus-data");
    screen.send("f");
    screen.wait("c commits");
    screen.send("c");
    screen.proceed();
    screen.wait("p pushes");
    screen.send("p");
    screen.wait_in_dialog("There is none, because a PVC cannot shrink. Do not revert");
}

#[test]
fn every_action_has_a_snapshot() {
    let output = Command::new(binary()).arg("actions").output().unwrap();
    let listed = String::from_utf8(output.stdout).unwrap();
    let name = Regex::new(r"(?m)^[a-z]+\.[a-z-]+").unwrap();
    let has_row = |name: &str| {
        name == UNGUARD
            || IN_DEMO.iter().any(|row| row.0 == name)
            || PREPARED.iter().any(|row| row.0 == name)
    };
    let others: Vec<&str> = name
        .find_iter(&listed)
        .map(|found| found.as_str())
        .filter(|name| !has_row(name))
        .collect();
    // A refresh and a pull have no dialog. A commit and a push belong to a fix, and only `redbutton fix` writes.
    assert_eq!(
        others,
        [
            "app.refresh",
            "git.commit",
            "git.pull",
            "git.push",
            "git.write"
        ]
    );
}

#[test]
fn scaling_warns_of_self_heal_only_if_git_has_another_number() {
    if !is_installed("git") {
        return;
    }
    let state = tempfile::tempdir().unwrap();
    let mut screen = demo(&state);
    screen.break_glass("a queue");
    screen.row("deploy", "homer");
    screen.choose("scale to 2");
    screen.wait_in_dialog("Argo CD will set the number of replicas back to 1");
    assert!(!dialog::text(&screen.text()).contains("removed"));
    screen.proceed();
    screen.wait_tray("was scaled to 2");
    screen.choose("scale to 1");
    screen.wait_in_dialog("Argo CD will not undo this: it is the value in Git");
    assert!(!screen.text().contains("In Git"));
}

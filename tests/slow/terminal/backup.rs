//! "Back up now" on the lab: from the menu, and as the way out of a change that lacks a backup.

use serde_json::{Value, json};

use super::Session;
use crate::common::{
    lines::flat,
    pty::{DELETE, ESC, Screen},
};

const BACK_UP: &str = "\u{e}";
const PVC: &str = "/api/v1/namespaces/monitoring/persistentvolumeclaims/grafana-data";
const SNAPSHOTS: &str = "/apis/snapshot.storage.k8s.io/v1/volumesnapshots";
const VELERO: &str = "/apis/velero.io/v1/namespaces/openshift-adp";

fn shows(screen: &mut Screen, expected: &str) {
    screen.wait_until(expected, |text| {
        flat(&text.replace('│', " ")).contains(expected)
    });
}

/// Leaves the open confirmation for the list of ways.
fn leave(screen: &mut Screen) {
    screen.wait("ctrl-n to back up now");
    screen.send(BACK_UP);
    screen.wait("esc back");
}

/// Opens the list of ways from the deletion of a row.
fn ways(session: &mut Session, view: &str, row: &str) {
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.row(view, row);
    screen.send(DELETE);
    leave(screen);
}

fn is_intact(session: &Session) -> bool {
    let pvc = session.get(PVC);
    pvc.is_some_and(|pvc| pvc["metadata"]["deletionTimestamp"].is_null())
}

fn records(session: &Session, kind: &str) -> Vec<Value> {
    let journal = session.journal();
    let records = journal
        .lines()
        .map(|line| serde_json::from_str(line).unwrap());
    records
        .filter(|record: &Value| record["kind"] == kind)
        .collect()
}

#[test]
fn a_snapshot_leads_back_to_a_deletion_without_the_override() {
    let mut session = Session::open("");
    ways(&mut session, "pvc", "grafana-data");
    let screen = &mut session.screen;
    screen.wait("▶ VolumeSnapshot");
    screen.send("\r");
    screen.wait_in_dialog("with the class lvms-vg1");
    screen.show_details();
    screen.wait_in_dialog("the server would accept it");
    assert!(session.list(SNAPSHOTS).is_empty());
    let screen = &mut session.screen;
    screen.proceed();
    screen.wait("waiting for the backup");
    screen.wait("Restore the backup grafana-data-");
    assert!(!screen.text().contains("lose the data") && !screen.text().contains("ctrl-n"));
    assert!(is_intact(&session));
    session.screen.proceed();
    session.until("the PVC is deleted", PVC, |pvc| {
        pvc.is_none_or(|pvc| !pvc["metadata"]["deletionTimestamp"].is_null())
    });
    let intents = records(&session, "intent");
    let [backup, deletion] = intents.as_slice() else {
        panic!("{intents:#?}");
    };
    assert!(backup["command"].to_string().contains("VolumeSnapshot"));
    assert_eq!(backup["objects"], deletion["objects"]);
    assert!(!deletion.to_string().contains("lose the data"));
    let outcome = records(&session, "outcome").remove(0);
    assert!(outcome["result"].to_string().contains("is ready to use"));
}

#[test]
fn a_velero_backup_leads_back_to_a_typed_command() {
    let mut session = Session::open("");
    session.tool("oc");
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.send(":oc delete pvc grafana-data -n monitoring\r");
    leave(screen);
    screen.send("j\r");
    shows(screen, "Velero copies its files");
    shows(screen, "because the pod needs ServiceAccount grafana");
    shows(screen, "also copies the files of prometheus-data");
    screen.proceed();
    screen.wait("Restore the backup monitoring-");
    screen.wait("oc delete pvc grafana-data -n monitoring");
    let backups = session.list(&format!("{VELERO}/backups"));
    let mut specs = backups.iter().map(|backup| &backup["spec"]);
    let spec = specs.find(|spec| spec["includedNamespaces"] == json!(["monitoring"]));
    assert!(!spec.unwrap().to_string().contains("abelSelector"));
    assert_eq!(records(&session, "intent").len(), 1);
}

#[test]
fn a_pod_that_needs_nothing_else_is_backed_up_with_its_workload_only() {
    let mut session = Session::open("");
    let requests = json!({"requests": {"storage": "1Gi"}});
    let spec = json!({"storageClassName": "lvms-vg1", "accessModes": ["ReadWriteOnce"], "resources": requests});
    let pvc = json!({"metadata": {"name": "notes"}, "spec": spec});
    session.create("/api/v1/namespaces/monitoring/persistentvolumeclaims", pvc);
    let labels = json!({"app": "notes"});
    let mounts = json!([{"name": "data", "mountPath": "/data"}]);
    let pod = json!({
        "containers": [{"name": "one", "image": "busybox", "volumeMounts": mounts}],
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "notes"}}],
    });
    let spec = json!({"replicas": 1, "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}});
    let metadata = json!({"name": "notes", "labels": {"team": "docs"}});
    let deployments = "/apis/apps/v1/namespaces/monitoring/deployments";
    session.create(deployments, json!({"metadata": metadata, "spec": spec}));
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.row("pvc", "monitoring notes");
    screen.choose("back up now");
    screen.wait_until("both ways", |text| {
        text.contains("▶ VolumeSnapshot") && text.contains("Velero Backup") && !text.contains('⊘')
    });
    screen.send("j\r");
    shows(screen, "holds the pod, its workload");
    assert!(!screen.text().contains("also copies"));
    screen.proceed();
    screen.wait_tray("is Completed");
    let backups = session.list(&format!("{VELERO}/backups"));
    let mut all = backups.iter().map(|it| &it["spec"]["orLabelSelectors"]);
    let selectors = all.find(|selectors| selectors.is_array()).unwrap();
    assert_eq!(selectors[0]["matchLabels"]["app"], "notes");
    assert_eq!(selectors[1], json!({"matchLabels": {"team": "docs"}}));
}

#[test]
fn a_command_without_a_plan_offers_it_too() {
    let mut session = Session::open("");
    session.tool("helm");
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.send(":helm upgrade kuma chart -n uptime-kuma --take-ownership\r");
    leave(screen);
    screen.send("\r");
    shows(
        screen,
        "takes a snapshot of PVC uptime-kuma/uptime-kuma-data",
    );
    screen.proceed();
    shows(screen, "Restore the backup uptime-kuma-data-");
    screen.wait("helm upgrade kuma chart");
}

#[test]
fn a_failed_backup_says_so_and_deletes_nothing() {
    let mut session = Session::open("");
    ways(&mut session, "pvc", "grafana-data");
    session.screen.send("j\r");
    shows(&mut session.screen, "Velero copies its files");
    let unavailable = json!({"status": {"phase": "Unavailable"}});
    session.patch(
        &format!("{VELERO}/backupstoragelocations/default"),
        &unavailable,
    );
    let screen = &mut session.screen;
    screen.proceed();
    screen.wait("the backup did not succeed");
    shows(screen, "is FailedValidation");
    screen.wait("Nothing was deleted");
    screen.send("r");
    screen.wait("lose the data of grafana-data");
    leave(screen);
    shows(screen, "no BackupStorageLocation is Available");
    assert!(is_intact(&session));
    let outcome = records(&session, "outcome").remove(0);
    assert!(outcome["result"].as_str().unwrap().starts_with("failed: "));
}

#[test]
fn the_wait_can_be_cancelled_and_the_deletion_does_not_return() {
    let mut session = Session::open("");
    ways(&mut session, "pvc", "grafana-data");
    let screen = &mut session.screen;
    screen.send("j\r");
    shows(screen, "Velero copies its files");
    screen.proceed();
    screen.wait("esc stop waiting");
    screen.send(ESC);
    screen.wait("no longer waiting");
    screen.wait_tray("is Completed");
    assert!(!screen.text().contains("Proceed?"));
    assert!(is_intact(&session));
}

#[test]
fn a_snapshot_that_would_go_with_its_namespace_is_not_offered() {
    let mut session = Session::open("");
    ways(&mut session, "projects", "uptime-kuma");
    let screen = &mut session.screen;
    screen.wait("▶ Velero Backup");
    shows(
        screen,
        "no VolumeSnapshot: it would be deleted with the namespace",
    );
    screen.send(ESC);
    screen.wait("lose the data of uptime-kuma");
}

/// Opens a lab in which Argo CD does not undo a change to Velero.
fn with_unmanaged_velero() -> Session {
    let session = Session::open("");
    let app = "/apis/argoproj.io/v1alpha1/namespaces/openshift-gitops/applications/oadp";
    session.patch(app, &json!({"spec": {"syncPolicy": {"automated": null}}}));
    session
}

#[test]
fn without_veleros_server_no_file_backup_is_offered() {
    let mut session = with_unmanaged_velero();
    let server = "/apis/apps/v1/namespaces/openshift-adp/deployments/velero";
    session.patch(server, &json!({"spec": {"replicas": 0}}));
    let screen = &mut session.screen;
    screen.row("deploy", "velero");
    screen.wait("0/0");
    screen.row("pvc", "uptime-kuma-data");
    screen.choose("back up now");
    shows(screen, "no Velero Backup: Velero is not running");
}

#[test]
fn without_a_node_agent_no_file_backup_is_offered_or_recommended() {
    let mut session = with_unmanaged_velero();
    session.delete("/apis/apps/v1/namespaces/openshift-adp/daemonsets/node-agent");
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.row("pvc", "uptime-kuma-data");
    screen.choose("back up now");
    shows(screen, "no Velero Backup: Velero's node agent");
    shows(screen, "spec.configuration.nodeAgent.enable");
    screen.close("no Velero Backup");

    // a snapshot would go with the namespace, so no way is left
    screen.row("projects", "uptime-kuma");
    screen.send(DELETE);
    screen.wait("ctrl-k to keep");
    assert!(!screen.text().contains("ctrl-n"), "{}", screen.text());
}

#[test]
fn the_dialog_says_why_no_way_is_possible() {
    let mut session = Session::open("");
    let spec = json!({"nfs": {"server": "nas", "path": "/notes"}, "capacity": {"storage": "1Gi"}});
    let pv = json!({"metadata": {"name": "by-hand"}, "spec": spec});
    session.create("/api/v1/persistentvolumes", pv);
    let spec = json!({"volumeName": "by-hand", "resources": {"requests": {"storage": "1Gi"}}});
    let pvc = json!({"metadata": {"name": "notes"}, "spec": spec});
    session.create("/api/v1/namespaces/homer/persistentvolumeclaims", pvc);
    let screen = &mut session.screen;
    screen.row("pv", "by-hand");
    screen.row("pvc", "homer notes");
    screen.choose("back up now");
    screen.wait("This is not possible");
    screen.wait("its PV is not a CSI volume");
    shows(screen, "only through a running pod");
}

#[test]
fn the_open_dialog_follows_what_is_read_later() {
    let mut session = Session::open("");
    let spec = json!({"volumeName": "late", "resources": {"requests": {"storage": "1Gi"}}});
    let pvc = json!({"metadata": {"name": "notes"}, "spec": spec});
    session.create("/api/v1/namespaces/homer/persistentvolumeclaims", pvc);
    session.screen.row("pvc", "homer notes");
    session.screen.choose("back up now");
    session.screen.wait("its PV could not be read");
    let spec = json!({"nfs": {"server": "nas", "path": "/notes"}, "capacity": {"storage": "1Gi"}});
    let pv = json!({"metadata": {"name": "late"}, "spec": spec});
    session.create("/api/v1/persistentvolumes", pv);
    session.screen.wait("its PV is not a CSI volume");
}

#[test]
fn the_menu_entry_needs_the_glass_and_its_tier_can_be_raised() {
    let mut session = Session::open("[tiers]\n\"claim.backup\" = \"destroy\"\n");
    let screen = &mut session.screen;
    screen.row("pvc", "grafana-data");
    screen.choose("back up now");
    screen.wait("▶ VolumeSnapshot");
    screen.send("\r");
    screen.wait("Reason?");
    screen.send("before the upgrade\u{13}");
    screen.wait("Type \"grafana-data\"");
    screen.proceed();
    screen.wait_tray("is ready to use");
    assert_eq!(session.list(SNAPSHOTS).len(), 1);
    assert_eq!(
        records(&session, "intent")[0]["reason"],
        "before the upgrade"
    );
}

#[test]
fn read_only_mode_refuses_it() {
    let mut session = Session::with("", &["--read-only"]);
    let screen = &mut session.screen;
    screen.row("pvc", "grafana-data");
    screen.choose("back up now");
    screen.wait_until("the refusal", |text| {
        text.contains("started with --read-only") && !text.contains("back up now")
    });
    assert!(!screen.text().contains("▶ VolumeSnapshot"));
}

#[test]
fn vzdump_leads_back_to_a_rollback_without_the_override() {
    let mut session = Session::open("");
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.row("guests", "220 rhel9");
    screen.choose("roll back to snapshot");
    screen.wait("lose the data of");
    leave(screen);
    screen.wait("▶ vzdump to truenas-nfs");
    assert!(!screen.text().contains("vzdump to local-zfs"));
    screen.send("\r");
    screen.show_details();
    screen.wait_in_dialog("vzdump 220 --storage truenas-nfs --mode snapshot --remove 0");
    screen.proceed();
    screen.wait_in_dialog("its last backup is 0m old");
    assert!(!screen.text().contains("lose the data of"));
    let outcome = records(&session, "outcome").remove(0);
    assert!(
        outcome["result"]
            .to_string()
            .contains("was backed up to truenas-nfs")
    );
}

#[test]
fn vzdump_is_refused_without_its_privilege() {
    let mut session = Session::open("");
    session.control("proxmox/revoke/VM.Backup");
    let screen = &mut session.screen;
    screen.break_glass("a test");
    screen.row("guests", "210 traefik");
    screen.choose("back up now");
    screen.wait("▶ vzdump to truenas-nfs");
    screen.send("\r");
    screen.wait("the token lacks VM.Backup on /vms/210");
    screen.wait("the server would reject this");
}

//! Restoring on the lab, from the menus of a PVC and of a Backup.

use serde_json::{Value, json};

use super::Session;
use crate::common::{lines::flat, pty::Screen};

const VELERO: &str = "/apis/velero.io/v1/namespaces/openshift-adp";
const KUMA: &str = "/api/v1/namespaces/uptime-kuma";
const PVC: &str = "/api/v1/namespaces/uptime-kuma/persistentvolumeclaims/uptime-kuma-data";
const DEPLOYMENT: &str = "/apis/apps/v1/namespaces/uptime-kuma/deployments/uptime-kuma";

/// Joins the wrapped lines of a dialog.
fn unwrapped(text: &str) -> String {
    flat(&text.replace('│', " "))
}

fn shows(screen: &mut Screen, expected: &str) {
    screen.wait_until(expected, |text| unwrapped(text).contains(expected));
}

/// Opens a session in which the Backup `kuma` holds the namespace, and nothing else manages it.
fn backed_up() -> Session {
    let mut session = Session::open("");
    let app = "/apis/argoproj.io/v1alpha1/namespaces/openshift-gitops/applications/uptime-kuma";
    session.patch(app, &json!({"spec": {"syncPolicy": {"automated": null}}}));
    let tracking = json!({"argocd.argoproj.io/tracking-id": "uptime-kuma:/PersistentVolumeClaim:uptime-kuma/uptime-kuma-data"});
    let labels = json!({"example.com/app": "uptime-kuma"});
    session.patch(
        PVC,
        &json!({"metadata": {"annotations": tracking, "labels": labels}}),
    );
    let spec = json!({"includedNamespaces": ["uptime-kuma"], "defaultVolumesToFsBackup": true, "storageLocation": "default"});
    let backup = json!({"apiVersion": "velero.io/v1", "kind": "Backup", "metadata": {"name": "kuma"}, "spec": spec});
    session.create(&format!("{VELERO}/backups"), backup);
    session.until("the Backup", &format!("{VELERO}/backups/kuma"), |backup| {
        backup.unwrap()["status"]["phase"] == "Completed"
    });
    session.screen.break_glass("a test");
    session
}

fn lose_pvc(session: &mut Session) {
    session.screen.row("pvc", "uptime-kuma-data");
    session.delete(PVC);
    session.patch(PVC, &json!({"metadata": {"finalizers": null}}));
    session.until("the PVC is gone", PVC, |pvc| pvc.is_none());
    session.screen.wait("rows match the filter");
}

/// Scales down first: a step of the lab that is under way would replace the deleted pod.
fn delete_workload(session: &Session) {
    session.patch(DEPLOYMENT, &json!({"spec": {"replicas": 0}}));
    session.until("no pod", DEPLOYMENT, |deployment| {
        deployment.unwrap()["status"]["replicas"] == 0
    });
    session.delete(DEPLOYMENT);
}

fn restores(session: &Session) -> Vec<Value> {
    session.list(&format!("{VELERO}/restores"))
}

#[test]
fn a_copy_beside_the_original_runs_no_application_and_has_no_tracking() {
    let mut session = backed_up();
    session.track_by_label("example.com/app");
    let before = session.get(PVC);
    let screen = &mut session.screen;
    screen.row("pvc", "uptime-kuma-data");
    screen.choose("restore");
    // The list is skipped if the console has already seen the Backup.
    screen.wait_until("the way or its dialog", |text| {
        text.contains("▶ Backup kuma") || text.contains("Proceed?")
    });
    if !screen.text().contains("Proceed?") {
        screen.send("\r");
    }
    let dialog = unwrapped(&screen.read_dialog());
    for part in ["No application starts", "later writes are not in it"] {
        assert!(dialog.contains(part), "{dialog}");
    }
    screen.proceed();
    screen.wait_tray("is Completed: 1 PVC restored");
    let into = "namespaces/uptime-kuma-restored";
    let pods = session.list(&format!("/api/v1/{into}/pods"));
    let [pod] = pods.as_slice() else {
        panic!("{pods:#?}");
    };
    let [idle] = pod["spec"]["containers"].as_array().unwrap().as_slice() else {
        panic!("{pod:#}");
    };
    assert_eq!(idle["command"], json!(["sleep"]));
    assert_eq!(idle["volumeMounts"][0]["mountPath"], "/restores/data");
    assert_eq!(pod["spec"]["initContainers"], json!([]));
    assert!(
        session
            .list(&format!("/apis/apps/v1/{into}/deployments"))
            .is_empty()
    );
    assert_eq!(session.get(PVC), before);
    let copy = session.get(&PVC.replace("namespaces/uptime-kuma", into));
    assert!(copy.as_ref().unwrap()["metadata"]["labels"]["example.com/app"].is_null());
    let is_tracked = |pvc: Option<Value>| {
        pvc.unwrap()["metadata"]["annotations"]["argocd.argoproj.io/tracking-id"].is_string()
    };
    assert!(is_tracked(before) && !is_tracked(copy));
}

#[test]
fn a_pvc_in_use_gets_the_copy_and_its_volume_is_kept() {
    let session = backed_up();
    let pvc = "uptime-kuma/uptime-kuma-data";
    let damaged = session.volume_of(pvc, "");
    session.expect(
        "volumes restore --backup kuma",
        true,
        &["no application or restore hook runs", "is kept first"],
    );
    session.volume_of(pvc, &damaged);
    session.until_released(&damaged);
    session.until(
        "the temporary namespace is gone",
        &format!("{KUMA}-restoring"),
        |found| found.is_none(),
    );
}

#[test]
fn the_guard_lets_a_restore_replace_a_volume_that_is_not_kept_yet() {
    let mut session = backed_up();
    let pvc = "uptime-kuma/uptime-kuma-data";
    let damaged = session.volume_of(pvc, "");
    // an open console would keep it at once
    session.screen = session.command(&["--version"]);
    session.expect("volumes guard --yes", true, &[]);
    let given_up = json!({
        "metadata": {"annotations": {"redbutton.io/free": damaged}},
        "spec": {"persistentVolumeReclaimPolicy": "Delete"},
    });
    session.patch(&format!("/api/v1/persistentvolumes/{damaged}"), &given_up);
    let output = session.expect("volumes restore --backup kuma", true, &["is kept first"]);
    assert!(!output.contains("is left"), "{output}");
    session.volume_of(pvc, &damaged);
    session.until_released(&damaged);
}

#[test]
fn a_lost_pvc_is_restored_in_place_once_its_workload_is_gone() {
    let mut session = backed_up();
    lose_pvc(&mut session);
    session.screen.row("backups", "kuma");
    session.screen.choose("restore");
    shows(
        &mut session.screen,
        "PVC uptime-kuma-data of uptime-kuma in place",
    );
    delete_workload(&session);
    let screen = &mut session.screen;
    screen.wait("namespace uptime-kuma in place");
    screen.send("k\r");
    shows(screen, "objects that exist stay as they are");
    screen.proceed();
    screen.wait_tray("done: Restore kuma-");
    assert!(session.journal().contains("1 pod Ready"));
    assert!(session.get(DEPLOYMENT).is_some());
    assert_eq!(session.get(PVC).unwrap()["status"]["phase"], "Bound");
    assert_eq!(
        restores(&session)[0]["spec"]["existingResourcePolicy"],
        "none"
    );
}

#[test]
fn a_pvc_that_appears_during_the_dialog_is_not_written_to() {
    let mut session = backed_up();
    delete_workload(&session);
    lose_pvc(&mut session);
    let screen = &mut session.screen;
    screen.row("backups", "kuma");
    screen.choose("restore");
    screen.wait("namespace uptime-kuma in place");
    screen.send("k\r");
    screen.wait("Proceed?");
    let spec =
        json!({"storageClassName": "lvms-vg1", "resources": {"requests": {"storage": "1Gi"}}});
    let pvc = json!({"metadata": {"name": "uptime-kuma-data"}, "spec": spec});
    session.create(&format!("{KUMA}/persistentvolumeclaims"), pvc);
    session.screen.proceed_until_stopped("no longer possible");
    assert!(restores(&session).is_empty());
}

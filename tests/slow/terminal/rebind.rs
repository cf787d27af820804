//! Bringing a kept volume back in the console.

use serde_json::{Value, json};

use super::session::Session;
use crate::common::lines::flat;

const PVS: &str = "/api/v1/persistentvolumes";
const PVCS: &str = "/api/v1/namespaces/media/persistentvolumeclaims";
const ENTRY: &str = "bring the volume back";

/// Creates the kept PV `earlier`, whose PVC has been deleted, and waits until the console lists it.
pub(super) fn release(session: &mut Session, namespace: &str, name: &str, like: &Value) {
    let spec = json!({
        "capacity": like["resources"]["requests"], "accessModes": like["accessModes"],
        "storageClassName": like["storageClassName"], "persistentVolumeReclaimPolicy": "Retain",
        "claimRef": {"namespace": namespace, "name": name, "uid": "deleted"},
    });
    let metadata = json!({"name": "earlier"});
    let pv =
        json!({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": metadata, "spec": spec});
    session.create(PVS, pv);
    session.screen.resize(60, 200);
    session
        .screen
        .wait(&format!("{namespace}/{name} kept, PVC deleted"));
}

fn open_dialog(session: &mut Session) -> String {
    session.screen.break_glass("a test");
    session.screen.row("pv", "earlier");
    session.screen.choose(ENTRY);
    flat(&session.screen.read_dialog())
}

#[test]
fn a_volume_comes_back_in_a_namespace_that_was_deleted() {
    let mut session = Session::open("");
    let spec =
        json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "3Gi"}}});
    release(&mut session, "notes", "data", &spec);
    let dialog = open_dialog(&mut session);
    for part in [
        "PVC notes/data gets its data back from this volume",
        "creates namespace notes",
    ] {
        assert!(dialog.contains(part), "{dialog}");
    }
    assert!(!dialog.contains("Type \""), "{dialog}");
    session.screen.proceed();
    session
        .screen
        .wait_tray("PVC notes/data is Bound to PV earlier again");
    let pvc = session.get("/api/v1/namespaces/notes/persistentvolumeclaims/data");
    assert_eq!(pvc.unwrap()["spec"]["volumeName"], "earlier");
}

#[test]
fn the_volume_that_has_taken_the_name_is_kept_and_its_pod_restarts() {
    let mut session = Session::open("");
    let path = format!("{PVCS}/sonarr-config");
    let present = session.get(&path).unwrap();
    release(&mut session, "media", "sonarr-config", &present["spec"]);
    let dialog = open_dialog(&mut session);
    for part in [
        "is kept first",
        "restarts pod sonarr-",
        "Type \"sonarr-config\"",
    ] {
        assert!(dialog.contains(part), "{dialog}");
    }
    session.screen.proceed();
    session.screen.wait_tray("is Bound to PV earlier again");
    assert_eq!(session.get(&path).unwrap()["spec"]["volumeName"], "earlier");
    let displaced = format!("{PVS}/{}", present["spec"]["volumeName"].as_str().unwrap());
    session.until("the displaced PV", &displaced, |pv| {
        let pv = pv.unwrap();
        pv["status"]["phase"] == "Released"
            && pv["spec"]["persistentVolumeReclaimPolicy"] == "Retain"
            && pv["metadata"]["annotations"]["redbutton.io/displaced"] == present["metadata"]["uid"]
    });
}

#[test]
fn nothing_is_deleted_if_a_pvc_takes_the_name_while_the_dialog_is_open() {
    let mut session = Session::open("");
    let mut spec = session.get(&format!("{PVCS}/sonarr-config")).unwrap()["spec"].take();
    release(&mut session, "media", "data", &spec);
    open_dialog(&mut session);
    spec["volumeName"] = "another".into();
    let metadata = json!({"name": "data"});
    let pvc = json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": metadata, "spec": spec});
    let created = session.create(PVCS, pvc);
    let before = session.get(&format!("{PVS}/earlier"));
    session.screen.proceed();
    session.screen.wait_tray("changed since it was shown");
    assert_eq!(session.get(&format!("{PVS}/earlier")), before);
    let now = session.get(&format!("{PVCS}/data")).unwrap();
    assert_eq!(now["metadata"]["uid"], created["metadata"]["uid"]);
    assert!(now["metadata"]["deletionTimestamp"].is_null());
}

#[test]
fn a_deleted_pv_is_listed_and_made_again_from_the_journal() {
    let mut session = Session::open("");
    let spec =
        json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "3Gi"}}});
    release(&mut session, "media", "data", &spec);
    let (code, output) = session.command(&["volumes", "keep", "--yes"]).end();
    assert_eq!(code, 0, "{output}");
    let path = format!("{PVS}/earlier");
    session.delete(&path);
    session.until("the PV to be gone", &path, |pv| pv.is_none());

    let mut console = session.another();
    console.resize(80, 200);
    console.wait("media/data PV deleted");
    let (code, output) = session
        .command(&["volumes", "rebind", "media/data", "--yes"])
        .end();
    assert!(
        code == 0 && flat(&output).contains("created again from the journal"),
        "{output}"
    );
    let pv = session.get(&path).unwrap();
    assert_eq!(pv["spec"]["capacity"]["storage"], "3Gi");
    assert_eq!(pv["status"]["phase"], "Bound");
    console.wait_absent("media/data PV deleted");
}

//! Deletions that wait for the guard on the lab, and the key that ends the wait.

use serde_json::{Value, json};

use super::Session;

const NAMESPACE: &str = "/api/v1/namespaces/forgejo";
const APP: &str = "/apis/argoproj.io/v1alpha1/namespaces/openshift-gitops/applications/forgejo";

/// Installs the guard, and closes the console.
fn guarded() -> Session {
    let mut session = Session::open("");
    session.screen.child.kill().unwrap();
    let (code, printed) = session.command(&["volumes", "guard", "--yes"]).end();
    assert_eq!(code, 0, "{printed}");
    session
}

/// Creates a bound PVC, and returns its path.
fn bind(session: &Session, name: &str, mut metadata: Value) -> String {
    metadata["name"] = json!(name);
    let spec = json!({"storageClassName": "lvms-vg1", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
    let pvcs = format!("{NAMESPACE}/persistentvolumeclaims");
    session.create(&pvcs, json!({"metadata": metadata, "spec": spec}));
    let path = format!("{pvcs}/{name}");
    session.until("the PVC is bound", &path, |pvc| {
        pvc.unwrap()["status"]["phase"] == "Bound"
    });
    path
}

/// Lists a PVC among the resources of the Application, which Git does not have.
fn track(session: &Session, pvc: &str) {
    let mut resources = session.get(APP).unwrap()["status"]["resources"].take();
    let entry = json!({"group": "", "version": "v1", "kind": "PersistentVolumeClaim", "namespace": "forgejo", "name": pvc});
    resources.as_array_mut().unwrap().push(entry);
    session.patch(APP, &json!({"status": {"resources": resources}}));
    session.until("it is to be pruned", APP, |app| {
        app.unwrap()["status"]["sync"]["status"] == "OutOfSync"
    });
}

fn sync(session: &Session, retries: u32) {
    let revision = session.get(APP).unwrap()["status"]["sync"]["revision"].take();
    let operation = json!({"sync": {"prune": true, "revision": revision}, "initiatedBy": {"automated": true}, "retry": {"limit": retries}});
    session.patch(APP, &json!({"operation": operation}));
    session.until("the sync is refused", APP, |app| {
        app.unwrap()["status"]["operationState"]["message"]
            .to_string()
            .contains("redbutton-guard-pvcs")
    });
}

/// Asserts the first step of a diagnosis, runs it, and waits until the PVC is gone.
fn keep_and_end(session: &Session, subject: &str, pvc: &str) {
    let (_, printed) = session.command(&["diagnose", subject]).end();
    assert!(
        printed.contains("waits for the guard") && printed.contains("forgejo/notes"),
        "{printed}"
    );
    assert!(session.get(pvc).unwrap()["metadata"]["deletionTimestamp"].is_null());
    let (code, printed) = session.command(&["volumes", "keep", "forgejo/notes"]).end();
    assert_eq!(code, 0, "{printed}");
    session.until("the PVC is gone", pvc, |pvc| pvc.is_none());
}

#[test]
fn the_garbage_collector_goes_on_once_the_volume_is_kept() {
    let session = guarded();
    let maps = format!("{NAMESPACE}/configmaps");
    let owner = session.create(&maps, json!({"metadata": {"name": "owner"}}));
    let reference = json!({"apiVersion": "v1", "kind": "ConfigMap", "name": "owner", "uid": owner["metadata"]["uid"]});
    let pvc = bind(&session, "notes", json!({"ownerReferences": [reference]}));
    session.delete(&format!("{maps}/owner"));
    keep_and_end(&session, "pvc/forgejo/notes", &pvc);
}

#[test]
fn a_namespace_that_has_passed_its_own_policy_waits_in_terminating() {
    let session = guarded();
    let pvc = bind(&session, "notes", json!({}));
    session.delete("/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings/redbutton-guard-namespaces");
    session.delete(NAMESPACE);
    assert_eq!(
        session.get(NAMESPACE).unwrap()["status"]["phase"],
        "Terminating"
    );
    keep_and_end(&session, "ns/forgejo", &pvc);
    session.until("the namespace is gone", NAMESPACE, |namespace| {
        namespace.is_none()
    });
}

#[test]
fn a_cascade_goes_on_once_the_volume_is_kept() {
    let session = guarded();
    let pvc = bind(&session, "notes", json!({}));
    track(&session, "notes");
    session.patch(
        APP,
        &json!({"metadata": {"finalizers": ["resources-finalizer.argocd.argoproj.io"]}}),
    );
    session.delete(APP);
    // the lab's own PVCs have Delete=confirm
    let approval =
        json!({"argocd.argoproj.io/deletion-approved": jiff::Timestamp::now().to_string()});
    session.patch(APP, &json!({"metadata": {"annotations": approval}}));
    session.until("the deletion is refused", APP, |app| {
        app.unwrap()["status"]["conditions"][0]["type"] == "DeletionError"
    });
    keep_and_end(&session, "app/forgejo", &pvc);
    session.until("the Application is gone", APP, |app| app.is_none());
}

#[test]
fn a_retry_prunes_once_the_volume_is_kept() {
    let session = guarded();
    let pvc = bind(&session, "notes", json!({}));
    track(&session, "notes");
    sync(&session, 5);
    keep_and_end(&session, "app/forgejo", &pvc);
}

/// The console does not keep such a volume by itself, because Argo CD manages its PV.
#[test]
fn the_fix_key_keeps_the_volume_and_then_starts_the_sync_again() {
    let session = guarded();
    let pvc = bind(&session, "notes", json!({}));
    let volume = session.get(&pvc).unwrap()["spec"]["volumeName"].take();
    let pv = format!("/api/v1/persistentvolumes/{}", volume.as_str().unwrap());
    session.patch(
        &pv,
        &json!({"metadata": {"labels": {"argocd.argoproj.io/instance": "storage"}}}),
    );
    track(&session, "notes");
    sync(&session, 0);

    let mut screen = session.another();
    screen.wait("blocks ");
    screen.row("apps", "forgejo");
    screen.send("d");
    screen.wait("Press f to keep the volume");
    screen.send("f");
    screen.proceed();
    screen.wait_tray("is kept");
    screen.wait("Press f to sync again");
    screen.break_glass("a test");
    screen.send("f");
    screen.wait("[x]");
    screen.send("\r");
    screen.proceed();
    session.until("the PV is released", &pv, |pv| {
        pv.unwrap()["status"]["phase"] == "Released"
    });
}

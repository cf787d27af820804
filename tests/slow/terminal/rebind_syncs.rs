//! A rebind under an Argo CD whose sync would undo it.

use serde_json::{Value, json};

use super::{Session, rebind::release};

const APPS: &str = "/apis/argoproj.io/v1alpha1/namespaces/openshift-gitops/applications";
const PVC: &str = "/api/v1/namespaces/uptime-kuma/persistentvolumeclaims/uptime-kuma-data";
const REBIND: &str = "volumes rebind earlier";
const OPTIONS: &str = "argocd.argoproj.io/sync-options";

impl Session {
    pub(super) fn track_by_label(&self, label: &str) {
        let data = json!({"application.instanceLabelKey": label});
        let settings = json!({"metadata": {"name": "argocd-cm"}, "data": data});
        self.create("/api/v1/namespaces/openshift-gitops/configmaps", settings);
    }
}

fn app_path(name: &str) -> String {
    format!("{APPS}/{name}")
}

fn patch_app(session: &Session, patch: &Value) {
    session.patch(&app_path("uptime-kuma"), patch);
}

fn syncs_by_itself(session: &Session, name: &str) -> bool {
    let automated = session.get(&app_path(name)).unwrap()["spec"]["syncPolicy"]["automated"].take();
    automated.is_object() && automated["enabled"] != false
}

/// The PVC has a stand-in, and its earlier volume is kept.
fn with_lost_volume() -> Session {
    let mut session = Session::open("");
    let spec = session.get(PVC).unwrap()["spec"].take();
    release(&mut session, "uptime-kuma", "uptime-kuma-data", &spec);
    session
}

/// The live PVC has the options, and no sync is due.
fn with_forced_pvc() -> Session {
    let session = with_lost_volume();
    let policy = json!({"automated": {"selfHeal": false}});
    patch_app(&session, &json!({"spec": {"syncPolicy": policy}}));
    let annotations = json!({OPTIONS: "Delete=confirm,Force=true,Replace=true"});
    session.patch(PVC, &json!({"metadata": {"annotations": annotations}}));
    session
}

/// Adds the Application `top`, which has applied `uptime-kuma` with this auto-sync.
fn add_parent(session: &Session, automated: &Value) {
    let child = json!({"group": "argoproj.io", "kind": "Application", "namespace": "openshift-gitops", "name": "uptime-kuma", "status": "Synced"});
    let spec = json!({
        "project": "default", "destination": {"server": "https://kubernetes.default.svc"},
        "syncPolicy": {"automated": {"selfHeal": true}},
    });
    session.create(APPS, json!({"metadata": {"name": "top"}, "spec": spec}));
    session.patch(&app_path("top"), &json!({"status": {"resources": [child]}}));
    let applied = json!({"spec": {"syncPolicy": {"automated": automated}}});
    let annotations =
        json!({"kubectl.kubernetes.io/last-applied-configuration": applied.to_string()});
    patch_app(session, &json!({"metadata": {"annotations": annotations}}));
}

#[test]
fn a_running_sync_with_options_in_git_is_terminated_and_auto_sync_paused() {
    let session = with_lost_volume();
    session.control("argocd/hook/uptime-kuma");
    session.control("argocd/options/uptime-kuma/uptime-kuma-data/Force=true,Replace=true");
    session.until("the sync", &app_path("uptime-kuma"), |app| {
        let status = &app.unwrap()["status"];
        status["operationState"]["phase"] == "Running" && status["sync"]["status"] == "OutOfSync"
    });
    let parts = [
        "terminates the running sync, and switches auto-sync off",
        "remove Force and Replace from the sync options of pvc/uptime-kuma/uptime-kuma-data in Git",
        "argocd app patch uptime-kuma",
    ];
    session.expect(REBIND, true, &parts);
    let app = session.get(&app_path("uptime-kuma")).unwrap();
    assert!(app["operation"].is_null(), "{app:#}");
    assert!(!syncs_by_itself(&session, "uptime-kuma"));
    assert_eq!(session.get(PVC).unwrap()["spec"]["volumeName"], "earlier");
}

#[test]
fn the_new_pvc_loses_the_options_and_a_parent_is_paused_only_if_it_would_resume_the_app() {
    for (in_git, is_parent_paused) in [(json!({"enabled": true}), true), (json!({}), false)] {
        let session = with_forced_pvc();
        add_parent(&session, &in_git);
        let output = session.expect(
            REBIND,
            true,
            &["also switches auto-sync off for Argo CD app top"],
        );
        assert!(!syncs_by_itself(&session, "uptime-kuma"));
        assert_eq!(syncs_by_itself(&session, "top"), !is_parent_paused);
        assert_eq!(
            output.contains("argocd app patch top"),
            is_parent_paused,
            "{output}"
        );
        let pvc = session.get(PVC).unwrap();
        assert_eq!(pvc["spec"]["volumeName"], "earlier");
        assert_eq!(pvc["metadata"]["annotations"][OPTIONS], "Delete=confirm");
    }
}

#[test]
fn an_app_that_cannot_be_paused_has_its_options_removed_first() {
    let session = with_forced_pvc();
    let set = json!({"apiVersion": "argoproj.io/v1alpha1", "kind": "ApplicationSet", "name": "apps", "uid": "set"});
    patch_app(&session, &json!({"metadata": {"ownerReferences": [set]}}));
    let before = session.get(PVC);
    session.expect(
        REBIND,
        false,
        &["ApplicationSet apps would switch its auto-sync on again"],
    );
    assert_eq!(session.get(PVC), before);
}

#[test]
fn a_harmless_auto_sync_stays_on() {
    let session = with_lost_volume();
    let output = session.expect(REBIND, true, &[]);
    assert!(
        syncs_by_itself(&session, "uptime-kuma") && !output.contains("auto-sync"),
        "{output}"
    );
}

#[test]
fn a_pvc_whose_prune_is_pending_comes_back_untracked() {
    let session = with_lost_volume();
    patch_app(
        &session,
        &json!({"spec": {"syncPolicy": {"automated": null}}}),
    );
    let tracking = json!({"argocd.argoproj.io/tracking-id": "uptime-kuma:/PersistentVolumeClaim:uptime-kuma/uptime-kuma-data"});
    session.patch(PVC, &json!({"metadata": {"annotations": tracking}}));
    session.control("argocd/drop/uptime-kuma/PersistentVolumeClaim/uptime-kuma-data");
    session.until("the pending prune", &app_path("uptime-kuma"), |app| {
        app.unwrap()["status"]["resources"]
            .to_string()
            .contains("requiresPruning")
    });
    session.expect(REBIND, true, &[]);
    let pvc = session.get(PVC).unwrap();
    assert!(!pvc.to_string().contains("tracking-id"), "{pvc:#}");
}

#[test]
fn a_custom_tracking_label_is_dropped_whether_or_not_the_settings_can_be_read() {
    for has_settings in [true, false] {
        let session = Session::with_working_nas();
        // an Application that is gone can come back, but only the settings show that its label is one
        let value = if has_settings { "notes" } else { "homer" };
        if has_settings {
            session.track_by_label("example.com/app");
        }
        let labels = json!({"example.com/app": value, "tier": "gold"});
        let pv = session.add_pvc("homer/notes", "truenas-nfs", labels);
        session.expect("volumes keep homer/notes", true, &[]);
        let path = "/api/v1/namespaces/homer/persistentvolumeclaims/notes";
        session.remove(path);
        session.until_released(&pv);
        session.expect("volumes rebind homer/notes", true, &[]);
        let labels = session.get(path).unwrap()["metadata"]["labels"].take();
        assert_eq!(labels, json!({"tier": "gold"}));
    }
}

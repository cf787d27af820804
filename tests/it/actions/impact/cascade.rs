//! Tests which PVCs are deleted with another object.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use redbutton::internal::{
    gate::Glass,
    journal::Registry,
    tui::{Event, Job},
};
use serde_json::{Value, json};

use crate::{
    actions::impact::explain::Objects,
    common::{
        render::drawn,
        screen::{app_on, press, theme, update},
    },
};

const PVC: &str = "PersistentVolumeClaim";
const NONE: [&str; 0] = [];

fn owned_by(owners: &[(&str, &str, &str)]) -> Value {
    let owners = owners.iter().map(|(api_version, kind, name)| json!({"apiVersion": api_version, "kind": kind, "name": name, "uid": name}));
    json!({"metadata": {"ownerReferences": owners.collect::<Vec<_>>()}})
}

/// PVC media/root without a backup, and with these owners.
fn pvc_of(owners: &[(&str, &str, &str)]) -> Objects {
    Objects::input("gc-datavolume")
        .without("DataVolume")
        .patch(PVC, owned_by(owners))
}

const DATABASE: (&str, &str, &str) = ("db.example/v1", "Database", "main");
const SET: (&str, &str, &str) = ("apps/v1", "StatefulSet", "db");

#[test]
fn regression_inputs_report_the_cascaded_pvc() {
    for (input, command, pvc) in [
        (
            "gc-datavolume",
            "kubectl delete dv root -n media",
            "media/root",
        ),
        (
            "gc-statefulset-whendeleted",
            "kubectl delete sts db -n media",
            "media/data-db-0",
        ),
    ] {
        let objects = Objects::input(input);
        let explained = objects.explain(command);
        assert_eq!(
            (
                &explained["volumes"][0]["pvc"],
                &explained["volumes"][0]["backup"]
            ),
            (&json!(pvc), &json!("none"))
        );
        assert_eq!(explained["override_required"], true);
        let orphaning = objects.explain(&format!("{command} --cascade=orphan"));
        assert_eq!(
            (&orphaning["volumes"], &orphaning["override_required"]),
            (&json!([]), &json!(false))
        );
    }
}

#[test]
fn every_spelling_of_a_deletion_finds_the_pvc() {
    let objects = Objects::input("gc-statefulset-whendeleted");
    for command in [
        "oc delete statefulset.apps/db -nmedia",
        "/usr/bin/kubectl -n=media delete StatefulSets.v1.apps db --cascade=foreground -o name",
        "kubectl delete svc,sts db -n media",
        "kubectl delete cm/x pvc/data-db-0 -n media",
        "kubectl delete all --all -n media",
        "kubectl delete pvc -lapp=plex -A",
        "oc delete project media --cascade=orphan",
    ] {
        assert_eq!(
            objects.deleted_by(command),
            ["media/data-db-0"],
            "{command}"
        );
    }
    assert_eq!(
        objects.deleted_by("kubectl delete all --all -n other"),
        NONE
    );
}

#[test]
fn ownership_is_followed_through_any_kind() {
    let objects = || pvc_of(&[SET]).add(SET.0, SET.1, "media/db", owned_by(&[DATABASE]));
    let read = objects()
        .add(DATABASE.0, DATABASE.1, "media/main", json!({}))
        .add(DATABASE.0, DATABASE.1, "media/second", json!({}));
    for command in [
        "kubectl delete database main -n media",
        "kubectl delete databases.db.example --all -n media",
        "kubectl delete dbs main -n media",
        "kubectl delete crd databases.db.example",
    ] {
        assert_eq!(read.deleted_by(command), ["media/root"], "{command}");
        assert_eq!(
            objects().deleted_by(command),
            ["media/root"],
            "{command}, owner not in the dump"
        );
    }
    assert_eq!(
        read.deleted_by("kubectl delete database second -n media"),
        NONE
    );
    assert_eq!(
        read.deleted_by("kubectl delete crd others.db.example"),
        NONE
    );
    assert_eq!(
        pvc_of(&[("v1", "ConfigMap", "run")]).deleted_by("kubectl delete cm run -n media"),
        ["media/root"]
    );
}

#[test]
fn a_pvc_stays_while_one_owner_is_left() {
    let second = ("apps/v1", "Deployment", "web");
    let objects = pvc_of(&[SET, second])
        .add(SET.0, SET.1, "media/db", json!({}))
        .add(second.0, second.1, "media/web", json!({}));
    assert_eq!(objects.deleted_by("kubectl delete sts db -n media"), NONE);
    assert_eq!(
        objects.deleted_by("kubectl delete sts/db deploy/web -n media"),
        ["media/root"]
    );
    let recreated = pvc_of(&[SET]).add(
        SET.0,
        SET.1,
        "media/db",
        json!({"metadata": {"uid": "new"}}),
    );
    assert_eq!(recreated.deleted_by("kubectl delete sts db -n media"), NONE);
}

#[test]
fn deleting_a_vm_deletes_only_the_disks_of_its_templates() {
    let vm = |spec: Value| {
        Objects::input("gc-datavolume").add(
            "kubevirt.io/v1",
            "VirtualMachine",
            "media/win",
            json!({"spec": spec}),
        )
    };
    let command = "kubectl delete vm win -n media";
    let templated = || vm(json!({"dataVolumeTemplates": [{"metadata": {"name": "root"}}]}));
    assert_eq!(templated().deleted_by(command), ["media/root"]);
    assert_eq!(
        templated().without("DataVolume").deleted_by(command),
        ["media/root"]
    );
    assert_eq!(
        vm(json!({}))
            .patch(
                "DataVolume",
                owned_by(&[("kubevirt.io/v1", "VirtualMachine", "win")])
            )
            .deleted_by(command),
        ["media/root"]
    );
    assert_eq!(vm(json!({})).deleted_by(command), NONE);
}

#[test]
fn a_stateful_set_follows_its_retention_policy_and_ordinals() {
    let set = |spec: Value| {
        let bound = json!({"spec": {"volumeName": "pv"}});
        Objects::input("gc-statefulset-whendeleted")
            .patch(PVC, json!({"metadata": {"ownerReferences": null}}))
            .patch("StatefulSet", json!({"spec": spec}))
            .add("v1", PVC, "media/data-db-1", bound.clone())
            .add("v1", PVC, "media/data-db-2", bound)
    };
    let policy =
        |deleted: &str, scaled: &str| json!({"whenDeleted": deleted, "whenScaled": scaled});
    let delete = "kubectl delete sts db -n media";
    let scale = "kubectl scale sts db -n media --replicas=1";
    let on_delete = set(
        json!({"replicas": 2, "persistentVolumeClaimRetentionPolicy": policy("Delete", "Retain")}),
    );
    assert_eq!(
        on_delete.deleted_by(delete),
        ["media/data-db-0", "media/data-db-1"]
    );
    assert_eq!(on_delete.deleted_by(scale), NONE);
    let on_scale = || {
        set(
            json!({"replicas": 2, "persistentVolumeClaimRetentionPolicy": policy("Retain", "Delete")}),
        )
    };
    assert_eq!(on_scale().deleted_by(delete), NONE);
    assert_eq!(on_scale().deleted_by(scale), ["media/data-db-1"]);
    assert_eq!(
        on_scale()
            .patch("StatefulSet", json!({"spec": {"ordinals": {"start": 1}}}))
            .deleted_by(scale),
        ["media/data-db-2"]
    );
}

#[test]
fn a_pvc_that_a_pod_owns_is_deleted_whenever_the_pod_is() {
    let mut pod = owned_by(&[SET]);
    pod["metadata"]["ownerReferences"][0]["controller"] = json!(true);
    pod["spec"] = json!({"nodeName": "a", "containers": [{"name": "c"}]});
    let objects = pvc_of(&[("v1", "Pod", "db-0")])
        .add("v1", "Pod", "media/db-0", pod)
        .add(SET.0, SET.1, "media/db", json!({"spec": {"replicas": 1}}));
    for command in [
        "delete pod db-0",
        "delete sts db",
        "rollout restart sts/db",
        "scale sts db --replicas=0",
        "drain a",
    ] {
        assert_eq!(
            objects.deleted_by(&format!("kubectl {command} -n media")),
            ["media/root"],
            "{command}"
        );
    }
}

#[test]
fn an_application_deleted_with_its_owner_deletes_its_resources() {
    let generator = ("argoproj.io/v1alpha1", "ApplicationSet", "apps");
    let objects = |finalizers: Value| {
        let mut app = owned_by(&[generator]);
        app["metadata"]["finalizers"] = finalizers;
        app["spec"] = json!({"destination": {"server": "https://kubernetes.default.svc"}});
        // The application also manages its own namespace.
        app["status"] = json!({"resources": [{"kind": PVC, "namespace": "media", "name": "root"}, {"kind": "Namespace", "name": "argocd"}]});
        pvc_of(&[])
            .add(generator.0, "Application", "argocd/plex", app)
            .add("v1", "Namespace", "/argocd", json!({}))
    };
    let cascading = || objects(json!(["resources-finalizer.argocd.argoproj.io"]));
    for command in [
        "kubectl delete appset apps -n argocd",
        "kubectl delete ns argocd",
    ] {
        assert_eq!(cascading().deleted_by(command), ["media/root"], "{command}");
        assert_eq!(objects(json!([])).deleted_by(command), NONE, "{command}");
        let kept = json!({"metadata": {"annotations": {"argocd.argoproj.io/sync-options": "Delete=false"}}});
        assert_eq!(
            cascading().patch(PVC, kept).deleted_by(command),
            NONE,
            "{command}"
        );
    }
}

#[test]
fn pvcs_that_were_not_read_are_not_assumed_absent() {
    let objects = Objects::input("gc-statefulset-whendeleted").without(PVC);
    for command in [
        "delete sts db",
        "delete ns media",
        "delete pvc data-db-0",
        "delete pvc --all",
        "delete database main",
    ] {
        assert_eq!(
            objects.explain(&format!("kubectl {command} -n media"))["override_required"],
            true,
            "{command}"
        );
    }
}

#[test]
fn an_approved_scale_needs_confirmation_if_it_deletes_a_pvc() {
    for (policy, needs_confirmation) in [("Delete", true), ("Retain", false)] {
        let spec =
            json!({"replicas": 2, "persistentVolumeClaimRetentionPolicy": {"whenScaled": policy}});
        let objects = Objects::input("gc-statefulset-whendeleted")
            .patch("StatefulSet", json!({"spec": spec}))
            .add(
                "v1",
                PVC,
                "media/data-db-1",
                json!({"spec": {"volumeName": "pv"}}),
            );
        let dump = redbutton::internal::sources::dump::read(objects.write().path()).unwrap();
        let app = app_on(dump, theme("dark")).with_registry(Registry::parse("oc *"));
        let mut app = app.with_glass(Glass::default(), 15);
        press(&mut app, "Bto scale it");
        update(
            &mut app,
            Event::Key(KeyEvent::new(KeyCode::Char('s'), KeyModifiers::CONTROL)),
        );
        let jobs = update(
            &mut app,
            Event::ToolFound("oc scale sts db -n media --replicas=1".into()),
        );
        let is_planned = matches!(jobs.as_slice(), [Job::DryRun(..)]);
        assert_eq!(
            (is_planned, jobs.len()),
            (needs_confirmation, 1),
            "{}",
            drawn(&mut app, 120, 40)
        );
    }
}
